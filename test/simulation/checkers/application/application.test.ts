import { expect, test } from '@jest/globals';
import { checkApplication } from './application.ts';
import { newHistory, server, type Subject } from './history.ts';

const second = 1e9;

/** Builds a history of one step after another. Ada owns the boards `a` and `b`, and Bob is a member of both. */
function story(traits = {}) {
  const history = Object.assign(newHistory({ hasRegions: false }), traits);
  const subjects: Record<string, Subject> = {};
  let now = 0;
  const write = (id, action, input, { user = 'ada', level = 'QUORUM', outcome = 'ok' } = {}) => {
    const start = (now += second);
    subjects[id]!.writes.push({
      ...{ number: start / second, action, user, input, start },
      possibleAttempts: outcome === 'refused' ? 0 : 1,
      ...(outcome === 'ok' && { acknowledged: { level, end: start + 1 } }),
    });
  };
  const create = (model, id, fields) => {
    const serial = history.subjects.size;
    subjects[id] = { model, serial, id, owner: 'ada', writes: [], views: [] };
    history.subjects.set(serial, subjects[id]);
    write(id, 'create', { title: 'new', ...fields });
  };
  const recordOf = (id, changes) =>
    changes && { ...subjects[id]!.writes[0]!.input, ownerId: 'ada', ...changes };
  create('Board', 'a', { members: ['bob'] });
  create('Board', 'b', { members: ['bob'] });
  create('Task', 'task', { boardId: 'a', labels: ['x'] });
  create('Comment', 'comment', { taskId: 'task' });
  create('Pin', 'pin', { boardId: 'a' });
  return {
    history,
    write,
    update: (id, input, options?) => write(id, 'update', input, options),
    delete: (id, options?) => write(id, 'delete', {}, options),
    /** `changes` are relative to the record's creation, and null if it is absent. */
    see(id, changes, { user = server, level = 'QUORUM' } = {}) {
      const start = (now += second);
      const record = recordOf(id, changes);
      subjects[id]!.views.push({ user, level, via: 'get', start, end: start + 1, record });
    },
    audit(changes) {
      const records = Object.entries(changes).map(([id, to]) => [subjects[id], recordOf(id, to)]);
      history.audits.push({ name: 'audit', records: new Map(records) });
    },
  };
}

const unknown = { outcome: 'unknown' };
const bob = { user: 'bob' };
const removal = { members: { remove: ['bob'] } };

/** Each step is a method of `story` and its arguments. The last column is the violation, or null for none. */
const cases: readonly (readonly [string, readonly unknown[][], RegExp | null])[] = [
  ['a lost field', [['see', 'task', { title: undefined }]], /lacks title, which no write set/],
  ['another owner', [['see', 'task', { ownerId: 'eve' }]], /does not belong to ada/],
  [
    'a refused write that took effect',
    [
      ['update', 'task', { title: 't' }, { outcome: 'refused' }],
      ['see', 'task', { title: 't' }],
    ],
    /which no write set/,
  ],
  [
    'an unknown outcome, either way',
    [
      ['update', 'task', { title: 't' }, unknown],
      ['see', 'task', {}],
      ['see', 'task', { title: 't' }],
    ],
    null,
  ],
  [
    'a lost edit',
    [
      ['update', 'task', { note: 'n' }],
      ['see', 'task', {}],
    ],
    /lacks note, and misses/,
  ],
  [
    'an edit at ONE that a quorum misses',
    [
      ['update', 'task', { note: 'n' }, { level: 'ONE' }],
      ['see', 'task', {}],
    ],
    null,
  ],
  [
    'an edit at ONE that all replicas miss',
    [
      ['update', 'task', { note: 'n' }, { level: 'ONE' }],
      ['see', 'task', {}, { level: 'ALL' }],
    ],
    /misses/,
  ],
  [
    'a removed element that returns',
    [
      ['update', 'task', { labels: { remove: ['x'] } }],
      ['see', 'task', {}],
    ],
    /has labels\[x\] = true, and misses/,
  ],
  [
    'an increment that counts twice',
    [
      ['update', 'task', { votes: { increment: 4 } }],
      ['see', 'task', { votes: 8 }],
    ],
    /votes\[\+4\] = 2/,
  ],
  [
    'a deleted record that returns',
    [
      ['delete', 'task'],
      ['see', 'task', {}],
    ],
    /exists, and misses/,
  ],
  [
    'an orphan',
    [
      ['delete', 'a'],
      ['audit', { a: null, pin: {} }],
    ],
    /Pin .* outlives Board/,
  ],
  [
    'a cascade over two levels',
    [
      ['delete', 'a'],
      ['see', 'comment', null],
      ['see', 'pin', { boardId: null }],
    ],
    null,
  ],
  [
    'a moved task that is deleted',
    [
      ['delete', 'a'],
      ['update', 'task', { boardId: 'b' }],
      ['see', 'task', null],
    ],
    /is missing/,
  ],
  [
    'a moved pin that is cleared',
    [
      ['delete', 'a'],
      ['update', 'pin', { boardId: 'b' }],
      ['see', 'pin', { boardId: null }],
    ],
    /has lost its reference/,
  ],
  [
    'a pin that is imported without a board',
    [
      ['write', 'pin', 'import', { title: 'new', boardId: null }],
      ['see', 'pin', { boardId: null }],
    ],
    null,
  ],
  [
    'a task that survives without its comment',
    [
      ['update', 'task', { boardId: 'b' }, unknown],
      ['delete', 'a'],
      ['audit', { task: { boardId: 'b' }, comment: null }],
    ],
    /is gone .* although Task/,
  ],
  [
    'a task that is imported without its comment',
    [
      ['delete', 'a'],
      ['write', 'task', 'import', { boardId: 'b' }],
      ['see', 'comment', null],
      ['audit', { task: { boardId: 'b' }, comment: null }],
    ],
    null,
  ],
  [
    'a removed member who sees an earlier edit',
    [
      ['update', 'comment', { title: 't' }],
      ['update', 'a', removal],
      ['see', 'comment', { title: 't' }, bob],
    ],
    null,
  ],
  [
    'a removed member who sees a later edit',
    [
      ['update', 'a', removal],
      ['update', 'comment', { title: 't' }],
      ['see', 'comment', { title: 't' }, bob],
    ],
    /reveals update/,
  ],
  ["a stranger's write", [['update', 'task', { title: 't' }, { user: 'eve' }]], /accepted update/],
];

test.each(cases)('judges %s', (_name, steps, violation) => {
  const told = story();
  for (const [method, ...args] of steps) told[method](...args);
  expect(checkApplication(told.history)).toEqual(
    violation ? [expect.stringMatching(violation)] : [],
  );
});

test('allows a lost disk to take a write at ONE with it', () => {
  const told = story({ mayLoseDisks: true });
  told.update('task', { note: 'n' }, { level: 'ONE' });
  told.see('task', {}, { level: 'ALL' });
  expect(checkApplication(told.history)).toEqual([]);
});

test('lets the server see a removed field, but no user', () => {
  const told = story({ removedFields: new Map([['draft', 0]]) });
  told.see('task', { draft: 'd' });
  told.see('task', { draft: 'd' }, { user: 'ada' });
  expect(checkApplication(told.history)).toEqual([expect.stringMatching(/by ada .* field draft/)]);
});
