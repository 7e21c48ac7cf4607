import { expect, test } from '@jest/globals';
import { openSchemas } from '../../../../src/app/assembly/schemas.ts';
import { StoreError } from '../../../../src/base/errors.ts';
import { admin, failure, withGateways } from './support.ts';

const file = (nth, more = '') => `type Task @model { id: ID! a: Int } ${more} # ${nth}`;
const query = `query ($version: Int) {
  pushedSchema { history(version: $version) { version sdl author pushedAt } }
}`;
const history = async (gateway, options) => (await gateway.run(query, options)).history;
const jobs = async (gateway, options) =>
  (await gateway.run('{ tenant { jobs { kind description keyspaces } } }', options)).jobs;
const as = (credential, keyspaces) => ({ as: { ...admin, credential, keyspaces } });

test('the last 20 versions are kept, and removed with the tenant', () =>
  withGateways(async ({ here, there }) => {
    for (let nth = 1; nth <= 23; nth++) await here.push(file(nth), as(`key-${nth}`));
    const versions = Array.from({ length: 20 }, (_, index) => 23 - index);
    const kept = await history(there);
    expect(kept).toMatchObject(
      versions.map((version) => ({ version, sdl: file(version), author: `key-${version}` })),
    );
    const times = kept.map(({ pushedAt }) => pushedAt);
    expect(new Set(times).size).toBe(20);
    expect(times).toEqual(times.toSorted().toReversed());
    expect(await history(there, { version: 4 })).toEqual([kept.at(-1)]);
    expect(await history(there, { version: 3 })).toEqual([]);
    const records = openSchemas(there.assembled);
    await records.remove('t');
    expect(await records.history.list('t', 23)).toEqual([]);
  }));

/** Fails a push after it has stored its body, and before that becomes the current version. */
async function interrupt(gateway, sdl, options) {
  const records = openSchemas(gateway.assembled);
  records.publish = (lease, ...args) => {
    delete records.publish;
    lease.confirm = () => Promise.reject(new StoreError('READ_TIMEOUT', 'Injected.'));
    return records.publish(lease, ...args);
  };
  expect((await failure(gateway.push(sdl, options))).message).toMatch(/interrupted/);
}

test.each([
  ['resumed', ({ there, world }) => (there.schemas.startFinishing(), world.sleep(10_000)), 'bob'],
  ['replaced', ({ there }) => there.push(file('cy'), as('cy')), 'cy'],
])('an interrupted push is a job, and enters the history only if published: %s', (_, end, author) =>
  withGateways(async (gateways) => {
    const { here, there } = gateways;
    for (const nth of [1, 2]) await here.push(file(nth));
    const before = await history(there);
    there.schemas.startFinishing().stop();
    await interrupt(here, file('bob'), as('bob'));
    expect(await history(there)).toEqual(before);
    expect(await jobs(there)).toEqual([
      { kind: 'SCHEMA_PUSH', description: 'Push schema version 3', keyspaces: ['Task'] },
    ]);
    expect(await jobs(there, as('scoped', ['Other']))).toEqual([]);
    expect((await failure(jobs(there, { as: { ...admin, role: 'WRITER' } }))).code).toBe(
      'FORBIDDEN',
    );
    await end(gateways);
    expect(await history(there)).toMatchObject([
      { version: 3, sdl: file(author), author },
      ...before,
    ]);
    expect(await jobs(there)).toEqual([]);
  }),
);

test('a gateway that copies nothing leaves a gap, and its last two versions are kept', () =>
  withGateways(async ({ here, there }) => {
    openSchemas(there.assembled).history.archive = async () => {};
    for (const [nth, gateway] of [here, here, there, there, there, here, here].entries())
      await gateway.push(file(nth + 1));
    expect(await history(here)).toMatchObject(
      [7, 6, 5, 4, 1].map((version) => ({ version, sdl: file(version) })),
    );
  }));

test('a key sees only the files whose models it may all access', () =>
  withGateways(async ({ here }) => {
    await here.push(file(1));
    await here.push(file(2, 'type Secret @model { id: ID! a: Int }'));
    await here.push(file(3), { force: true });
    const scoped = as('scoped', ['Task']);
    expect((await history(here, scoped)).map(({ version }) => version)).toEqual([3, 1]);
    expect(await history(here, { ...scoped, version: 2 })).toEqual([]);
  }));

test('the names of a model called Job stay free', () =>
  withGateways(async ({ here }) => {
    const sdl = 'type Job @model { id: ID! kind: JobKind } enum JobKind { A }';
    expect(await here.push(sdl)).toMatchObject({ applied: true });
  }));
