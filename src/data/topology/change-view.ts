import {
  createTopology,
  allMembers,
  type Member,
  type MoveStage,
} from '../../replication/placement/membership.ts';
import { defaultPlacement } from '../../replication/placement/default-placement.ts';
import { plural } from '../../base/runtime/plural.ts';
import { describeMissingReplicas, type RegisteredGateway } from './gateway-registry.ts';
import { progressOf } from './move-progress.ts';
import { topologyOf, type TopologyRecord } from './record.ts';
import type { ProgressRecord } from './change-records.ts';

/** A topology change that is in progress or about to start, as shown to operators. */
export interface ChangeView {
  readonly plan: string;
  readonly isQueued: boolean;
  readonly epoch: number;
  readonly stage: 'COPYING' | 'CLEARING';
  readonly isPaused: boolean;
  readonly isCancelled: boolean;
  readonly members: readonly string[];
  readonly joining: readonly string[];
  readonly leaving: readonly string[];
  readonly lost: readonly string[];
  /** Partitions of hash-partitioned keyspaces whose replicas change. */
  readonly partitionsMoving: number;
  /** Completed fraction of the current stage; undefined if unknown. */
  readonly done: number | undefined;
  /** Estimate based on the speed so far; undefined if unknown. */
  readonly minutesLeft: number | undefined;
  /** The reason the change is blocked; undefined if it is running or paused. */
  readonly waitsFor: string | undefined;
  /** The mover's latest report; undefined before the first one. */
  readonly progress: ProgressRecord | undefined;
  readonly notes: readonly string[];
}

/** The public name of each stage, and the span of the public stage's progress that it covers. */
const stages = {
  FILL: { name: 'COPYING', from: 0, to: 0.7 },
  JOINT: { name: 'COPYING', from: 0.7, to: 1 },
  NEW: { name: 'CLEARING', from: 0, to: 1 },
} as const;

interface ChangeViewInputs {
  readonly progress: ProgressRecord | undefined;
  /** The plan's estimate of the keys to copy. */
  readonly expectedKeys: number | undefined;
  /** Replication factor used to count moving partitions. */
  readonly factor: number;
  readonly gateways: readonly RegisteredGateway[];
}

/** Throws if the record has no change in progress. */
export function changeView(
  record: TopologyRecord,
  { progress, expectedKeys, factor, gateways }: ChangeViewInputs,
): ChangeView {
  const { epoch, members, change } = record;
  if (!change) throw new Error('no topology change is in progress');
  const { plan, stage, isPaused, isCancelled, lost } = change;
  const report = progressOf(record, progress);
  const done = fractionDone(stage, report?.epoch === epoch ? report : undefined, expectedKeys);
  const waitsFor = isPaused || !report ? undefined : describeBlocker(report, gateways);
  const isTimed = stage !== 'NEW' && !isPaused && waitsFor === undefined;
  const needed = allMembers(topologyOf(record)).map(({ id }) => id);
  return {
    ...{ plan, epoch, stage: stages[stage].name, isPaused, isCancelled, lost },
    isQueued: false,
    members: change.members.map(({ id }) => id),
    joining: without(change.members, members),
    leaving: without(members, change.members),
    partitionsMoving: countMovingPartitions(record, change.members, factor),
    ...{ done, waitsFor, progress: report },
    minutesLeft: isTimed ? minutesLeft(report?.workedMs, done) : undefined,
    notes: [
      ...describeMissingReplicas(gateways, needed),
      ...(isCancelled ? lost.map(describeRollback) : []),
      ...describeQueue(record),
    ],
  };
}

/** Shows the queued changes of partitioner as one change. Returns undefined if there are none. */
export function queuedView(
  record: TopologyRecord,
  unavailable: readonly string[],
): ChangeView | undefined {
  if (!record.queued) return undefined;
  const blocker = `it starts once all replicas are available, but these are not: ${unavailable.join(', ')}`;
  return {
    ...{ plan: 'queued', epoch: record.epoch, stage: 'COPYING' },
    ...{ isQueued: true, isPaused: false, isCancelled: false },
    members: record.members.map(({ id }) => id),
    ...{ joining: [], leaving: [], lost: [], partitionsMoving: 0 },
    ...{ done: undefined, minutesLeft: undefined, progress: undefined },
    waitsFor: unavailable.length > 0 ? blocker : undefined,
    notes: describeQueue(record),
  };
}

function describeRollback(lost: string): string {
  return `The rollback needs "${lost}". If it is permanently lost, provide an empty database under its ID and URL`;
}

function describeQueue({ queued = {} }: TopologyRecord): readonly string[] {
  const count = Object.keys(queued).length;
  return count > 0 ? [`A change of partitioner is queued for ${plural(count, 'model')}`] : [];
}

/** Progress is based on an estimate, so it is capped until the stage really ends. */
const maxFraction = 0.99;

/** Measures progress by copied keys if the plan estimated them, and otherwise by ring steps. */
function fractionDone(
  stage: MoveStage,
  report: ProgressRecord | undefined,
  expectedKeys: number | undefined,
): number | undefined {
  const { from, to } = stages[stage];
  if (!report) return from === 0 ? undefined : from;
  const walked = report.of === 0 ? 0 : report.done / report.of;
  const fraction = stage === 'FILL' && expectedKeys ? report.copiedKeys / expectedKeys : walked;
  return Math.min(maxFraction, from + (to - from) * Math.min(1, fraction));
}

const minFractionForEta = 0.05;

function minutesLeft(workedMs = 0, done = 0): number | undefined {
  return workedMs > 0 && done >= minFractionForEta
    ? (workedMs * (1 - done)) / done / 60_000
    : undefined;
}

function describeBlocker(
  { gateway, waitsFor }: ProgressRecord,
  gateways: readonly RegisteredGateway[],
): string | undefined {
  if (gateways.some((entry) => entry.gateway === gateway)) return waitsFor || undefined;
  return `gateway "${gateway}" stopped while moving the data; another running gateway will take over in a few seconds`;
}

function without(members: readonly Member[], others: readonly Member[]): readonly string[] {
  return members.map(({ id }) => id).filter((id) => others.every((other) => other.id !== id));
}

function countMovingPartitions(
  { epoch, partitions, members }: TopologyRecord,
  next: readonly Member[],
  factor: number,
): number {
  const [ownersBefore = [], ownersAfter = []] = [members, next].map((memberSet) => {
    const topology = createTopology({ epoch, partitions, members: memberSet });
    const placement = defaultPlacement(topology, factor);
    return Array.from({ length: partitions }, (_, partition) =>
      placement
        .preferenceList(partition)
        .flatMap(({ replica, role }) => (role === 'primary' ? [replica] : []))
        .toSorted()
        .join('\0'),
    );
  });
  return ownersBefore.filter((owners, partition) => owners !== ownersAfter[partition]).length;
}
