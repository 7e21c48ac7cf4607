import { expect, test } from '@jest/globals';
import fc from 'fast-check';
import { finish } from '../../src/base/runtime/time-slices.ts';
import { derivedId } from '../../src/data/models/derived-id.ts';
import { findRecordMisfit } from '../../src/data/models/validation/check-record.ts';
import { recordSchema } from '../../src/data/service/records/record-document.ts';
import { prepareUpsert } from '../../src/data/service/records/upsert.ts';
import { emptyCell, join, seenNothing } from '../../src/replication/causality/cell.ts';
import { withIdempotencyRecord } from '../../src/replication/coordinator/write/change.ts';
import { documentOrError } from '../../src/replication/coordinator/write/compose-document.ts';
import { mergedRecord } from '../../src/replication/merging/merged-cell.ts';
import { compile } from '../graphql/models/support.ts';
import { edit } from './world.ts';

const [{ shape }] = compile(`
  type Point { x: Int! y: Int! }
  type Mark @model {
    id: ID! @generated(from: ["userId"])
    userId: ID! @createdBy
    createdAt: DateTime! @createdAt
    title: String!
    color: String! @default(value: "none")
    point: Point
    labels: [Int!]! @set
    votes: Float! @counter
  }`).models;
const key = derivedId(shape, '{"userId":"ada"}');

/** Three replicas with skewed clocks accept writes and their retries, and exchange states late or out of order. */
const histories = fc.array(
  fc.record({
    does: fc.constantFrom(
      ...['upsert', 'upsert', 'upsert', 'update', 'delete', 'delete'],
      ...['retry', 'retry', 'retry', 'hear', 'hear', 'hear'],
    ),
    at: fc.nat(2),
    choice: fc.nat(63),
  }),
  { minLength: 2, maxLength: 24, size: 'max' },
);

function editsOf({ action, number, choice }) {
  if (action === 'delete') return undefined;
  const title = edit('set', '/title', `title ${choice % 3}`);
  if (action === 'update')
    return [[title], [edit('set', '/point/x', number)], [edit('remove', '/labels', choice >> 3)]][
      choice % 3
    ];
  return [
    title,
    ...(choice & 1 ? [edit('set', '/color', `color ${number}`)] : []),
    ...(choice & 2 ? [edit('set', '/point', { x: number, y: number })] : []),
    ...(choice & 4
      ? [edit('add', '/labels', number), edit('increment', '/votes', 4 ** number)]
      : []),
  ];
}

/** Returns undefined if the replica refuses the write. */
function mint(cell, write, { actor, nowUs }, spoil) {
  const { action, id } = write;
  const edits = editsOf(write);
  const request = { shape, keyspaceShape: shape, key, edits, nowMs: nowUs, renews: true };
  const author = { isUser: true, sub: 'ada' };
  const upsert = action === 'upsert' ? prepareUpsert({ ...request, author }) : undefined;
  const schema = spoil(
    recordSchema({ ref: { keyspace: 'Mark', key }, shape, action, edits, upsert }),
  );
  const change = {
    ...{ writeId: id, value: null, seen: seenNothing, retryable: { id, fingerprint: '' } },
    merging: { edits: edits ?? 'PUT', schema, maxValueBytes: 1e6, keyspace: 'Mark' },
  };
  const next = finish(documentOrError(cell, change, { start: cell, actor, nowUs, nowMs: 0 }));
  if (next instanceof Error) return undefined;
  return withIdempotencyRecord(next, change, nowUs, [actor, next.context.get(actor)]);
}

const merge = (a, b) => ({ cell: join(a.cell, b.cell), attempts: a.attempts.union(b.attempts) });

/** Returns every state that a replica had, and that of all of them together. */
function play(history, spoil) {
  const replicas = [0, 1, 2].map(() => ({ cell: emptyCell, attempts: new Set() }));
  const [states, writes] = [[], []];
  for (const [index, { does, at, choice }] of history.entries()) {
    const { cell, attempts } = replicas[at];
    if (does === 'hear') replicas[at] = merge(replicas[at], states[choice] ?? replicas[choice % 3]);
    else {
      const number = writes.length;
      if (does !== 'retry')
        writes.push({ action: does, number, choice, id: `retryable-${number}` });
      const write = writes[does === 'retry' ? number - 1 - (choice % 4) : number];
      const where = { actor: 'abc'[at], nowUs: 1_000_000 + index * 10 + at * 25 };
      const next = write && !cell.outcomes?.has(write.id) && mint(cell, write, where, spoil);
      if (!next) continue;
      const saw = new Set([...attempts].map((attempt) => attempt.write));
      replicas[at] = { cell: next, attempts: new Set([...attempts, { write, saw }]) };
    }
    states.push(replicas[at]);
  }
  return [...states, replicas.reduce(merge)];
}

