import { expect, test } from '@jest/globals';
import { admin, user, withModels } from '../support.ts';
import { idsOf, task, withBoard } from './board.ts';

test('a record has its stored fields, defaults for missing ones, and the metadata of its entry', () =>
  withBoard(
    async ({ put, run }) => {
      await put('Task', 't1', { title: 'A', boardId: 'b1', due: '2026-01-31T14:00+02:00', old: 1 });
      const { data, sessions } = await run(`{
      task(id: "t1") { id title status due votes tags assigneeId
        _meta { revision context updatedAt expiresAt conflicts { title } } }
      absent: task(id: "t2") { id }
      get(keyspace: "Task", key: "t1") { entry { current { revision context updatedAt expiresAt } } }
    }`);
      expect(data.task).toEqual({
        ...{ id: 't1', title: 'A', status: 'OPEN', due: '2026-01-31T12:00:00.000Z' },
        ...{ votes: 0, tags: [], assigneeId: null },
        _meta: { ...data.get.entry.current, conflicts: [] },
      });
      expect(data.absent).toBeNull();
      expect(sessions).not.toEqual([]);
    },
    { validatesWrites: false },
  ));

test('JSON fields keep their exact text, also inside embedded objects', () =>
  withBoard(async ({ put, run }) => {
    const places = '[{"city":"A"},{"city":"B","floor":3,"extra":[1.10]}]';
    await put('Note', 'n', `{"text":"x","data":{"n":9007199254740993},"places":${places}}`);
    const { text } = await run('{ note(id: "n") { data places { floor extra } } }');
    expect(text).toBe(
      '{"data":{"note":{"data":{"n":9007199254740993},"places":[{"floor":1,"extra":null},{"floor":3,"extra":[1.10]}]}}}',
    );
  }));

test('during a conflict a record shows the newest version, and lists all of them', () =>
  withBoard(async ({ put, run }) => {
    const query = '{ note(id: "n") { text _meta { context conflicts { text } } } }';
    for (const text of ['older', 'newer']) await put('Note', 'n', { text }, { overwrite: false });
    const { text, _meta } = (await run(query)).data.note;
    expect([text, _meta.conflicts]).toEqual(['newer', [{ text: 'newer' }, { text: 'older' }]]);
    await put('Note', 'n', { text: 'both' }, { overwrite: false, context: _meta.context });
    expect((await run(query)).data.note).toMatchObject({ text: 'both', _meta: { conflicts: [] } });
  }));

test.each([
  ['an ADMIN', admin],
  ['a USER', user('ada')],
])('lists, counts and events by an index match the version that %s sees', (_, as) =>
  withModels(
    `type City @model @allow(to: [READ]) { id: ID!  name: String  shops: ShopConnection! @hasMany(index: "byCity") }
    type Shop @model(conflicts: SIBLINGS) @index(name: "byCity", fields: ["cityId"])
      @allow(to: [READ], when: "value.cityId != 'hidden'") { id: ID!  cityId: ID! }`,
    async ({ put, run, follow }) => {
      for (const id of 'ab') await put('City', id, {});
      await put('Shop', 's', { cityId: 'a' });
      const events = 'subscription { shopsByCityChanged(cityId: "a") { __typename } }';
      const { next } = await follow(events, { as });
      await put('Shop', 's', { cityId: 'b' }, { overwrite: false });
      expect((await next()).event.__typename).toBe('ShopLeft');
      for (const [id, nodes] of Object.entries({ a: [], b: [{ cityId: 'b' }] })) {
        const query = `{
          plain: shopsByCity(cityId: "${id}") { nodes { cityId } }
          counted: shopsByCity(cityId: "${id}") { totalCount nodes { cityId } }
          city(id: "${id}") { shops { nodes { cityId } } }
        }`;
        expect((await run(query, { as })).data).toEqual({
          plain: { nodes },
          counted: { nodes, totalCount: nodes.length },
          city: { shops: { nodes } },
        });
      }
    },
  ),
);

