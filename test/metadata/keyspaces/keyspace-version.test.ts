import { expect, test } from '@jest/globals';
import { failure, withGateways } from '../../graphql/models/push/support.ts';

const fields = 'version maxSiblings defaultTtlSeconds defaultMaxStalenessMs';
const create = (gateway, settings = '') =>
  gateway.run(`mutation { createKeyspace(input: { name: "a" ${settings} }) { ${fields} } }`);
const update = (gateway, input) =>
  gateway.run(
    `mutation ($input: UpdateKeyspaceInput!) { updateKeyspace(name: "a", input: $input) { ${fields} } }`,
    { input },
  );

test('of two concurrent updates that expect the same version, exactly one is applied', () =>
  withGateways(async ({ here, there }) => {
    const { version: expectedVersion } = await create(here);
    const results = await Promise.all(
      [here, there].map((gateway, index) =>
        update(gateway, { maxSiblings: index + 1, expectedVersion }).then(
          () => 'applied',
          ({ code }) => code,
        ),
      ),
    );
    expect(results.toSorted()).toEqual(['CONFLICT', 'applied']);
    expect((await here.keyspace('a')).maxSiblings).toBe(results.indexOf('applied') + 1);
  }));

test('an outdated version is refused before the copies change', () =>
  withGateways(async ({ here }) => {
    const { version: expectedVersion } = await create(here);
    await update(here, { maxSiblings: 5 });
    const error = await failure(update(here, { replicationFactor: 1, expectedVersion }));
    expect(error.code).toBe('CONFLICT');
  }));

test('the version of a dropped keyspace does not match its successor', () =>
  withGateways(async ({ here }) => {
    const { version: expectedVersion } = await create(here);
    await here.run('mutation { dropKeyspace(name: "a") }');
    await create(here);
    expect((await failure(update(here, { expectedVersion }))).code).toBe('CONFLICT');
  }));

test('0 removes the default TTL and the default staleness bound', () =>
  withGateways(async ({ here }) => {
    await create(here, 'defaultTtlSeconds: 60, defaultMaxStalenessMs: 500');
    expect(await update(here, { maxSiblings: 5 })).toMatchObject({ defaultTtlSeconds: 60 });
    const cleared = await update(here, { defaultTtlSeconds: 0, defaultMaxStalenessMs: 0 });
    expect(cleared).toMatchObject({ defaultTtlSeconds: null, defaultMaxStalenessMs: null });
    expect((await failure(update(here, { defaultTtlSeconds: -1 }))).code).toBe('BAD_USER_INPUT');
  }));
