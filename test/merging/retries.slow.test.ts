import { describe, expect, test } from '@jest/globals';
import fc from 'fast-check';
import { decodeCell, digestOf, encodeCell } from '../../src/replication/causality/cell-codec.ts';
import {
  emptyCell,
  join,
  seenNothing,
  seenOf,
  visibleVersions,
} from '../../src/replication/causality/cell.ts';
import { compose } from '../../src/replication/coordinator/write/compose.ts';
import { documentFingerprints, mergedRecord } from '../../src/replication/merging/merged-cell.ts';
import { finish } from '../../src/base/runtime/time-slices.ts';

const numRuns = 200;
const set = (path, value) => ({ kind: 'set', path, value: JSON.stringify(value) });
const start = { title: 0, place: { x: 0, y: 0 }, likes: 0, tags: ['a', 'b', 'c'] };

/** What write number `n` sends. Each value is that number, so a result names the write that it came from. */
const writes = {
  title: (n) => ({ edits: [set('/title', n)], sets: ['title'] }),
  member: (n) => ({ edits: [set('/place/x', n)], sets: ['x'] }),
  object: (n) => ({ edits: [set('/place', { x: n, y: n, [`z${n}`]: n })], sets: ['x', 'y'] }),
  extra: (n) => ({ edits: [set('/place/z1', n)] }),
  unsetExtra: () => ({ edits: [{ kind: 'unset', path: '/place/z1', value: '' }] }),
  list: () => ({ edits: [set('/tags', start.tags)], clears: ['added'] }),
  add: (n) => ({ edits: [{ kind: 'add', path: '/tags', value: `${n}` }] }),
  remove: () => ({ edits: [{ kind: 'remove', path: '/tags', value: '"a"' }] }),
  increment: (n) => ({ edits: [{ kind: 'increment', path: '/likes', value: `${100 ** n}` }] }),
  reset: () => ({ edits: [set('/likes', 0)], clears: ['likes'] }),
  unset: () => ({ edits: [{ kind: 'unset', path: '/title', value: '' }], clears: ['title'] }),
  put: (n) => ({ value: { ...start, title: n }, read: created, puts: 'title' }),
  overwrite: (n) => ({
    value: { ...start, title: n, place: { x: n, y: n } },
    sets: ['title', 'x', 'y'],
    clears: ['added', 'likes'],
  }),
  delete: () => ({ value: null, clears: ['record'] }),
};

function mint(cell, actor, nowUs, change) {
  const clocks = { clock: { nowMs: () => 0 }, hybridClock: { tick: () => nowUs } };
  const queued = { change: { seen: seenNothing, maxSiblings: 99, ...change } };
  const next = finish(compose({ cell }, [queued], { incarnation: actor, ...clocks }));
  for (const [, error] of next.rejected) throw error;
  return decodeCell(encodeCell(next.cell));
}

/** As in a model, nothing is left of an edit to a deleted record. */
const schema = {
  checkBefore() {},
  completeEdits: (before, edits) => (before === null && edits[0].path !== '' ? [] : edits),
  checkResult() {},
};

function documentChange({ edits = 'PUT', value = null, read }) {
  const basis = read ? { seen: read.context, ...documentFingerprints(read) } : undefined;
  const isWhole = !read && value !== null;
  return {
    value: value && JSON.stringify(value),
    merging: { edits, basis, isWhole, schema, maxValueBytes: 1e6, keyspace: 'k' },
  };
}

const created = mint(emptyCell, 'r', 1, { writeId: 'w', ...documentChange({ value: start }) });
const keyed = (n) => ({
  writeId: `retryable-${n}-f`,
  retryable: { id: `retryable-${n}`, fingerprint: 'f' },
});

/**
 * Each step is an attempt of write `write` on one of five replicas, which may first receive any earlier state. A
 * replica that knows the write makes an unrelated one instead, which stores how it merged what it has.
 */
const steps = fc.array(
  fc.record({
    write: fc.integer({ min: 1, max: 4 }),
    replica: fc.nat(4),
    hears: fc.option(fc.nat(30), { freq: 2 }),
  }),
  { minLength: 3, maxLength: 22, size: 'max' },
);

