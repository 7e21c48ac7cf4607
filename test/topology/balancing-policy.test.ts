import { describe, expect, test } from '@jest/globals';
import fc from 'fast-check';
import { compareKeys } from '../../src/replication/placement/key-order.ts';
import { ringPositions } from '../../src/replication/placement/range-points.ts';
import { groupByRange } from '../../src/data/topology/holdings.ts';
import { planRangeActions } from '../../src/data/topology/load/balancing-policy.ts';
import { LoadHistory } from '../../src/data/topology/load/load-history.ts';
import { LoadMeter } from '../../src/data/topology/load/load-meter.ts';
import { PeakLoads } from '../../src/data/topology/load/peak-loads.ts';
import { bestSplit, shortestSeparator } from '../../src/data/topology/load/split-key.ts';

const primariesOn = (members, copies) =>
  ringPositions(members, copies).map(({ primaries }) => primaries);
const replicaSetsAmong = (letters) => {
  const members = [...letters].map((id) => ({ id }));
  return (copies) => primariesOn(members, copies);
};
const limits = {
  ...{ splitBytes: 1_000, splitPerSecond: 2_000, mayReceive: () => true },
  replicaLoads: new Map([...'abcde'].map((id) => [id, 0])),
  replicaSetsOf: replicaSetsAmong('abcde'),
};
/** Spreads a load evenly over one key per letter. */
const even = (perSecond, letters = 'abcdefghijklmnopqrstuvwxyzABCDEF') =>
  [...letters].toSorted(compareKeys).map((key) => ({ key, perSecond: perSecond / letters.length }));
const range = (more) => ({
  ...{ from: '', isAutomatic: false, replicas: ['a', 'b', 'c'], bytes: 0, samples: [], peak: 0 },
  earlier: more?.samples,
  ...more,
});

describe('a range', () => {
  test.each([
    ['is left alone while it is small and idle', [range()], []],
    [
      'over the load threshold is split at the median of its load',
      [range({ samples: even(2_100) })],
      [{ act: 'split', at: 'k', why: 'load' }],
    ],
    [
      'that has only just become busy is left alone',
      [range({ samples: even(2_100), earlier: undefined })],
      [],
    ],
    [
      'whose hot keys changed in the last minute is left alone',
      [
        range({
          samples: even(2_100, 'abcdefghijklmnopqrstuvwxyz'),
          earlier: even(2_100, 'ABCDEFGHIJKLMNOPQRSTUVWXYZ'),
        }),
      ],
      [],
    ],
    ['just below the load threshold is left alone', [range({ samples: even(1_900) })], []],
    [
      'in which one key takes most of the load is left alone',
      [range({ samples: [...even(600), { key: 'z', perSecond: 9_000 }] })],
      [],
    ],
    [
      'is not split at its own start key',
      [range({ from: 'a', samples: [...Array(30)].map(() => ({ key: 'a', perSecond: 99 })) })],
      [],
    ],
    [
      'that is too large is split at its middle',
      [range({ bytes: 1_001, middle: 'm' })],
      [{ act: 'split', at: 'm', why: 'size' }],
    ],
    ['with a single large key is left alone', [range({ bytes: 9_999 })], []],
    [
      'is merged into the previous range after an idle hour',
      [range({ bytes: 100 }), range({ from: 'm', isAutomatic: true, bytes: 100 })],
      [{ act: 'merge', at: 'm', why: 'idle' }],
    ],
    ['that was split manually is not merged', [range(), range({ from: 'm' })], []],
    [
      'that has not been observed for an hour is not merged',
      [range(), range({ from: 'm', isAutomatic: true, peak: undefined })],
      [],
    ],
    [
      'that was busy in the last hour is not merged',
      [range({ peak: 300 }), range({ from: 'm', isAutomatic: true, peak: 300 })],
      [],
    ],
    [
      'that is not small is not merged',
      [range({ bytes: 200 }), range({ from: 'm', isAutomatic: true, bytes: 100 })],
      [],
    ],
  ])('%s', (_, ranges, acts) => {
    expect(planRangeActions(ranges, limits)).toEqual(acts);
  });

  test('moves to less loaded replicas with room, if it stays busy and no operator placed it', () => {
    const replicaLoads = new Map([...'abcde'].map((id) => [id, 'abc'.includes(id) ? 2_000 : 0]));
    const judge = (more, mayReceive = () => true) =>
      planRangeActions([range({ samples: even(1_000), ...more })], {
        ...{ ...limits, replicaLoads, mayReceive },
      });
    const [{ to, ...move }] = judge();
    expect(move).toEqual({ act: 'move', from: '', why: 'load' });
    expect(to).toEqual(expect.arrayContaining(['d', 'e']));
    expect(judge({}, (id) => id !== 'd')[0].to).not.toContain('d');
    expect(judge({ isPinned: true })).toEqual([]);
    expect(judge({ samples: even(100) })).toEqual([]);
    expect(judge({ earlier: even(100) })).toEqual([]);
  });

  test('is not merged if that would undo a manual move or fill a replica', () => {
    const apart = range({ from: 'm', isAutomatic: true, replicas: ['c', 'd', 'e'] });
    const judge = (ranges, more) => planRangeActions(ranges, { ...limits, ...more });
    expect(judge([range(), apart])).toHaveLength(1);
    expect(judge([range(), apart], { mayReceive: () => false })).toEqual([]);
    for (const first of [range(), range({ isPinned: true })])
      expect(judge([first, { ...apart, isPinned: true }])).toEqual([]);
  });
});

