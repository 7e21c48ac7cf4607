import type { AssembledStore } from '../../../src/app/assembly/store.ts';
import { emptyCell } from '../../../src/replication/causality/cell.ts';
import type { PolledChange, PollResult } from '../../../src/replication/replica/change-poller.ts';
import type { CellRef, Replica } from '../../../src/replication/replica/replica.ts';
import type { OperationScope, Store } from '../../../src/data/service/store.ts';
import { MemoryReplica } from '../../support/memory-replica/memory-replica.ts';
import {
  keyEntersCount,
  writeAfterMove,
  writeBetweenFields,
  writeDuringPoll,
  writeDuringRead,
  writeOnOneWitness,
  writeOutsideFilter,
} from '../scripts/validated-reads.ts';
import { keys, runs } from '../workloads/validated-reads/validated-reads.ts';
import { Link } from '../world/link.ts';
import type { Control } from './controls.ts';
import type { Defects } from './defects.ts';
import { withOverrides } from './stores.ts';

/** Polls the next primary instead of each witness, which still makes a majority. */
const pollingAnyMajority: Defects['link'] = (link, { process, world }) => {
  const links = new Map(
    world.servers.map((server) => [server.id, new Link(world, process, server)]),
  );
  return withOverrides<Replica>(link, {
    pollChanges(request, options) {
      const keyspace = world.keyspaces.find(
        ({ name }) => name === runs.get(world)!.space.keyspace,
      )!;
      const owners = world.owners(keyspace, keys[0]).toSorted();
      const next = owners[(owners.indexOf(link.id) + 1) % owners.length]!;
      return links.get(next)!.pollChanges(request, options);
    },
  });
};

/**
 * Requests that arrive during a poll learn only what it reports. Their own poll would overlap it, or be sent at the
 * moment that it ends.
 */
const joiningPolls: Defects['link'] = (link, { process: { clock } }) => {
  let inFlight: Promise<PollResult> | undefined;
  let endedMs = -Infinity;
  return withOverrides<Replica>(link, {
    async pollChanges(request, options) {
      if (request.after && clock.monotonicMs() === endedMs)
        return { position: request.after, changes: [], scanned: 0 };
      return (inFlight ??= link.pollChanges(request, options).finally(() => {
        inFlight = undefined;
        endedMs = clock.monotonicMs();
      }));
    },
  });
};

function withPolledChanges(
  link: Replica,
  rewrite: (changes: readonly PolledChange[]) => readonly PolledChange[],
): Pick<Replica, 'pollChanges'> {
  return {
    async pollChanges(request, options) {
      const result = await link.pollChanges(request, options);
      return { ...result, changes: result.changes && rewrite(result.changes) };
    },
  };
}

/** Drops the changes that arrive while a batch with their key is being read, as if it were watched only afterwards. */
const watchingAfterReads: Defects['link'] = (link) => {
  const batches = new Set<readonly CellRef[]>();
  const during = <T>(refs: readonly CellRef[], reading: Promise<T>): Promise<T> => {
    batches.add(refs);
    return reading.finally(() => batches.delete(refs));
  };
  const isBeingRead = ({ key }: PolledChange): boolean =>
    batches.values().some((refs) => refs.some((ref) => ref.key === key));
  return withOverrides<Replica>(link, {
    ...withPolledChanges(link, (changes) => changes.filter((change) => !isBeingRead(change))),
    readMany: (refs, options) => during(refs, link.readMany(refs, options)),
    readDigests: (refs, options) => during(refs, link.readDigests(refs, options)),
  });
};

/** A change without terms concerns only the pages that already had its key as a candidate. */
const ignoringNewTerms: Defects['link'] = (link) =>
  withOverrides<Replica>(
    link,
    withPolledChanges(link, (changes) => changes.map((change) => ({ ...change, cell: emptyCell }))),
  );

/** Each poll has the filter of the one before, as if a result were kept while a poll without its partition is in flight. */
const filteringLate: Defects['link'] = (link) => {
  let earlier;
  return withOverrides<Replica>(link, {
    pollChanges(request, options) {
      const keyspaces = earlier ?? request.keyspaces;
      earlier = request.keyspaces;
      return link.pollChanges({ ...request, keyspaces }, options);
    },
  });
};

function ignoringMoves({ store, cluster }: AssembledStore): Store {
  cluster.history.movedSince = () => [];
  return store;
}

/** Logs a version only on the replica that mints it. */
class UnloggedCopiesReplica extends MemoryReplica {
  override swap(...[ref, request, options]: Parameters<Replica['swap']>) {
    const logged = this.changes.length;
    const result = super.swap(ref, request, options);
    if (ref.tenant === 't' && request.mintedBy === undefined) this.changes.length = logged;
    return result;
  }
}

/** Leaves out the rows that the change feed ignores. */
class UnloggedLocksReplica extends MemoryReplica {
  override swap(...args: Parameters<Replica['swap']>) {
    const result = super.swap(...args);
    if (this.changes.at(-1)?.isLock) this.changes.pop();
    return result;
  }
}

/** Every field of a query shares its first poll, even below a parent that is newer. */
function withFixedHorizon({ store }: AssembledStore): Store {
  const fixed = ({ horizon, ...scope }: OperationScope = {}): OperationScope => ({
    ...scope,
    horizon: horizon && { ...horizon },
  });
  return withOverrides<Store>(store, {
    getMany: (caller, args, options, scope) => store.getMany(caller, args, options, fixed(scope)),
    range: (caller, args, options, scope) => store.range(caller, args, options, fixed(scope)),
    find: (caller, args, options, scope) => store.find(caller, args, options, fixed(scope)),
  });
}

const common = {
  scenario: 'validated-reads',
  violation: /^find .* (stale value|missed)/,
};

export const validatedReadControls: readonly Control[] = [
  {
    ...common,
    name: 'a hit polls any majority instead of its witnesses',
    script: writeOnOneWitness,
    defects: () => ({ link: pollingAnyMajority }),
  },
  {
    ...common,
    name: 'a hit joins a poll that is already in flight',
    script: writeDuringPoll,
    defects: () => ({ link: joiningPolls }),
  },
  {
    ...common,
    name: 'a change that arrives during the read of an entry is dropped',
    script: writeDuringRead,
    defects: () => ({ link: watchingAfterReads }),
  },
  {
    ...common,
    name: 'a replica does not log the versions that it receives from others',
    defects: () => ({ replica: (options) => new UnloggedCopiesReplica(options) }),
  },
  {
    ...common,
    name: "a replica does not log a transaction's locks",
    defects: () => ({ replica: (options) => new UnloggedLocksReplica(options) }),
  },
  {
    ...common,
    name: 'a page ignores a key that enters it',
    violation: /^find in \S+\.by\w+ .* missed/,
    defects: () => ({ link: ignoringNewTerms }),
  },
  {
    ...common,
    name: 'a count ignores a key that enters it',
    script: keyEntersCount,
    violation: /^count of .* although /,
    defects: () => ({ link: ignoringNewTerms }),
  },
  {
    ...common,
    name: 'a relation shares a poll that is older than its parent',
    script: writeBetweenFields,
    defects: () => ({ store: withFixedHorizon }),
  },
  {
    ...common,
    name: 'a hit relies on a poll that left out its partition',
    script: writeOutsideFilter,
    defects: () => ({ link: filteringLate }),
  },
  {
    ...common,
    name: 'an entry outlives the move of its keys',
    script: writeAfterMove,
    defects: () => ({ store: ignoringMoves }),
  },
];
