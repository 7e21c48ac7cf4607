import { afterEach, expect, jest, test } from '@jest/globals';
import fc from 'fast-check';
import { Departures } from '../../packages/client/src/keys/departures.ts';
import { createTaskWorld, keysOf } from './find-support.ts';
import { finish, pass } from './world.ts';

afterEach(() => jest.restoreAllMocks());

const changesTo = (task) =>
  Object.entries(task).map(([name, value]) => ({ set: { path: [name], value } }));

const step = fc.record({
  kind: fc.constantFrom('mine', 'mine', 'theirs', 'theirs', 'delete', 'more', 'lag', 'gap', 'cut'),
  key: fc.constantFrom(...'abcdefgh'),
  value: fc.record({ status: fc.constantFrom('open', 'open', 'done'), due: fc.nat(70) }),
  thenMs: fc.constantFrom(0, 7, 30, 300, 2_500),
});

async function play(world, steps, reverse) {
  const page = await world.openList({ first: 2, reverse });
  const editor = await world.openList({ equal: ['none'] }, 'abcdefgh');
  const entries = editor.now;
  editor.close();
  const { network } = world;
  network.fate = () => ({ requestMs: Math.random() * 200, responseMs: Math.random() * 900 });
  for (const { kind, key, value, thenMs } of steps) {
    if (kind === 'mine') void entries[key].update(changesTo(value));
    if (kind === 'theirs') await world.put('merge', key, value);
    if (kind === 'delete') await world.delete('merge', key);
    if (kind === 'more') void page.now.list.loadMore();
    if (kind === 'lag') network.socketDelayMs = network.socketDelayMs === 5 ? 900 : 5;
    if (kind === 'gap') world.gateway.publish({ tenant: 'ann', keyspace: 'merge' });
    if (kind === 'cut' && network.isDown) network.isDown = false;
    else if (kind === 'cut') network.cut();
    await pass(thenMs);
  }
  network.isDown = false;
  await pass(60_000);
  const query = '{ find(keyspace: "merge", index: "byDue", equal: ["open"]) { nodes { key } } }';
  const stored = (await world.run('ann', query)).find.nodes.map(({ key }) => key);
  const expected = (reverse ? stored.toReversed() : stored).join('');
  const shown = keysOf(page.now.list);
  expect(shown).toBe(expected.slice(0, Math.max(2, shown.length)));
  while (page.now.list.hasMore) expect(await finish(page.now.list.loadMore())).toBe(true);
  expect(keysOf(page.now.list)).toBe(expected);
}

function checkModel() {
  const steps = fc.array(step, { minLength: 5, maxLength: 25, size: 'max' });
  const property = fc.asyncProperty(steps, fc.boolean(), async (...args) => {
    const world = await createTaskWorld();
    await play(world, ...args).finally(() => world.close());
  });
  const numRuns = Number(process.env['QUORATE_CLIENT_RUNS'] ?? 25);
  return fc.assert(property, { seed: 37, numRuns, endOnFailure: true });
}

test('at rest the list is a full prefix of the index, and its pages add up to the index', async () => {
  await expect(checkModel()).resolves.toBeUndefined();
}, 600_000);

test('control: the list differs from the index if it ignores EntryLeft', async () => {
  jest.spyOn(Departures.prototype, 'left').mockReturnValue(undefined);
  await expect(checkModel()).rejects.toThrow('Property failed');
}, 600_000);
