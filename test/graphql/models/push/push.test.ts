import { expect, test } from '@jest/globals';
import { admin, failure, withGateways } from './support.ts';

const task = (fields = '', directives = '') =>
  `type Task @model ${directives} { id: ID! title: String! ${fields} }\n`;
const byTitle = '@index(name: "byTitle", fields: ["title"])';
const ownRead = '@allow(to: [READ], when: "value.title == auth.sub")';
const note = 'type Note @model { id: ID! text: String }\n';

test('a push creates each keyspace with its shape, rules and indexes, and a repeat changes nothing', () =>
  withGateways(async ({ here, there }) => {
    const sdl = task('', byTitle + ownRead);
    expect(await here.push(sdl)).toMatchObject({ version: 1, applied: true, building: [] });
    expect(await there.keyspace('Task')).toMatchObject({
      conflicts: 'MERGE',
      model: { name: 'Task' },
      rules: [{ allow: ['READ'] }],
      indexes: [{ name: 'byTitle', fields: ['/title'], isReady: true }],
    });
    expect((await failure(there.put('Task', 'a', { title: 1 }))).message).toMatch(/"title"/);
    const before = await here.state();
    expect(await there.push(sdl)).toEqual({
      version: 1,
      applied: false,
      changes: [],
      building: [],
    });
    expect(await here.state()).toEqual(before);
    expect(await there.run('{ pushedSchema { version sdl } }')).toEqual({ version: 1, sdl });
  }));

test('another gateway caches that there is no schema, and sees a push and its shape within two seconds', () =>
  withGateways(async ({ here, there, clock }) => {
    expect(there.schemas.getFresh('t')).toBeUndefined();
    expect(await there.schemas.find('t')).toBeNull();
    expect(there.schemas.getFresh('t')).toBeNull();
    await here.push(task());
    await clock.sleep(2_001);
    expect(await there.schemas.find('t')).toMatchObject({ version: 1 });
    await there.put('Task', 'a', { title: 'a' });
    await here.push(task('done: Boolean'));
    await clock.sleep(2_001);
    const schema = await there.schemas.find('t');
    expect(schema.version).toBe(2);
    await there.put('Task', 'a', { title: 'a', done: true });
    expect(there.schemas.getFresh('t')).toBe(schema);
    expect(await there.schemas.find('other')).toBeNull();
  }));

test('a dry run returns the plan and changes nothing', () =>
  withGateways(async ({ here }) => {
    const plan = await here.push(task(), { dryRun: true });
    expect(plan).toMatchObject({ version: 0, applied: false });
    expect(await here.state()).toEqual([[], null]);
    expect((await here.push(task())).changes).toEqual(plan.changes);
  }));

test('a mistake in the file has a line, a column and a hint', () =>
  withGateways(async ({ here }) => {
    const { code, details } = await failure(
      here.push(`${note}type Task @model { id: ID! a: Strng }`),
    );
    expect(code).toBe('BAD_USER_INPUT');
    expect(details.problems).toMatchObject([
      { line: 2, column: 31, hint: expect.stringMatching(/String/) },
    ]);
    expect(await here.state()).toEqual([[], null]);
  }));

test('of two concurrent pushes that expect one version, exactly one is applied', () =>
  withGateways(async ({ here, there }) => {
    const results = await Promise.allSettled([
      here.push(task(), { expectedVersion: 0 }),
      there.push(note, { expectedVersion: 0 }),
    ]);
    expect(results.map(({ reason }) => reason?.code).toSorted()).toEqual(['CONFLICT', undefined]);
    const [keyspaces, { compiled }] = await here.state();
    expect(keyspaces.map(({ name }) => name)).toEqual([compiled.models[0].name]);
  }));

