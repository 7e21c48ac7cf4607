import { expect, jest, test } from '@jest/globals';
import { usesModelSafeguards } from '../../../src/data/metadata/keyspaces/settings-fence.ts';
import { writtenReferences } from '../../../src/data/models/references.ts';
import { geographyOf } from '../../simulation/workloads/regions/geography.ts';
import { admin, compile, user, withModels } from './support.ts';

const open = '@allow(to: [READ, CREATE, UPDATE, DELETE])';
const to = (field) => `@belongsTo(field: "${field}", mustExist: true)`;
const schema = (settings = 'conflicts: MERGE', more = '', parentSettings = settings) => `
  type Person @model(${parentSettings}) @allow(to: [CREATE, DELETE])
    @allow(to: [READ], when: "value.isHidden != true") { id: ID! isHidden: Boolean }
  type Task @model(${settings}) ${open} {
    id: ID! title: String
    ownerId: ID owner: Person ${to('ownerId')}
    helperIds: [ID!] helpers: [Person!]! ${to('helperIds')}
    afterId: ID after: Task ${to('afterId')}
  }
  ${more}`;
const strict = 'minimumWriteLevel: LINEARIZABLE';
const ada = user('ada');

/** Ada and the task `t` exist. `send` returns OK, the refused fields, or an error code. */
const withTasks = (sdl, body, options?) =>
  withModels(
    sdl,
    async (site) => {
      await site.put('Person', 'ada', {});
      await site.put('Task', 't', {});
      const send = async (fields, as = admin, { directive = '', run = site.run } = {}) => {
        const selections = [fields].flat().map((field, at) => `f${at}: ${field} { __typename }`);
        const { errors, code } = await run(`mutation ${directive} { ${selections.join(' ')} }`, {
          as,
        });
        return errors?.[0].extensions.fields?.map(({ path }) => path).join() ?? code ?? 'OK';
      };
      const putMany = async (values) => {
        const items = Object.entries(values).map(([key, value]) => ({
          key,
          value: JSON.stringify(value),
        }));
        const { results } = await site.store.putMany(ada, { keyspace: 'Task', items }, {});
        return results.map(({ error }) => error?.fields?.[0].path ?? error?.code ?? 'OK');
      };
      await body({ ...site, send, putMany });
    },
    options,
  );

const edit = (change, keyspace = 'Task') =>
  `update(keyspace: "${keyspace}", key: "t", changes: [{ ${change} }])`;
const anywhere = [
  'createTask(input: { ownerId: "?" })',
  'upsertTask(id: "upserted", input: { ownerId: "?", title: null, helperIds: null, afterId: null })',
  'createTask(input: { id: "chosen", helperIds: ["ada", "?"] })',
  'updateTask(id: "t", input: { ownerId: "?" })',
  'put(keyspace: "Task", key: "put", value: { ownerId: "?" }, overwrite: true)',
];
const withConsensus = [
  ...anywhere,
  'compareAndSet(keyspace: "Task", key: "cas", expect: { absent: true }, value: { ownerId: "?" })',
];
const merging = [
  ...withConsensus,
  edit('set: { path: "/ownerId", value: "?" }'),
  edit('add: { path: "/helperIds", value: "?" }'),
  edit('set: { path: "", value: { ownerId: "?" } }'),
];
const paths = {
  'conflicts: MERGE': merging,
  'conflicts: SIBLINGS': withConsensus,
  'conflicts: LAST_WRITE_WINS': anywhere.filter((field) => !field.startsWith('update')),
  [strict]: [
    ...merging,
    'transact(writes: [{ put: { keyspace: "Task", key: "one", value: { ownerId: "?" } } }])',
  ],
};

test.each(
  Object.keys(paths).flatMap((settings) => [admin, ada].map((as) => [settings, as.role, as])),
)('with %s, each write of %s needs its parent, and its retry does not', (settings, _role, as) =>
  withTasks(schema(settings, '', strict), async ({ send, put, run }) => {
    const tasks = async () =>
      (await run('{ tasks { nodes { id ownerId helperIds } } }')).data.tasks.nodes;
    for (const [at, path] of paths[settings].entries()) {
      const field = path.replace('?', `p${at}`).replace(/\)$/, `, idempotencyKey: "k${at}")`);
      const before = await tasks();
      expect([field, await send(field, as)]).toEqual([field, /ownerId|helperIds/.exec(field)[0]]);
      expect(await tasks()).toEqual(before);
      await put('Person', `p${at}`, {});
      expect([field, await send(field, as)]).toEqual([field, 'OK']);
      await send(`deletePerson(id: "p${at}")`);
      for (const { id } of await tasks()) await put('Task', id, {});
      const cleared = await tasks();
      expect([field, await send(field, as)]).toEqual([field, 'OK']);
      expect(await tasks()).toEqual(cleared);
    }
  }),
);

