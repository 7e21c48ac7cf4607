import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import type { AssembledStore } from '../../src/app/assembly/store.ts';
import type { LevelName } from '../../src/data/metadata/levels.ts';
import type { ConsistencyOptions, EntryResult } from '../../src/data/service/store.ts';
import { StoreError } from '../../src/base/errors.ts';
import { startTestCluster, type TestCluster } from '../support/cluster.ts';
import { waitUntilHealthy, eventually, openStore, pause } from '../support/store.ts';

const me = { tenant: 'levels' };
const keyspace = 'level-tests';
const linearizable = { level: 'LINEARIZABLE' } as const;

let cluster: TestCluster;
let a: AssembledStore;
let b: AssembledStore;

beforeAll(async () => {
  cluster = await startTestCluster({ replicas: 3 });
  a = openStore(cluster.replicas);
  await waitUntilHealthy(a);
  b = openStore(cluster.replicas);
  await waitUntilHealthy(b);
  await a.store.createKeyspace(me, keyspace, {});
  await a.store.createKeyspace(me, 'newest', { conflicts: 'LAST_WRITE_WINS' });
});

afterAll(async () => {
  await Promise.all([a, b].map((gateway) => gateway.close()));
  await cluster.stop();
});

const valuesOf = ({ entry }: Pick<EntryResult, 'entry'>): (string | null)[] =>
  entry.live.map(({ value }) => value).sort();
const get = (gateway: AssembledStore, key: string, options: ConsistencyOptions = {}) =>
  gateway.store.get(me, { keyspace, key }, options);
const put = (
  gateway: AssembledStore,
  key: string,
  value: string,
  options: ConsistencyOptions = {},
) => gateway.store.put(me, { keyspace, key, value }, options);

/** Swallows a `StoreError`. Any other error is a bug. */
function refused(error: unknown): undefined {
  if (!(error instanceof StoreError)) throw error;
}

async function codeOf(attempt: Promise<unknown>): Promise<string> {
  return attempt.then(
    () => 'OK',
    (error: unknown) => (error instanceof StoreError ? error.code : String(error)),
  );
}

