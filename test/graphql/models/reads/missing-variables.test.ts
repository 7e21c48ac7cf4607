import { expect, test } from '@jest/globals';
import { idsOf, task, withBoard } from './board.ts';

const open = 'boardId: "b1", status: OPEN';

test.each([
  ['$v: ID', 'boardId: $v', 'boardId'],
  ['$v: Status', 'boardId: "b1", status: $v', 'status'],
  ['$v: ID', 'boardId: $v, where: { title: { eq: "T" } }', 'boardId'],
  ['$v: DateTime', `${open}, due: { eq: $v }`, 'due.eq'],
  ['$v: DateTime', `${open}, due: { from: "2026-01-01T00:00:00Z", to: $v }`, 'due.to'],
  ['$v: DateTimeRange', `${open}, due: $v`, 'due'],
])('an index refuses a variable without a value: (%s) %s', (variable, args, field) =>
  withBoard(async ({ run, follow }) => {
    const replies = [
      await follow(`subscription (${variable}) { tasksByBoardChanged(${args}) { __typename } }`),
    ];
    const fields = [
      `tasksByBoard(${args}) { nodes { id } }`,
      `tasksByBoard(${args}) { totalCount }`,
    ];
    if (field !== 'boardId')
      fields.push(
        `board(id: "b1") { tasks(${args.replace('boardId: "b1",', '')}) { nodes { id } } }`,
      );
    for (const compiled of [false, true])
      for (const one of fields)
        replies.push(await run(`query (${variable}) { ${one} }`, { compiled }));
    for (const { errors } of replies)
      expect(errors).toMatchObject([
        {
          message: expect.stringContaining('$v, which was not supplied'),
          extensions: { code: 'BAD_USER_INPUT', field },
        },
      ]);
  }),
);

test('paging, levels, a whole filter, a default and a null bound stay optional', () =>
  withBoard(async ({ put, run }) => {
    await put('Task', 't', task());
    const { data } = await run(`
      query ($status: Status = OPEN, $to: DateTime = null, $first: Int, $after: Cursor, $level: ConsistencyLevel, $where: TaskFilter) {
        all: tasksByBoard { nodes { id } }
        some: tasksByBoard(boardId: "b1", status: $status, due: { to: $to }, first: $first, after: $after, consistency: $level, where: $where) { nodes { id } }
      }`);
    expect([data.all, data.some].map(idsOf)).toEqual([['t'], ['t']]);
  }));

test('the selections that released clients leave open stay optional, unless their variable is required', () =>
  withBoard(async ({ put, run }) => {
    await put('Task', 't', task());
    const query = (required) => `query ($prefix: String${required}, $to: String, $equal: [JSON]) {
      tasks(prefix: $prefix) { nodes { id } }
      range(keyspace: "Task", prefix: $prefix, to: $to) { nodes { id: key } }
      find(keyspace: "Task", index: "byBoard", equal: $equal, prefix: $prefix) { nodes { id: key } }
    }`;
    expect(Object.values((await run(query(''))).data).map(idsOf)).toEqual([['t'], ['t'], ['t']]);
    expect((await run(query('!'))).errors[0].message).toContain('$prefix');
  }));

test('deleteRange deletes nothing if a variable without a value would widen its range', () =>
  withBoard(async ({ run }) => {
    const remove = (variables) =>
      run(
        `mutation ($prefix: String, $from: String, $to: String) {
          deleteRange(keyspace: "Person", prefix: $prefix, from: $from, to: $to) { deleted } }`,
        { variables },
      );
    for (const variables of [{}, { from: 'a' }, { to: 'z' }, { prefix: null }])
      expect((await remove(variables)).code).toBe('BAD_USER_INPUT');
    for (const variables of [{ prefix: 'a' }, { from: 'b', to: 'c' }, { from: 's', to: null }])
      expect((await remove(variables)).data.deleteRange.deleted).toBe(1);
  }));
