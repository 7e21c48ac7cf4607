import { describe, expect, test } from '@jest/globals';
import { bootstrapCluster } from '../../src/replication/repair/identity/bootstrap.ts';
import { Incarnations } from '../../src/replication/repair/identity/incarnations.ts';
import { GuardedReplica } from '../../src/replication/replica/guard/guarded-replica.ts';
import type { MemoryIdentity } from '../support/memory-replica/memory-identity.ts';
import { MemoryReplica } from '../support/memory-replica/memory-replica.ts';
import { ReplicaError } from '../../src/replication/replica/replica.ts';
import type { Clock } from '../../src/base/runtime/clock.ts';
import { silentLog } from '../../src/base/runtime/log.ts';
import { createMetrics } from '../../src/base/runtime/metrics.ts';
import { seededRandom, type Random } from '../../src/base/runtime/random.ts';
import { ManualClock } from '../support/manual-clock.ts';

const deadlineMs = 1_000_000;
const ids = ['replica-1', 'replica-2', 'replica-3'];
/** The bootstrap calls. The network may drop the request or the response of each. */
const calls = ['prepareBootstrap', 'acceptBootstrap', 'changeStatus', 'readIdentity'] as const;
type Call = (typeof calls)[number];
type Lost = 'there' | 'back' | undefined;

interface World {
  readonly clock: ManualClock;
  readonly registers: readonly MemoryIdentity[];
  /** Returns the replicas as seen by one gateway, whose calls are dropped according to `lost`. */
  readonly gateway: (lost: (replica: string, call: Call) => Lost) => GuardedReplica[];
}

/** `delayMs` is the one-way latency of a call. */
function newWorld(delayMs?: () => number): World {
  const clock = new ManualClock();
  const all = ids.map(
    (id) => new MemoryReplica({ id, incarnation: `born as ${id}`, clock, isNew: true }),
  );
  const pause = async (): Promise<void> => {
    if (delayMs) await clock.sleep(delayMs());
  };
  const gateway: World['gateway'] = (lost) =>
    all.map((replica) => {
      const own = new Map<string | symbol, unknown>();
      const register = new Proxy(replica.identityStore, {
        // Each gateway installs its own `verify` hook.
        set(_, name, value) {
          own.set(name, value);
          return true;
        },
        get(target, name) {
          if (own.has(name)) return own.get(name);
          const value: unknown = Reflect.get(target, name, target);
          if (typeof value !== 'function') return value;
          const act = value.bind(target) as (...args: unknown[]) => Promise<unknown>;
          const call = calls.find((one) => one === name);
          if (!call) return act;
          return async (...args: unknown[]) => {
            const how = lost(replica.id, call);
            await pause();
            const answer = how === 'there' ? undefined : await act(...args);
            if (how !== undefined) throw new ReplicaError('TIMEOUT', 'lost', true);
            await pause();
            return answer;
          };
        },
      });
      const seen = Object.create(replica, { identityStore: { value: register } }) as MemoryReplica;
      return new GuardedReplica(seen, { clock, metrics: createMetrics() });
    });
  return { clock, registers: all.map(({ identityStore }) => identityStore), gateway };
}

const clusterOf = ({ latest }: MemoryIdentity): string | undefined =>
  latest.status === 'admitted' ? latest.cluster : undefined;
const found = (clock: Clock, random: Random, replicas: readonly GuardedReplica[]) =>
  bootstrapCluster({ clock, random, replicas }, deadlineMs);