test('control: without mustExist, those writes succeed and no gateway is locked out', () => {
  const sdl = schema().replaceAll('mustExist: true', 'mustExist: false');
  expect([sdl, schema()].map((one) => usesModelSafeguards({ compiled: compile(one) }))).toEqual([
    false,
    true,
  ]);
  return withTasks(sdl, async ({ send }) => expect(await send(merging)).toBe('OK'));
});

test('a field has one checked relation', () => {
  const sdl = schema().replace('title: String', `other: Task ${to('ownerId')}`);
  expect(() => compile(sdl)).toThrow(/cannot have mustExist.*Keep only one.*"line":6/);
});

test('a hidden parent looks like a missing one, and only to a user', () =>
  withTasks(schema(), async ({ run, put, send }) => {
    const responses = () =>
      Promise.all(
        merging
          .slice(1)
          .map(
            async (field) => (await run(`mutation { ${field} { __typename } }`, { as: ada })).text,
          ),
      );
    const missing = await responses();
    await put('Person', '?', { isHidden: true });
    expect(await responses()).toEqual(missing);
    expect(await send(merging)).toBe('OK');
    expect(await send(anywhere[0], { ...admin, keyspaces: ['Task'] })).toBe('FORBIDDEN');
  }));

test('a record keeps its dangling references, and only a WRITER can ask for new ones', () =>
  withTasks(schema(), async ({ send, run }) => {
    const orphan =
      'putMany(keyspace: "Task", items: [{ key: "t", value: { ownerId: "x", helperIds: ["x"] } }], allowOrphans: true)';
    const helpers = async () =>
      (await run('{ task(id: "t") { helpers { id } } }')).data.task.helpers;
    expect(await helpers()).toEqual([]);
    expect([await send(orphan, ada), await send(orphan)]).toEqual(['FORBIDDEN', 'OK']);
    expect(
      await send('updateTask(id: "t", input: { ownerId: "x", helperIds: ["x", "ada"] })', ada),
    ).toBe('OK');
    expect(await helpers()).toEqual([{ id: 'ada' }]);
    expect(
      await send('updateTask(id: "t", input: { ownerId: "y", helperIds: ["x", "y"] })', ada),
    ).toBe('ownerId,helperIds');
    expect(
      await send([edit('remove: { path: "/helperIds", value: "x" }'), 'deleteTask(id: "t")'], ada),
    ).toBe('OK');
  }));

test('a writer cannot test the references of a record that it may not read', () =>
  withTasks(schema().replace(open, '@allow(to: [CREATE, UPDATE])'), async ({ send, put }) => {
    await put('Task', 't', { ownerId: 'ada' });
    await send('deletePerson(id: "ada")');
    expect(await send(edit('set: { path: "/ownerId", value: "ada" }'), ada)).toBe('ownerId');
  }));

test('nor those in a field that it may not read', () =>
  withTasks(
    schema().replace('ownerId: ID', `$& @allow(to: [READ], when: "auth.sub == 'ben'")`),
    async ({ send, put }) => {
      await put('Task', 't', { ownerId: 'ada' });
      await send('deletePerson(id: "ada")');
      const guess = 'updateTask(id: "t", input: { ownerId: "ada" })';
      for (const one of [guess, guess.replace('ada', 'eve')])
        expect(await send(one, ada)).toBe('FORBIDDEN');
      expect(await send(guess, user('ben'))).toBe('OK');
    },
  ));

test('a renamed reference to a renamed model is reported by its current name', () => {
  const sdl = schema()
    .replaceAll('Person', 'Member')
    .replace('type Member', '$& @renamed(from: "Person")')
    .replaceAll('ownerId', 'leadId')
    .replace('leadId: ID', '$& @renamed(from: "ownerId")');
  return withTasks(sdl, async ({ send }) => {
    const create = (id) => send(`createTask(input: { leadId: "${id}" })`);
    expect([await create('ada'), await create('x')]).toEqual(['OK', 'leadId']);
  });
});