/** Returns the states of the replicas, and for each write the sets of writes that its attempts saw. */
function play(history, changeOf, skewUs = 0) {
  const cells = Array.from({ length: 5 }, () => created);
  const states = [created];
  const saw = new Map();
  const known = (cell) => [1, 2, 3, 4].filter((n) => cell.outcomes?.has(`retryable-${n}`));
  history.forEach(({ write, replica, hears }, index) => {
    const cell = join(cells[replica], hears === null ? created : states[hears % states.length]);
    const isKnown = known(cell).includes(write);
    if (!isKnown) saw.set(write, [...(saw.get(write) ?? []), known(cell)]);
    const change = isKnown
      ? { ...changeOf(0, cell), writeId: `w${index}` }
      : { ...changeOf(write, cell), ...keyed(write) };
    cells[replica] = mint(cell, `r${replica}`, 100 + index * 10 + replica * skewUs, change);
    states.push(cells[replica]);
  });
  const [a, b, ...rest] = cells;
  const all = cells.reduce(join);
  expect(digestOf(join(join(b, a), rest.reduceRight(join)))).toBe(digestOf(all));
  expect(digestOf(join(all, a))).toBe(digestOf(all));
  /** Returns the writes that came before any of `writes`, by what their attempts saw. */
  const upTo = (writes) => {
    const reached = new Set(writes);
    for (const n of reached) for (const earlier of saw.get(n).flat()) reached.add(earlier);
    return [...reached];
  };
  // Once writes have seen each other in a circle, no order of them fits every attempt.
  const hasCircle = [...saw].some(([n, seen]) => upTo(seen.flat()).includes(n));
  const follows = (later, earlier) =>
    !hasCircle && saw.get(later).every((seen) => seen.includes(earlier));
  return { all, sent: [...saw.keys()], follows, saw, upTo };
}

function playDocument(history, kinds, skewUs) {
  const writeOf = (n) => (n === 0 ? { edits: [set('/other', 1)] } : writes[kinds[n - 1]](n));
  const played = play(history, (n) => documentChange(writeOf(n)), skewUs);
  const text = mergedRecord(played.all, 0)[0]?.value;
  return { ...played, writeOf, record: text && JSON.parse(text) };
}

const inTurn = (...replicas) =>
  replicas.flatMap((list, replica) => list.map((write) => ({ write, replica, hears: null })));