describe('a range of a partitioned model', () => {
  const lists = (key, perSecond) =>
    Array.from({ length: 30 }, () => ({ key, perSecond: perSecond / 30 }));
  const gets = (prefix, perSecond) =>
    even(perSecond).map((one) => ({ ...one, key: prefix + one.key }));
  const [a, b] = ['0a000000-', '0b000000-'];

  test.each([
    ['between two values', [...gets(a, 1_400), ...gets(b, 700)], ['0b']],
    ['between the lists of two values', [...lists(a, 1_400), ...lists(b, 700)], ['0b']],
    ['within a value that is hot by itself', gets(a, 2_100), [`${a}k`]],
    ['nowhere if a value below the threshold dominates', [...gets(a, 1_900), ...gets(b, 200)], []],
    ['nowhere for the lists of one value', [...lists(a, 3_000), ...gets(a, 2_000)], []],
    ['nowhere for lists of the whole model', [...lists('', 3_000), ...gets(a, 1_500)], []],
  ])('is split by load %s', (_, samples, keys) => {
    const actions = planRangeActions([range({ samples })], { ...limits, isPartitioned: true });
    expect(actions.map(({ at }) => at)).toEqual(keys);
  });

  test('is split by size within a value only if that is huge', () => {
    const sized = (prefix) => [...'wxyz'].map((key) => ({ key: prefix + key, weight: 1 }));
    const samples = [...sized(a), { key: b, weight: 0.1 }];
    expect(bestSplit(samples, { maxValueWeight: 4 }).at).toBe('0b');
    expect(bestSplit(samples, { maxValueWeight: 3 }).at).toBe(`${a}y`);
  });
});

test('a range moves only to a less loaded replica set that the zones allow', () => {
  const members = ['a1', 'a2', 'b1', 'b2', 'c1', 'c2'].map((id) => ({ id, zone: id[0] }));
  const places = primariesOn(members, 3);
  const replicas = ['a1', 'b1', 'c1'];
  const samples = even(600);
  let moves = 0;
  const judge = (loads) => {
    const replicaLoads = new Map(members.map(({ id }, nth) => [id, loads[nth]]));
    const one = range({ from: 'm', isAutomatic: true, replicas, samples, peak: undefined });
    const [act] = planRangeActions([one], { ...limits, replicaLoads, replicaSetsOf: () => places });
    if (!act) return undefined;
    moves += 1;
    expect(places).toContainEqual(act.to);
    for (const id of act.to.filter((to) => !replicas.includes(to)))
      // The new replica must replace the one in its own zone.
      expect(replicaLoads.get(id) + 600).toBeLessThan(replicaLoads.get(`${id[0]}1`));
    return act.to.toSorted();
  };
  // The idle replica cannot relieve the busy one, because they are in different zones.
  expect(judge([900, 0, 3_000, 9_000, 900, 9_000])).toBeUndefined();
  expect(judge([900, 0, 3_000, 1_000, 900, 9_000])).toEqual(['a1', 'b2', 'c1']);
  const load = fc.array(fc.nat(5_000), { minLength: 6, maxLength: 6 });
  fc.assert(
    fc.property(load, (loads) => void judge(loads)),
    { numRuns: 200 },
  );
  expect(moves).toBeGreaterThan(50);
});

/** Applies the planned actions under a load, one simulated hour per pass, until ten passes plan nothing. */
function settled(loadAt, bytesPerKey) {
  let ranges = [{ from: '', isAutomatic: false, replicas: ['a', 'b', 'c'] }];
  const replicaSetsOf = replicaSetsAmong('abcdef');
  const done = [];
  let quiet = 0;
  for (let pass = 0; pass < 100; pass += 1) {
    const loads = groupByRange(loadAt(pass), ranges);
    const earlier = groupByRange(loadAt(pass - 1), ranges);
    const judged = ranges.map((one, at) => {
      const keys = [...new Set(loads[at].map(({ key }) => key))];
      const perSecond = loads[at].reduce((sum, load) => sum + load.perSecond, 0);
      const middle = keys.length > 1 ? keys[keys.length >> 1] : undefined;
      return {
        ...one,
        samples: loads[at],
        earlier: earlier[at],
        peak: perSecond,
        bytes: keys.length * bytesPerKey,
        middle,
      };
    });
    const replicaLoads = new Map([...'abcdef'].map((id) => [id, 0]));
    for (const one of judged)
      for (const id of one.replicas) replicaLoads.set(id, replicaLoads.get(id) + one.peak);
    const acts = planRangeActions(judged, { ...limits, replicaLoads, replicaSetsOf });
    quiet = acts.length === 0 ? quiet + 1 : 0;
    if (quiet === 10) return { ranges: judged, done };
    for (const act of acts) {
      done.push(act.act);
      const at = ranges.findLastIndex(({ from }) => compareKeys(from, act.at ?? act.from) <= 0);
      if (act.act === 'split')
        ranges = ranges.toSpliced(at + 1, 0, { ...ranges[at], from: act.at, isAutomatic: true });
      if (act.act === 'merge') ranges = ranges.toSpliced(at, 1);
      if (act.act === 'move')
        ranges = ranges.map((one, nth) => (nth === at ? { ...one, replicas: act.to } : one));
    }
  }
  throw new Error(`it never ends: ${done.slice(-10).join(' ')}`);
}