test('a breaking change needs force, and a removed model keeps its data but not its rules', () =>
  withGateways(async ({ here }) => {
    await here.push(task('', ownRead) + note);
    await here.put('Task', 'a', { title: 'kept' });
    const before = await here.state();
    const { details } = await failure(here.push(note));
    expect(details.field).toBe('force');
    expect(details.changes).toEqual((await here.push(note, { dryRun: true })).changes);
    expect(await here.state()).toEqual(before);
    await here.push(note, { force: true });
    const { model, rules } = await here.keyspace('Task');
    expect([model, rules]).toEqual([undefined, undefined]);
    expect(await here.value('Task', 'a')).toEqual({ title: 'kept' });
    expect(await here.store.dropKeyspace(admin, 'Task')).toBe(true);
  }));

test('stored records that do not fit refuse even a forced push, with a bounded list of IDs', () =>
  withGateways(async ({ here }) => {
    await here.push(task('rank: Int old: Int'));
    await here.put('Task', 'fits', { title: 'a', rank: 1, old: 1 });
    for (let index = 0; index < 21; index++) await here.put('Task', `k${index}`, { title: 'a' });
    const before = await here.state();
    const { details } = await failure(here.push(note + task('rank: Int!'), { force: true }));
    const [problem] = details.problems;
    expect(problem).toMatchObject({ line: 2, column: 6, hasMore: true });
    expect(problem.message).toMatch(/"rank" is required/);
    expect(problem.ids).toHaveLength(20);
    expect(problem.ids).not.toContain('fits');
    expect((await failure(here.push(note + task('rank: Int!')))).details).toEqual(details);
    expect(await here.state()).toEqual(before);
    await here.push(task('rank: Int level: Int! @default(value: 0)'), { force: true });
    expect(await here.value('Task', 'fits')).toMatchObject({ old: 1 });
  }));

test('duplicates refuse a new @unique until they are fixed', () =>
  withGateways(async ({ here }) => {
    await here.push(task('code: String'));
    for (const [key, code] of Object.entries({ a: 'x', b: 'y', c: 'x', d: null, e: null }))
      await here.put('Task', key, { title: key, code });
    const before = await here.state();
    const unique = task('code: String @unique');
    const { details } = await failure(here.push(unique, { force: true }));
    expect(details.problems).toMatchObject([{ ids: ['a', 'c'], hasMore: false }]);
    expect(await here.state()).toEqual(before);
    await here.put('Task', 'c', { title: 'c', code: 'z' });
    expect((await here.push(unique, { force: true })).building).toEqual([]);
    const duplicate = () => here.put('Task', 'f', { title: 'f', code: 'x' });
    expect((await failure(duplicate())).code).toBe('UNIQUE_VIOLATION');
    await here.push(task('code: String'), { force: true });
    await duplicate();
  }));

test('an existing keyspace becomes a model only with force, the same conflict policy and fitting data', () =>
  withGateways(async ({ here }) => {
    await here.directory.create('t', 'Task', { conflicts: 'SIBLINGS' });
    await here.store.createIndex(admin, 'Task', { name: 'own', fields: ['/title'] });
    await here.put('Task', 'a', 'text');
    const sdl = task().replace('@model', '@model(conflicts: SIBLINGS)');
    const problemOf = async (text) =>
      (await failure(here.push(text, { force: true }))).details.problems[0];
    expect((await problemOf(task())).hint).toMatch(/@model\(conflicts: SIBLINGS\)/);
    expect((await problemOf(sdl)).ids).toEqual(['a']);
    await here.put('Task', 'a', { title: 'a' });
    expect((await failure(here.push(sdl))).details.field).toBe('force');
    await here.push(sdl, { force: true });
    expect(await here.keyspace('Task')).toMatchObject({ model: {}, indexes: [{ name: 'own' }] });
  }));

