import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { digestOf } from '../../src/replication/causality/cell-codec.ts';
import { emptyCell } from '../../src/replication/causality/cell.ts';
import { PI } from '../../src/replication/causality/dot.ts';
import { postgresChangeSource } from '../../src/replication/replica/postgres/changes/change-source.ts';
import { systemClock } from '../../src/base/runtime/clock.ts';
import { startTestCluster } from '../support/cluster.ts';
import { MemoryReplica } from '../support/memory-replica/memory-replica.ts';
import { openReplica } from '../support/store.ts';

const inTime = () => ({ deadlineMs: systemClock.monotonicMs() + 20_000 });
const keyspace = { tenant: 't', storageName: 'locks' };
const intent = { transaction: 't', attemptUs: 1, gateway: 'g', startedUs: 1, deadlineMs: 1 };

async function memory() {
  const replica = new MemoryReplica({ id: 'replica-1', incarnation: 'one', clock: systemClock });
  const log = async (key) => replica.changes.filter(({ ref }) => ref.key === key);
  return { replica, log, close: () => replica.close() };
}

async function postgres() {
  const cluster = await startTestCluster({ replicas: 1, shared: true });
  const [settings] = cluster.replicas;
  const replica = openReplica(settings);
  const times = { clock: systemClock, connectMs: 10_000, queryTimeoutMs: 20_000 };
  const session = await postgresChangeSource({ ...settings, ...times }).open({ onLost() {} });
  return {
    replica,
    async log(key) {
      const range = { ...keyspace, from: key, to: `${key}!` };
      const query = { position: await session.head(), range, ageMs: 3_600_000 };
      return (await session.recent([query]))[0].changes;
    },
    async close() {
      session.close();
      await replica.close();
      await cluster.stop();
    },
  };
}

describe.each([
  ['in memory', memory],
  ['in Postgres', postgres],
])('the log rows of locks %s', (_where, open) => {
  let subject;
  beforeAll(async () => void (subject = await open()));
  afterAll(() => subject.close());

  /** Each step stores the consensus version under the next ballot, or retires the cell. Returns the kinds of the rows. */
  async function logOf(key, isAccept, steps) {
    const { replica, log } = subject;
    const ref = { ...keyspace, key };
    await replica.read(ref, inTime());
    let previous = emptyCell;
    for (const [index, step] of steps.entries()) {
      if (step === 'retire') {
        const dead = { ref, digest: digestOf(previous), deadSinceMs: 0, hasExpired: true };
        expect(await replica.retire(dead, inTime())).toBe(true);
        continue;
      }
      const dot = { actor: PI, counter: (index + 1) * 4_096_000 + 1 };
      const version = { dot, writtenAtUs: 1, value: '1', expiresAtMs: 5, ...step };
      const next = { siblings: [version], context: new Map([[PI, dot.counter]]) };
      const acceptedBy = isAccept ? replica.incarnation : undefined;
      const request = { expected: digestOf(previous), previous, next, acceptedBy };
      expect(await replica.swap(ref, request, inTime())).toEqual({ status: 'swapped' });
      previous = next;
    }
    return (await log(key)).map(({ isLock, expired }) =>
      isLock ? 'lock' : expired ? 'expiry' : 'write',
    );
  }

  const [a, b, c] = ['a', 'b', 'c'].map((writeId) => ({ writeId }));
  const locked = (version) => ({ ...version, intent });

  test.each([true, false])(
    'are marked unless they bring a new version (accept: %s)',
    async (isAccept) => {
      const steps = [a, locked(a), a, locked(a), locked(b), c];
      const kinds = await logOf(`marked-${isAccept}`, isAccept, steps);
      expect(kinds).toEqual(['write', 'lock', 'lock', 'lock', 'write', 'write']);
    },
  );

  test.each([true, false])('neither repeat nor hide an expiry (accept: %s)', async (isAccept) => {
    const relocked = (version) => [locked(version), version, 'retire'];
    const steps = [a, ...relocked(a), ...relocked(a), ...relocked(a), locked(a), b, 'retire'];
    const kinds = await logOf(`expiring-${isAccept}`, isAccept, steps);
    const locks = (count) => Array(count).fill('lock');
    expect(kinds).toEqual(['write', ...locks(2), 'expiry', ...locks(5), 'write', 'expiry']);
  });
});
