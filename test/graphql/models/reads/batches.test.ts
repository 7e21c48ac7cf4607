import { expect, test } from '@jest/globals';
import { StoreError } from '../../../../src/base/errors.ts';
import { toRecord } from '../../../../src/api/query-runner/record.ts';
import { toEntry } from '../../../../src/data/service/entry.ts';
import { verifySession } from '../../../../src/data/service/sessions/session-token.ts';
import { admin, user } from '../support.ts';
import { task, withBoard } from './board.ts';
import { throughShorthands } from '../../../support/through-shorthands.ts';

const summary = (reads) => reads.splice(0).map(({ method, keyspace }) => `${method} ${keyspace}`);

async function fill(put) {
  await put('Board', 'b3', { name: 'Three', members: ['ada', 'secret', '', 'nobody', 'bob'] });
  const assignees = ['ada', 'bob', 'secret', null, 'nobody'];
  for (let index = 0; index < 15; index++) {
    const changes = { boardId: `b${index % 4}`, assigneeId: assignees[index % 5] };
    await put('Task', `t${index}`, task({ ...changes, title: index === 5 ? 'hidden' : 'T' }));
  }
}

/** Returns all that an operation shows or causes, apart from the order of its errors and reads. */
async function observe({ run, reads, services, world }, query, options) {
  let bytes = 0;
  services.admission.budget.createResponseMeter = () => ({ add: (more) => (bytes += more) });
  const { data, errors = [], sessions } = await run(query, options);
  const { signer } = world.gateways[0].assembled;
  const session = verifySession(signer, 't', sessions.join(',') || undefined);
  const found = errors.map(({ path, message }) => `${path.join('.')}: ${message}`).sort();
  return { data, errors: found, bytes, session, reads: summary(reads).sort() };
}

const queries = [
  '{ tasks { nodes { id board { name people { __typename } } assignee { name } } } }',
  '{ tasks { edges { cursor node { a: board { id } b: board { name } } } pageInfo { endCursor } } }',
  '{ boards { nodes { tasks(first: 2) { nodes { board { people { name } } } pageInfo { hasNextPage } } } } }',
  '{ boards { nodes { a: tasks(last: 1) { nodes { id } } b: tasks(status: DONE) { nodes { id } } } } }',
  '{ task(id: "t3", consistency: SESSION) { board { tasks { nodes { assignee { name } } } } } }',
  '{ tasks { nodes { board { tasks(due: { to: "2030-01-01T00:00:00Z" }) { nodes { id } } } } } }',
  '{ task(id: "t1", consistency: LINEARIZABLE) { id board { tasks { nodes { id } } } } }',
];

test.each([
  ['an administrator', admin],
  ['a user', user('ada')],
  ['a key without access to people', { ...admin, keyspaces: ['Task', 'Board'] }],
])('both executors give %s the same data, errors, sizes, session and reads', (_, as) =>
  withBoard(
    async (models) => {
      await fill(models.put);
      await models.put('Person', 'bob', { name: 7 });
      let errors = 0;
      for (const query of queries) {
        const expected = await observe(models, query, { as });
        expect(await observe(models, query, { as, compiled: true })).toEqual(expected);
        errors += expected.errors.length;
      }
      expect(errors).toBeGreaterThan(2);
    },
    { validatesWrites: false },
  ),
);

test('a failed read is reported for each parent that needed it', () =>
  withBoard(async (models) => {
    const { put, services, store } = models;
    await fill(put);
    const fail = () => Promise.reject(new StoreError('READ_TIMEOUT', 'Too slow.'));
    services.store = throughShorthands({ ...store, getMany: fail });
    const query = '{ tasks { nodes { assignee { name } } } }';
    const expected = await observe(models, query, {});
    expect(expected.errors).toHaveLength(12);
    expect(await observe(models, query, { compiled: true })).toEqual(expected);
  }));

