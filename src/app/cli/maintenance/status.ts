import { loadLocalReplicas } from '../../local-cluster/data-directory.ts';
import { plural } from '../../../base/runtime/plural.ts';
import { formatRanges } from '../admin/topology-ranges.ts';
import { type Flags, integerFlag, stringFlag } from '../args.ts';
import { RejectedError } from '../client/graphql-client.ts';
import { loadConfig } from '../config-file.ts';
import type { CliContext } from '../context.ts';
import { alignRight, formatDuration, formatTable, type Column } from '../output/table.ts';
import { getAdvice, isSpare, formatSkew } from './status-advice.ts';
import {
  fetchGatewayStatus,
  inspectReplicas,
  type StatusTargets,
  type ReplicaStatus,
  type StatusReport,
} from './status-report.ts';

const devPartitions = 256;
const devReplicationFactor = 3;

const columns: readonly Column[] = [
  'REPLICA',
  'ZONE',
  'STATE',
  'INCARNATION',
  alignRight('PARTITIONS'),
  alignRight('HINTS'),
  alignRight('LAG'),
  alignRight('P50'),
  alignRight('P99'),
  alignRight('CLOCK'),
];
/** `quorate topology ranges` shows the full list. */
const maxRangesShown = 20;

export async function statusCommand(flags: Flags, ctx: CliContext): Promise<number> {
  const timeoutMs = integerFlag(flags, 'timeout-ms', { min: 1, max: 600_000 }) ?? 2_000;
  const url = stringFlag(flags, 'url', ctx.env['QUORATE_URL']);
  const { clock } = ctx;
  const { report, note } =
    url === undefined
      ? {
          report: await inspectReplicas(resolveTargets(flags, ctx), { timeoutMs, clock }),
          note: '',
        }
      : await fetchStatusOrInspect(url, { flags, ctx, timeoutMs });
  if (flags['json'] === true) ctx.print(`${JSON.stringify(report, undefined, 2)}\n`);
  else ctx.print(`${note}${formatStatus(report, ctx.color)}`);
  return report.replicas.every((replica) => replica.state === 'UP' || isSpare(replica)) ? 0 : 1;
}

async function fetchStatusOrInspect(
  url: string,
  args: { flags: Flags; ctx: CliContext; timeoutMs: number },
): Promise<{ report: StatusReport; note: string }> {
  const { flags, ctx, timeoutMs } = args;
  const { clock, env } = ctx;
  const apiKey = stringFlag(flags, 'api-key', env['QUORATE_API_KEY']);
  try {
    const report = await fetchGatewayStatus({ url, apiKey, timeoutMs, clock });
    return { report, note: '' };
  } catch (error) {
    if (!(error instanceof Error)) throw error;
    if (error instanceof RejectedError) {
      const hint = 'Set QUORATE_API_KEY to a key with the OPERATOR role';
      throw new Error(`The gateway rejected the status query: ${error.message}. ${hint}.`, {
        cause: error,
      });
    }
    const report = await inspectReplicas(resolveTargets(flags, ctx), { timeoutMs, clock });
    return { report, note: `${error.message}. Queried the replicas directly instead.\n\n` };
  }
}

function resolveTargets(flags: Flags, { env }: CliContext): StatusTargets {
  // An explicit --data-dir takes precedence over QUORATE_CONFIG.
  const dataDir = stringFlag(flags, 'data-dir');
  const config = stringFlag(
    flags,
    'config',
    dataDir === undefined ? env['QUORATE_CONFIG'] : undefined,
  );
  if (config !== undefined) return loadConfig(flags, env);
  const replicas = loadLocalReplicas(dataDir ?? env['QUORATE_DATA_DIR'] ?? '.quorate');
  const replicationFactor = Math.min(devReplicationFactor, replicas.length);
  return { replicas, partitions: devPartitions, replicationFactor };
}

export function formatStatus(report: StatusReport, color: boolean): string {
  const { replicas, partitions, epoch, source, ranges, change, lastMarkAgeMs } = report;
  const reasons = replicas
    .filter(({ reason }) => reason)
    .map(({ id, reason }) => `${id}: ${reason}`);
  const summary = [
    plural(replicas.length, 'replica'),
    plural(partitions, 'partition'),
    ...(epoch === null ? [] : [`epoch ${epoch}`]),
    source === 'gateway' ? 'as seen by this gateway' : 'queried directly',
  ].join(', ');
  const replicaTable = formatReplicas(replicas, color);
  const changeLines = change ? [formatChange(change)] : [];
  const markLines =
    typeof lastMarkAgeMs === 'number'
      ? [`The last mark was taken ${formatDuration(lastMarkAgeMs)} ago.`]
      : [];
  const rangeSection =
    ranges.length === 0 ? '' : `\n${formatRanges(ranges, { maxRows: maxRangesShown })}`;
  return `${replicaTable}\n${[summary, ...reasons, ...markLines, ...formatVerdict(report), ...getAdvice(report), ...changeLines].join('\n')}\n${rangeSection}`;
}

function formatVerdict({ health, replicas }: StatusReport): readonly string[] {
  if (!health) return [];
  const { status, headline, summary, nextFailures, advice } = health;
  const verdict = status === 'HEALTHY' ? summary : `${headline}. ${summary}`;
  // While a replica has a problem, `getAdvice` says what to do first.
  const steps = replicas.every((replica) => replica.state === 'UP' || isSpare(replica))
    ? advice
    : [];
  return [
    verdict,
    ...nextFailures.map(({ description }) => description),
    ...steps.map(({ text, command }) => (command ? `${text} Run "${command}".` : text)),
  ];
}

/** The REGION column appears only in a cluster with regions. */
function formatReplicas(replicas: readonly ReplicaStatus[], color: boolean): string {
  const hasRegions = replicas.some(({ region }) => region);
  const header = hasRegions ? columns.toSpliced(1, 0, 'REGION') : columns;
  const rows = replicas.map((replica) =>
    hasRegions ? toRow(replica).toSpliced(1, 0, replica.region ?? '-') : toRow(replica),
  );
  return formatTable(header, rows, (cell, column) =>
    color && header[column] === 'STATE' ? colorState(cell) : cell,
  );
}

function formatChange({ plan, paused, queued }: NonNullable<StatusReport['change']>): string {
  if (queued) return 'A topology change is queued. Run "quorate topology watch" to follow it.';
  return paused
    ? `Topology change ${plan} is PAUSED. Run "quorate topology resume" to continue.`
    : `Topology change ${plan} is in progress. Run "quorate topology watch" to follow it.`;
}

function toRow(replica: ReplicaStatus): readonly string[] {
  const { id, zone, state, incarnation, ownedPartitions, openHints, lagMs } = replica;
  return [
    id,
    zone ?? '-',
    state,
    incarnation === '' ? '-' : incarnation,
    String(ownedPartitions),
    openHints === null ? '-' : String(openHints),
    lagMs === null ? '-' : formatDuration(lagMs),
    formatLatency(replica.readLatencyP50Ms),
    formatLatency(replica.readLatencyP99Ms),
    formatSkew(replica.clockSkewMs),
  ];
}

function formatLatency(ms: number | null): string {
  return ms === null ? '-' : `${ms.toFixed(1)} ms`;
}

function colorState(state: string): string {
  const code = { UP: 32, DOWN: 31 }[state] ?? 33;
  return `\u001b[${code}m${state}\u001b[0m`;
}
