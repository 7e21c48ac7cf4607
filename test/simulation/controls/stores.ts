import type { AssembledStore } from '../../../src/app/assembly/store.ts';
import { toEntry } from '../../../src/data/service/entry.ts';
import { verifySession, signSession } from '../../../src/data/service/sessions/session-token.ts';
import type { ConsistencyOptions, Store } from '../../../src/data/service/store.ts';
import { read } from '../../../src/replication/coordinator/read/read.ts';
import { StoreError } from '../../../src/base/errors.ts';
import type { World } from '../world/world.ts';

/** Returns the object with some methods replaced. */
export function withOverrides<T extends object>(base: T, methods: NoInfer<Partial<T>>): T {
  return new Proxy(base, {
    get(target, name) {
      const own = methods[name as keyof T];
      const method: unknown = own ?? Reflect.get(target, name);
      return typeof method === 'function'
        ? (method.bind(own ? methods : target) as unknown)
        : method;
    },
  });
}

/** Reads respond before repairing stale replicas. */
export function withoutWriteBack({ store, cluster, deps }: AssembledStore, world: World): Store {
  return withOverrides(store, {
    async get(_caller, args, options) {
      const keyspace = world.keyspaces.find(({ name }) => name === args.keyspace)!;
      const startMs = deps.clock.monotonicMs();
      const deadlineMs = startMs + (options.timeoutMs ?? world.options.requestMs);
      const plan = { need: 2, writeBack: false, startMs, deadlineMs };
      const { cell, receipt } = await read(deps, cluster.placeKey(keyspace, args.key), plan);
      const entry = toEntry(keyspace, args.key, { cell, nowMs: deps.clock.nowMs() });
      return {
        entry,
        receipt: { ...receipt, level: options.level, overlapping: true },
        session: '',
      };
    },
  });
}

/** Makes every write sloppy, so hints count as acknowledgments. */
export function withHintsCounted({ store }: AssembledStore): Store {
  return withOverrides(store, {
    put: (caller, args, options) => store.put(caller, { ...args, sloppy: true }, options),
    delete: (caller, args, options) => store.delete(caller, { ...args, sloppy: true }, options),
  });
}

/** Reads ignore the session token. */
export function withoutSession({ store }: AssembledStore): Store {
  return withOverrides(store, {
    get: (caller, args, { session: _, ...options }) => store.get(caller, args, options),
  });
}

/** Treats a token's partial record of a key as complete. */
export function withWholeTokens({ store, signer }: AssembledStore): Store {
  return withOverrides(store, {
    get({ tenant }, args, { session, ...options }) {
      if (session === undefined) return store.get({ tenant }, args, options);
      const token = verifySession(signer, tenant, session);
      const floors = [...token.floors].map(
        ([name, floor]) => [name, { ...floor, isPartial: false }] as const,
      );
      const whole = signSession(signer, tenant, { ...token, floors: new Map(floors) });
      return store.get({ tenant }, args, { ...options, session: whole });
    },
  });
}

/** Writes ignore the session token. */
export function withForgetfulWrites({ store }: AssembledStore): Store {
  return withOverrides(store, {
    put: (caller, args, { session: _, ...options }) => store.put(caller, args, options),
    delete: (caller, args, { session: _, ...options }) => store.delete(caller, args, options),
  });
}

/** Silently serves every read at ONE. */
export function withStaleReads({ store }: AssembledStore): Store {
  return withOverrides(store, {
    get: (caller, args, options) => store.get(caller, args, { ...options, level: 'ONE' }),
  });
}

/** Silently retries rejected reads at ONE. */
export function downgrading({ store }: AssembledStore): Store {
  return withOverrides(store, {
    get: (caller, args, options) =>
      store.get(caller, args, options).catch((error: unknown) => {
        if (!(error instanceof StoreError) || error.outcome !== 'NONE') throw error;
        return store.get(caller, args, { ...options, level: 'ONE' });
      }),
  });
}

/** Retries rejected requests forever. */
export function neverRefusing({ store, deps }: AssembledStore): Store {
  const again = async <T>(ask: () => Promise<T>): Promise<T> => {
    for (;;) {
      try {
        return await ask();
      } catch (error) {
        if (!(error instanceof StoreError) || error.outcome !== 'NONE') throw error;
        await deps.clock.sleep(50);
      }
    }
  };
  return withOverrides(store, {
    get: (caller, args, options) => again(() => store.get(caller, args, options)),
    put: (caller, args, options) => again(() => store.put(caller, args, options)),
  });
}

/** Ignores idempotency keys. */
export function withoutIdempotency({ store }: AssembledStore): Store {
  return withOverrides(store, {
    put: (caller, { idempotencyKey: _, ...args }, options: ConsistencyOptions) =>
      store.put(caller, args, options),
    delete: (caller, { idempotencyKey: _, ...args }, options) =>
      store.delete(caller, args, options),
    compareAndSet: (caller, { idempotencyKey: _, ...args }, options) =>
      store.compareAndSet(caller, args, options),
  });
}

/** Reads from the presumed leader without confirming with a majority. */
export function believingLeaders({ store, cluster, deps }: AssembledStore, world: World): Store {
  return withOverrides(store, {
    async get(_caller, args, options) {
      const keyspace = world.keyspaces.find(({ name }) => name === args.keyspace)!;
      const startMs = deps.clock.monotonicMs();
      const plan = { need: 1, writeBack: false, startMs, deadlineMs: startMs + options.timeoutMs! };
      const { lead, ...key } = cluster.placeKey(keyspace, args.key);
      const { cell, receipt } = await read(
        deps,
        { ...key, targets: [lead!.leader], replicationFactor: 1 },
        plan,
      );
      const entry = toEntry(keyspace, args.key, { cell, nowMs: deps.clock.nowMs() });
      return {
        entry,
        receipt: { ...receipt, level: options.level, overlapping: true },
        session: '',
      };
    },
  });
}

/** Reports every follower read as within the staleness bound. */
export function believingFollowers({ store }: AssembledStore): Store {
  return withOverrides(store, {
    async get(caller, args, { maxStalenessMs: stalenessMs, ...options }) {
      const { entry, receipt } = await store.get(caller, args, options);
      return { entry, receipt: { ...receipt, stalenessMs }, session: '' };
    },
  });
}
