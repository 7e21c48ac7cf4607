import { hasCode } from '../errors.ts';
import { entriesQuery, levelQuery, rangeQuery, type EntryNode, type Level } from './documents.ts';
import { compareKeys } from './key-order.ts';
import type { Transport } from './transport.ts';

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
  const consistency = transport.regionalLevelOf(keyspace) ?? 'QUORUM';
  return read({ consistency })
    .catch(async (error: unknown) => {
      const isOutage = hasCode(error, 'QUORUM_UNAVAILABLE') || hasCode(error, 'READ_TIMEOUT');
      if (!isOutage || consistency !== 'QUORUM') throw error;
      if (!(await defaultsToLocal(transport, keyspace, keys))) throw error;
      return read({ consistency: 'LOCAL_QUORUM' });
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
