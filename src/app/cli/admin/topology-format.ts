import { plural } from '../../../base/runtime/plural.ts';
import { newField } from '../client/graphql-client.ts';
import { formatBar } from '../output/progress.ts';
import { alignRight, formatDuration, formatTable } from '../output/table.ts';

export interface PlanData {
  readonly id: string;
  readonly keys: number;
  readonly keysMoving: number;
  readonly keysMovingIdeal: number;
  readonly bytesMoving: number;
  readonly minutes: number;
  readonly minutesMost: number;
  readonly notes: readonly string[];
  readonly replicas: readonly {
    readonly id: string;
    readonly region?: string | null;
    readonly zone: string | null;
    readonly partitionsBefore: number;
    readonly partitionsAfter: number;
    readonly keysBefore: number;
    readonly keysAfter: number;
    readonly bytesBefore: number;
    readonly bytesAfter: number;
  }[];
}

export interface ChangeData {
  readonly plan: string;
  readonly stage: 'COPYING' | 'CLEARING';
  /** Older gateways lack it. */
  readonly queued?: boolean;
  readonly paused: boolean;
  readonly cancelled: boolean;
  readonly members: readonly string[];
  readonly joining: readonly string[];
  readonly leaving: readonly string[];
  readonly partitionsMoving: number;
  readonly done: number | null;
  readonly minutesLeft: number | null;
  readonly keysCopied: number | null;
  readonly waitsFor: string | null;
  readonly gateway: string | null;
  readonly notes: readonly string[];
}

export const planFields = `id epoch expiresAt keys keysMoving keysMovingIdeal bytesMoving minutes minutesMost lost notes replicas {
  id ${newField('region')} zone partitionsBefore partitionsAfter keysBefore keysAfter bytesBefore bytesAfter }`;
export const changeFields = `plan epoch stage ${newField('queued')} paused cancelled members joining leaving lost partitionsMoving done minutesLeft keysCopied waitsFor gateway toldAt notes`;

export interface RangeData {
  readonly tenant: string;
  readonly keyspace: string;
  readonly from: string;
  readonly replicas: readonly string[];
  readonly movingTo: readonly string[];
  readonly bytes: number | null;
  readonly requestsPerSecond: number | null;
}

export function formatPlan(plan: PlanData): string {
  const hasRegions = plan.replicas.some(({ region }) => region);
  const columns = [
    'REPLICA',
    ...(hasRegions ? ['REGION'] : []),
    'ZONE',
    alignRight('PARTITIONS'),
    alignRight('KEYS'),
    alignRight('SIZE'),
  ];
  const rows = plan.replicas.map((replica) => [
    replica.id,
    ...(hasRegions ? [replica.region ?? '-'] : []),
    replica.zone ?? '-',
    `${replica.partitionsBefore} → ${replica.partitionsAfter}`,
    `${formatCompact(replica.keysBefore)} → ${formatCompact(replica.keysAfter)}`,
    `${formatBytes(replica.bytesBefore)} → ${formatBytes(replica.bytesAfter)}`,
  ]);
  const { keys, keysMoving, keysMovingIdeal, bytesMoving, minutes, minutesMost, notes, id } = plan;
  const lines = [
    `About ${formatCompact(keysMoving)} of ${formatCompact(keys)} key copies will move (${formatBytes(bytesMoving)}). An even distribution would move ${formatCompact(keysMovingIdeal)}.`,
    `Estimated time: ${formatDuration(minutes * 60_000)}, up to about ${formatDuration(minutesMost * 60_000)}. The cluster continues to serve requests.`,
    ...notes.map((note) => `! ${note}.`),
  ];
  return `${formatTable(columns, rows)}\n${lines.join('\n')}\n\nNothing has changed yet. To apply this plan, run within an hour:\n\n  quorate topology commit ${id}\n`;
}

export function formatStartedChange({
  joining,
  leaving,
  partitionsMoving,
  paused,
}: ChangeData): string {
  if (paused)
    return 'This change has already started and is PAUSED. Run "quorate topology resume" to continue.\n';
  const parts = [
    ...(joining.length > 0 ? [`moving data to ${joining.join(', ')}`] : []),
    ...(leaving.length > 0 ? [`moving data off ${leaving.join(', ')}`] : []),
  ];
  const description = parts.join('; ') || 'no replica joins or leaves';
  return `Started the topology change: ${description} (${plural(partitionsMoving, 'partition')}).\n`;
}

export function formatChangeProgress(change: ChangeData): string {
  const { stage, queued, paused, cancelled, done, minutesLeft, keysCopied, waitsFor } = change;
  const description = {
    COPYING: queued
      ? 'Waiting for the next change to start'
      : `Step 1 of 2: copying  ${formatBar(done ?? 0)}`,
    CLEARING: cancelled ? 'Rolling back: deleting new copies' : 'Step 2 of 2: deleting old copies',
  }[stage];
  const remaining = minutesLeft ? `, about ${formatDuration(minutesLeft * 60_000)} left` : '';
  const copied =
    keysCopied && stage === 'COPYING'
      ? `  ${formatCompact(keysCopied)} ${keysCopied === 1 ? 'key' : 'keys'} copied${remaining}`
      : '';
  if (paused) return `${description}${copied}  PAUSED: run "quorate topology resume" to continue`;
  return `${description}${copied}${waitsFor === null ? '' : `  BLOCKED: ${waitsFor}`}`;
}

/** Formats a count as `950`, `12.3k` or `4.5M`. */
export function formatCompact(number: number): string {
  return formatScaled(number, 1_000, ['', 'k', 'M', 'G']);
}

/** Formats a size as `950 B`, `12.3 KiB` or `4.5 GiB`. */
export function formatBytes(bytes: number): string {
  return formatScaled(bytes, 1_024, [' B', ' KiB', ' MiB', ' GiB', ' TiB']);
}

function formatScaled(number: number, step: number, units: readonly string[]): string {
  const unit = units.findIndex(
    (_, index) => number < step ** (index + 1) || index === units.length - 1,
  );
  const scaledValue = number / step ** unit;
  return `${unit === 0 || scaledValue >= 100 ? Math.round(scaledValue) : scaledValue.toFixed(1)}${units[unit] ?? ''}`;
}