test('a record that does not fit is one error at its item, which names the record and the field', () =>
  withBoard(
    async ({ put, run }) => {
      const stored = [{ text: 'a' }, {}, { text: 'c', places: [{ city: 5 }] }, [], { text: 'e' }];
      for (const [index, value] of stored.entries()) await put('Note', `n${index}`, value);
      const { data, errors } = await run('{ notes { nodes { id text } } }');
      expect(idsOf(data.notes)).toEqual(['n0', null, null, null, 'n4']);
      expect(
        errors.map(({ path, extensions: { code, key, field } }) => [path[2], code, key, field]),
      ).toEqual([
        [1, 'INVALID_RECORD', 'n1', 'text'],
        [2, 'INVALID_RECORD', 'n2', 'places.0.city'],
        [3, 'INVALID_RECORD', 'n3', undefined],
      ]);
      expect(errors[1].message).toContain(
        'Note "n2" does not fit its model: field "places.0.city" must be a string, but is 5.',
      );
      for (const [field, value] of Object.entries({
        status: 'LATE',
        votes: 2 ** 31,
        due: 'soon',
        tags: 'a',
      })) {
        await put('Task', field, task({ [field]: value }));
        expect((await run(`{ task(id: "${field}") { id } }`)).errors[0].extensions.field).toBe(
          field,
        );
      }
    },
    { validatesWrites: false },
  ));

test('lists have pages and prefixes, and hidden records look absent', () =>
  withBoard(async ({ put, run }) => {
    for (const id of ['a1', 'a3', 'b1']) await put('Task', id, task());
    await put('Task', 'a2', task({ title: 'hidden' }));
    const list = async (args, as) =>
      (
        await run(
          `{ tasks(${args}) { nodes { id } edges { cursor node { id } } pageInfo { hasNextPage } } }`,
          { as },
        )
      ).data.tasks;
    const first = await list('first: 1, prefix: "a"', user('ada'));
    expect(first).toMatchObject({
      edges: [{ node: { id: 'a1' } }],
      pageInfo: { hasNextPage: true },
    });
    expect(
      idsOf(await list(`prefix: "a", after: "${first.edges[0].cursor}"`, user('ada'))),
    ).toEqual(['a3']);
    expect(idsOf(await list('prefix: "a"', admin))).toEqual(['a1', 'a2', 'a3']);
    const hidden = await run('{ task(id: "a2") { id } }', { as: user('ada') });
    expect(hidden.text).toBe('{"data":{"task":null}}');
  }));

test('an index query takes equalities and a range, in any UTC offset', () =>
  withBoard(async ({ put, run }) => {
    await put('Task', 'late', task({ due: '2026-03-01T12:00:00.000Z' }));
    await put('Task', 'soon', task({ due: '2026-03-01T10:00:00.000Z' }));
    await put('Task', 'never', task());
    await put('Task', 'done', task({ status: 'DONE' }));
    await put('Task', 'other', task({ boardId: 'b2' }));
    const ask = (args) => run(`{ tasksByBoard(boardId: "b1", ${args}) { nodes { id } } }`);
    const find = async (args) => idsOf((await ask(args)).data.tasksByBoard);
    expect(await find('')).toEqual(['done', 'never', 'soon', 'late']);
    const due = (range) => find(`status: OPEN, due: ${range}`);
    expect(await due('{ from: "2026-03-01T13:00:00+02:00" }')).toEqual(['late']);
    expect(await due('{ to: "2026-03-01T13:00:00+02:00" }')).toEqual(['soon']);
    expect(await due('{ eq: "2026-03-01T12:00+02:00" }')).toEqual(['soon']);
    expect(await due('{ eq: null }')).toEqual(['never']);
    expect((await ask('due: { eq: null }')).errors[0].message).toContain(
      '"due" also needs "status"',
    );
    const both = await ask('status: OPEN, due: { eq: null, to: "2026-03-01T12:00Z" }');
    expect(both.code).toBe('BAD_USER_INPUT');
  }));