test('the compiled executor authorizes and reads each relation once', () =>
  withBoard(async ({ put, run, reads }) => {
    await fill(put);
    let checks = 0;
    const as = Object.defineProperty({ ...admin }, 'keyspaces', { get: () => void checks++ });
    const checksFor = async (first) => {
      checks = 0;
      const tasks = `tasks(first: ${first}) { nodes { assignee { name } } }`;
      await run(`{ boards(first: ${first}) { nodes { ${tasks} } } }`, { as, compiled: true });
      const find = first === 1 ? 'find' : 'findEach';
      expect(summary(reads)).toEqual(['range Board', `${find} Task`, 'getMany Person']);
      return checks;
    };
    expect(await checksFor(10)).toBe(await checksFor(1));
  }));

test('a query whose client has gone is not completed', () =>
  withBoard(async ({ put, run }) => {
    await fill(put);
    const { errors } = await run(queries[0], { compiled: true, isAbandoned: () => true });
    expect(errors.map(({ message }) => message)).toEqual(['The client canceled the request.']);
  }));

test.each(['ONE', 'QUORUM', 'SESSION'])('findEach at %s returns what each find does', (level) =>
  withBoard(async ({ put, store }) => {
    await fill(put);
    const { session } = await put('Task', 'mine', task());
    const index = { keyspace: 'Task', index: 'byBoard' };
    const all = ['b0', 'b1', 'none', 'b1'].flatMap((id) =>
      [{ first: 2 }, { last: 100 }].map((size) => ({ equal: [`"${id}"`], ...size })),
    );
    const shown = ({ edges, hasNextPage, hasPreviousPage }) => [
      edges.map(({ entry, cursor }) => [entry.key, cursor]),
      [hasNextPage, hasPreviousPage],
    ];
    for (const caller of [admin, user('ada')]) {
      const options = { level, session };
      const { pages } = await store.findEach(caller, { ...index, queries: all }, options);
      const each = all.map((query) => store.find(caller, { ...index, ...query }, options));
      expect(pages.map(shown)).toEqual((await Promise.all(each)).map(shown));
      await expect(
        store.findEach(caller, { ...index, queries: Array(501).fill(all[0]) }, options),
      ).rejects.toMatchObject({ code: 'BAD_USER_INPUT' });
    }
  }),
);

test('related keys are listed in the token unless it relies on a majority, and they are on one', () =>
  withBoard(async ({ put, run }) => {
    await put('Task', 't1', task());
    const listsBoard = async (query) => {
      const { sessions } = await run(query);
      return sessions.some((token) =>
        atob(token.split('.')[0].replace(/[-_]/g, 'A')).includes('b1'),
      );
    };
    expect(await listsBoard('{ tasks { nodes { board { id } } } }')).toBe(false);
    expect(await listsBoard('{ tasks { nodes { board(consistency: SESSION) { id } } } }')).toBe(
      true,
    );
    expect(await listsBoard('{ task(id: "t1") { board { id } } }')).toBe(true);
  }));

test('a version is decoded once for its shape, and its values cannot be changed', () =>
  withBoard(async ({ put, compiled }) => {
    const { shape } = compiled.models.find(({ name }) => name === 'Note');
    const { entry } = await put('Note', 'n', { text: 'a', data: [1], places: [{ city: 'Oslo' }] });
    const { values } = toRecord(shape, entry, {});
    expect(toRecord(shape, { ...entry }, {}).values).toBe(values);
    for (const part of [values, values.data, values.places, values.places[0]])
      expect(Object.isFrozen(part)).toBe(true);
    const pushed = { ...shape, fields: shape.fields.filter(({ name }) => name === 'text') };
    expect(toRecord(pushed, entry, {}).values).toEqual({ text: 'a' });
  }));

test('a merged document is computed once, and still expires', () =>
  withBoard(async ({ put }) => {
    const { entry } = await put('Task', 't1', task(), { ttlSeconds: 60 });
    const { keyspace, key, cell, live } = entry;
    const liveAt = (nowMs) => toEntry(keyspace, key, { cell, nowMs }).live;
    const { expiresAtMs } = live[0];
    expect(liveAt(expiresAtMs)).toEqual([]);
    expect(liveAt(expiresAtMs - 1)).toHaveLength(1);
    expect(liveAt(expiresAtMs - 1)).toBe(liveAt(0));
  }));
