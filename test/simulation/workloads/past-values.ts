import { readPastKeys } from '../../../src/app/cli/backup/revert/from-logs.ts';
import { UnknownWritesError } from '../../../src/app/cli/backup/revert/log-queries.ts';
import { Spool } from '../../../src/app/cli/transfer/import/spool.ts';
import { StoreError } from '../../../src/base/errors.ts';
import { GatewayKilled, type Gateway } from '../world/gateway.ts';
import type { World } from '../world/world.ts';
import { nameOf } from './transactions/driver.ts';

/**
 * Finds earlier values as `quorate restore --revert --to` does, and writes none of them back. `gateway` chooses one for
 * each request. An unknown value is null. Returns undefined if the command would fail.
 */
export async function findPast(
  world: World,
  { names, moment, keys, onlyDeleted = false, gateway, caller },
) {
  const client = { request: (query, variables) => request(gateway(), caller, query, variables) };
  const revert = {
    ctx: { clock: world.gateways[0].process.clock },
    spool: new Spool(),
    scope: { keyspaces: new Set(names), keys },
    targets: { links: [], get: async (keyspace) => ({ keyspace, client }) },
    children: new Set(),
    policy: { onlyDeleted },
  };
  try {
    const found = new Map();
    for (const { target, pending, keys: saved } of await readPastKeys(revert, moment)) {
      const set = (key, values) => found.set(nameOf({ keyspace: target.keyspace, key }), values);
      for (const key of pending) set(key, null);
      for (const { key, versions, wasLive } of saved)
        set(
          key,
          wasLive && versions.length > 0 ? 'live' : versions.map(({ json }) => JSON.parse(json)),
        );
    }
    return found;
  } catch (error) {
    if (![UnknownWritesError, StoreError, GatewayKilled].some((kind) => error instanceof kind))
      throw error;
    world.note(`a revert fails: ${error.message}`);
    return undefined;
  }
}

/** Stands in for the resolvers. */
async function request(gateway: Gateway, caller, query: string, { name, time, ...args }) {
  const { feed } = gateway;
  const result = await gateway.ask(async () => {
    if (query.includes('writesSince'))
      return feed.writesSince(caller, name, { ...args, timeMs: Date.parse(time) });
    return (await feed.pastEntries(caller, name, args.keys)).map(({ versions }) => ({
      versions: versions?.map(({ value }) => ({ value: { text: value } })),
    }));
  });
  return { keyspace: { result } };
}
