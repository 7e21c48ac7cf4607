import type { AssembledStore } from '../../../src/assembly/store.ts';
import type { Store } from '../../../src/consistency/store.ts';
import type { TopologyRecord } from '../../../src/topology/record.ts';
import type { Control } from './controls.ts';
import { PassingLink } from './links.ts';
import { UnawareReplica } from './replicas.ts';

/** Lets whatever was placed by an older topology go on. */
class OpenLink extends PassingLink {
  override async closeBefore(): Promise<void> {
    // The fence stays where it is.
  }
}

/** Data is moved to its new place while requests are there already. */
function atOnce(record: TopologyRecord): TopologyRecord {
  return { ...record, change: record.change && { ...record.change, stage: 'NEW' } };
}

/** One of the old members is given up, although it is there. */
function leavingOneOut(record: TopologyRecord): TopologyRecord {
  const [first] = record.members;
  return { ...record, change: record.change && first && { ...record.change, lost: [first.id] } };
}

/** While a key lies in two places, as many answers are enough as in one. */
function countingAsEver({ store, cluster }: AssembledStore): Store {
  const place = cluster.placeKey.bind(cluster);
  cluster.placeKey = (keyspace, key) => {
    const placed = place(keyspace, key);
    return { ...placed, replicationFactor: placed.targets.length };
  };
  return store;
}

const atOnceIn = (scenario: string, caughtBy: number): Control => ({
  name: 'requests go to the new place of a key before its data',
  scenario,
  within: 60,
  caughtBy,
  defects: () => ({ operator: atOnce }),
});

/** Controls of changes of the topology; the storms themselves have theirs without them. */
export const movingControls: readonly Control[] = [
  atOnceIn('quorum-moving', 6),
  {
    name: 'replicas take what an older topology has placed',
    scenario: 'quorum-moving',
    within: 100,
    caughtBy: 12,
    defects: () => ({ link: (link) => new OpenLink(link) }),
  },
  {
    name: 'a key in two places is read and written as if it were in one',
    scenario: 'quorum-moving',
    within: 100,
    caughtBy: 3,
    defects: () => ({ store: countingAsEver }),
  },
  {
    name: 'a row that was emptied goes on under its old name',
    scenario: 'single-moving',
    within: 100,
    caughtBy: 65,
    defects: () => ({ replica: (options) => new UnawareReplica(options) }),
  },
  {
    name: 'an old member that is there is left out of the copy',
    scenario: 'single-moving',
    within: 40,
    caughtBy: 1,
    defects: () => ({ operator: leavingOneOut }),
  },
  atOnceIn('linearizable-moving', 22),
  atOnceIn('range-moving', 3),
];