test('a typed batch reports by position, and its retry outlives a parent', () =>
  withTasks(schema(), async ({ run, send }) => {
    const refused = async (field) => {
      const { data } = await run(`mutation { all: ${field} { results { error { field } } } }`, {
        as: ada,
      });
      return data.all.results.map(({ error }) => error && error.field);
    };
    const inputs = '{ id: "a", afterId: "b" }, { ownerId: "x" }, { id: "b", ownerId: "ada" }';
    const create = `createTasks(inputs: [${inputs}], idempotencyKey: "k")`;
    expect(await refused(create)).toEqual([null, 'ownerId', null]);
    await send('deletePerson(id: "ada")');
    expect(await refused('updateTasks(ids: ["a", "b"], input: { ownerId: "ada" })')).toEqual([
      'ownerId',
      null,
    ]);
    await send('deleteTasks(ids: ["a", "b"])');
    expect(await refused(create)).toEqual([null, 'ownerId', null]);
  }));

const notes = `
  type Note @model ${open} {
    id: ID! text: String
    authorId: ID @createdBy author: Person ${to('authorId')}
    taskId: ID @default(value: "inbox") task: Task ${to('taskId')}
    readerIds: [ID!]! @set readers: [Person!]! ${to('readerIds')}
  }
`;

test('after a change of its default, a reference is checked for the one that it gets', () => {
  const { shape } = compile(schema(undefined, notes)).models.at(-1);
  shape.fields.find(({ name }) => name === 'taskId').newDefault = '"backlog"';
  const idsFor = (storesDefaults) =>
    writtenReferences({ shape, value: null, edits: [] }, { storesDefaults }).map(({ id }) => id);
  expect([idsFor(true), idsFor(false)]).toEqual([['backlog'], ['inbox']]);
});

test('authors, defaults and sets are checked', () =>
  withTasks(schema(undefined, notes), async ({ send }) => {
    const ben = user('ben');
    const steps = [
      [ben, 'createNote(input: {})', 'authorId,taskId'],
      [ben, 'upsertNote(id: "t", input: { text: "x" })', 'authorId,taskId'],
      [ben, 'put(keyspace: "Note", key: "t", value: {})', 'authorId,taskId'],
      [ada, 'createNote(input: { id: "t", taskId: null })', 'OK'],
      [ben, 'put(keyspace: "Note", key: "t", value: { taskId: "t" }, overwrite: true)', 'OK'],
      [ben, edit('set: { path: "/text", value: "x" }', 'Note'), 'OK'],
      [ben, edit('unset: { path: "/taskId" }', 'Note'), 'taskId'],
      [ben, 'updateNote(id: "t", input: { readerIds: { add: ["ben", "ada"] } })', 'readerIds'],
      [ben, 'updateNote(id: "t", input: { readerIds: { add: ["ada"], remove: ["ben"] } })', 'OK'],
      [ben, 'upsertNote(id: "t", input: { text: "y" })', 'OK'],
      [admin, 'createNote(input: { authorId: "ben", taskId: "t" })', 'authorId'],
    ];
    for (const [as, field, outcome] of steps)
      expect([field, await send(field, as)]).toEqual([field, outcome]);
  }));

test.each([admin, ada])(
  'a transaction of $role is checked against the state that it leaves',
  (as) =>
    withTasks(schema(strict), async ({ send }) => {
      const transact = (fields, key) =>
        send(fields, as, { directive: `@transaction(idempotencyKey: "${key}")` });
      const task = (id, input) => `createTask(input: { id: "${id}", ${input} })`;
      const both = [task('a', 'ownerId: "ben"'), 'createPerson(input: { id: "ben" })'];
      expect(await transact(both, 1)).toBe('OK');
      expect(await transact([task('b', 'ownerId: "ben"'), 'deletePerson(id: "ben")'], 2)).toBe(
        'ownerId',
      );
      const cycle = [task('b', 'afterId: "c", ownerId: "ben"'), task('c', 'afterId: "b"')];
      expect(await transact(cycle, 3)).toBe('OK');
      await send(['deletePerson(id: "ben")', 'deleteTask(id: "b")', 'deleteTask(id: "c")']);
      expect([await transact(cycle, 3), await transact(cycle, 4)]).toEqual(['OK', 'ownerId']);
    }),
);

