import type { ReadHorizon, StepAside, Store } from '../../data/service/store.ts';
import type { JobReporter } from '../../data/service/jobs/job.ts';
import type { Marker } from '../../data/cuts/marker.ts';
import type { SchemaService } from '../../data/schemas/pushes/push-api.ts';
import type { LevelName } from '../../data/metadata/levels.ts';
import type { Feed } from '../../data/feed/feed.ts';
import type { Clock } from '../../base/runtime/clock.ts';
import type { Log } from '../../base/runtime/log.ts';
import type { Metrics } from '../../base/runtime/metrics.ts';
import type { RemoteTrace, Tracing } from '../../base/runtime/tracing.ts';
import type { Random } from '../../base/runtime/random.ts';
import type { AuditLog } from '../../security/audit/audit-log.ts';
import type { Account } from '../../security/quotas/account.ts';
import type { Admission } from '../../security/quotas/admission.ts';
import type { Reservation, ResponseMeter } from '../../security/quotas/gateway-budget.ts';
import type { UsageReport } from '../../security/quotas/usage.ts';
import type { TenantAdministration } from '../../security/tenancy/administration.ts';
import { hasRole, type Principal } from '../../security/tenancy/principal.ts';
import type { TopologyAdmin } from '../../data/topology/administration.ts';
import type { JsonSource } from '../../base/json/source.ts';
import type { QuorateExtension } from './derived/extension.ts';
import { ReadLoader } from './read-loader.ts';
import type { RuleAdministration } from '../../security/access/administration.ts';

/** The gateway-wide dependencies of resolvers. */
export interface Services {
  readonly store: Store;
  readonly changes: Feed;
  readonly rules: RuleAdministration;
  readonly schemas: SchemaService;
  readonly jobs: JobReporter;
  /** Undefined if marks are off. Only resolvers call it, because an extension may serve a USER with a higher role. */
  readonly marker?: Pick<Marker, 'before'> | undefined;
  readonly tenants: TenantAdministration;
  readonly topology: TopologyAdmin;
  /** The keyspaces that the configuration lists, as `tenant/name`. */
  readonly configuredKeyspaces?: ReadonlySet<string> | undefined;
  readonly admission: Admission;
  readonly audit: AuditLog;
  readonly usage: UsageReport;
  readonly clock: Clock;
  /** Has the time by which writes are stamped. */
  readonly clusterClock: Pick<Clock, 'nowMs'>;
  /** How long a deleted key keeps its tombstone at least. */
  readonly tombstoneGraceMs: number;
  readonly random: Random;
  readonly log: Log;
  readonly metrics: Metrics;
  readonly tracing: Tracing;
}

/** Request options from outside the document: headers, `connection_init` parameters or `extensions`. */
export interface Preferences {
  /** Set by `Cache-Control: no-cache`. Reads are then not validated. */
  readonly bypassesCache?: boolean;
  /** Set by that header and by `extensions.noCache`. The default staleness bounds of keyspaces then do not apply. */
  readonly isNoCache?: boolean;
  /** Set by `extensions.noCache`. Reads that name a staleness bound then accept nothing stale either. */
  readonly refusesStale?: boolean;
  /** Set by `extensions.plan`. */
  readonly showsPlan?: boolean;
  readonly quorate?: QuorateExtension | undefined;
  readonly read?: LevelName | undefined;
  readonly write?: LevelName | undefined;
  readonly session?: string | undefined;
  /** Set if the request sent an empty token. */
  readonly startsSession?: boolean;
  /** Set if the response must return the session token in `extensions` instead of a header. */
  readonly sessionIn?: 'extensions' | undefined;
  readonly trace?: RemoteTrace | undefined;
}

/** When a request arrived, and whether its client still waits. */
export interface Arrival {
  /** Monotonic time. The request's timeout starts here. */
  readonly arrivedMs: number;
  readonly isClosed: () => boolean;
}

/** The part of a list that a subscriber's own reads can return: its first `size` records, or its last. */
export interface LiveWindow {
  readonly size: number;
  readonly isBackward?: boolean | undefined;
  /** The list's `orderBy` argument. Default: the order of the field's index, or of the IDs. */
  readonly orderBy?: unknown;
}

