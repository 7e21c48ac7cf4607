import { skewToleranceMs } from '../../../base/runtime/clock-median.ts';
import { lacksMajority, recoveryAdvice } from '../../../data/topology/no-majority.ts';
import type { ReplicaStatus, StatusReport } from './status-report.ts';

export function getAdvice(report: StatusReport): readonly string[] {
  const members = report.replicas.filter((replica) => !isSpare(replica));
  const spares = report.replicas.filter(isSpare);
  return [
    ...spares.map((spare) => `${spare.id}: ${spareAdvice(spare, members)}`),
    ...outageAdvice(members),
    ...clockWarnings(report),
    ...report.replicas.flatMap(({ id, warnings }) =>
      (warnings ?? []).map((text) => `${id}: ${text}`),
    ),
  ];
}

/** Returns true if the replica is configured but is not a member. */
export function isSpare({ ownedPartitions }: ReplicaStatus): boolean {
  return ownedPartitions === 0;
}

export function formatSkew(ms: number | null): string {
  if (typeof ms !== 'number') return '-';
  return `${ms > 0 ? '+' : ''}${formatOffset(ms)}`;
}

function outageAdvice(members: readonly ReplicaStatus[]): readonly string[] {
  const warnings = unreachableRegions(members).map(
    (region) =>
      `Region "${region}" is unreachable from here. If it is only cut off, it may still be taking writes, so check the network before you treat its data as lost`,
  );
  return lacksMajority(members) ? [[...warnings, recoveryAdvice(members)].join('. ')] : warnings;
}

function unreachableRegions(members: readonly ReplicaStatus[]): readonly string[] {
  return [...Map.groupBy(members, ({ region }) => region)].flatMap(([region, replicas]) =>
    region !== undefined && replicas.every(({ state }) => state === 'DOWN') ? region : [],
  );
}

function spareAdvice(spare: ReplicaStatus, members: readonly ReplicaStatus[]): string {
  const { id, state, holdsStrayKeys } = spare;
  if (holdsStrayKeys === true)
    return 'not a member, but still holds old data that could resurrect deleted keys. Remove it from every configuration, or give it an empty database before adding it';
  if (state !== 'UP') return 'not a member, so its state does not affect the cluster';
  if (lacksMajority(members)) return 'not a member, and cannot be added without a majority';
  const subject =
    holdsStrayKeys === false
      ? 'holds no data'
      : 'not a member, and can join only with an empty database';
  const down = members.find((member) => member.state === 'DOWN');
  return down
    ? `${subject}. If ${down.id} is permanently lost, run "quorate topology plan --replace ${down.id}=${id} --accept-loss"`
    : `${subject}. To preview adding it, run "quorate topology plan --add ${id}"`;
}

function clockWarnings({ clockSkewMs, replicas }: StatusReport): readonly string[] {
  const clocks = [
    { subject: "The gateway's clock", skewMs: clockSkewMs },
    ...replicas.map((replica) => ({
      subject: `${replica.id}: clock`,
      skewMs: replica.clockSkewMs,
    })),
  ];
  return clocks.flatMap(({ subject, skewMs }) => {
    if (typeof skewMs !== 'number' || Math.abs(skewMs) <= skewToleranceMs) return [];
    const skew = `${formatOffset(Math.abs(skewMs))} ${skewMs > 0 ? 'ahead of' : 'behind'}`;
    return `${subject} is ${skew} the median of the replicas' clocks. Quorate uses the median; check time synchronization (NTP) on that host`;
  });
}

function formatOffset(ms: number): string {
  return Math.abs(ms) < 1_000 ? `${ms} ms` : `${(ms / 1_000).toFixed(1)} s`;
}