describe('LINEARIZABLE over real Postgres', () => {
  test('a write through one gateway is read through the other', async () => {
    await put(a, 'plain', '1', linearizable);
    expect(valuesOf(await get(b, 'plain', linearizable))).toEqual(['1']);
    await b.store.delete(me, { keyspace, key: 'plain' }, linearizable);
    expect(valuesOf(await get(a, 'plain', linearizable))).toEqual([]);
  });

  test('a failed compare-and-set returns the current state, for every kind of expectation', async () => {
    const cas = (expect: Parameters<typeof a.store.compareAndSet>[1]['expect'], value?: string) =>
      a.store.compareAndSet(me, { keyspace, key: 'cas', expect, value }, {});
    expect((await cas({ absent: true }, '{"n": 1}')).applied).toBe(true);
    expect((await cas({ absent: true }, '2')).applied).toBe(false);
    const refused = await cas({ value: '7' }, '2');
    expect([refused.applied, refused.writeId, valuesOf(refused)]).toEqual([
      false,
      undefined,
      ['{"n": 1}'],
    ]);
    expect((await cas({ value: '{"n":1}' }, '2')).applied).toBe(true);
    const seen = a.store.contextOf((await get(b, 'cas', linearizable)).entry);
    expect((await cas({ context: seen }, '3')).applied).toBe(true);
    expect((await cas({ context: seen }, '4')).applied).toBe(false);
    expect(valuesOf(await cas({ value: '3' }))).toEqual([]);
  });

  test('32 clients on two gateways increment by compare-and-set, and no increment is lost or repeated', async () => {
    await put(a, 'counter', '0', linearizable);
    const [untilMs, latestMs] = [Date.now() + 2_000, Date.now() + 30_000];
    let confirmed = 0;
    let unknown = 0;
    // Run longer on a busy machine, until enough increments have succeeded.
    const goesOn = (): boolean => Date.now() < (confirmed > 10 ? untilMs : latestMs);
    const client = async (gateway: AssembledStore): Promise<void> => {
      while (goesOn()) {
        // With 32 clients on one machine, even a read may time out behind other rounds.
        const read = await get(gateway, 'counter', linearizable).catch(refused);
        if (!read) {
          await pause(10);
          continue;
        }
        const [now = '0'] = valuesOf(read);
        const attempt = gateway.store.compareAndSet(
          me,
          {
            keyspace,
            key: 'counter',
            expect: { value: now ?? '0' },
            value: String(Number(now) + 1),
          },
          {},
        );
        const outcome = await attempt.then(
          ({ applied }) => (applied ? 'applied' : 'refused'),
          (error: unknown) => (error instanceof StoreError ? error.code : 'broken'),
        );
        expect(['applied', 'refused', 'WRITE_UNCERTAIN', 'CONTENDED']).toContain(outcome);
        if (outcome === 'applied') confirmed += 1;
        if (outcome === 'WRITE_UNCERTAIN') unknown += 1;
      }
    };
    await Promise.all(Array.from({ length: 32 }, (_, index) => client(index % 2 ? a : b)));
    const counted = await eventually(() => get(a, 'counter', linearizable));
    const final = Number(valuesOf(counted)[0]);
    expect(confirmed).toBeGreaterThan(10);
    expect(final).toBeGreaterThanOrEqual(confirmed);
    expect(final).toBeLessThanOrEqual(confirmed + unknown);
  });

  test('ordinary writes become siblings of a linearizable value, and the next linearizable write replaces them', async () => {
    for (let round = 0; round < 10; round += 1) {
      await put(round % 2 ? a : b, 'mixed', `"agreed ${round}"`, linearizable);
      // Write through both gateways concurrently with a linearizable read.
      await Promise.all([
        put(a, 'mixed', `"a ${round}"`),
        put(b, 'mixed', `"b ${round}"`),
        get(b, 'mixed', linearizable),
      ]);
      expect(valuesOf(await get(a, 'mixed', linearizable))).toEqual([
        `"a ${round}"`,
        `"agreed ${round}"`,
        `"b ${round}"`,
      ]);
    }
  });

  test('an acknowledged ordinary write is replaced only by a linearizable write that ended after it started', async () => {
    interface Done {
      readonly value: string;
      readonly from: number;
      readonly to: number;
      readonly agreed: boolean;
    }
    const done: Done[] = [];
    const run = async (gateway: AssembledStore, value: string, agreed: boolean): Promise<void> => {
      const from = performance.now();
      const code = await codeOf(put(gateway, 'race', value, agreed ? linearizable : {}));
      if (code === 'OK') done.push({ value, from, to: performance.now(), agreed });
    };
    for (let round = 0; round < 25; round += 1) {
      await Promise.all([
        run(a, `"o${round}"`, false),
        run(b, `"c${round}"`, true),
        run(b, `"p${round}"`, false),
      ]);
    }
    const shown = valuesOf(await get(a, 'race', linearizable));
    const rounds = done.filter(({ agreed }) => agreed);
    const lost = done.filter(
      ({ value, from, agreed }) =>
        !agreed && !shown.includes(value) && !rounds.some(({ to }) => to > from),
    );
    expect(done.length).toBeGreaterThan(50);
    expect(lost).toEqual([]);
  });

  test('is rejected for ranges and LAST_WRITE_WINS keyspaces', async () => {
    expect(await codeOf(a.store.range(me, { keyspace }, linearizable))).toBe('LEVEL_NOT_ALLOWED');
    expect(
      await codeOf(a.store.put(me, { keyspace: 'newest', key: 'k', value: '1' }, linearizable)),
    ).toBe('LEVEL_NOT_ALLOWED');
    expect(
      await codeOf(
        a.store.compareAndSet(
          me,
          { keyspace: 'newest', key: 'k', expect: { absent: true }, value: '1' },
          {},
        ),
      ),
    ).toBe('LEVEL_NOT_ALLOWED');
  });
});

