import type { Store } from '../../../src/data/service/store.ts';
import { StoreError } from '../../../src/base/errors.ts';
import type { Edit } from '../../../src/replication/merging/edit.ts';
import { canonicalText } from '../../../src/base/json/tree.ts';
import { expectedAfter, savedBy, type Operation } from '../../merging/plain-json.ts';
import { Client } from '../client.ts';
import { defaultSetting, type Scenario } from '../scenario.ts';
import type { World } from '../world/world.ts';

const keyspace = 'lists';

/** Each client is the only writer of its documents, and compares them with a plain JSON value while replicas fail. */
export const loneWriter: Scenario = {
  name: 'lone-writer',
  guarantee: 'MERGE: a lone writer reads what it saved',
  checker: 'each document equals a plain JSON value that received the same operations',
  setting: { weather: { ...defaultSetting.weather, loss: 0.06, nearMs: 8, farMs: 60 } },
  faults: { crash: 1, freeze: 1, isolate: 2, oneWay: 1, everyMs: 500, lastMs: 900 },
  repairEveryMs: 1_000,
  async setup(world) {
    await world.createKeyspace('t', keyspace, { conflicts: 'MERGE' });
  },
  clients: (world) => Promise.all(Array.from({ length: 3 }, () => writeAlone(world))),
  // The clients report differences in `world.problems`.
  check: () => [],
};

interface Document {
  readonly key: string;
  expected: string | null;
}

async function writeAlone(world: World): Promise<void> {
  const client = new Client(world, { keyspace, read: 'QUORUM', write: 'QUORUM' });
  let document: Document = { key: `k${client.process}`, expected: null };
  for (let step = 0; step < 30 && world.admit(); step += 1) {
    await client.think(60);
    const [gateway, current, operation] = [client.gateway(), document, chooseOperation(client)];
    world.note(`client ${client.process} ${JSON.stringify(operation)} at ${gateway.name}`);
    try {
      await gateway.ask((store) => perform(client, store, current, operation));
    } catch (error) {
      if (!(error instanceof StoreError) || error.code === 'BAD_USER_INPUT')
        world.problems.push(`a write of ${current.key} failed: ${String(error)}`);
      // A write with an unknown outcome may still arrive, like that of a second writer.
      else if (error.outcome !== 'NONE')
        document = { key: `k${client.process}-${step}`, expected: null };
    }
  }
}

function chooseOperation(client: Client): Operation {
  const element = (): string => client.pick(['"a"', '"b"', '"c"', '"d"']);
  const edit = (kind: Edit['kind'], path: string, value = ''): Edit => ({ kind, path, value });
  const edits = client.pick([
    [edit('add', '/list', element()), edit('add', '/list', element())],
    [edit('add', '/list', element())],
    [edit('remove', '/list', element())],
    [edit('set', '/list', `[${element()},${element()}]`)],
    [edit('set', '/object', `{${element()}:1}`)],
    [edit('increment', '/count', '1')],
    [edit('set', '/count', '10')],
    [edit('unset', client.pick(['/list', '/count']))],
  ]);
  const choices = Array.from({ length: 7 }, () => Math.floor(client.random.next() * 60));
  const isPut = client.random.next() < 0.25;
  return isPut ? { kind: 'rearrange', choices } : { kind: 'update', edits, hasKey: false };
}

export async function perform(
  { caller, world }: Client,
  store: Store,
  document: Document,
  operation: Operation,
): Promise<void> {
  const ref = { keyspace, key: document.key };
  const options = { level: 'QUORUM', timeoutMs: world.options.requestMs } as const;
  if (operation.kind === 'update') {
    await store.update(caller, { ...ref, changes: operation.edits }, options);
    document.expected = expectedAfter(operation, document.expected);
    return;
  }
  // Only a put reads first: a read repairs the replicas that missed a write.
  const { entry } = await store.get(caller, ref, options);
  const actual = entry.live[0]?.value ?? null;
  if (canonicalText(actual ?? 'null') !== canonicalText(document.expected ?? 'null'))
    world.problems.push(`${ref.key} reads ${actual}, but its writer saved ${document.expected}`);
  const value = savedBy(operation, document.expected)!;
  await store.put(caller, { ...ref, value, context: store.contextOf(entry, caller) }, options);
  document.expected = value;
}
