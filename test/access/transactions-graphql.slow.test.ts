import { afterEach, expect, test } from '@jest/globals';
import { assembleAccess } from '../../src/app/assembly/access.ts';
import { Admission } from '../../src/security/quotas/admission.ts';
import { withSignedWriteIds } from '../../src/data/service/signing/signed-write-ids.ts';
import { authenticatorByName, bearer } from '../support/edge-users.ts';
import { send, startMemoryEdge } from '../support/edge.ts';
import { ManualClock } from '../support/manual-clock.ts';
import { openOverMemory } from '../support/over-memory.ts';
import { rules } from './support.ts';

const admin = { tenant: 'demo', role: 'ADMIN' };
let [edge, assembled] = [];

afterEach(async () => {
  await edge.close();
  await assembled.close();
});

/** The clock of the quotas stands still, so that no bucket refills during a test. */
async function start(quota = {}) {
  assembled = openOverMemory({ requestMs: 20_000 });
  const signed = withSignedWriteIds(assembled.store, assembled.signer);
  const { store } = assembleAccess({ assembled, store: signed });
  await store.createKeyspace(admin, 'app', { rules, minimumWriteLevel: 'LINEARIZABLE' });
  const admission = new Admission({ clock: new ManualClock(), quotaOf: () => quota });
  edge = await startMemoryEdge({ store, admission, authenticator: authenticatorByName });
  return store;
}

const as = (name, query, variables) => send(edge, query, { headers: bearer(name), variables });
const putOf = (key, value) => ({ put: { keyspace: 'app', key, value } });
const entries = 'entries { key current { revision context value } }';

const transact = (name, writes, checks = []) =>
  as(
    name,
    `mutation ($checks: [TransactionCheck!], $writes: [TransactionWrite!]) {
      transact(checks: $checks, writes: $writes) { applied session writeId ${entries} }
    }`,
    { checks, writes },
  );

const snapshot = (name, keys) =>
  as(
    name,
    `query ($keys: [KeyInput!]!) {
      snapshot(keys: $keys) { session receipt { answered elapsedMs } ${entries} }
    }`,
    { keys: keys.map((key) => ({ keyspace: 'app', key })) },
  );

test('a user commits on the contexts of a snapshot, and another user sees no trace', async () => {
  await start();
  const keys = ['posts/1', 'posts/2'];
  const bobsView = (await snapshot('bob', keys)).text;
  const before = (await snapshot('ada', keys)).data.snapshot;
  const checks = before.entries.map(({ key, current }) => ({
    ...{ keyspace: 'app', key },
    expect: { context: current.context },
  }));
  const writes = keys.map((key) => putOf(key, { owner: 'ada' }));
  const encrypted = expect.stringMatching(/^e\./);
  expect((await transact('ada', writes, checks)).data.transact).toMatchObject({
    ...{ applied: true, session: encrypted, writeId: encrypted },
    entries: keys.map((key) => ({ key, current: { context: encrypted, value: { owner: 'ada' } } })),
  });
  expect((await transact('ada', writes, checks)).data.transact.applied).toBe(false);
  expect((await transact('bob', writes)).code).toBe('FORBIDDEN');
  expect((await snapshot('bob', keys)).text).toBe(bobsView);
  expect((await snapshot('ada', keys)).data.snapshot.entries).not.toEqual(before.entries);
});

test("each write counts toward the user's own cost limit", async () => {
  await start({ costPerSecond: 48 });
  const write = (name, count) => {
    const writes = Array.from({ length: count }, (_, n) => putOf(`users/${name}/${n}`, n));
    const query = 'mutation ($w: [TransactionWrite!]) { transact(writes: $w) { applied } }';
    return as(name, query, { w: writes }).then(({ code }) => code);
  };
  // A user gets a quarter of the tenant's limit.
  expect([await write('ada', 6), await write('ada', 6)]).toEqual([undefined, 'LIMIT_EXCEEDED']);
  expect([await write('bob', 6), await write('bob', 2)]).toEqual([undefined, undefined]);
});

test('a unique violation names the other key only to a user who may read it', async () => {
  const store = await start();
  await store.createIndex(admin, 'app', { name: 'byName', fields: ['/name'], unique: true });
  await transact('ada', [putOf('users/ada/secret', { name: 'taken' })]);
  const claim = (name) => transact(name, [putOf(`users/${name}/b`, { name: 'taken' })]);
  const [ofAda, ofBob] = [await claim('ada'), await claim('bob')];
  const violation = { code: 'UNIQUE_VIOLATION', index: 'byName' };
  expect(ofAda.errors[0].extensions).toMatchObject({
    ...violation,
    existingKey: 'users/ada/secret',
  });
  expect(ofBob.errors[0].extensions).toMatchObject(violation);
  expect(ofBob.text).not.toContain('secret');
});
