import { StoreError } from '../../../src/base/errors.ts';
import type { Caller, GetManyResult, Store } from '../../../src/data/service/store.ts';
import type { Control } from './controls.ts';
import type { Defects } from './defects.ts';
import { withOverrides } from './stores.ts';

/** Replaces methods of the policy layer. They may call it, or the store behind it. */
function overriding(methods: (guarded: Store, store: Store) => Partial<Store>): () => Defects {
  return () => ({
    access(guard, store) {
      const guarded = guard(store);
      return withOverrides(guarded, methods(guarded, store));
    },
  });
}

const withoutRules = ({ tenant }: Caller): Caller => ({ tenant });
const ownerOf = (value: string | null): unknown => JSON.parse(value!).owner;

/** Authorizes some puts on a majority read, and then writes them outside consensus. */
function checkingOnRead(isAllowed: (user: unknown, owners: unknown[], next: unknown) => boolean) {
  return overriding((guarded, store) => ({
    async put(caller, args, options) {
      const { entry } = await store.get(withoutRules(caller), args, { level: 'QUORUM' });
      const owners = entry.live.map(({ value }) => ownerOf(value));
      return isAllowed(caller.claims?.['sub'], owners, ownerOf(args.value))
        ? store.put(withoutRules(caller), args, options)
        : guarded.put(caller, args, options);
    },
  }));
}

const uncheckedReads = overriding((guarded, store) => ({
  get: (caller, args, options) =>
    options.level === 'ONE'
      ? store.get(withoutRules(caller), args, options)
      : guarded.get(caller, args, options),
}));

const uncheckedDeletions = overriding((_, store) => ({
  delete: (caller, args, options) => store.delete(withoutRules(caller), args, options),
}));

const writingAfterRefusal = overriding((guarded, store) => ({
  put: (caller, args, options) =>
    guarded.put(caller, args, options).catch(async (error: unknown) => {
      if (error instanceof StoreError && error.code === 'FORBIDDEN')
        await store.put(withoutRules(caller), args, options).catch(() => undefined);
      throw error;
    }),
}));

const replacingUnseen = overriding((guarded) => ({
  put: (caller, args, options) => guarded.put(caller, { ...args, overwrite: true }, options),
}));

const withoutIdempotency = overriding((guarded) => ({
  update: (caller, { idempotencyKey: _, ...args }, options) =>
    guarded.update(caller, args, options),
}));

/** Serves each look-up from its first result. */
function cachingLookups(): Defects {
  return {
    access(guard, store) {
      const results = new Map<string, GetManyResult>();
      const getMany: Store['getMany'] = async (caller, args, options, scope) => {
        if (args.keyspace !== 'members') return store.getMany(caller, args, options, scope);
        const id = args.keys.join();
        if (!results.has(id)) results.set(id, await store.getMany(caller, args, options, scope));
        return results.get(id)!;
      };
      return guard(withOverrides(store, { getMany }));
    },
  };
}

const scenario = 'ownership';

export const accessControls: readonly Control[] = [
  {
    name: 'a creation is authorized on an earlier read',
    ...{ scenario, violation: /had two owners at once/ },
    defects: checkingOnRead((user, owners, next) => owners.length === 0 && next === user),
  },
  {
    name: 'a transfer is authorized on an earlier read',
    ...{ scenario, violation: /had two owners: the rules allow no order/ },
    defects: checkingOnRead(
      (user, owners, next) =>
        next !== user && owners.length > 0 && owners.every((owner) => owner === user),
    ),
  },
  {
    name: 'reads at ONE skip the rules',
    ...{ scenario, violation: /read a version of .* that belongs to/ },
    defects: uncheckedReads,
  },
  {
    name: 'deletions skip the rules',
    ...{ scenario, violation: /was replaced, but not by its owner/ },
    defects: uncheckedDeletions,
  },
  {
    name: 'a forbidden put is written anyway',
    ...{ scenario, violation: /refused with FORBIDDEN, but left a trace/ },
    defects: writingAfterRefusal,
  },
  {
    name: 'a put with a stale context replaces what it has not seen',
    ...{ scenario, violation: /was acknowledged, and is lost/ },
    defects: replacingUnseen,
  },
  {
    name: "a user's update loses its idempotency key",
    ...{ scenario, violation: /was applied twice/ },
    defects: withoutIdempotency,
  },
  {
    name: 'look-ups are cached forever',
    ...{ scenario, violation: /after the revocation/ },
    defects: cachingLookups,
  },
];
