import type { RegionScope } from '../../replication/coordinator/region-quorum.ts';
import { majority } from '../../replication/placement/quorum.ts';

/** The requirements that a consistency level places on the coordinator and the session. */
export interface Level {
  /** `quorum` sends to the replicas and counts responses; `consensus` runs a CASPaxos round. */
  readonly route: 'quorum' | 'consensus';
  readonly readNeed: (n: number) => number;
  readonly writeNeed: (n: number) => number;
  /** Requires majorities per region. If it is `local`, they replace the numbers above in a keyspace with regions. */
  readonly scope?: RegionScope;
  /** Whether a read that finds stale replicas repairs a quorum before it returns. */
  readonly writeBack: boolean;
  /** The part of the session that a read must reflect: nothing, its writes, or its reads and writes. */
  readonly floor: 'none' | 'written' | 'all';
  /** Whether a write stores its session's dependencies, which its readers then inherit. */
  readonly storesDependencies: boolean;
  /** Orders the levels for `minimumReadLevel` and `minimumWriteLevel`. Higher is stronger. */
  readonly strength: number;
  /** The paths on which the level is rejected, each with the reason. A level is never silently downgraded. */
  readonly unsupportedOn?: Readonly<Partial<Record<RequestPath, string>>>;
}

export type RequestPath = 'read' | 'write' | 'range' | 'changes';

const needOne = (): number => 1;
const needAll = (n: number): number => n;

const rangeReason = 'consensus covers one key at a time, so it cannot serve a range';
const feedReason = 'subscriptions support only ONE, LOCAL_QUORUM, QUORUM, EACH_QUORUM and ALL';

/** Layers below `service/` see only plans, never level names. See docs/reference/guarantees.md. */
export const levels = {
  ONE: {
    route: 'quorum',
    readNeed: needOne,
    writeNeed: needOne,
    writeBack: false,
    floor: 'none',
    storesDependencies: false,
    strength: 0,
  },
  READ_YOUR_WRITES: {
    route: 'quorum',
    readNeed: needOne,
    writeNeed: needOne,
    writeBack: false,
    floor: 'written',
    storesDependencies: false,
    strength: 1,
    unsupportedOn: { changes: feedReason },
  },
  SESSION: {
    route: 'quorum',
    readNeed: needOne,
    writeNeed: needOne,
    writeBack: false,
    floor: 'all',
    storesDependencies: true,
    strength: 2,
    unsupportedOn: { changes: feedReason },
  },
  CAUSAL: {
    route: 'quorum',
    readNeed: majority,
    writeNeed: needOne,
    writeBack: true,
    floor: 'all',
    storesDependencies: true,
    strength: 3,
    unsupportedOn: { changes: feedReason },
  },
  LOCAL_QUORUM: {
    route: 'quorum',
    readNeed: majority,
    writeNeed: majority,
    scope: 'local',
    writeBack: true,
    floor: 'none',
    storesDependencies: false,
    strength: 4,
  },
  QUORUM: {
    route: 'quorum',
    readNeed: majority,
    writeNeed: majority,
    writeBack: true,
    floor: 'none',
    storesDependencies: false,
    strength: 5,
  },
  EACH_QUORUM: {
    route: 'quorum',
    readNeed: majority,
    writeNeed: majority,
    scope: 'each',
    writeBack: true,
    floor: 'none',
    storesDependencies: false,
    strength: 6,
  },
  ALL: {
    route: 'quorum',
    readNeed: needAll,
    writeNeed: needAll,
    writeBack: true,
    floor: 'none',
    storesDependencies: false,
    strength: 7,
  },
  LINEARIZABLE: {
    route: 'consensus',
    readNeed: majority,
    writeNeed: majority,
    writeBack: true,
    floor: 'none',
    storesDependencies: false,
    strength: 8,
    unsupportedOn: { range: rangeReason, changes: feedReason },
  },
} as const satisfies Record<string, Level>;

export type LevelName = keyof typeof levels;

/** Describes the levels that satisfy a minimum, such as "QUORUM or stronger". */
export function describeMinimum(minimum: LevelName): string {
  const hasStronger = Object.values(levels).some(
    ({ strength }) => strength > levels[minimum].strength,
  );
  return hasStronger ? `${minimum} or stronger` : minimum;
}
