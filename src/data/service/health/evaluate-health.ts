import { allMembers, type Topology } from '../../../replication/placement/membership.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import { adviceFor } from './advice.ts';
import { availabilityOf, unmetRequirements, type PendingClaim } from './availability.ts';
import type {
  ClusterHealth,
  HealthAdvice,
  HotModel,
  KeyAvailability,
  LevelAvailability,
  MarkCondition,
  NextFailure,
  PushCondition,
  ReplicaCondition,
  StuckJob,
  TriggerBacklog,
} from '../../metadata/cluster/cluster-health.ts';
import { requirementsOf, type Requirement } from './requirements.ts';
import {
  hotModelAdvice,
  jobAdvice,
  jobHeadline,
  triggerAdvice,
  pushHeadline,
  schemaAdvice,
} from './schema-advice.ts';
import { anyOf, describeFailures, hasProblem, headlineOf } from './wording.ts';

export interface HealthInput {
  readonly topology: Topology;
  /** The gateway's region. */
  readonly region?: string | undefined;
  /** The configured replicas, including those that are not members. */
  readonly replicas: readonly ReplicaCondition[];
  /** The tenants' keyspaces. */
  readonly keyspaces: readonly Keyspace[];
  /** The keyspaces that hold the directory, the tenants and their credentials. */
  readonly systemKeyspaces: readonly Keyspace[];
  /** Undefined if the gateway already has a proposer number. */
  readonly claim?: PendingClaim | undefined;
  readonly pushes?: readonly PushCondition[];
  readonly stuckJobs?: readonly StuckJob[];
  readonly triggers?: readonly TriggerBacklog[];
  readonly hotModels?: readonly HotModel[];
  /** Undefined if periodic marks are off. */
  readonly marks?: MarkCondition | undefined;
}

interface Evaluation {
  readonly requirements: readonly Requirement[];
  readonly unmet: ReadonlySet<Requirement>;
  readonly members: readonly ReplicaCondition[];
  readonly hasRegions: boolean;
}

const noSystemQuorumNote =
  'Changes to keyspaces, tenants and the topology can fail, and so can authentication.';

const overdueMarksAdvice: HealthAdvice = {
  text: 'Marks are overdue, so a restore to a time cannot reach recent writes. Taking one by hand shows the cause.',
  command: 'quorate marks take',
};

/** Works out which levels the replicas can serve now, and which they could not serve after one more failure. */
export function evaluateHealth(input: HealthInput): ClusterHealth {
  const { topology, replicas, keyspaces, claim, pushes = [], stuckJobs = [] } = input;
  const members = allMembers(topology).map(({ id, region }): ReplicaCondition => {
    const replica = replicas.find((configured) => configured.id === id);
    return { ...(replica ?? { id, state: 'UNCONFIGURED' }), region };
  });
  const spares = replicas.filter(({ id }) => members.every((member) => member.id !== id));
  const requirements = requirementsOf(keyspaces, input);
  const unmet = unmetRequirements(requirements, members, claim);
  const levels = availabilityOf(requirements, unmet);
  const hasRegions =
    keyspaces.some(({ regions }) => regions) || members.some(({ region }) => region);
  const systemReads = requirementsOf(input.systemKeyspaces, input).filter(
    ({ level, side }) => level === 'QUORUM' && side === 'read',
  );
  const hasSystemQuorum = unmetRequirements(systemReads, members).size === 0;
  const marks = describeMarks(input.marks);
  const interruption = pushHeadline(pushes) ?? jobHeadline(stuckJobs) ?? marks.headline;
  const isDegraded = unmet.size > 0 || members.some(hasProblem) || interruption !== undefined;
  const isUnavailable = [...unmet].some(({ isDefault }) => isDefault);
  const summary = summaryOf(levels, hasRegions);
  const other =
    topology.epoch === 0 ? 'This gateway has not loaded the topology yet' : interruption;
  return {
    status: isUnavailable ? 'UNAVAILABLE' : isDegraded ? 'DEGRADED' : 'HEALTHY',
    headline: members.some(hasProblem) ? headlineOf(members) : (other ?? headlineOf(members)),
    summary: hasSystemQuorum ? summary : `${summary} ${noSystemQuorumNote}`,
    levels,
    nextFailures: nextFailuresOf({ requirements, unmet, members, hasRegions }, claim),
    advice: [
      ...adviceFor({ topology, members, spares, hasSystemQuorum }),
      ...schemaAdvice(pushes, keyspaces),
      ...jobAdvice(stuckJobs),
      ...marks.advice,
      ...triggerAdvice(input.triggers),
      ...hotModelAdvice(input.hotModels ?? []),
    ],
    lastMarkAgeMs: marks.ageMs,
  };
}

function describeMarks(marks: MarkCondition | undefined) {
  return {
    ageMs: marks?.ageMs ?? null,
    headline: marks?.isOverdue ? 'Marks are overdue' : undefined,
    advice: marks?.isOverdue ? [overdueMarksAdvice] : [],
  };
}

function summaryOf(levels: readonly LevelAvailability[], hasRegions: boolean): string {
  const failures = describeFailures(levels, { verb: 'fail', hasRegions });
  if (failures === '') return 'Every consistency level is available.';
  const hasOthers = levels.some(({ reads, writes }) => [reads, writes].includes('ALL_KEYS'));
  const sentence = `${failures.charAt(0).toUpperCase()}${failures.slice(1)}.`;
  return hasOthers ? `${sentence} All other requests are served.` : sentence;
}

/** Tries the loss of each running member, and groups the members whose loss has the same effect. */
function nextFailuresOf(
  { requirements, unmet, members, hasRegions }: Evaluation,
  claim: PendingClaim | undefined,
): readonly NextFailure[] {
  const running = members.filter(({ state }) => state !== 'DOWN' && state !== 'UNCONFIGURED');
  const effects = running.map((replica) => {
    const remaining = members.filter((member) => member !== replica);
    const unmetAfter = unmetRequirements(requirements, remaining, claim);
    const broken = [...unmetAfter].filter((requirement) => !unmet.has(requirement));
    const after = availabilityOf(requirements, unmetAfter);
    const breaks = (level: string, side?: string): boolean =>
      broken.some((one) => one.level === level && (side === undefined || one.side === side));
    // The description leaves out the requests that this failure does not affect, unless nothing would be left.
    const isTotal = unmetAfter.size === requirements.length;
    const effectOn = (level: string, side: string, extent: KeyAvailability): KeyAvailability =>
      isTotal || extent === 'NOT_ALLOWED' || breaks(level, side) ? extent : 'ALL_KEYS';
    const changes = after.map(({ level, reads, writes }): LevelAvailability => ({
      level,
      reads: effectOn(level, 'read', reads),
      writes: effectOn(level, 'write', writes),
    }));
    const levels = after.filter(({ level }) => breaks(level));
    return { replica, levels, text: describeFailures(changes, { verb: 'would fail', hasRegions }) };
  });
  const harmful = effects.filter(({ levels }) => levels.length > 0);
  const groups = Map.groupBy(harmful, ({ levels, text }) => JSON.stringify([levels, text]));
  return [...groups.values()]
    .map((group) => {
      const replicas = group.map(({ replica }) => replica);
      const { levels = [], text = '' } = group[0] ?? {};
      const description = `If ${anyOf(replicas, running, members.length)} stopped, ${text}.`;
      return { replicas: replicas.map(({ id }) => id), levels, description };
    })
    .sort((a, b) => b.levels.length - a.levels.length);
}