/** Returns the writes that a matching write has seen. With `isTransitive`, also what any of their attempts has seen. */
function seenBy(attempts, matches, isTransitive) {
  const seen = new Set(attempts.flatMap(({ write, saw }) => (matches(write) ? [...saw] : [])));
  for (const earlier of isTransitive ? seen : [])
    for (const { write, saw } of attempts)
      if (write === earlier) for (const one of saw) seen.add(one);
  return seen;
}

function problemsOf({ cell, attempts: all }) {
  const attempts = [...all];
  const versions = mergedRecord(cell, 0).map(({ value }) => value);
  const upserts = attempts.flatMap(({ write }) => (write.action === 'upsert' ? write : []));
  const isDeletion = ({ action }) => action === 'delete';
  const mayBeDeleted = seenBy(attempts, isDeletion, true);
  // If the attempts of an upsert and of a deletion have seen each other, either order is right.
  const isDeleted = (write) => {
    const earlier = seenBy(attempts, (one) => one === write, true);
    return seenBy(attempts, (one) => isDeletion(one) && !earlier.has(one), false).has(write);
  };
  const standing = upserts.filter((write) => !mayBeDeleted.has(write));
  if (versions.length === 0) return standing.length > 0 ? ['the record is lost'] : [];
  const { color, labels = [], votes = 0 } = JSON.parse(versions[0]);
  const count = ({ number }) => Math.floor(votes / 4 ** number) % 4;
  const removes =
    (label) =>
    ({ action, choice }) =>
      action === 'update' && choice % 3 === 2 && choice >> 3 === label;
  const isRemoved = (write) => seenBy(attempts, removes(write.number), false).has(write);
  const relative = standing.filter(({ choice }) => choice & 4);
  return Object.entries({
    'the record is invalid': versions.some((value) => findRecordMisfit(shape, value)),
    'a deletion is lost': upserts.every(isDeleted),
    'a value is lost': standing.some(({ choice }) => choice & 1) && !color?.startsWith('color'),
    'an increment is miscounted': relative.some((write) => count(write) !== 1),
    'a label is wrong': relative.some(
      (write) => labels.includes(write.number) === isRemoved(write),
    ),
  }).flatMap(([problem, isFound]) => (isFound ? `${problem}: ${versions[0]}` : []));
}

function findProblems(spoil = (schema) => schema) {
  const problemsIn = (history) => play(history, spoil).flatMap(problemsOf);
  const property = fc.property(histories, (history) => problemsIn(history).length === 0);
  const [history] = fc.check(property, { seed: 1, numRuns: 600 }).counterexample ?? [];
  return history && `${problemsIn(history)[0]} after ${JSON.stringify(history)}`;
}

test('upserts, updates, deletions and their retries merge into a valid record that loses nothing', () => {
  expect(findProblems()).toBeUndefined();
});

test.each([
  [
    'an upsert keeps the old root',
    'the record is lost',
    (schema) => ({ ...schema, upsert: schema.upsert && { ...schema.upsert, renews: false } }),
  ],
  [
    'an edit writes part of an object',
    'the record is invalid',
    (schema) => ({ ...schema, renewable: { ...schema.renewable, objects: [] } }),
  ],
])('the checker notices if %s', (_, problem, spoil) => {
  expect(findProblems(spoil)).toContain(problem);
});

test('concurrent creations get the earliest time, which is no conflict', () => {
  const history = [0, 1].map((at) => ({ does: 'upsert', at, choice: 0 }));
  const [first, second, merged] = play(history, (schema) => schema).map(({ cell }) =>
    mergedRecord(cell, 0).map(({ value }) => JSON.parse(value).createdAt),
  );
  expect(second).not.toEqual(first);
  expect(merged).toEqual(first);
});

test("a record that reuses a chosen ID stays valid if its predecessor's deletion undoes a retry", () => {
  const history = [
    ['upsert', 0],
    ['hear', 1],
    ['delete', 1],
    ['upsert', 1],
    ['update', 0],
    ['retry', 1],
    ['delete', 0],
  ].map(([does, at]) => ({ does, at, choice: 0 }));
  const misfitWith = (changes) => {
    const chosen = (schema) => ({
      ...schema,
      renewable: undefined,
      startsRecord: true,
      ...changes,
    });
    return findRecordMisfit(shape, mergedRecord(play(history, chosen).at(-1).cell, 0)[0].value)
      ?.path;
  };
  expect([misfitWith({}), misfitWith({ isRequired: undefined })]).toEqual([undefined, 'title']);
});
