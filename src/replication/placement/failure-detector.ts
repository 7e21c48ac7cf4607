import { backoffMs } from '../../base/runtime/backoff.ts';

export type ReplicaHealthState = 'UP' | 'SUSPECT' | 'DOWN';

/** A REPAIRING replica is reachable and accepts writes, but cannot vote until it has caught up. */
export type ReplicaState = ReplicaHealthState | 'REPAIRING';

/**
 * The outcome of one call.
 *
 * - `DOWN`: the connection was refused or broken.
 * - `TIMEOUT`: the replica responded to no call in time. It may be frozen or partitioned.
 * - `LATE`: this call timed out while others succeeded. The replica is slow or overloaded.
 * - `REFUSED`: the replica returned an error, such as a full disk or a missing migration.
 */
export type Observation =
  | { readonly ok: true; readonly atMs: number; readonly latencyMs: number }
  | {
      readonly ok: false;
      readonly atMs: number;
      readonly fault: 'DOWN' | 'TIMEOUT' | 'LATE' | 'REFUSED';
    };

/** The detector's state for one replica. Times are monotonic. */
export interface ReplicaHealth {
  readonly state: ReplicaHealthState;
  readonly consecutiveTimeouts: number;
  /** Probes that failed since the replica went down. */
  readonly failedProbes: number;
  /** While DOWN: the earliest time for the next probe. */
  readonly probeNotBeforeMs: number;
  /** While DOWN: when the in-flight probe was sent. */
  readonly probingSinceMs: number | undefined;
  /** Moving average over successful calls. Undefined before the first. */
  readonly latencyMs: number | undefined;
}

export const detectorLimits = {
  /** This many timeouts in a row mark a replica DOWN. The first marks it SUSPECT. */
  maxConsecutiveTimeouts: 3,
  /** Delay before the first probe. It doubles with each failed probe. */
  firstProbeMs: 100,
  /** Bounds how long a recovered replica goes unnoticed. */
  maxProbeIntervalMs: 1_000,
  /** Another probe is sent after this long. A late response to the first still counts. */
  probeTimeoutMs: 1_000,
  /** Weight of the latest call in the moving average. */
  latencyWeight: 0.2,
} as const;

/** A new replica is assumed to be UP. */
export const initialHealth: ReplicaHealth = {
  state: 'UP',
  consecutiveTimeouts: 0,
  failedProbes: 0,
  probeNotBeforeMs: 0,
  probingSinceMs: undefined,
  latencyMs: undefined,
};

/**
 * Updates a replica's circuit breaker with the outcome of one call (Nygard, "Release It!", 2nd edition, chapter 5).
 *
 * - One timeout marks the replica SUSPECT, so it is tried last. Three in a row, or a failed connection, mark it DOWN:
 *   it then receives only probes, one at a time, with backoff. Any success marks it UP.
 * - A replica that is late or returns an error is alive, so it becomes SUSPECT but never DOWN. Otherwise an overloaded
 *   gateway would mark every replica DOWN and turn a burst into an outage.
 *
 * A phi accrual detector (Hayashibara et al., SRDS 2004) does not fit here. It needs regular heartbeats, whereas calls
 * are irregular, and the coordinator only needs a yes or no.
 */
export function observe(health: ReplicaHealth, observation: Observation): ReplicaHealth {
  if (observation.ok) {
    return { ...initialHealth, latencyMs: movingAverage(health.latencyMs, observation.latencyMs) };
  }
  if (observation.fault === 'LATE')
    return health.state === 'DOWN' ? health : { ...health, state: 'SUSPECT' };
  if (health.state === 'DOWN')
    return observation.fault === 'REFUSED'
      ? markReachable(health)
      : recordFailureWhileDown(health, observation.atMs);
  if (observation.fault === 'REFUSED')
    return { ...health, state: 'SUSPECT', consecutiveTimeouts: 0 };
  const consecutiveTimeouts = health.consecutiveTimeouts + 1;
  if (
    observation.fault === 'TIMEOUT' &&
    consecutiveTimeouts < detectorLimits.maxConsecutiveTimeouts
  ) {
    return { ...health, state: 'SUSPECT', consecutiveTimeouts };
  }
  const probeNotBeforeMs = observation.atMs + detectorLimits.firstProbeMs;
  return {
    ...health,
    state: 'DOWN',
    consecutiveTimeouts,
    failedProbes: 0,
    probeNotBeforeMs,
    probingSinceMs: undefined,
  };
}

/** Reports whether a probe is due. Always false unless the replica is DOWN. */
export function shouldProbe(health: ReplicaHealth, nowMs: number): boolean {
  if (health.state !== 'DOWN' || nowMs < health.probeNotBeforeMs) return false;
  const since = health.probingSinceMs;
  return since === undefined || nowMs - since >= detectorLimits.probeTimeoutMs;
}

/** Records an in-flight probe. Call it in the same tick in which `shouldProbe` returned true. */
export function probeSent(health: ReplicaHealth, nowMs: number): ReplicaHealth {
  return { ...health, probingSinceMs: nowMs };
}

/**
 * Handles a failure while DOWN. Only a failed probe extends the backoff; otherwise timeouts of older calls would keep
 * postponing the next probe.
 */
function recordFailureWhileDown(health: ReplicaHealth, nowMs: number): ReplicaHealth {
  if (health.probingSinceMs === undefined) return health;
  const failedProbes = health.failedProbes + 1;
  const { firstProbeMs: initialMs, maxProbeIntervalMs: maxMs } = detectorLimits;
  const waitMs = backoffMs({ initialMs, maxMs }, failedProbes);
  return { ...health, failedProbes, probeNotBeforeMs: nowMs + waitMs, probingSinceMs: undefined };
}

function markReachable(health: ReplicaHealth): ReplicaHealth {
  return { ...initialHealth, state: 'SUSPECT', latencyMs: health.latencyMs };
}

function movingAverage(average: number | undefined, latestMs: number): number {
  return average === undefined
    ? latestMs
    : average + detectorLimits.latencyWeight * (latestMs - average);
}
