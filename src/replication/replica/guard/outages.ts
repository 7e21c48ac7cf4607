import type { Clock } from '../../../base/runtime/clock.ts';
import type { Log } from '../../../base/runtime/log.ts';
import { repeat, type Loop } from '../../../base/runtime/loop.ts';
import type { GuardedReplica } from './guarded-replica.ts';

export interface OutageLogState {
  readonly loggedUnavailable: boolean;
  /** The state at the last check, whether or not it was logged. */
  readonly isUnavailable: boolean;
  /** State changes since the last log line. */
  readonly changes: number;
  /** Start of the current one-minute window. `lines` counts the lines logged in it. */
  readonly minuteMs: number;
  readonly lines: number;
}

/** Replicas are assumed to be available, so a healthy start logs nothing. */
export const initialOutageLogState: OutageLogState = {
  loggedUnavailable: false,
  isUnavailable: false,
  changes: 0,
  minuteMs: -Infinity,
  lines: 0,
};

/** Limit per replica, so that a flapping replica cannot flood the log. */
const maxLinesPerMinute = 6;
const minuteMs = 60_000;

/**
 * Applies one availability check. The result includes `line` if a log line is due.
 *
 * Changes are logged immediately, up to the per-minute limit. After that, only the resulting state is logged, when the
 * next minute starts.
 */
export function nextOutageLogState(
  state: OutageLogState,
  { isUnavailable, atMs }: { readonly isUnavailable: boolean; readonly atMs: number },
): { readonly state: OutageLogState; readonly line?: { readonly changes: number } } {
  const changes = state.changes + (isUnavailable === state.isUnavailable ? 0 : 1);
  const isNewMinute = atMs - state.minuteMs >= minuteMs;
  const minute = isNewMinute ? { minuteMs: atMs, lines: 0 } : state;
  const next: OutageLogState = {
    ...state,
    isUnavailable,
    changes,
    minuteMs: minute.minuteMs,
    lines: minute.lines,
  };
  if (isUnavailable === state.loggedUnavailable || next.lines >= maxLinesPerMinute)
    return { state: next };
  return {
    state: { ...next, loggedUnavailable: isUnavailable, changes: 0, lines: next.lines + 1 },
    line: { changes },
  };
}

const pollIntervalMs = 250;
/** A SUSPECT replica counts as unavailable only after this long without a successful response. */
const silenceThresholdMs = 2_000;

/** Reports whether the replica is unreachable, frozen or rejecting every call. */
export function isUnavailable(replica: GuardedReplica): boolean {
  const { healthState } = replica;
  if (healthState === 'SUSPECT') return !replica.hasRespondedWithin(silenceThresholdMs);
  return healthState === 'DOWN';
}

/** Starts a loop that logs whenever a member becomes unavailable or recovers. */
export function logOutages(
  members: () => readonly GuardedReplica[],
  { clock, log }: { readonly clock: Clock; readonly log: Log },
): Loop {
  const states = new Map<GuardedReplica, OutageLogState>();
  return repeat({ clock, log, name: 'outages', everyMs: pollIntervalMs }, async () => {
    for (const replica of members()) {
      const sample = { isUnavailable: isUnavailable(replica), atMs: clock.monotonicMs() };
      const { state, line } = nextOutageLogState(
        states.get(replica) ?? initialOutageLogState,
        sample,
      );
      states.set(replica, state);
      if (!line) continue;
      // Include the count if the replica flapped while logging was suppressed.
      const fields = { replica: replica.id, ...(line.changes > 1 && line) };
      // Use the same level for both, so that any log that shows an outage also shows its end.
      if (sample.isUnavailable)
        log.warn({ ...fields, reason: replica.reason }, 'replica is unreachable');
      else log.warn(fields, 'replica is reachable again');
    }
  });
}