describe('idempotency keys', () => {
  const keyed = { keyspace, idempotencyKey: 'order-17' };

  test.each<[string, LevelName]>([
    ['ordinary', 'QUORUM'],
    ['linearizable', 'LINEARIZABLE'],
  ])('a retried %s put succeeds without being applied again', async (name, level) => {
    const args = { ...keyed, key: `retried-${name}`, value: '1' };
    const first = await a.store.put(me, args, { level });
    const seen = a.store.contextOf(first.entry);
    await b.store.put(me, { keyspace, key: args.key, value: '2', context: seen }, { level });
    const again = await b.store.put(me, args, { level });
    expect(again.writeId).toBe(first.writeId);
    expect(valuesOf(again)).toEqual(['2']);
    expect(await codeOf(b.store.put(me, { ...args, value: '3' }, { level }))).toBe(
      'BAD_USER_INPUT',
    );
  });

  test('a failed compare-and-set also fails when it is retried', async () => {
    const args = { ...keyed, key: 'refused', expect: { value: '1' }, value: '2' } as const;
    expect((await a.store.compareAndSet(me, args, {})).applied).toBe(false);
    await a.store.put(me, { keyspace, key: 'refused', value: '1' }, linearizable);
    expect((await b.store.compareAndSet(me, args, {})).applied).toBe(false);
    expect(valuesOf(await get(a, 'refused', linearizable))).toEqual(['1']);
  });

  test('a retried LWW put does not overwrite a later write', async () => {
    const args = { keyspace: 'newest', key: 'retried', value: '"mine"', idempotencyKey: 'x' };
    await a.store.put(me, args, {});
    // Read first, so that the next write gets a later stamp regardless of the system clock.
    expect(valuesOf(await b.store.get(me, args, {}))).toEqual(['"mine"']);
    await b.store.put(me, { keyspace: 'newest', key: 'retried', value: '"theirs"' }, {});
    expect(valuesOf(await a.store.put(me, args, {}))).toEqual(['"theirs"']);
  });
});

describe('sessions', () => {
  test.each<LevelName>(['READ_YOUR_WRITES', 'SESSION', 'CAUSAL'])(
    'at %s, a session that alternates gateways sees its own writes, and its token stays bounded',
    async (level) => {
      let session: string | undefined;
      let longest = 0;
      for (let n = 0; n < 300; n += 1) {
        const [writer, reader] = n % 2 ? [a, b] : [b, a];
        const key = `session-${level}-${n}`;
        const written = await put(writer, key, String(n), { level, session });
        const read = await get(reader, key, { level, session: written.session });
        expect(valuesOf(read)).toEqual([String(n)]);
        session = read.session;
        longest = Math.max(longest, session.length);
      }
      expect(longest).toBeLessThanOrEqual(8_192);
      const first = await get(a, `session-${level}-0`, { level, session });
      expect(valuesOf(first)).toEqual(['0']);
    },
    120_000,
  );

  test('a reader of a CAUSAL write also sees its dependencies', async () => {
    for (let n = 0; n < 30; n += 1) {
      const photo = await put(a, `photo-${n}`, '"photo"', { level: 'CAUSAL' });
      await put(a, `comment-${n}`, '"nice"', { level: 'CAUSAL', session: photo.session });
      const comment = await get(b, `comment-${n}`, { level: 'CAUSAL' });
      if (valuesOf(comment).length === 0) continue; // Not replicated yet, which a session without dependencies is allowed to see.
      const dependency = await get(b, `photo-${n}`, { level: 'CAUSAL', session: comment.session });
      expect(valuesOf(dependency)).toEqual(['"photo"']);
    }
  });

  test('a modified token, or one from another tenant, is rejected at every level', async () => {
    const { session } = await put(a, 'token', '1', { level: 'SESSION' });
    const flipped = `${session.slice(0, -1)}${session.endsWith('A') ? 'B' : 'A'}`;
    expect(await codeOf(get(a, 'token', { level: 'ONE', session: flipped }))).toBe(
      'BAD_USER_INPUT',
    );
    const other = { tenant: 'other' };
    await a.store.createKeyspace(other, keyspace, {});
    expect(await codeOf(a.store.get(other, { keyspace, key: 'token' }, { session }))).toBe(
      'BAD_USER_INPUT',
    );
  });

  test('after a key rotation, old tokens stay valid and new tokens use the new key', async () => {
    const oldKey = 'the key that all gateways of this test share';
    const newKey = 'a new key that is put in front of the old one';
    const { session, entry } = await put(a, 'rotated', '1', { level: 'SESSION' });
    const rotated = openStore(cluster.replicas, { signingKeys: [newKey, oldKey] });
    const ahead = openStore(cluster.replicas, { signingKeys: [newKey] });
    try {
      const read = await get(rotated, 'rotated', { level: 'SESSION', session });
      expect(valuesOf(read)).toEqual(['1']);
      const resolved = await rotated.store.put(
        me,
        { keyspace, key: 'rotated', value: '2', context: a.store.contextOf(entry) },
        {},
      );
      expect(valuesOf(resolved)).toEqual(['2']);
      expect(await codeOf(get(ahead, 'rotated', { session }))).toBe('BAD_USER_INPUT');
      expect(await codeOf(get(ahead, 'rotated', { session: read.session }))).toBe('OK');
    } finally {
      await Promise.all([rotated.close(), ahead.close()]);
    }
  });
});

