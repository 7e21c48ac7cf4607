import { beforeEach, expect, test } from '@jest/globals';
import { createSigner } from '../../../src/data/service/signing/signer.ts';
import { withSignedWriteIds } from '../../../src/data/service/signing/signed-write-ids.ts';
import type { Store } from '../../../src/data/service/store.ts';
import { StoreError } from '../../../src/base/errors.ts';
import { createMemoryStore, type MemoryStore } from '../../support/memory-store.ts';
import { openOverMemory } from '../../support/over-memory.ts';

const caller = { tenant: 'demo' };
const at = { keyspace: 'demo', key: 'k' };
const old = 'an old signing key, long enough';
const present = 'the present signing key, long enough';
let memory: MemoryStore;
let store: Store;
beforeEach(() => {
  memory = createMemoryStore();
  store = withSignedWriteIds(memory.store, createSigner([present, old]));
});

const put = (through: Store = store) => through.put(caller, { ...at, value: '1' }, {});
const settled = (writeId: string, where: object = at, by = caller) =>
  store.resolveWrite(by, { ...at, ...where, writeId }, {});
async function refusal(work: Promise<unknown>): Promise<StoreError> {
  return work.then(
    () => Promise.reject(new Error('it was not refused')),
    (error: unknown) => error as StoreError,
  );
}

test('a write ID is signed and is valid only for its own key', async () => {
  await store.createKeyspace({ tenant: 'other' }, 'demo', {});
  const { writeId } = await put();
  expect(writeId).toMatch(/^[\w-]+\.[\w-]{22}$/);
  await settled(writeId);
  const raw = Buffer.from(writeId.split('.')[0]!, 'base64url').toString();
  expect(memory.calls.at(-1)).toMatchObject({ what: { key: 'k', writeId: raw } });
  const options = memory.calls.length;
  const flipped = writeId.replace(/.$/, (last) => (last === 'A' ? 'Q' : 'A'));
  const wrong: Promise<unknown>[] = [
    settled(raw),
    settled(''),
    settled(writeId.slice(0, -1)),
    settled(flipped),
    settled(`${writeId}A`),
    settled(writeId, { key: 'l' }),
    settled(writeId, { keyspace: 'profiles' }),
    settled(writeId, at, { tenant: 'other' }),
    store.awaitReplication(caller, { ...at, writeId: raw, level: 'ALL' }, {}),
  ];
  for (const work of wrong)
    expect((await refusal(work)).code).toMatch(/^(BAD_USER_INPUT|KEYSPACE_NOT_FOUND)$/);
  // No invalid ID reached the inner store, which would have fenced it.
  expect(memory.calls.length).toBe(options);
});

test('a write ID stays valid while its signing key is configured', async () => {
  const before = await put(withSignedWriteIds(memory.store, createSigner([old])));
  await settled(before.writeId);
  const gone = await put(
    withSignedWriteIds(memory.store, createSigner(['a key that was taken out since'])),
  );
  expect((await refusal(settled(gone.writeId))).code).toBe('BAD_USER_INPUT');
});

test('an error carries a signed write ID and keeps its other details', async () => {
  const details = { required: 2, acknowledged: 1, writeId: 'plain' };
  memory.failWith(new StoreError('WRITE_UNCERTAIN', 'Only 1 of 2 acknowledged', details));
  const failure = await refusal(put());
  expect([failure.code, failure.message, failure.details['acknowledged']]).toEqual([
    'WRITE_UNCERTAIN',
    'Only 1 of 2 acknowledged',
    1,
  ]);
  expect(failure.details['writeId']).not.toBe('plain');
  await settled(String(failure.details['writeId']));
  expect(memory.calls.at(-1)).toMatchObject({ what: { writeId: 'plain' } });
});

test('a write ID is signed only when it is read', async () => {
  let signed = 0;
  const counting = createSigner([present]);
  const sign: typeof counting.sign = (...args) => {
    signed += 1;
    return counting.sign(...args);
  };
  const result = await put(withSignedWriteIds(memory.store, { ...counting, sign }));
  expect(signed).toBe(0);
  expect([result.writeId === result.writeId, signed]).toEqual([true, 2]);
});

test('awaitReplication accepts the ID of a document update', async () => {
  const assembled = openOverMemory({ requestMs: 5_000 });
  const real = withSignedWriteIds(assembled.store, assembled.signer);
  await real.createKeyspace(caller, 'demo', { conflicts: 'MERGE' });
  const changes = [{ kind: 'increment', path: '/n', value: '1' }];
  const { writeId } = await real.update(caller, { ...at, changes }, { level: 'ONE' });
  const receipt = await real.awaitReplication(caller, { ...at, writeId, level: 'ALL' }, {});
  await assembled.close();
  expect(receipt.answered).toBe(3);
});
