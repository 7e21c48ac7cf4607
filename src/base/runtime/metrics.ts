import { BoundedLabels } from './bounded-labels.ts';
import { Counter, Histogram } from './instruments.ts';
import { LevelStatistics } from './level-statistics.ts';
import { ReplicaBacklog } from './replica-backlog.ts';
import { RequestHistory } from './request-history.ts';
import { Counter as PromCounter, Gauge, Registry, collectDefaultMetrics } from 'prom-client';

const secondsBuckets = [
  0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10,
];

/**
 * The gateway's metrics, except those of the overload budget in `quotas/`. Every label has bounded cardinality and none
 * contains a key.
 */
export type Metrics = ReturnType<typeof createMetrics>;

/** With about 20 result codes, this allows up to 4,000 series. */
const maxTenantLabels = 200;

export function createMetrics() {
  const registry = new Registry();
  const { counter, histogram, gauge } = instruments(registry);
  return {
    registry,
    ...tenantMetrics(counter),
    ...leaderMetrics(counter),
    ...transactionMetrics(counter),
    ...jobMetrics({ counter, gauge }),
    ...clockMetrics(registry),
    ...markMetrics(registry),
    levels: levelStatistics({ counter, histogram }),
    history: new RequestHistory(),
    replicaBacklog: new ReplicaBacklog(),
    ...readCacheMetrics(counter, registry),
    requests: counter(
      'quorate_requests_total',
      'Data fields resolved, by field, requested level and result code',
      ['field', 'level', 'code'],
    ),
    requestSeconds: histogram('quorate_request_seconds', 'Latency of data fields', {
      names: ['field', 'level'],
      buckets: secondsBuckets,
    }),
    quorums: counter('quorate_quorum_outcomes_total', 'Quorum rounds, by kind and outcome', [
      'kind',
      'verdict',
    ]),
    writePaths: counter('quorate_write_paths_total', 'Shortcuts and detours that writes took', [
      'path',
    ]),
    replicaSeconds: histogram('quorate_replica_call_seconds', 'Latency of replica calls', {
      names: ['replica', 'call'],
      buckets: secondsBuckets,
    }),
    replicaFaults: counter('quorate_replica_faults_total', 'Failed replica calls', [
      'replica',
      'fault',
    ]),
    repairs: counter('quorate_repairs_total', 'Cells sent to stale replicas', ['kind', 'result']),
    hedges: counter('quorate_hedges_total', 'Hedged requests sent because a replica was slow', [
      'kind',
      'result',
    ]),
    searches: counter(
      'quorate_searches_total',
      'Searches of @searchable fields, by the plan that gave the result: words or ordinary',
      ['plan'],
    ),
    rulePlans: counter(
      'quorate_rule_plans_total',
      'Scans of a USER that the READ rules narrowed, by kind: query or subscription',
      ['kind'],
    ),
    viewEvents: counter(
      'quorate_subscription_tracking_total',
      'Seeds and scheduled gaps of subscriptions with access rules or a filter, by kind',
      ['kind'],
    ),
    antiEntropyKeys: counter(
      'quorate_anti_entropy_keys_total',
      'Keys processed by anti-entropy, by outcome',
      ['kind'],
    ),
    tombstones: counter('quorate_tombstones_total', 'Tombstones examined by garbage collection', [
      'result',
    ]),
    hints: counter('quorate_hints_total', 'Hints stored or processed, by result', ['result']),
    openHints: gauge('quorate_open_hints', 'Undelivered hints, by target replica', ['replica']),
    batchSize: histogram('quorate_batch_size', 'Replica calls per SQL statement', {
      names: ['replica', 'call'],
      buckets: [1, 2, 4, 8, 16, 32, 64, 128, 256, 512],
    }),
    subscriptions: gauge('quorate_open_subscriptions', 'Open change subscriptions'),
    sockets: gauge('quorate_open_sockets', 'Open WebSocket connections'),
    parts: counter(
      'quorate_query_parts_total',
      'Parts of live queries, by outcome: read, followed, followed_unread or refused',
      ['outcome'],
    ),
    feedEvents: counter('quorate_feed_events_total', 'Events sent to subscribers', ['kind']),
  };
}

/** Workers share one machine's clock, so their values are averaged instead of added. */
function clockMetrics(registry: Registry) {
  const shared = { registers: [registry], aggregator: 'average' as const };
  return {
    clockSkew: new Gauge({
      name: 'quorate_clock_skew_seconds',
      help: "How far this gateway's clock is ahead of the median of the replicas' clocks",
      ...shared,
    }),
    replicaClockSkew: new Gauge({
      name: 'quorate_replica_clock_skew_seconds',
      help: "How far a replica's clock is ahead of the median of the replicas' clocks",
      labelNames: ['replica'],
      ...shared,
    }),
  };
}

/** They have no value until they are set. Of several workers, the one that knows the latest mark counts. */
function markMetrics(registry: Registry) {
  const gauge = (name: string, help: string): Gauge => {
    const created = new Gauge({ name, help, registers: [registry], aggregator: 'min' });
    created.remove();
    return created;
  };
  return {
    lastMarkAge: gauge('quorate_last_mark_age_seconds', 'Age of the last mark'),
    marksOverdue: gauge('quorate_marks_overdue', '1 if periodic marks are overdue, otherwise 0'),
  };
}

