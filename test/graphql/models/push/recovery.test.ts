import { expect, test } from '@jest/globals';
import { openSchemas } from '../../../../src/app/assembly/schemas.ts';
import { openTenancy } from '../../../../src/app/assembly/tenancy.ts';
import { StoreError } from '../../../../src/base/errors.ts';
import { SchemaDirectory } from '../../../../src/data/schemas/pushes/schema-directory.ts';
import { findDuplicates } from '../../../../src/data/service/records/stored-data.ts';
import { failure, withGateways } from './support.ts';

const models = (field = '') =>
  ['Board', 'Task'].map((name) => `type ${name} @model { id: ID! a: Int ${field} }`).join('\n');
const fieldsOf = async (gateway) =>
  (await gateway.directory.list('t')).map(({ model }) =>
    model.fields.map(({ name }) => name).join(),
  );

/** Calls `hook` before each keyspace that a push writes. */
function beforeWrite({ directory }, hook) {
  const write = directory.changeForPush.bind(directory);
  directory.changeForPush = async (tenant, name, modify) => {
    await hook(name);
    return write(tenant, name, modify);
  };
}

test.each([
  ['finishes', 'b: Int', ['a,b', 'a,b'], 2],
  ['undoes', '', ['a', 'a'], 1],
])('a push from another gateway %s an interrupted one', (_, field, fields, version) =>
  withGateways(async ({ here, there }) => {
    await here.push(models());
    beforeWrite(here, (name) => {
      if (name === 'Task') throw new StoreError('QUORUM_UNAVAILABLE', 'No quorum.');
    });
    const error = await failure(here.push(models('b: Int')));
    expect([error.outcome, error.message]).toEqual([
      'UNKNOWN',
      expect.stringMatching(/Push again/),
    ]);
    expect(await fieldsOf(there)).toEqual(['a,b', 'a']);
    expect((await there.schemas.reload('t')).version).toBe(1);
    expect(await there.push(models(field))).toMatchObject({ applied: true, version });
    expect(await fieldsOf(there)).toEqual(fields);
  }),
);

test('a stalled push that wakes up after another has taken over changes nothing', () =>
  withGateways(async ({ here, there }) => {
    await here.push(models());
    const [stalled, resumed] = [Promise.withResolvers(), Promise.withResolvers()];
    beforeWrite(here, () => {
      stalled.resolve();
      return resumed.promise;
    });
    const late = failure(here.push(models('b: Int')));
    await stalled.promise;
    await there.push(`${models()} # the same keyspaces`);
    const before = await there.state();
    resumed.resolve();
    expect((await late).code).toBe('CONTENDED');
    expect(await there.state()).toEqual(before);
  }));

test('keyspaces whose rules depend on each other allow only what both versions allow in between', () =>
  withGateways(async ({ here }) => {
    const sdl = (update, field) => `
      type Task @model @allow(to: [READ], when: "auth.sub == get('Board', value.board).${field}") { id: ID! board: ID! }
      type Board @model @allow(to: [UPDATE], when: "${update}") { id: ID! owner: ID! guest: ID! }`;
    const [loose, strict] = ['newValue.owner == value.owner', 'auth.sub == value.owner'];
    await here.push(sdl(loose, 'owner'));
    const states = [];
    const snapshot = async () =>
      states.push((await here.directory.list('t')).map(({ rules }) => rules[0].when));
    beforeWrite(here, snapshot);
    await here.push(sdl(strict, 'guest'));
    await snapshot();
    // Under the old rules anyone can become a board's guest, so guests must not read until those are gone.
    const guestsRead = states.filter(([, task]) => !task.includes('.owner'));
    expect(guestsRead.length).toBeGreaterThan(1);
    for (const [board] of guestsRead) expect(board).toContain(strict);
    expect(states.at(-1)[0]).toBe(strict);
  }));

test('duplicates are found among more values than one pass holds', () =>
  withGateways(async ({ here }) => {
    await here.push(models());
    for (let a = 0; a < 12; a++) await here.put('Task', `k${a + 10}`, { a: a % 11 });
    let pages = 0;
    const { deps: coordinator, cluster } = here.assembled;
    const deps = { coordinator, cluster, maxValues: 4, onPage: async () => void pages++ };
    const index = { name: 'byA', fields: ['/a'], unique: true };
    const { ids } = await findDuplicates(deps, await here.keyspace('Task'), index);
    expect(ids).toEqual(['k10', 'k21']);
    expect(pages).toBeGreaterThan(1);
  }));

test('the cache is bounded by size, and an evicted schema is read again', () =>
  withGateways(async ({ here, there }) => {
    const tenants = ['t', 'u'];
    for (const tenant of tenants) await here.push(models(), { as: { tenant, role: 'ADMIN' } });
    const cacheSize = 1.5 * JSON.stringify(await here.schemas.find('t')).length;
    const { deps, cluster, directory } = there.assembled;
    const schemas = new SchemaDirectory(deps, cluster, { directory, cacheSize });
    for (const tenant of tenants) await schemas.find(tenant);
    expect(tenants.map((tenant) => schemas.getFresh(tenant)?.version)).toEqual([undefined, 1]);
    expect((await schemas.find('t')).sdl).toBe(models());
  }));

test('dropping a tenant removes its schema and the keyspaces of its models', () =>
  withGateways(async ({ here, there }) => {
    const auth = { apiKeys: [], identityProviders: [] };
    const config = { auth, auditDays: 1, signingKeys: ['k'.repeat(32)] };
    const tenancy = openTenancy({ config, mode: 'serve', assembled: here.assembled });
    await tenancy.tenants.create('t', {});
    await here.push(models());
    await here.push(models(), { as: { tenant: 'u', role: 'ADMIN' } });
    expect(await tenancy.tenants.drop('t')).toBe(true);
    expect(await there.state()).toEqual([[], null]);
    expect(await openSchemas(there.assembled).reload('u')).not.toBeNull();
    await tenancy.close();
  }));
