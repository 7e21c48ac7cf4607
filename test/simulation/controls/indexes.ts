import type { AssembledStore } from '../../../src/app/assembly/store.ts';
import { keyAt } from '../../../src/replication/indexing/terms.ts';
import type {
  CallOptions,
  CellRef,
  Replica,
  StoredCell,
} from '../../../src/replication/replica/replica.ts';
import { createDataStore } from '../../../src/data/service/data-store.ts';
import type { Keyspace } from '../../../src/data/metadata/keyspaces/keyspace.ts';
import type { RangeResult, Store } from '../../../src/data/service/store.ts';
import { MemoryReplica } from '../../support/memory-replica/memory-replica.ts';
import { countWithFailedPage, findOfOwnWrite } from '../scripts/indexes.ts';
import type { Control } from './controls.ts';
import type { Defects } from './defects.ts';
import { withOverrides } from './stores.ts';

/** Serves the second read of a candidate from the index scan that listed it. The calls of a find share a deadline. */
function withoutSecondRead(): Defects {
  const listed = new Map<string, StoredCell>();
  return {
    link(link, { process }) {
      const nameOf = (key: string, { deadlineMs }: CallOptions) =>
        `${process.name} ${deadlineMs} ${key}`;
      const recall = (refs: readonly CellRef[], options: CallOptions) => {
        const cells = refs.flatMap(({ key }) => listed.get(nameOf(key, options)) ?? []);
        return cells.length === refs.length ? Promise.resolve(cells) : undefined;
      };
      return withOverrides<Replica>(link, {
        async scan(request, options) {
          const page = await link.scan(request, options);
          for (const { key, stored } of request.index === undefined ? [] : page.cells)
            listed.set(nameOf(keyAt(key), options), stored);
          return page;
        },
        readMany: (refs, options) => recall(refs, options) ?? link.readMany(refs, options),
        readDigests: (refs, options) => recall(refs, options) ?? link.readDigests(refs, options),
      });
    },
  };
}

/** Updates see a keyspace without indexes, so they skip the agreement. Replicas still index what they store. */
function withoutAgreement({ store, deps, directory, ...rest }: AssembledStore): Store {
  const hide = (keyspace: Keyspace) => ({ ...keyspace, indexes: [], indexVersion: Infinity });
  const unaware = createDataStore({
    ...rest,
    coordinator: deps,
    createFinisher: () => ({ finish: () => Promise.resolve() }),
    onIndexBuilding: rest.indexBuilder.wake,
    directory: withOverrides(directory, {
      getFresh: () => undefined,
      require: async (...args) => hide(await directory.require(...args)),
    }),
  });
  return withOverrides<Store>(store, { update: (...args) => unaware.update(...args) });
}

function withoutSessionKeys({ store }: AssembledStore): Store {
  return withOverrides<Store>(store, {
    async find(caller, args, { session, ...options }, scope) {
      const result = await store.find(caller, args, options, scope);
      return { ...result, session: session ?? result.session };
    },
  });
}

/** Only typed queries pass `onScanned`. A failed page after the first looks like the end of the range. */
function withPartialCounts({ store }: AssembledStore): Store {
  let last: RangeResult | undefined;
  return withOverrides<Store>(store, {
    async range(caller, args, options, scope) {
      try {
        return (last = await store.range(caller, args, options, scope));
      } catch (error) {
        if (!args.onScanned || args.after === undefined || !last) throw error;
        const { receipt, session } = last;
        return { receipt, session, edges: [], hasNextPage: false, hasPreviousPage: true };
      }
    },
  });
}

function withCountsOnOneReplica({ store }: AssembledStore): Store {
  const weakened = (kind: 'range' | 'find' | 'findEach') => (caller, args, options, scope) =>
    store[kind](caller, args, args.onScanned ? { ...options, level: 'ONE' } : options, scope);
  return withOverrides<Store>(store, {
    range: weakened('range'),
    find: weakened('find'),
    findEach: weakened('findEach'),
  });
}

class UnfencedReplica extends MemoryReplica {
  protected override acceptsTerms(): boolean {
    return true;
  }
}

class AlwaysReadyReplica extends MemoryReplica {
  protected override isIndexReady(): boolean {
    return true;
  }
}

const scenario = 'indexes';

export const indexControls: readonly Control[] = [
  {
    name: 'a row is returned as a replica lists it, without a second read',
    ...{ scenario, violation: /at QUORUM returned a stale value/ },
    defects: withoutSecondRead,
  },
  {
    name: 'a MERGE write is acknowledged before a majority holds one state',
    ...{ scenario, violation: /^find in merge\..* at QUORUM missed/ },
    defects: () => ({ store: withoutAgreement }),
  },
  {
    name: 'a replica accepts a write with terms for an older set of indexes',
    ...{ scenario, violation: /at QUORUM missed/ },
    defects: () => ({ replica: (options) => new UnfencedReplica(options) }),
  },
  {
    name: 'a replica that has not finished its backfill counts',
    ...{ scenario, violation: /^find in \S+\.byVotes .* at QUORUM missed/ },
    defects: () => ({ replica: (options) => new AlwaysReadyReplica(options) }),
  },
  {
    name: "find does not read the session's keys",
    ...{ scenario, violation: /at (READ_YOUR_WRITES|SESSION|CAUSAL) missed/ },
    script: findOfOwnWrite,
    defects: () => ({ store: withoutSessionKeys }),
  },
  {
    name: 'a count ends at a page that fails',
    scenario,
    script: countWithFailedPage,
    violation: /^count of .* although /,
    defects: () => ({ store: withPartialCounts }),
  },
  {
    name: 'a filter or count reads only one replica',
    scenario,
    violation: /^(count|filter) of /,
    defects: () => ({ store: withCountsOnOneReplica }),
  },
];
