import { expect, test } from '@jest/globals';
import { resize } from '../../src/app/cli/server/resize.ts';
import { StoreError } from '../../src/base/errors.ts';
import { systemClock } from '../../src/base/runtime/clock.ts';
import { markAutomatic } from '../../src/data/topology/record.ts';
import { startMemoryEdge } from '../support/edge.ts';
import { createMemoryStore } from '../support/memory-store.ts';

const clock = { ...systemClock, sleep: () => systemClock.sleep(1) };

/** Starts a gateway whose topology changes finish after one poll. */
async function gatewayOver(members, { change, plan = 'p', rejection } = {}) {
  const state = { members, change, actions: [] };
  const view = (wanted, more) => ({
    ...{ plan: 'p', epoch: 2, stage: 'COPYING', isPaused: false, isCancelled: false },
    isQueued: false,
    ...{
      members: wanted,
      joining: [],
      leaving: [],
      lost: [],
      partitionsMoving: 1,
      notes: [],
      ...more,
    },
  });
  if (change) state.change = view(change, { plan });
  let planned;
  const topology = {
    plan: async ({ add, remove }) => {
      if (rejection) throw rejection;
      planned = [...state.members.filter((id) => !remove.includes(id)), ...add];
      return { id: 'p', replicas: [] };
    },
    commit: async () => {
      state.actions.push(planned.join(''));
      state.change = view(planned);
      return state.change;
    },
    change: async () => {
      const { change: found } = state;
      if (found) state.members = found.members;
      // The leftover change stays in progress until it is canceled.
      if (found?.members !== change) state.change = undefined;
      return found;
    },
    pause: async () => undefined,
    cancel: async () => {
      state.actions.push('cancel');
      state.change = view(members, { isCancelled: true });
      return state.change;
    },
  };
  const cluster = () => ({
    epoch: 1,
    partitions: 256,
    replicas: ['a', 'b', 'c'].map((id) => ({ id, isMember: state.members.includes(id) })),
  });
  const store = { ...createMemoryStore().store, cluster };
  const edge = await startMemoryEdge({ topology, store });
  return { state, edge };
}

async function resized(gateway, members) {
  const output = [];
  let polls = 0;
  const outcome = await resize({
    ...{ url: gateway.edge.origin, clock, members, isStopping: () => (polls += 1) > 50 },
    print: (text) => output.push(text),
    onStart: () => output.push('started'),
  });
  await gateway.edge.close();
  return [outcome, gateway.state.actions, output];
}

test('does nothing if the data is already on the requested replicas', async () => {
  expect(await resized(await gatewayOver(['a', 'b']), ['a', 'b'])).toEqual(['unchanged', [], []]);
});

test('moves data to the requested replicas', async () => {
  expect(await resized(await gatewayOver(['a']), ['a', 'b'])).toEqual([
    'moved',
    ['ab'],
    ['started'],
  ]);
});

test('first cancels a leftover change to different replicas', async () => {
  const gateway = await gatewayOver(['a'], { change: ['a', 'b', 'c'] });
  const output = 'Canceled the unfinished move to a, b, c, because this run uses a, b.\n';
  expect(await resized(gateway, ['a', 'b'])).toEqual([
    'moved',
    ['cancel', 'ab'],
    ['started', output],
  ]);
});

test.each([
  [
    ['a', 'b'],
    ['moved', ['ab'], ['started']],
  ],
  [['a'], ['unchanged', [], []]],
])('neither cancels nor waits for a change of partitioner, given %j', async (members, expected) => {
  const { plan } = markAutomatic({ change: { plan: 'p' } }).change;
  const gateway = await gatewayOver(['a'], { change: ['a'], plan });
  expect(await resized(gateway, members)).toEqual(expected);
});

test('reports a permanent rejection once and stops', async () => {
  const rejection = new StoreError('BAD_USER_INPUT', 'Only 1 replica would be left');
  const [outcome, , output] = await resized(await gatewayOver(['a', 'b'], { rejection }), ['a']);
  expect(outcome).toBe('rejected');
  expect(output).toEqual([
    'started',
    'Cannot move the data: Only 1 replica would be left (BAD_USER_INPUT)\n',
  ]);
});
