import { hasCode } from '../errors.ts';
import { quorumCovering, type RereadLevel } from '../links/named-level.ts';
import { isTransientWriteError } from '../links/retry-policy.ts';
import {
  entriesQuery,
  levelQuery,
  rangeQuery,
  readLevelQuery,
  type EntryNode,
  type Level,
} from './documents.ts';
import { compareKeys } from '../sync/key-order.ts';
import type { Transport } from '../sync/transport.ts';

type LevelVariable = { readonly consistency?: Level };

/**
 * Reads keys at QUORUM, or at the regional level that the application uses, or at the keyspace's default level if it
 * requires more. If the user may not read some of the keys, the result has only those that are readable and exist.
 */
export async function readMajority(
  transport: Transport,
  keyspace: string,
  keys: readonly string[],
): Promise<readonly EntryNode[]> {
  const read = async (level: LevelVariable): Promise<readonly EntryNode[]> => {
    try {
      return (await transport.request(entriesQuery, { keyspace, keys, ...level })).getMany.entries;
    } catch (error) {
      // One denied key fails `getMany`, whereas a range leaves it out.
      if (!transport.deniesUser(error) || keys.length === 1) throw error;
      return scan(transport, { keyspace, ...level }, keys);
    }
  };
  const consistency =
    transport.regionalLevelOf(keyspace) ?? (await defaultQuorum(transport, keyspace));
  return read({ consistency })
    .catch(async (error: unknown) => {
      const isOutage = hasCode(error, 'QUORUM_UNAVAILABLE') || hasCode(error, 'READ_TIMEOUT');
      if (!isOutage || consistency !== 'QUORUM') throw error;
      if (!(await defaultsToLocal(transport, keyspace, keys))) throw error;
      return read({ consistency: 'LOCAL_QUORUM' });
    })
    .catch((error: unknown) => {
      // The default level may be weaker than a quorum, so it comes last.
      if (!hasCode(error, 'LEVEL_NOT_ALLOWED') || consistency === 'QUORUM') throw error;
      return read({ consistency: 'QUORUM' });
    })
    .catch((error: unknown) => {
      if (!hasCode(error, 'LEVEL_NOT_ALLOWED')) throw error;
      return read({});
    })
    .catch((error: unknown) => {
      if (!transport.deniesUser(error)) throw error;
      return [];
    });
}

/** Holds each keyspace's default level. A later change of that level leaves rereads at a quorum. */
const defaultLevels = new WeakMap<Transport, Map<string, Level | undefined>>();

async function defaultQuorum(transport: Transport, keyspace: string): Promise<RereadLevel> {
  const levels = defaultLevels.get(transport) ?? new Map<string, Level | undefined>();
  defaultLevels.set(transport, levels);
  if (!levels.has(keyspace))
    await transport.request(readLevelQuery, { keyspace }).then(
      (data) => levels.set(keyspace, data.keyspace?.defaultReadLevel),
      (error: unknown) => {
        if (isTransientWriteError(error)) throw error;
        levels.set(keyspace, undefined);
      },
    );
  return quorumCovering([levels.get(keyspace)]) ?? 'QUORUM';
}

/** Only a receipt reveals the default level, because another link may add a `quorate-consistency` header. */
function defaultsToLocal(
  transport: Transport,
  keyspace: string,
  [key = '']: readonly string[],
): Promise<boolean> {
  return transport.request(levelQuery, { keyspace, key }).then(
    ({ get }) => get.receipt.level === 'LOCAL_QUORUM',
    () => false,
  );
}

/** Reads the smallest range that contains all the keys. */
async function scan(
  transport: Transport,
  args: LevelVariable & { readonly keyspace: string },
  keys: readonly string[],
): Promise<EntryNode[]> {
  const sorted = [...keys].sort(compareKeys);
  const [from = '', last = ''] = [sorted[0], sorted.at(-1)];
  const nodes: EntryNode[] = [];
  // Keys cannot contain NUL, so no key sorts between `last` and this bound.
  const variables = { ...args, from, to: `${last}\u0001`, first: 100 };
  let after: string | null = null;
  do {
    const page: { after?: string } = after === null ? {} : { after };
    const { range } = await transport.request(rangeQuery, { ...variables, ...page });
    nodes.push(...range.nodes.filter(({ key }) => keys.includes(key)));
    after = range.pageInfo.hasNextPage ? range.pageInfo.endCursor : null;
  } while (after !== null);
  return nodes;
}
