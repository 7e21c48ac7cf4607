import { describe, expect, test } from '@jest/globals';
import { findMissingPath } from '../../../../src/api/graphql/models/evolution/data-checks.ts';
import { planPush } from '../../../../src/api/graphql/models/evolution/plan-push.ts';
import { boardSchema, compile } from '../../../compiler/support.ts';

const task = (fields: string, head = '@model') =>
  `type Task ${head} { id: ID! title: String ${fields} }`;
const plan = (before: string, after: string) => planPush(compile(before), compile(after));
const descriptions = ({ steps }) => steps.map(({ description }) => description);
const indexed = (field: string) => `@model @index(name: "byIt", fields: ["${field}"])`;
const allowed = (when: string) => `@model @allow(to: [READ], when: "${when}")`;

describe('steps', () => {
  test('a first push creates all keyspaces, and then their indexes', () => {
    const first = planPush(undefined, compile(boardSchema));
    expect(descriptions(first)).toEqual([
      'Create model Board.',
      'Create model Task.',
      'Create model Handle.',
      'Create index byBoard of Task.',
      'Create unique index byName of Handle.',
    ]);
    expect(first).toMatchObject({ breakingChanges: [], impossibleChanges: [], dataChecks: [] });
  });

  test('a schema that was stored and only gains a description needs nothing', () => {
    const stored = JSON.parse(JSON.stringify(compile(boardSchema)));
    const after = compile(boardSchema.replace('type Task', '"Work to do." type Task'));
    expect(planPush(stored, after)).toEqual({
      steps: [],
      breakingChanges: [],
      impossibleChanges: [],
      dataChecks: [],
    });
  });

  test('the write level is raised before a unique index is created, and lowered after it is dropped', () => {
    const [plain, unique] = [task('code: ID'), task('code: ID @unique')];
    expect(plan(plain, unique).steps).toMatchObject([
      { kind: 'UPDATE_SETTINGS', changes: { minimumWriteLevel: 'LINEARIZABLE' } },
      { kind: 'CREATE_INDEX', index: { name: 'byCode', fields: ['/code'], unique: true } },
    ]);
    expect(plan(unique, plain).steps).toMatchObject([
      { kind: 'DROP_INDEX', index: 'byCode' },
      {
        kind: 'UPDATE_SETTINGS',
        changes: { minimumWriteLevel: 'ONE', defaultWriteLevel: 'QUORUM' },
      },
    ]);
  });

  test('an index is rebuilt when its field becomes a list', () => {
    const { steps } = plan(task('tag: ID', indexed('tag')), task('tag: [ID]', indexed('tag')));
    expect(steps.map(({ kind }) => kind)).toEqual(['DROP_INDEX', 'UPDATE_SHAPE', 'CREATE_INDEX']);
  });

  test('a removed setting returns to its default, except the replication factor', () => {
    const before = task('', '@model(defaultTtlSeconds: 5, maxSiblings: 7, replicationFactor: 2)');
    expect(descriptions(plan(before, task('')))).toEqual([
      'Change the settings of Task (maxSiblings: 100, defaultTtlSeconds: none).',
    ]);
    expect(plan(task(''), task('', '@model(maxSiblings: 100)')).steps).toEqual([]);
  });

  test('removing the last rule is a step', () => {
    expect(plan(task('', allowed('true')), task('')).steps).toMatchObject([
      { kind: 'UPDATE_RULES', rules: [] },
    ]);
  });

  test('a removed model is released, which breaks clients', () => {
    const result = plan(`${task('')} type Note @model { id: ID! due: DateTime }`, task(''));
    expect(result.steps).toMatchObject([{ kind: 'RELEASE_KEYSPACE', model: 'Note' }]);
    expect(result.breakingChanges).toContain('Query.note was removed.');
  });

  test('changing the conflict policy is impossible', () => {
    const hint = expect.stringContaining('Keep @model(conflicts: MERGE)');
    expect(plan(task(''), task('', '@model(conflicts: SIBLINGS)'))).toMatchObject({
      steps: [],
      impossibleChanges: [{ model: 'Task', hint }],
    });
  });
});

