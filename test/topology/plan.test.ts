import { describe, expect, test } from '@jest/globals';
import { createTopology } from '../../src/replication/placement/membership.ts';
import {
  lostReplicas,
  membersAfter,
  planIdOf,
  validateRequest,
} from '../../src/data/topology/plan.ts';
import { estimatePlan } from '../../src/data/topology/plan-estimate.ts';

const members = (...ids) => ids.map((id) => ({ id }));
const asked = (more) => ({ add: [], remove: [], replace: [], acceptLoss: false, ...more });
const replace = [{ old: 'b', new: 'd' }];
const candidate = (id, more) => ({ id, state: 'UP', leftoverKeys: 0, ...more });
const carts = { tenant: 'shop', name: 'carts', replicationFactor: 3 };

/** Returns a cluster with three members and the spares `d` and `e`. */
function situation({ down = [], held = {}, keyspaces = [carts], change, named = [] } = {}) {
  const candidates = ['a', 'b', 'c', 'd', 'e'].map((id) =>
    candidate(id, {
      ...(down.includes(id) ? { state: 'DOWN', reason: 'no route' } : {}),
      leftoverKeys: held[id] ?? 0,
    }),
  );
  const record = { epoch: 7, partitions: 16, members: members('a', 'b', 'c'), change };
  const gateways = [
    { gateway: 'host, process 1', named: ['a', 'b', 'c', 'd', 'e'] },
    { gateway: 'host, process 2', named: ['a', 'b', 'c', 'e', ...named] },
  ];
  return { record, candidates, keyspaces, gateways };
}

describe('request validation', () => {
  test.each([
    ['an empty request', {}, {}, 'Specify at least one replica'],
    ['an unconfigured replica', { add: ['x'] }, {}, 'under "replicas" in the configuration'],
    ['adding a member', { add: ['a'] }, {}, '"a" is already a cluster member'],
    ['removing a non-member', { remove: ['d'] }, {}, '"d" is not a cluster member'],
    ['a duplicate id', { add: ['d'], replace }, {}, '"d" is listed more than once'],
    ['too few replicas', { remove: ['a'] }, {}, 'Only 2 replicas would remain, but keyspace "sho'],
    [
      'removing every replica',
      { remove: ['a', 'b', 'c'] },
      { keyspaces: [] },
      'Cannot remove every replica',
    ],
    ['leftover rows', { add: ['d'] }, { held: { d: 9 } }, 'holds 9 keys, which may be stale'],
    [
      'a joining replica that is down',
      { add: ['d'] },
      { down: ['d'] },
      '"d" is DOWN (no route). Its URL',
    ],
    ['any member that is down', { add: ['d'] }, { down: ['c'] }, '"c" is DOWN (no route). Bring'],
    [
      'replacing a lost replica',
      { replace },
      { down: ['b'] },
      'permanently lost, plan again with --accept-loss',
    ],
    [
      'a gateway that lacks the replica',
      { add: ['d', 'e'] },
      {},
      'gateway "host, process 2" is missing replica "d"',
    ],
    [
      'a paused change',
      { add: ['d'] },
      { change: { plan: '7c1e', isPaused: true } },
      'Resume or cancel it',
    ],
    ['another change', { add: ['d'] }, { change: { plan: '7c1e' } }, 'in progress (plan 7c1e)'],
  ])('%s', (_what, request, about, sentence) => {
    const [refusal] = validateRequest(asked(request), situation(about));
    expect(refusal?.message).toContain(sentence);
  });

  test('accepts a valid request, including one that accepts a loss', () => {
    expect(validateRequest(asked({ add: ['d', 'e'] }), situation({ named: ['d'] }))).toEqual([]);
    const lossy = asked({ replace, acceptLoss: true });
    const without = situation({ down: ['b'], named: ['d'] });
    expect(validateRequest(lossy, without)).toEqual([]);
    expect(lostReplicas(lossy, without.candidates)).toEqual(['b']);
    // A replica that is UP is not treated as lost, even with `acceptLoss`.
    expect(lostReplicas(lossy, situation().candidates)).toEqual([]);
    // Another unavailable member may hold the only other copy.
    expect(validateRequest(lossy, situation({ down: ['b', 'c'], named: ['d'] }))).toHaveLength(1);
  });

  test('allows system keyspaces to have fewer copies', () => {
    const own = { ...carts, allowsFewerReplicas: true };
    expect(validateRequest(asked({ remove: ['a'] }), situation({ keyspaces: [own] }))).toEqual([]);
  });
});