function readCacheMetrics(counter: Instruments['counter'], registry: Registry) {
  const readCacheSizes = new Set<{ readonly bytes: number }>();
  addGauge(
    { registry },
    {
      name: 'quorate_read_cache_bytes',
      help: 'Estimated size of the results that the read cache holds',
      read: () => [...readCacheSizes].reduce((sum, { bytes }) => sum + bytes, 0),
    },
  );
  return {
    readCacheSizes,
    scanChecks: counter(
      'quorate_scan_checks_total',
      'Checks for records that moved while a query scanned an index, by result: unchanged, changed or restarted',
      ['result'],
    ),
    readCacheLookups: counter(
      'quorate_read_cache_lookups_total',
      'Keys and pages that were looked up in the read cache, by result: validated, hit (within a staleness bound), shared, miss, declined or paused',
      ['kind', 'result'],
    ),
  };
}

function levelStatistics({ counter, histogram }: Pick<Instruments, 'counter' | 'histogram'>) {
  return new LevelStatistics({
    seconds: histogram(
      'quorate_level_seconds',
      'Latency of successful requests, by the level that served them',
      { names: ['operation', 'level'], buckets: secondsBuckets },
    ),
    comparisons: counter(
      'quorate_compared_reads_total',
      'Keys read and then compared with other replicas, by whether the result was stale',
      ['level', 'result'],
    ),
  });
}

function leaderMetrics(counter: Instruments['counter']) {
  return {
    leaderRounds: counter(
      'quorate_leader_rounds_total',
      'Consensus rounds in LEADER keyspaces, by result',
      ['result'],
    ),
    elections: counter(
      'quorate_elections_total',
      'Leader changes made by this gateway, by replica and result',
      ['replica', 'result'],
    ),
  };
}

function transactionMetrics(counter: Instruments['counter']) {
  return {
    transactions: counter(
      'quorate_transactions_total',
      'Transactions by result, and their retried attempts',
      ['result'],
    ),
    intents: counter(
      'quorate_intents_finished_total',
      'Intents that their own transaction left behind, by who finished them: writer or sweeper',
      ['by'],
    ),
  };
}

function jobMetrics({ counter, gauge }: Pick<Instruments, 'counter' | 'gauge'>) {
  return {
    cascadeWrites: counter(
      'quorate_cascade_writes_total',
      'Writes of onDelete to records, by action and outcome',
      ['action', 'outcome'],
    ),
    triggerCalls: counter(
      'quorate_trigger_calls_total',
      'Calls of triggers, by trigger and outcome: OK or an error code',
      ['trigger', 'outcome'],
    ),
    triggerBacklog: gauge(
      'quorate_trigger_backlog',
      'Entries in the backlogs of a trigger, on the gateway that runs the triggers',
      ['trigger'],
    ),
    triggerFailures: gauge(
      'quorate_trigger_failing_records',
      'Entries in those backlogs for which the trigger has failed',
      ['trigger'],
    ),
    jobAttempts: counter(
      'quorate_job_attempts_total',
      'Attempts to advance index builds, schema pushes and cascades, by kind and outcome',
      ['kind', 'outcome'],
    ),
    indexBuilds: gauge(
      'quorate_index_builds',
      'Keyspaces with an unfinished index build that this gateway runs or watches',
    ),
    indexBuildKeys: counter(
      'quorate_index_build_keys_total',
      'Keys scanned by index builds, by replica',
      ['replica'],
    ),
    indexBuildAgreements: counter(
      'quorate_index_build_agreements_total',
      'Documents whose copies an index build compared, by the source of the copies',
      ['source'],
    ),
    indexBuildFailures: counter(
      'quorate_index_build_failures_total',
      'Failed attempts to build indexes, by the step that failed',
      ['step'],
    ),
  };
}

function tenantMetrics(counter: Instruments['counter']) {
  return {
    tenantRequests: counter(
      'quorate_tenant_requests_total',
      'Operations, by tenant and result code; tenants after the first 200 share one label',
      ['tenant', 'code'],
    ),
    tenantCost: counter('quorate_tenant_cost_total', 'Cost of admitted operations, by tenant', [
      'tenant',
    ]),
    extensionRequests: counter(
      'quorate_extension_requests_total',
      'Operations with a member of extensions.quorate, by member',
      ['member'],
    ),
    tenantLabels: new BoundedLabels(maxTenantLabels),
  };
}

interface LazyMetric {
  readonly name: string;
  readonly help: string;
  readonly read: () => number;
}

/** Registers a gauge whose value is read at scrape time. */
export function addGauge(
  { registry }: { readonly registry: Registry },
  { name, help, read }: LazyMetric,
): void {
  const collect = function (this: Gauge): void {
    this.set(read());
  };
  new Gauge({ name, help, registers: [registry], collect });
}

/** Registers a counter whose value is read at scrape time. */
export function addCounter({ registry }: Metrics, { name, help, read }: LazyMetric): void {
  const collect = function (this: PromCounter): void {
    this.reset();
    this.inc(read());
  };
  new PromCounter({ name, help, registers: [registry], collect });
}

type Instruments = ReturnType<typeof instruments>;

function instruments(registry: Registry) {
  const counter = <L extends string>(name: string, help: string, labelNames: readonly L[]) =>
    new Counter({ name, help, labelNames, registry });
  const histogram = <L extends string>(
    name: string,
    help: string,
    labels: { names: readonly L[]; buckets: number[] },
  ) => new Histogram({ name, help, labelNames: labels.names, buckets: labels.buckets, registry });
  const gauge = <L extends string>(name: string, help: string, labelNames: readonly L[] = []) =>
    new Gauge({ name, help, labelNames, registers: [registry] });
  return { counter, histogram, gauge };
}

/** Adds memory, event loop and GC metrics. Call it once per process, and never in tests. */
export function collectProcessMetrics(metrics: Metrics): Metrics {
  collectDefaultMetrics({ register: metrics.registry });
  return metrics;
}