describe('cluster bootstrap', () => {
  test('makes every replica a full member of one cluster under its own id', async () => {
    const { clock, registers, gateway } = newWorld();
    const cluster = await found(
      clock,
      seededRandom(1),
      gateway(() => undefined),
    );
    expect(registers.map(clusterOf)).toEqual([cluster, cluster, cluster]);
    expect(registers.map(({ latest }) => latest.name)).toEqual(ids);
  });

  test('fails while a replica is unreachable, since it may hold an existing cluster', async () => {
    // Guard: `bootstrapCluster` requires every replica. A majority alone could start a second cluster.
    for (const away of [['replica-1'], ['replica-2', 'replica-3']]) {
      const { clock, registers, gateway } = newWorld();
      const others = gateway((replica) => (away.includes(replica) ? 'there' : undefined));
      await expect(clock.settled(found(clock, seededRandom(1), others))).rejects.toMatchObject({
        fault: 'REFUSED',
        message: expect.stringContaining(`may hold data (unreachable: ${away.join(', ')})`),
      });
      expect(registers.map(clusterOf)).toEqual([undefined, undefined, undefined]);
    }
  });

  test('starts no second cluster, whenever the replica of an existing one comes back', async () => {
    // Guard: `mayBelongElsewhere`. That replica responds, but refuses to promise.
    for (let lostCalls = 0; lostCalls < 16; lostCalls += 1) {
      const { clock, registers, gateway } = newWorld();
      const existing = await found(clock, seededRandom(1), gateway(() => undefined).slice(0, 1));
      let sent = 0;
      const all = gateway((id) => (id === ids[0] && sent++ < lostCalls ? 'there' : undefined));
      const joined = await clock.settled(found(clock, seededRandom(2), all).catch(() => existing));
      expect({ lostCalls, joined, clusters: registers.map(clusterOf) }).toEqual({
        lostCalls,
        joined: existing,
        clusters: [existing, undefined, undefined],
      });
    }
  });

  test('adopts an id that a majority accepted before its gateway died', async () => {
    // Guard: `latestAcceptedCluster`. With its own id, the second gateway would start a second cluster.
    const { clock, registers, gateway } = newWorld();
    const dies = gateway((_, call) =>
      call === 'changeStatus' || call === 'readIdentity' ? 'there' : undefined,
    );
    const begun = await found(clock, seededRandom(1), dies);
    expect(registers.map(clusterOf)).toEqual([undefined, undefined, undefined]);
    await clock.advance(1);
    expect(
      await found(
        clock,
        seededRandom(2),
        gateway(() => undefined),
      ),
    ).toBe(begun);
  });

  test('never creates two clusters with concurrent gateways and lossy links', async () => {
    // Guards: `latestAcceptedCluster`, and no replica is admitted before a majority accepts.
    const agreed: number[] = [];
    for (let seed = 1; seed <= 150; seed += 1) {
      const { clock, registers, gateway } = newWorld();
      const chance = seededRandom(seed);
      const lost = (): Lost => {
        if (chance.next() < 0.7) return undefined;
        return chance.next() < 0.5 ? 'there' : 'back';
      };
      const gateways = [1, 2, 3].map((nth) =>
        found(clock, seededRandom(seed * 10 + nth), gateway(lost)).catch(() => undefined),
      );
      const told = await clock.settled(Promise.all(gateways));
      const clusters = new Set([...told, ...registers.map(clusterOf)]);
      clusters.delete(undefined);
      expect({ seed, clusters: clusters.size }).toEqual({ seed, clusters: clusters.size && 1 });
      agreed.push(clusters.size);
    }
    expect(agreed.filter((count) => count === 1).length).toBeGreaterThan(100);
  });

  test('admits every replica with concurrent gateways, treating none as wiped', async () => {
    // Guards: `isFinal` in `bootstrapCluster`, and `admitInitialMember` in `Incarnations`.
    for (let seed = 1; seed <= 200; seed += 1) {
      const chance = seededRandom(seed);
      const { clock, registers, gateway } = newWorld(() => chance.next() * 3);
      const starts = [1, 2, 3].map(async (nth) => {
        const replicas = gateway(() => undefined);
        const random = seededRandom(seed * 10 + nth);
        const deps = { clock, random, log: silentLog, replicas, epoch: () => 1 };
        const incarnations = new Incarnations(deps);
        await clock.sleep(chance.next() * 10);
        await Promise.all(
          replicas.map(async ({ identityStore }) =>
            identityStore.verify!(await identityStore.readIdentity({ deadlineMs }), deadlineMs),
          ),
        );
        await incarnations.heartbeat();
      });
      await clock.settled(Promise.all(starts));
      const standings = registers.map(({ latest }) => latest.status);
      expect({ seed, standings }).toEqual({ seed, standings: ids.map(() => 'admitted') });
      expect(new Set(registers.map(clusterOf)).size).toBe(1);
    }
  });
});