describe('attempts of several writes to a document, in any order', () => {
  test.each([
    ['a field', ['title']],
    ['a field that is also put and unset', ['title', 'put', 'unset', 'overwrite']],
    ['nested members', ['member', 'object', 'overwrite']],
    ['a list', ['list', 'add', 'remove']],
    ['a counter', ['increment', 'reset']],
    ['anything', Object.keys(writes)],
  ])('%s: nothing is lost or applied twice', (_, names) => {
    const kinds = fc.array(fc.constantFrom(...names), { minLength: 4, maxLength: 4 });
    const property = (history, kinds, skewUs) => {
      const { record, sent, follows, saw, writeOf } = playDocument(history, kinds, skewUs);
      const ofKind = (...names) => sent.filter((n) => names.includes(kinds[n - 1]));
      const clearing = (name) => sent.filter((n) => writeOf(n).clears?.includes(name));
      const mayBeCleared = (n, name) =>
        clearing(name).some((other) => saw.get(other).flat().includes(n));
      if (clearing('record').length > 0) {
        if (ofKind('overwrite', 'put').length === 0) expect(record).toBeUndefined();
        return;
      }
      for (const [name, value] of Object.entries({ title: record.title, ...record.place })) {
        if (name.startsWith('z') || (value === undefined && clearing(name).length > 0)) continue;
        const setters = sent.filter((n) => writeOf(n).sets?.includes(name));
        const putters = sent.filter((n) => writeOf(n).puts === name);
        const replacers = [...setters, ...clearing(name)];
        if (value !== undefined)
          expect(clearing(name).filter((m) => saw.get(m).flat().includes(value))).toEqual([]);
        const last = [...setters, ...putters].filter(
          (n) => skewUs > 0 || !replacers.some((m) => follows(m, n)),
        );
        expect(setters.length + putters.length > 0 ? last : [0]).toContain(value);
      }
      expect(Object.keys(record.place)).toEqual(expect.arrayContaining(['x', 'y']));
      expect(record.likes).toEqual(expect.any(Number));
      for (const n of ofKind('increment')) {
        const times = Math.floor(record.likes / 100 ** n) % 100;
        expect(mayBeCleared(n, 'likes') ? [0, 1] : [1]).toContain(times);
      }
      expect(record.tags).toEqual(expect.arrayContaining(['b', 'c']));
      for (const n of ofKind('add'))
        if (!mayBeCleared(n, 'added')) expect(record.tags).toContain(n);
      const [list, secondList] = ofKind('list', 'overwrite');
      const isRemoved = ofKind('remove').some((n) => list === undefined || follows(n, list));
      if (isRemoved && !secondList) expect(record.tags).not.toContain('a');
    };
    fc.assert(fc.property(steps, kinds, fc.constantFrom(0, 35), property), { numRuns });
  });

  test('of two edits that replaced each other, the latest attempt stays whole', () => {
    const { record } = playDocument(inTurn([1, 2], [2, 1]), ['object', 'object']);
    expect(record.place).toEqual({ x: 1, y: 1, z1: 1 });
  });

  test.each([
    ['another write replaces it', inTurn([1, 3, 2], [2, 1]), 2],
    ['both values were unset', inTurn([1, 3, 2], [2, 4, 1]), undefined],
    [
      'a concurrent value takes its place',
      [...inTurn([2, 1], [1, 3]), { write: 3, replica: 1, hears: 1 }],
      2,
    ],
  ])('a retried value that was unset does not return after %s', (_, history, title) => {
    expect(playDocument(history, ['title', 'title', 'unset', 'unset']).record.title).toBe(title);
  });

  test('a member that was unset does not return with its retried object', () => {
    const { record } = playDocument(inTurn([1, 3, 2], [2, 1]), ['object', 'object', 'unsetExtra']);
    expect(record.place).toEqual({ x: 1, y: 1 });
  });

  test('a member that an object has replaced does not return', () => {
    const { record } = playDocument(inTurn([1, 3, 2], [2, 1]), ['extra', 'extra', 'object']);
    expect(record.place.z1).toBe(2);
  });

  test('a retry does not undo a later edit from a gateway whose clock is behind', () => {
    const title = (n) => ({ ...documentChange(writes.title(n)), ...keyed(n) });
    const replaced = mint(mint(created, 'a', 50, title(1)), 'b', 40, title(2));
    const [{ value }] = mergedRecord(join(replaced, mint(created, 'c', 60, title(1))), 0);
    expect(JSON.parse(value).title).toBe(2);
  });
});