describe('with a majority of the replicas down', () => {
  test('ONE and SESSION succeed, stronger levels fail in bounded time, and an unmet floor is reported', async () => {
    const before = await put(a, 'minority', '1', { level: 'ALL' });
    await Promise.all(['replica-1', 'replica-2'].map((id) => cluster.kill(id)));
    try {
      await eventually(async () =>
        expect(await codeOf(get(a, 'minority', { timeoutMs: 3_000 }))).toBe('QUORUM_UNAVAILABLE'),
      );
      expect(valuesOf(await get(a, 'minority', { level: 'ONE' }))).toEqual(['1']);
      expect(
        valuesOf(await get(a, 'minority', { level: 'SESSION', session: before.session })),
      ).toEqual(['1']);
      const one = await put(a, 'alone', '2', { level: 'SESSION', session: before.session });
      expect(valuesOf(await get(a, 'alone', { level: 'SESSION', session: one.session }))).toEqual([
        '2',
      ]);
      for (const level of ['QUORUM', 'CAUSAL', 'LINEARIZABLE', 'ALL'] as const) {
        expect(['QUORUM_UNAVAILABLE', 'READ_TIMEOUT']).toContain(
          await codeOf(get(a, 'minority', { level, timeoutMs: 3_000 })),
        );
      }
      for (const level of ['QUORUM', 'LINEARIZABLE', 'ALL'] as const) {
        expect(['QUORUM_UNAVAILABLE', 'CONTENDED']).toContain(
          await codeOf(put(a, 'minority', '3', { level, timeoutMs: 3_000 })),
        );
      }
      // Only replica-3 has the write, so no replica can serve it once replica-3 is down.
      await Promise.all(['replica-1', 'replica-2'].map((id) => cluster.restart(id)));
      await cluster.kill('replica-3');
      await eventually(async () =>
        expect(await codeOf(get(b, 'minority', { timeoutMs: 3_000 }))).toBe('OK'),
      );
      const unmet = codeOf(
        get(b, 'alone', { level: 'SESSION', session: one.session, timeoutMs: 5_000 }),
      );
      // The read succeeds if the write was forwarded in the meantime.
      expect(['SESSION_UNSATISFIED', 'OK']).toContain(await unmet);
    } finally {
      await Promise.all(['replica-1', 'replica-2', 'replica-3'].map((id) => cluster.restart(id)));
    }
  });
});