test.each(['keyspaces', 'indexes'])('the quota on %s counts the whole push', (quota) =>
  withGateways(async ({ here }) => {
    const sdl = task('', byTitle) + task('', byTitle).replace('Task', 'Chore');
    here.quota[quota] = 1;
    expect(await failure(here.push(sdl))).toMatchObject({
      code: 'LIMIT_EXCEEDED',
      details: { quota },
    });
    expect(await here.state()).toEqual([[], null]);
    here.quota[quota] = 2;
    expect((await here.push(sdl)).applied).toBe(true);
  }),
);

test('a credential reaches only the models of its keyspaces', () =>
  withGateways(async ({ here }) => {
    const as = { ...admin, keyspaces: ['Task'] };
    const isForbidden = async (promise) => expect((await failure(promise)).code).toBe('FORBIDDEN');
    await isForbidden(here.push(task() + note, { as }));
    const lookup = `@allow(to: [READ], when: "exists('secrets', id)")`;
    await here.directory.create('t', 'secrets', {});
    expect((await failure(here.push(task('', lookup), { as }))).message).toMatch(/secrets/);
    await here.push(task('', ownRead), { as });
    await here.push(task('', ownRead) + note);
    await isForbidden(here.push(task('', ownRead), { as, force: true }));
    await isForbidden(here.run('{ pushedSchema { sdl } }', { as }));
    await isForbidden(here.push(note, { as: { ...admin, role: 'WRITER' } }));
    const catalog = await here.run('{ models { version models } }', {
      as: { ...as, role: 'USER' },
    });
    expect(catalog).toMatchObject({ version: 2, models: [{ name: 'Task' }] });
    expect(catalog.models[0]).not.toHaveProperty('rules');
  }));

test('the keyspace API refuses to break a model, and names the way out', () =>
  withGateways(async ({ here, there }) => {
    await here.push(task('', byTitle + ownRead));
    const { store } = there;
    for (const attempt of [
      () => store.updateKeyspace(admin, 'Task', { rules: [] }),
      () => store.updateKeyspace(admin, 'Task', { defaultTtlSeconds: 5 }),
      () => store.dropIndex(admin, { keyspace: 'Task', index: 'byTitle' }),
      () => store.dropKeyspace(admin, 'Task'),
    ])
      expect((await failure(attempt())).message).toMatch(/schema file.*quorate push/);
    await store.updateKeyspace(admin, 'Task', {});
    await store.createIndex(admin, 'Task', { name: 'own', fields: ['/title'] });
    expect(await store.dropIndex(admin, { keyspace: 'Task', index: 'own' })).toBe(true);
  }));

test('the audit record has the hash, version and plan of a push instead of its text', () =>
  withGateways(async ({ here }) => {
    await here.push(task());
    const [{ action, target }] = await here.audited();
    expect(action).toBe('Mutation.pushSchema');
    expect(target).toMatchObject({ version: '1', sha256: expect.stringMatching(/^\w{64}$/) });
    expect(target.changes).toMatch(/Task/);
    expect(target).not.toHaveProperty('sdl');
  }));

test('only a forced push of an empty schema removes the last model, and its data stays', () =>
  withGateways(async ({ here }) => {
    await here.push(task('', byTitle));
    await here.put('Task', 'a', { title: 'a' });
    const before = await here.state();
    expect((await failure(here.push('# None.'))).message).toContain('The schema is empty');
    const { changes } = await here.push('', { force: true, dryRun: true });
    expect(changes).toContainEqual({ description: 'Task was removed.', breaking: true });
    expect(await here.state()).toEqual(before);
    expect(await here.push('', { force: true })).toMatchObject({ version: 2, applied: true });
    expect(await here.push('', { force: true })).toMatchObject({ version: 2, applied: false });
    expect(await here.run('{ models { models } }')).toEqual({ models: [] });
    expect(await here.value('Task', 'a')).toEqual({ title: 'a' });
    expect(await here.run('mutation { dropKeyspace(name: "Task") }')).toBe(true);
    expect(await here.push(note)).toMatchObject({ version: 3, applied: true });
  }));
