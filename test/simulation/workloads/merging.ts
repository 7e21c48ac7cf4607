import { join, type Cell } from '../../../src/replication/causality/cell.ts';
import type { LevelName } from '../../../src/data/metadata/levels.ts';
import { StoreError } from '../../../src/base/errors.ts';
import type { Edit } from '../../../src/replication/merging/edit.ts';
import { mergedVersions } from '../../../src/replication/merging/merged-cell.ts';
import { checkDocument, type Change, type Document } from '../checkers/documents.ts';
import { divergence } from '../checkers/siblings.ts';
import { Client } from '../client.ts';
import { finalState } from '../final-state.ts';
import { defaultSetting, type Scenario } from '../scenario.ts';
import type { World } from '../world/world.ts';

const keyspace = 'lists';
const keys = ['k1', 'k2'];
/** Document changes per world. The history only holds whole values. */
const changes = new WeakMap<World, Change[]>();

/** Several clients concurrently increment, reset, add to and remove from the same documents. */
export const merging: Scenario = {
  name: 'merging',
  guarantee: 'MERGE: documents, sets and counters',
  checker:
    'every acknowledged increment counts once, around resets, too; what was added stays, what was removed is gone',
  setting: { weather: { ...defaultSetting.weather, loss: 0.01, nearMs: 8, farMs: 60 } },
  faults: { crash: 1, freeze: 1, isolate: 1, strand: 2, oneWay: 1, everyMs: 500, lastMs: 900 },
  repairEveryMs: 40,
  async setup(world) {
    await world.createKeyspace('t', keyspace, { conflicts: 'MERGE' });
    changes.set(world, []);
  },
  clients: (world) => Promise.all(Array.from({ length: 4 }, () => edit(world))),
  check(world) {
    const space = world.keyspaces.find(({ name }) => name === keyspace)!;
    const all = changes.get(world)!;
    return [
      ...divergence(finalState(world, space)),
      ...keys.flatMap((key) => {
        const own = all.filter((change) => change.key === key);
        return checkDocument(key, own, documentOf(world, key));
      }),
    ];
  },
};

export async function edit(world: World, options = {}): Promise<void> {
  const client = new Client(world, { keyspace, read: 'QUORUM', write: 'QUORUM', ...options });
  const mine: { key: string; element: string }[] = [];
  for (let done = 0; done < 30; done += 1) {
    await client.think(60);
    const key = client.pick(keys);
    const roll = client.random.next();
    const old = mine.findIndex((item) => item.key === key);
    if (roll < 0.3) {
      const level = roll < 0.1 ? 'ONE' : roll < 0.15 ? 'LINEARIZABLE' : 'QUORUM';
      await change(client, { key, does: 'like' }, { kind: 'increment', path: '/likes' }, level);
    } else if (roll < 0.5) {
      await change(client, { key, does: 'vote' }, { kind: 'increment', path: '/votes' });
    } else if (roll < 0.6) {
      await change(client, { key, does: 'reset' }, { kind: 'unset', path: '/votes' });
    } else if (roll < 0.85 || old < 0) {
      const element = String(world.newValue());
      const args = { key, does: 'add', element } as const;
      if (await change(client, args, { kind: 'add', path: '/tags', value: element }))
        mine.push({ key, element });
    } else {
      const [{ element }] = mine.splice(old, 1) as [{ element: string }];
      const args = { key, does: 'remove', element } as const;
      await change(client, args, { kind: 'remove', path: '/tags', value: element });
    }
  }
}

/** Sends one change and returns whether it was acknowledged. */
export async function change(
  client: Client,
  args: Pick<Change, 'key' | 'does' | 'element'>,
  edit: Omit<Edit, 'value'> & { readonly value?: string },
  level: LevelName = 'QUORUM',
): Promise<boolean> {
  const { world } = client;
  if (!world.admit()) return false;
  const gateway = client.gateway();
  const timeoutMs = world.options.requestMs;
  const { key, element } = args;
  const operation = world.history.begin({
    ...{ process: client.process, op: 'write', key, level, timeoutMs, gateway: gateway.name },
    value: Number(element ?? 1),
  });
  const done: Change = { ...args, operation };
  changes.get(world)!.push(done);
  world.note(`client ${client.process} ${args.does} ${key} ${element ?? ''} at ${gateway.name}`);
  const beganMs = world.schedule.nowMs;
  try {
    const edits = [{ value: '1', ...edit }];
    const idempotencyKey = client.options.hasKeys ? `edit ${world.newValue()}` : undefined;
    const request = { keyspace, key, changes: edits, idempotencyKey };
    await gateway.ask((store) => store.update(client.caller, request, { level, timeoutMs }));
    operation.status = 'ok';
    operation.end = world.history.tick();
  } catch (error) {
    if (!(error instanceof StoreError) || error.code === 'BAD_USER_INPUT')
      world.problems.push(`${args.does} of ${key} failed: ${String(error)}`);
    else {
      operation.code = error.code;
      if (error.outcome === 'NONE') operation.status = 'fail';
    }
  }
  operation.tookMs = world.schedule.nowMs - beganMs;
  return operation.status === 'ok';
}

/** Returns the document merged from all replicas. */
function documentOf(world: World, key: string): Document {
  const cells = world.servers.flatMap(({ replica }): Cell[] =>
    [...replica.snapshot()].flatMap(([name, { cell }]) =>
      name === `t\0${keyspace}\0${key}` ? [cell] : [],
    ),
  );
  const [shown] = cells.length === 0 ? [] : mergedVersions(cells.reduce(join), 0);
  return shown?.value ? JSON.parse(shown.value) : {};
}
