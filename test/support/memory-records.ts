import { AuditLog } from '../../src/security/audit/audit-log.ts';
import { createSigner } from '../../src/data/service/signing/signer.ts';
import type { EntryLog } from '../../src/data/metadata/system/system-log.ts';
import type { Modified, Records } from '../../src/data/metadata/system/system-records.ts';
import { badInput } from '../../src/base/errors.ts';
import type { Services } from '../../src/api/graphql/request-context.ts';
import { systemClock } from '../../src/base/runtime/clock.ts';
import { silentLog, type Log } from '../../src/base/runtime/log.ts';
import { systemRandom } from '../../src/base/runtime/random.ts';
import type { Store } from '../../src/data/service/store.ts';
import { TenantAdministration } from '../../src/security/tenancy/administration.ts';

/** In-memory system records, for tests without replicas. */
export class MemoryRecords<R extends object> implements Records<R> {
  readonly held = new Map<string, R>();
  /** Number of lookups of unknown keys. */
  strangers = 0;
  /** While set, calls reject with this error. */
  failure: Error | undefined;

  async find(key: string): Promise<R | undefined> {
    if (this.failure) throw this.failure;
    if (!this.isKnown(key)) this.strangers += 1;
    return this.held.get(key);
  }
  isKnown(key: string): boolean {
    return this.held.has(key);
  }
  getFresh(key: string): R | undefined {
    return this.failure ? undefined : this.held.get(key);
  }
  peek(key: string): R | undefined {
    return this.held.get(key);
  }
  async change(
    key: string,
    modify: (before: R | undefined) => Modified<R>,
  ): Promise<R | undefined> {
    if (this.failure) throw this.failure;
    const after = modify(this.held.get(key));
    if (after === undefined) return undefined;
    if (after === 'REMOVED') {
      this.held.delete(key);
      return undefined;
    }
    this.held.set(key, after);
    return after;
  }
  async list(prefix: string): Promise<readonly { key: string; record: R }[]> {
    return [...this.held]
      .filter(([key]) => key.startsWith(prefix))
      .toSorted(([a], [b]) => (a < b ? -1 : 1))
      .map(([key, record]) => ({ key, record }));
  }
}

export class MemoryLog implements EntryLog {
  readonly streams = new Map<string, { position: string; text: string }[]>();
  /** While set, calls reject with this error. */
  failure: Error | undefined;
  #count = 0;

  append(stream: string, text: string): Promise<void> {
    return this.reserve(stream)(text);
  }
  reserve(stream: string) {
    const position = String((this.#count += 1)).padStart(8, '0');
    return async (text: string | null): Promise<void> => {
      if (this.failure) throw this.failure;
      const others = (this.streams.get(stream) ?? []).filter((old) => old.position !== position);
      const entries = text === null ? others : [{ position, text }, ...others];
      this.streams.set(
        stream,
        entries.sort((a, b) => b.position.localeCompare(a.position)),
      );
    };
  }
  async page(stream: string, { first, before }: { first: number; before?: string | undefined }) {
    if (this.failure) throw this.failure;
    const older = (this.streams.get(stream) ?? []).filter(
      ({ position }) => before === undefined || position < before,
    );
    return { entries: older.slice(0, first), more: older.length > first };
  }
}

export function memoryAudit(entries: EntryLog = new MemoryLog(), log: Log = silentLog): AuditLog {
  const signer = createSigner(['a signing key for tests, long enough']);
  return new AuditLog({ entries, signer, clock: systemClock, log });
}

const refused = (): Promise<never> =>
  Promise.reject(badInput('This gateway is over memory: its replicas stay what they are', 'plan'));

/** A topology that never changes. */
export const memoryTopology: Services['topology'] = {
  plan: refused,
  commit: refused,
  change: () => Promise.resolve(undefined),
  pause: () => Promise.resolve(undefined),
  cancel: () => Promise.resolve(undefined),
  targetReplicationFactor: () => undefined,
  targetRegions: () => undefined,
  partitionerOf: ({ partitioner }) => partitioner,
  targetPartitioner: () => undefined,
  setCopies: refused,
  countLeftoverKeys: () => Promise.resolve(undefined),
  leaders: {
    view: () => Promise.resolve({ term: 1, replicas: [] }),
    move: refused,
    reinstate: refused,
  },
  ranges: {
    list: () => Promise.resolve([]),
    split: refused,
    merge: refused,
    move: refused,
  },
};

export function memoryTenants(
  store: Pick<Store, 'keyspaces' | 'dropKeyspace'>,
  clock = systemClock,
) {
  const parts = {
    tenantRecords: new MemoryRecords<never>() as never,
    apiKeyRecords: new MemoryRecords<never>() as never,
    store,
    issuerRecords: new MemoryRecords(),
    fenceOlderGateways: () => Promise.resolve(),
    signingKeys: ['a signing key for tests, 32 characters or more'],
    clock,
    random: systemRandom,
    log: silentLog,
  };
  return new TenantAdministration(parts);
}