describe('membersAfter', () => {
  const after = (before, request) => membersAfter(before, asked(request), () => undefined);

  test('passes a seat on through successive replacements', () => {
    const once = after(members('a', 'b', 'c'), { replace });
    expect(once).toEqual([{ id: 'a' }, { id: 'c' }, { id: 'd', seat: 'b' }]);
    const twice = after(once, { replace: [{ old: 'd', new: 'e' }] });
    expect(twice).toContainEqual({ id: 'e', seat: 'b' });
    expect(after(once, { replace: [{ old: 'd', new: 'b' }] })).toEqual(members('a', 'b', 'c'));
  });

  test('gives a returning replica a new seat if its own is taken', () => {
    const next = after([{ id: 'a' }, { id: 'd', seat: 'b' }], { add: ['b'] });
    expect(next).toContainEqual({ id: 'b', seat: 'b/2' });
    expect(() => createTopology({ epoch: 1, members: next })).not.toThrow();
  });

  test('takes zones from the configuration', () => {
    expect(membersAfter(members('a'), asked({ add: ['d'] }), () => ({ zone: 'z' }))).toContainEqual(
      {
        id: 'd',
        zone: 'z',
      },
    );
  });
});

test('a plan id depends only on the request and the epoch', () => {
  const id = planIdOf(7, asked({ add: ['d', 'e'] }));
  expect(id).toMatch(/^[0-9a-f]{8}$/);
  expect(planIdOf(7, asked({ add: ['e', 'd'] }))).toBe(id);
  expect(planIdOf(8, asked({ add: ['d', 'e'] }))).not.toBe(id);
  expect(planIdOf(7, asked({ remove: ['d', 'e'] }))).not.toBe(id);
});

describe('plan estimates', () => {
  const before = createTopology({ epoch: 7, members: members('a', 'b', 'c') });
  const holding = (partitioner, keys, more) => ({
    ...{ tenant: 'shop', name: 'carts', keys, bytesPerKey: 100 },
    rules: { partitioner, replicationFactor: 2, ...more },
  });
  const planned = (to, sizes) =>
    estimatePlan(before, members(...to), { sizes, share: 0.5, factor: 2 });

  test('add up to the total before and after the change', () => {
    const { replicas, ...plan } = planned(
      ['a', 'b', 'c', 'd'],
      [holding('CONSISTENT_HASH', [3_000])],
    );
    const sum = (of) => replicas.reduce((total, one) => total + one[of], 0);
    expect([sum('partitionsBefore'), sum('partitionsAfter')]).toEqual([512, 512]);
    expect(plan.keys).toBe(6_000);
    for (const one of ['keysBefore', 'keysAfter'])
      expect(Math.abs(sum(one) - 6_000)).toBeLessThan(4);
    const added = replicas.find(({ id }) => id === 'd');
    expect(added).toMatchObject({ partitionsBefore: 0, keysBefore: 0 });
    expect(added.keysAfter).toBe(plan.keysMoving);
    expect(plan.keysMovingIdeal).toBe(1_500);
    expect(plan.bytesMoving / 100).toBeCloseTo(plan.keysMoving, -1);
    expect(plan.notes).toEqual([]);
    expect(plan.minutes).toBeGreaterThan(0);
  });

  test('warn when MODULO_HASH moves extra data', () => {
    const plan = planned(['a', 'b', 'c', 'd'], [holding('MODULO_HASH', [3_000])]);
    expect(plan.notes).toEqual([
      expect.stringMatching(/"shop\/carts" uses MODULO_HASH, so \d+% .* minimum of 25%/),
    ]);
    expect(plan.keysMoving).toBeGreaterThan(2_999);
  });

  test('mention MODULO_HASH even if it moves only the minimum', () => {
    const plan = planned(
      ['a', 'b', 'c', 'd'],
      [holding('MODULO_HASH', [3_000], { replicationFactor: 3 })],
    );
    expect(plan.notes).toEqual([
      expect.stringContaining('25% of it will move instead of the minimum of 25%'),
    ]);
  });

  test('account for ranges of different sizes', () => {
    const plan = planned(['a', 'b'], [holding('RANGE', [10, 500], { splitKeys: ['m'] })]);
    const [a, b, c] = plan.replicas;
    expect([a.keysAfter, b.keysAfter, c.keysAfter]).toEqual([510, 510, 0]);
    expect(plan.keysMoving).toBe(c.keysBefore);
  });
});