describe('puts that change a counter', () => {
  const increments = fc.array(
    fc.record({ replica: fc.nat(2), hears: fc.nat(2), hasKey: fc.boolean() }),
    { maxLength: 5 },
  );
  const puts = fc.array(
    fc.record({ replica: fc.nat(2), hears: fc.subarray([0, 1, 2]), write: fc.nat(1) }),
    { minLength: 1, maxLength: 3 },
  );

  test('count each increment that their writer has not seen once', () => {
    const property = (before, after, puts, expires) => {
      let cells = [created, created, created];
      let count = 0;
      const write = (replica, hears, change) => {
        const cell = hears.map((other) => cells[other]).reduce(join, cells[replica]);
        count += 1;
        cells[replica] = mint(cell, `r${replica}`, count * 10, { writeId: `w${count}`, ...change });
      };
      const add = ({ replica, hears, hasKey }) => {
        const edits = [{ kind: 'increment', path: '/likes', value: `${2 ** count}` }];
        write(replica, [hears], { ...documentChange({ edits }), ...(hasKey && keyed(count)) });
      };
      before.forEach(add);
      const read = cells.reduce(join);
      // The next write on a replica then moves its increments into its total.
      if (expires) cells = cells.map(({ outcomes: _, ...cell }) => cell);
      after.forEach(add);
      cells = cells.map((cell) => join(cell, { ...read, outcomes: undefined }));
      const put = documentChange({ value: { ...start, likes: 1e6 }, read });
      for (const { replica, hears, write: n } of puts)
        write(replica, hears, { ...put, ...keyed(100 + n) });
      const { likes } = JSON.parse(mergedRecord(cells.reduce(join), 0)[0].value);
      expect(likes).toBe(1e6 + 2 ** (before.length + after.length) - 2 ** before.length);
    };
    fc.assert(fc.property(increments, increments, puts, fc.boolean(), property), { numRuns });
  });

  /** Checks the counter after the puts. Returns the sum of the unseen increments, and the number of refusals. */
  function playDoubtful({ before, after, puts, expiring, isSet, isOld, readers }) {
    const { likes: _, ...unset } = start;
    const first = mint(emptyCell, 'r', 1, {
      writeId: 'w',
      ...documentChange({ value: isSet ? start : unset }),
    });
    let cells = [first, first, first];
    let [steps, count] = [0, 0];
    const write = (replica, hears, change) => {
      const cell = hears.map((other) => cells[other]).reduce(join, cells[replica]);
      steps += 1;
      cells[replica] = mint(cell, `r${replica}`, steps * 10, { writeId: `w${steps}`, ...change });
    };
    const add = ({ replica, hears, hasKey, retriedOn = null }) => {
      const edits = [{ kind: 'increment', path: '/likes', value: `${4 ** count++}` }];
      const change = { ...documentChange({ edits }), ...(hasKey && keyed(count)) };
      write(replica, [hears], change);
      if (hasKey && retriedOn !== null) write(retriedOn, [], change);
    };
    before.forEach(add);
    const read = readers.map((replica) => cells[replica]).reduce(join);
    const likesOf = (cell) => JSON.parse(mergedRecord(cell, 0)[0].value).likes ?? 0;
    // Records expire once every replica has them. The next write on a replica then folds its increments.
    const { outcomes: _expired, ...all } = cells.reduce(join);
    cells = cells.map((cell) => (expiring ? all : join(cell, read)));
    for (const replica of expiring ?? [])
      write(replica, [], documentChange({ edits: [set('/other', steps)] }));
    after.forEach(add);
    const unseen = (4 ** count - 1) / 3 - likesOf(read);
    const put = documentChange({ value: { ...start, likes: 1e9 }, read });
    if (isOld) delete put.merging.basis.shares;
    let applied = 0;
    for (const { replica, hears, write: n } of puts)
      try {
        write(replica, hears, { ...put, ...keyed(100 + n) });
        applied += 1;
      } catch (error) {
        expect(error).toMatchObject({ code: 'CONFLICT' });
      }
    const expected = (applied > 0 ? 1e9 : likesOf(read)) + unseen;
    expect(likesOf(cells.reduce(join))).toBe(expected);
    return { unseen, refused: puts.length - applied };
  }

  const doubtful = fc.record({
    before: fc.array(
      fc.record({
        replica: fc.nat(2),
        hears: fc.nat(2),
        hasKey: fc.boolean(),
        retriedOn: fc.option(fc.nat(2), { freq: 3 }),
      }),
      { maxLength: 4 },
    ),
    readers: fc.subarray([0, 1, 2], { minLength: 1 }),
    expiring: fc.option(fc.subarray([0, 1, 2]), { freq: 3 }),
    after: increments,
    puts,
    isSet: fc.boolean(),
    isOld: fc.boolean(),
  });

  test('with any context, are exact, and are refused only beside an unseen increment', () => {
    const property = (history) => {
      const { unseen, refused } = playDoubtful(history);
      if (unseen === 0) expect(refused).toBe(0);
    };
    fc.assert(fc.property(doubtful, property), { numRuns: 5 * numRuns });
  });

  const on = (replica, more) => ({ replica, hears: replica, hasKey: false, ...more });
  const twice = [0, 1].map((replica) => ({ replica, hears: [0, 1], write: 0 }));
  const retried = { before: [on(0, { hasKey: true, retriedOn: 1 })], readers: [1], expiring: [0] };

  test.each([
    ['from an older gateway, after increments on one replica', { isOld: true, after: [on(0)] }, 0],
    ['from an older gateway, after increments on two', { isOld: true, after: [on(0), on(1)] }, 2],
    ['that saw the second attempt of an increment', { ...retried, after: [] }, 0],
    ['that saw the second attempt, after one more', { ...retried, after: [on(0)] }, 0],
    ['that saw the second attempt, after two more', { ...retried, after: [on(0), on(1)] }, 2],
  ])('with a context %s', (_, history, refused) => {
    const played = playDoubtful({ before: [on(0)], readers: [0], puts: twice, ...history });
    expect(played.refused).toBe(refused);
  });

  test('do not subtract what another write has removed already', () => {
    const add = (value) => ({ edits: [{ kind: 'increment', path: '/likes', value }] });
    const apply = (cell, write, n) =>
      mint(cell, 'a', 10 * n, { ...documentChange(write), writeId: `w${n}` });
    const read = apply(created, add('5'), 1);
    const unset = apply(read, { edits: [{ kind: 'unset', path: '/likes', value: '' }] }, 2);
    const put = { value: { ...start, likes: 100 }, read };
    const [{ value }] = mergedRecord(apply(apply(unset, add('1'), 3), put, 4), 0);
    expect(JSON.parse(value).likes).toBe(101);
  });
});