describe('breaking changes', () => {
  test.each([
    [task('n: Float'), task(''), 'Task.n was removed.'],
    [task('n: Int'), task('n: ID'), 'Task.n changed type from Int to ID.'],
    [task(''), task('n: Int!'), 'A required field n on input type CreateTaskInput was added.'],
    [task('', indexed('title')), task(''), 'Query.tasksByIt was removed.'],
    [task(''), task('', '@model(plural: "todos")'), 'Query.tasks was removed.'],
    [
      task('n: Int @unique'),
      task('n: Int', '@model @index(name: "byN", fields: ["n"])'),
      'Query.taskByN was removed.',
    ],
    [
      task(''),
      `${task('')} type TaskGroup @model { id: ID! a: ID }`,
      'TaskGroup.count was removed.',
    ],
  ])('%s to %s', (before, after, change) => {
    expect(plan(before, after).breakingChanges).toContain(change);
  });

  test('a built-in type that is no longer used does not count as removed', () => {
    const { breakingChanges } = plan(task('a: Float b: JSON'), task(''));
    expect(breakingChanges.filter((change) => /Float|JSON/.test(change))).toEqual([]);
  });

  test('new fields with defaults, indexes and models break nothing', () => {
    const after = `${task('n: Int! @default(value: 1) m: JSON', indexed('title'))} type Note @model { id: ID! a: ID }`;
    expect(plan(task(''), after).breakingChanges).toEqual([]);
  });
});

describe('data checks', () => {
  const withDefault = 'n: Int! @default(value: 1)';
  const place = (fields: string) => `${task('at: [Place]')} type Place { city: String ${fields} }`;

  test.each([
    [task(''), task('n: Int!'), 'Task.n is new and required'],
    [task('n: Int'), task(withDefault), 'Task.n changes from Int to Int!'],
    [task('n: Float'), task('n: Int'), 'Task.n changes from Float to Int'],
    [task('n: String'), task('n: DateTime'), 'changes from String to DateTime'],
    [task('n: [ID]'), task('n: [ID!]'), 'changes from [ID] to [ID!]'],
    [task('n: [ID!]!'), task('n: [ID!]! @set'), 'Task.n becomes a set'],
    [`${task('s: [S]')} enum S { A B }`, `${task('s: [S]')} enum S { A }`, 'no longer allows B'],
    [place(''), place('zip: ID!'), 'Place.zip is new and required'],
    [task(withDefault), task('n: Int! @default(value: 2)'), 'changes from 1 to 2'],
    [task(withDefault), task('n: Int!'), 'changes from 1 to none'],
    [task('n: Int'), task('n: Int @default(value: 1)'), 'changes from none to 1'],
  ])('%s to %s needs one', (before, after, reason) => {
    expect(plan(before, after).dataChecks).toMatchObject([
      { model: 'Task', reasons: expect.arrayContaining([expect.stringContaining(reason)]) },
    ]);
  });

  test.each([
    [task(''), task(`${withDefault} m: ID c: Int! @counter`)],
    [task(withDefault), task(withDefault, indexed('n'))],
    [task(''), task('n: Int! @counter', indexed('n'))],
    [task(''), task(withDefault, allowed('value.n > 0'))],
    [task('n: Int!'), task('n: Float')],
    [task('n: Int'), task('')],
    [task('n: Int!'), task(withDefault, indexed('n'))],
    [
      task(withDefault, indexed('n')),
      task(withDefault, `${indexed('n')} @allow(to: [READ], when: "value.n > 0")`),
    ],
    [task(''), task('n: [ID!]! @set', indexed('n'))],
    [task(''), task(withDefault, allowed('!has(value.n) || value.n > 0'))],
    [`${task('s: S')} enum S { A }`, `${task('s: T')} enum T { A B }`],
    [place(''), place('').replaceAll('Place', 'Spot')],
    [task(''), place('zip: ID!')],
  ])('%s to %s needs none', (before, after) => {
    expect(plan(before, after).dataChecks).toEqual([]);
  });

  test('a record fails only if it relies on the default that changes', () => {
    const [check] = plan(
      place('zip: ID @default(value: "a")'),
      place('zip: ID @default(value: "b")'),
    ).dataChecks;
    expect(findMissingPath(check, '{"at":[{"zip":"a"},{"city":"Oslo"}]}')).toMatchObject({
      type: 'Place',
      field: 'zip',
    });
    for (const json of ['{}', '{"at":null}', '{"at":[null,{"zip":null},{"zip":"a"}]}'])
      expect(findMissingPath(check, json)).toBeUndefined();
  });
});