test('a batch reads each parent once, and can hold its own parents in any order', () =>
  withTasks(schema(), async ({ world, putMany }) => {
    const reads = jest.spyOn(world.gateways[0].assembled.store, 'getMany');
    await putMany(Array(200).fill({ ownerId: 'ada', helperIds: ['ada'], afterId: 't' }));
    expect(reads.mock.calls.map(([, { keys }]) => keys)).toEqual([['ada'], ['t']]);
    const links = ['ab', 'bc', 'cc', 'de', 'ed', 'fd', 'gx', 'ht', 'th'];
    const outcomes = await putMany(
      Object.fromEntries(links.map(([id, afterId]) => [id, { afterId }])),
    );
    expect(links.filter((_, at) => outcomes[at] !== 'OK')).toEqual(['de', 'ed', 'fd', 'gx']);
    const chain = Array.from({ length: 500 }, (_, at) => [
      `c${at}`,
      { afterId: `c${Math.min(499, at + 1)}` },
    ]);
    expect(new Set(await putMany(Object.fromEntries(chain)))).toEqual(new Set(['OK']));
    const helperIds = Array.from({ length: 10_001 }, (_, at) => `${at}`);
    expect(await putMany({ long: { helperIds } })).toEqual(['LIMIT_EXCEEDED']);
  }));

test('an outage is not reported as a missing parent', () =>
  withTasks(schema(), async ({ world, send }) => {
    const create = (id) => send(`createTask(input: { ownerId: "${id}" }, consistency: ONE)`);
    world.servers[0].crash();
    expect([await create('ada'), await create('x')]).toEqual(['OK', 'ownerId']);
    world.servers[1].crash();
    expect(await create('x')).toMatch(/QUORUM_UNAVAILABLE|READ_TIMEOUT/);
  }));

test.each([admin, ada])('a parent without a quorum fails only its own children ($role)', (as) =>
  withTasks(
    schema('partitioner: CONSISTENT_HASH'),
    async ({ world, put, run }) => {
      const ids = Array.from({ length: 150 }, (_, at) => `p${at}`);
      const { keyspace } = (await Promise.all(ids.map((id) => put('Person', id, {}))))[0].entry;
      const holdersOf = (id) => world.place(keyspace, id).targets.map(({ replica }) => replica.id);
      const down = holdersOf('p0').slice(1);
      for (const server of world.servers) if (down.includes(server.replica.id)) server.crash();
      await world.sleep(10_000);
      const create = async (inputOf) => {
        const inputs = ids.map((id) => `{ id: "${id}", ${inputOf(id)} }`);
        const { data } = await run(
          `mutation { all: createTasks(inputs: [${inputs}]) { results { error { code } } } }`,
          { as },
        );
        await run(`mutation { deleteTasks(ids: ${JSON.stringify(ids)}) { count } }`);
        return data.all.results.map(({ error }) => error?.code);
      };
      const [alone, referring] = [await create(() => ''), await create((id) => `ownerId: "${id}"`)];
      const isLost = (id) => down.every((replica) => holdersOf(id).includes(replica));
      expect(referring).toEqual(
        ids.map((id, at) => (isLost(id) ? 'QUORUM_UNAVAILABLE' : alone[at])),
      );
      expect(referring.filter((code) => !code).length).toBeGreaterThan(100);
    },
    { cluster: { replicas: 12 } },
  ),
);

test('a local write finds a parent from another region, and keeps its level during a cut', () =>
  withTasks(
    schema('regions: [{ region: "eu", copies: 3 }, { region: "us", copies: 1 }]'),
    async ({ world, send, there }) => {
      const local = 'consistency: LOCAL_QUORUM';
      const create = (id) => `createTask(input: { ownerId: "${id}" }, ${local})`;
      await world.sleep(2_000);
      expect(await send(create('ada'), ada, there)).toBe('OK');
      await send(`put(keyspace: "Person", key: "new", value: {}, ${local})`);
      expect(await send(create('new'), ada, there)).toBe('OK');
      world.network.cutRegion('us', 'both');
      for (const waitMs of [0, 20_000]) {
        await world.sleep(waitMs);
        expect(await send(create('x'), ada, there)).toBe('ownerId');
        const { data } = await there.run(`mutation { ${create('ada')} { receipt { level } } }`, {
          as: ada,
        });
        expect(data.createTask.receipt.level).toBe('LOCAL_QUORUM');
      }
    },
    { cluster: geographyOf({ eu: 3, us: 1 }) },
  ));