export interface RequestContext extends Services {
  /** If set, a subscription to a typed list reports departures only from this window. */
  readonly liveWindow?: LiveWindow | undefined;
  /** See `FilteredArguments`. */
  readonly onMayMissAccess?: (() => void) | undefined;
  readonly principal: Principal;
  readonly account: Account;
  readonly transport: 'http' | 'websocket';
  readonly preferences: Preferences;
  /** Locates the variables in the request text, from which JSON values are extracted. */
  readonly variablesSource: () => JsonSource | undefined;
  /** Request bytes that the transport has not already reserved in the gateway's budget. */
  readonly unreservedBytes: number;
  readonly reads: ReadLoader;
  readonly responseSize: ResponseMeter;
  /** Holds the response's bytes. */
  readonly reservation: Reservation;
  /** The same reservation, if the transport has none. It is then released when the operation ends. */
  readonly responseReservation: Reservation | undefined;
  readonly arrival: Arrival | undefined;
  /** Set when a query or mutation starts to execute. See `OperationScope`. */
  readonly progress: {
    waitedMs: number;
    isAbandoned: (() => boolean) | undefined;
    horizon: ReadHorizon | undefined;
    stepAside: StepAside | undefined;
    /** The cost that the operation was admitted with. A subscription has it too. */
    cost: number;
    /** Set if a query has exceeded a limit on its cost or on a nested page while it ran. The error replaces its result. */
    refusal: Error | undefined;
  };
  /** Session tokens to return with the response. */
  readonly outgoing: { sessions: readonly string[] };
  /** The response's `extensions.quorate`, to which resolvers may add. Undefined unless the request has that extension. */
  readonly reply: Record<string, unknown> | undefined;
}

export interface RequestOptions {
  /** The transport's reservation, held until the response is sent. If omitted, the context creates one. */
  readonly reservation?: Reservation | undefined;
  readonly unreservedBytes?: number;
  readonly arrival?: Arrival;
  readonly liveWindow?: LiveWindow | undefined;
  readonly onMayMissAccess?: (() => void) | undefined;
  readonly principal: Principal;
  readonly transport: RequestContext['transport'];
  readonly preferences: Preferences;
  readonly variablesSource: () => JsonSource | undefined;
}

/** Each operation gets its own read cache, so operations never share reads. */
export function createRequestContext(services: Services, request: RequestOptions): RequestContext {
  const { reservation, principal } = request;
  const { admission } = services;
  const account = admission.of(principal.tenant);
  const activeReservation =
    reservation ??
    admission.budget.reserve(admission.holderOf(principal), hasRole(principal.role, 'OPERATOR'));
  // Copy the fields explicitly: spreading `services` costs more than the rest of this function.
  return {
    store: services.store,
    changes: services.changes,
    rules: services.rules,
    schemas: services.schemas,
    jobs: services.jobs,
    marker: services.marker,
    tenants: services.tenants,
    topology: services.topology,
    configuredKeyspaces: services.configuredKeyspaces,
    admission,
    audit: services.audit,
    usage: services.usage,
    clock: services.clock,
    clusterClock: services.clusterClock,
    tombstoneGraceMs: services.tombstoneGraceMs,
    random: services.random,
    log: services.log,
    metrics: services.metrics,
    tracing: services.tracing,
    principal,
    transport: request.transport,
    preferences: request.preferences,
    variablesSource: request.variablesSource,
    unreservedBytes: request.unreservedBytes ?? 0,
    account,
    responseSize: admission.budget.createResponseMeter(activeReservation, principal.role),
    reservation: activeReservation,
    arrival: request.arrival,
    liveWindow: request.liveWindow,
    onMayMissAccess: request.onMayMissAccess,
    progress: {
      waitedMs: 0,
      isAbandoned: undefined,
      horizon: undefined,
      stepAside: undefined,
      cost: 0,
      refusal: undefined,
    },
    responseReservation: reservation ? undefined : activeReservation,
    reads: new ReadLoader(services.store),
    outgoing: { sessions: [] },
    reply: request.preferences.quorate && {},
  };
}
