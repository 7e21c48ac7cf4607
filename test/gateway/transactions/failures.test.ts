import { afterEach, beforeEach, describe, expect, test } from '@jest/globals';
import { assembleAccess } from '../../../src/app/assembly/access.ts';
import { StoreError } from '../../../src/base/errors.ts';
import { Admission } from '../../../src/security/quotas/admission.ts';
import { defaultBudgetLimits, GatewayBudget } from '../../../src/security/quotas/gateway-budget.ts';
import { systemClock } from '../../../src/base/runtime/clock.ts';
import { withSignedWriteIds } from '../../../src/data/service/signing/signed-write-ids.ts';
import { startMemoryEdge } from '../../support/edge.ts';
import { openOverMemory } from '../../support/over-memory.ts';
import { account, clientOf, levels, put, snapshotQuery, transactQuery } from './requests.ts';

let assembled, edge, api;
beforeEach(async () => {
  assembled = openOverMemory({ requestMs: 30_000 });
  const budget = new GatewayBudget({ ...defaultBudgetLimits, answerBytes: 1_000 });
  const admission = new Admission({ clock: systemClock, budget, quotaOf: () => ({}) });
  const signed = withSignedWriteIds(assembled.store, assembled.signer);
  const { store } = assembleAccess({ assembled, store: signed });
  edge = await startMemoryEdge({ store, admission });
  api = clientOf(edge);
  await api.run(`mutation { createKeyspace(input: { name: "accounts", ${levels} }) { name } }`);
  await api.run('mutation { put(keyspace: "accounts", key: "ada", value: 100) { writeId } }');
});
afterEach(async () => {
  await edge.close();
  await assembled.close();
});

const writes = [put('ada', 70), put('bob', 30)];

/** Routes the changes to transaction records through `intercept`, until the returned function is called. */
function interceptRecords(intercept) {
  const { records } = assembled.intents;
  const change = records.change.bind(records);
  records.change = (id, request) => intercept(() => change(id, request), request);
  return () => void (records.change = change);
}

test('copies shows neither the value of an intent nor its placeholder', async () => {
  const versionsOf = async (key) => {
    const query = `{ copies(keyspace: "accounts", key: "${key}") { versions { value deleted } } }`;
    return (await api.run(query)).copies.flatMap(({ versions }) => versions);
  };
  const [prepared, commit] = [Promise.withResolvers(), Promise.withResolvers()];
  const restore = interceptRecords(async (change) => {
    prepared.resolve();
    await commit.promise;
    return change();
  });
  const transaction = api.transact({ writes });
  await prepared.promise;
  const [ada, bob] = [await versionsOf('ada'), await versionsOf('bob')];
  restore();
  commit.resolve();
  await transaction;
  expect([ada, bob]).toEqual([Array(3).fill({ value: 100, deleted: false }), []]);
  // The response does not wait for the intents to be replaced.
  let finished = [];
  while (finished.length === 0) finished = await versionsOf('bob');
  expect(finished[0]).toEqual({ value: 30, deleted: false });
});

test.each([
  ['stored', 'APPLIED', [70, 30]],
  ['lost', 'NEVER', [100, null]],
])('a commit that was %s without a response resolves as %s', async (fate, resolution, values) => {
  const restore = interceptRecords(async (change, { writeId }) => {
    if (writeId === undefined) throw new StoreError('QUORUM_UNAVAILABLE', 'No replica responds.');
    if (fate === 'stored') await change();
    throw new StoreError('WRITE_UNCERTAIN', 'No replica responded.', { writeId });
  });
  const { errors } = await api.reply(transactQuery, { writes });
  restore();
  const { extensions } = errors[0];
  expect(extensions).toMatchObject({
    code: 'WRITE_UNCERTAIN',
    outcome: 'UNKNOWN',
    ...account('ada'),
  });
  const { keyspace, key, writeId } = extensions;
  const query = `mutation { resolveWrite(keyspace: "${keyspace}", key: "${key}", writeId: "${writeId}") }`;
  expect((await api.run(query)).resolveWrite).toBe(resolution);
  expect(await api.values('ada', 'bob')).toEqual(values);
});

describe('values beyond the response limit', () => {
  const keys = [account('a'), account('b')];
  const checks = keys.map((key) => ({ ...key, expect: { absent: false } }));
  const field = (writes, selection) =>
    `transact(checks: $checks, writes: [${writes}]) { ${selection} }`;
  const mutation = (fields) =>
    api.reply(`mutation ($checks: [TransactionCheck!]) { ${fields} }`, { checks });
  const withValues = 'applied entries { current { value } }';
  const write = (value) => `{ put: { keyspace: "accounts", key: "ada", value: ${value} } }`;
  beforeEach(() => api.transact({ writes: keys.map(({ key }) => put(key, 'x'.repeat(600))) }));

  test('fail a snapshot, and a transaction that wrote nothing, if they are selected', async () => {
    expect((await api.reply(snapshotQuery, { keys })).code).toBe('LIMIT_EXCEEDED');
    expect((await mutation(field('', withValues))).code).toBe('LIMIT_EXCEEDED');
    expect((await mutation(field('', 'applied'))).data.transact.applied).toBe(true);
  });

  test('do not fail a transaction that wrote, but stop the next one', async () => {
    expect((await mutation(field(write(1), withValues))).data.transact.applied).toBe(true);
    const { errors } = await mutation(
      `a: ${field(write(2), withValues)} b: ${field(write(3), withValues)}`,
    );
    expect(errors).toMatchObject([{ path: ['b'], extensions: { code: 'LIMIT_EXCEEDED' } }]);
    expect(await api.values('ada')).toEqual([2]);
  });
});