test('balancing converges under a steady load without undoing a split', () => {
  const load = fc.array(
    fc.record({ key: fc.string({ minLength: 1, maxLength: 2 }), perSecond: fc.nat(400) }),
    { maxLength: 200 },
  );
  fc.assert(
    fc.property(load, fc.nat(200), (samples, bytesPerKey) => {
      const { done } = settled(() => samples, bytesPerKey);
      expect(done.includes('merge')).toBe(false);
    }),
    { numRuns: 200 },
  );
});

test('balancing converges when all requests are for ever-increasing keys', () => {
  const newest = (pass) =>
    Array.from({ length: 100 }, (_, nth) => ({ key: `${1e6 + 100 * pass + nth}`, perSecond: 90 }));
  expect(settled(newest, 0).ranges).toHaveLength(1);
});

test('automatic splits stop at 900 ranges, and idle ranges are still merged', () => {
  const large = (count) =>
    Array.from({ length: count }, (_, nth) => `${1_000 + nth}`).map((from) =>
      range({ from, bytes: 1_001, middle: `${from}m` }),
    );
  expect(planRangeActions(large(890), limits)).toHaveLength(10);
  const merge = { act: 'merge', at: 'zz', why: 'idle' };
  const idle = [range({ from: 'z' }), range({ from: 'zz', isAutomatic: true })];
  expect(planRangeActions([...large(898), ...idle], limits)).toEqual([merge]);
  expect(planRangeActions([...large(1), ...idle], limits)).toEqual([
    expect.objectContaining({ act: 'split' }),
    merge,
  ]);
});

test('shortestSeparator returns the shortest key between two keys', () => {
  expect(shortestSeparator('2027-06-30/a', '2027-07-01/b')).toBe('2027-07');
  expect(shortestSeparator('a', 'a\u{1F511}b')).toBe('a\u{1F511}');
  fc.assert(
    fc.property(fc.string({ unit: 'grapheme' }), fc.string({ unit: 'grapheme' }), (one, other) => {
      fc.pre(one !== other);
      const [before, key] = [one, other].toSorted(compareKeys);
      const at = shortestSeparator(before, key);
      expect(at.isWellFormed() && compareKeys(before, at) < 0 && compareKeys(at, key) <= 0).toBe(
        true,
      );
    }),
  );
});

test('LoadMeter samples the whole interval in bounded space', () => {
  const meter = new LoadMeter();
  const keyspace = { tenant: 't', storageName: 'k' };
  for (let nth = 0; nth < 100_000; nth += 1) meter.record(keyspace, `${nth}`);
  const { perSecond, keys } = meter.take(10).get('t/k');
  expect(perSecond).toBe(10_000);
  expect(keys.length).toBeGreaterThan(100);
  expect(keys.length).toBeLessThan(257);
  const late = keys.filter((key) => Number(key) >= 50_000).length;
  expect(late / keys.length).toBeCloseTo(0.5, 1);
  expect(meter.take(10).size).toBe(0);
});

test('PeakLoads reports a peak after an hour without gaps, and later drops it', () => {
  const peaks = new PeakLoads();
  const minute = 60_000;
  let peak;
  for (let at = 0; at < 60; at += 1) peak = peaks.record('r', at === 10 ? 500 : 1, at * minute);
  expect(peak).toBeUndefined();
  expect(peaks.record('r', 1, 60 * minute)).toBe(500);
  for (let at = 61; at < 85; at += 1) peak = peaks.record('r', 1, at * minute);
  expect(peak).toBe(1);
  expect(peaks.record('r', 1, 200 * minute)).toBeUndefined();
});

test('LoadHistory returns the loads of a minute ago', () => {
  const loads = new LoadHistory();
  const heard = Array.from({ length: 10 }, (_, nth) => new Map([[`${nth}`, []]]));
  const earlier = heard.map((one, nth) => loads.record(one, 10_000 * nth));
  expect(earlier).toEqual([...Array(6).fill(undefined), ...heard.slice(0, 4)]);
  expect(loads.record(new Map(), 1e9)).toBe(heard.at(-1));
});
