import { expect, test } from '@jest/globals';
import { admin, user, withModels } from '../support.ts';
import { idsOf, task, withBoard } from './board.ts';

const summary = (reads) => reads.splice(0).map(({ method, keyspace }) => `${method} ${keyspace}`);
const levels = (reads) => reads.splice(0).map(({ level }) => level);

test('tasks with their board and assignee take three reads, whatever the count', () =>
  withBoard(async ({ put, run, reads }) => {
    const fill = async (index) => {
      await put('Board', `x${index}`, { name: `B${index}`, members: ['ada'] });
      await put('Task', `t${index}`, task({ boardId: `x${index}`, assigneeId: 'bob' }));
    };
    await Promise.all(Array.from({ length: 50 }, (_, index) => fill(index)));
    for (const [count, as] of [
      [2, admin],
      [50, admin],
      [50, user('ada')],
    ]) {
      const query = `{ tasks(first: ${count}) { nodes { id board { name } assignee { name } } } }`;
      const { nodes } = (await run(query, { as })).data.tasks;
      expect(nodes).toHaveLength(count);
      for (const { id, board, assignee } of nodes)
        expect([board.name, assignee.name]).toEqual([`B${id.slice(1)}`, 'bob']);
      expect(summary(reads).sort()).toEqual(['getMany Board', 'getMany Person', 'range Task']);
    }
  }));

test('@hasMany is one read for all parents, and so is the next level', () =>
  withBoard(async ({ put, run, reads }) => {
    const fill = async (id) => {
      await put('Board', id, { name: id, members: [] });
      await put('Task', id, task({ boardId: id, assigneeId: 'ada' }));
    };
    await Promise.all(Array.from({ length: 40 }, (_, index) => fill(`x${index}`)));
    await put('Task', 'done', task({ boardId: 'x0', status: 'DONE' }));
    const { data, errors, sessions } = await run(`{ boards(prefix: "x", consistency: SESSION) {
      nodes { id tasks(status: OPEN) { nodes { id assignee { name } } } } } }`);
    expect(errors).toBeUndefined();
    expect(data.boards.nodes).toHaveLength(40);
    for (const { id, tasks } of data.boards.nodes)
      expect(tasks.nodes).toEqual([{ id, assignee: { name: 'ada' } }]);
    expect(summary(reads)).toEqual(['range Board', 'findEach Task', 'getMany Person']);
    expect(sessions).toHaveLength(1);
  }));

test('denied, hidden, dangling and impossible IDs give null, and do not fail their batch', () =>
  withBoard(async ({ put, run }) => {
    await put('Board', 'b1', { name: 'One', members: ['secret', 'ada', 'nobody', ''] });
    await put('Task', 't1', task());
    await put('Task', 't2', task({ boardId: 'b2' }));
    const query = '{ tasks { nodes { board { people { id } } } } }';
    const seenBy = async (as) => {
      const { data, errors } = await run(query, { as });
      expect(errors).toBeUndefined();
      return data.tasks.nodes.map(({ board }) => board && idsOf({ nodes: board.people }));
    };
    expect(await seenBy(user('ada'))).toEqual([[null, 'ada', null, null], null]);
    expect(await seenBy(admin)).toEqual([['secret', 'ada', null, null], ['bob']]);
  }));

test('a relation inherits the level of its parent unless it names one', () =>
  withBoard(async ({ put, run, reads }) => {
    await put('Task', 't1', task());
    await run('{ task(id: "t1", consistency: ALL) { board { people { id } } } }');
    expect(levels(reads)).toEqual(['ALL', 'ALL', 'ALL']);
    await run(
      'query @consistency(read: ALL) { task(id: "t1") { board(consistency: ONE) { people { id } } } }',
    );
    expect(levels(reads)).toEqual(['ALL', 'ONE', 'ONE']);
    await run('{ task(id: "t1") { board { id } } }', { preferences: { read: 'CAUSAL' } });
    expect(levels(reads)).toEqual(['CAUSAL', 'CAUSAL']);

    const linearizable = (args) =>
      run(`{ board(id: "b1", consistency: LINEARIZABLE) { tasks${args} { nodes { id } } } }`);
    const refused = await linearizable('');
    expect(refused.code).toBe('LEVEL_NOT_ALLOWED');
    expect(refused.errors[0].message).toContain('tasks(consistency: QUORUM)');
    expect(idsOf((await linearizable('(consistency: QUORUM)')).data.board.tasks)).toEqual(['t1']);
  }));

test('a staleness bound is inherited, and becomes 0 for a model that forbids stale reads', () =>
  withModels(
    `type A @model(replication: LEADER) { id: ID!  ref: ID  a: A @belongsTo(field: "ref")  b: B @belongsTo(field: "ref") }
     type B @model(minimumReadLevel: QUORUM) { id: ID!  name: String }`,
    async ({ put, run, there }) => {
      await put('A', 'x', { ref: 'x' });
      await put('B', 'x', { name: 'b' });
      const { data } = await run('{ a(id: "x", maxStalenessMs: 5000) { a { id } b { name } } }');
      expect(data.a).toEqual({ a: { id: 'x' }, b: { name: 'b' } });
      await there.run(
        'mutation { deleteA(id: "x") { __typename } deleteB(id: "x") { __typename } }',
      );
      const again = await run('{ a(id: "x", maxStalenessMs: 60000) { a { id } b { name } } }');
      expect(again.data.a).toEqual({ a: { id: 'x' }, b: null });
    },
  ));

test('a related record counts toward the response size each time it appears', () =>
  withBoard(async ({ put, run, services }) => {
    await put('Board', 'b1', { name: 'x'.repeat(1_000), members: [] });
    for (const id of ['t1', 't2', 't3']) await put('Task', id, task());
    let bytes = 0;
    services.admission.budget.createResponseMeter = () => ({ add: (more) => (bytes += more) });
    await run('{ tasks { nodes { id } } }');
    const withoutBoards = bytes;
    expect(withoutBoards).toBeGreaterThan(0);
    await run('{ tasks { nodes { board { name } } } }');
    expect(Math.floor((bytes - 2 * withoutBoards) / 1_000)).toBe(3);
  }));

test('relations in a mutation see its earlier writes, and none of its later ones', () =>
  withBoard(async ({ run, reads }) => {
    const board = '{ task { board { name tasks { nodes { id } } } } }';
    const create = (id) => `createTask(input: { id: "${id}", title: "T", boardId: "b1" }) ${board}`;
    const { data } = await run(`mutation @consistency(write: ONE) {
      before: ${create('t1')}
      updateBoard(id: "b1", input: { name: "Renamed" }) { id }
      after: ${create('t2')}
    }`);
    const seen = (payload) => [payload.task.board.name, ...idsOf(payload.task.board.tasks)];
    expect(seen(data.before)).toEqual(['One', 't1']);
    expect(seen(data.after)).toEqual(['Renamed', 't1', 't2']);
    const relationLevels = () => new Set(levels(reads.splice(0).slice(-2)));
    expect(relationLevels()).toEqual(new Set(['READ_YOUR_WRITES']));
    await run(`mutation @consistency(write: ONE, read: ALL) { ${create('t3')} }`);
    expect(relationLevels()).toEqual(new Set(['ALL']));
  }));