test('overwrites of a key with siblings leave a version unless a surviving one replaced them', () => {
  const property = (history) => {
    const { all, sent, upTo, follows } = play(history, (n, cell) => ({
      value: `${n}`,
      seen: n === 0 ? seenNothing : seenOf(cell),
    }));
    const shown = visibleVersions(all).flatMap(({ value }) => Number(value) || []);
    expect(upTo(shown).sort()).toEqual(sent.sort());
    for (const n of shown) expect(sent.filter((other) => follows(other, n))).toEqual([]);
  };
  fc.assert(fc.property(steps, property), { numRuns });
});

describe('resets beside increments whose idempotency records expire', () => {
  const history = fc.array(
    fc.record({
      kind: fc.constantFrom('keyed', 'keyed', 'keyed', 'plain', 'set', 'put', 'other', 'other'),
      replica: fc.nat(2),
      hears: fc.option(fc.nat(2), { freq: 2 }),
      /** For a put, the step whose result it has read. */
      reads: fc.nat(20),
      /** The records of all steps but this many expire first. */
      keeps: fc.option(fc.nat(3), { freq: 2 }),
    }),
    { maxLength: 16, size: 'max' },
  );

  /** A state has its cell, the increments that it includes, and those of them that a reset has seen, as bits. */
  const joined = (a, b) => ({
    cell: join(a.cell, b.cell),
    added: a.added | b.added,
    removed: a.removed | b.removed,
  });
  const check = ({ cell, added, removed }) =>
    expect(JSON.parse(mergedRecord(cell, 0)[0].value).likes).toBe(added & ~removed);

  function withoutRecords(state, belowStep) {
    const records = [...(state.cell.outcomes ?? [])];
    const outcomes = new Map(records.filter(([, { atUs }]) => atUs >= belowStep * 10));
    return { ...state, cell: { ...state.cell, outcomes } };
  }

  function play(steps) {
    const first = { cell: created, added: 0, removed: 0 };
    const [replicas, past] = [[first, first, first], [first]];
    let expired = 0;
    for (const [at, { kind, replica, hears, reads, keeps }] of steps.entries()) {
      const n = at + 1;
      if (keeps !== null) expired = Math.max(expired, n - keeps);
      const read = past[reads % past.length];
      const heard = [replicas[hears ?? replica], kind === 'put' ? read : first];
      const state = withoutRecords(heard.reduce(joined, replicas[replica]), expired);
      const increment = { edits: [{ kind: 'increment', path: '/likes', value: `${2 ** at}` }] };
      const [change, added, removed] = {
        keyed: [{ ...documentChange(increment), ...keyed(n) }, 2 ** at, 0],
        plain: [documentChange(increment), 2 ** at, 0],
        set: [documentChange({ edits: [set('/likes', 0)] }), 0, state.added],
        put: [documentChange({ value: start, read: read.cell }), 0, read.added],
        other: [documentChange({ edits: [set('/title', n)] }), 0, 0],
      }[kind];
      try {
        const cell = mint(state.cell, `r${replica}`, n * 10, { writeId: `w${n}`, ...change });
        replicas[replica] = joined(state, { cell, added, removed });
      } catch (error) {
        expect([kind, error.code]).toEqual(['put', 'CONFLICT']);
      }
      past.push(replicas[replica]);
      check(replicas[replica]);
      check(replicas.reduce(joined));
    }
  }

  const step = (kind, replica, more) => ({
    kind,
    replica,
    hears: null,
    reads: 0,
    keeps: null,
    ...more,
  });
  /** The last put has seen the base that wins, but not the reset that has lost to it. */
  const losingReset = [
    step('keyed', 0),
    step('keyed', 2, { hears: 0 }),
    step('set', 0),
    step('plain', 1),
    step('put', 2, { reads: 4 }),
    step('put', 2, { hears: 0, reads: 5, keeps: 0 }),
  ];

  test('remove exactly the increments that they have seen', () => {
    fc.assert(fc.property(history, play), { numRuns: 5 * numRuns, examples: [[losingReset]] });
  });
});
