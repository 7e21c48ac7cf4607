import { StoreError } from '../../../base/errors.ts';
import { FailureLog } from '../../../base/runtime/failure-log.ts';
import type { ChangeSource } from '../../../replication/replica/change-source.ts';
import { majorityLease } from '../../../replication/replica/lease.ts';
import { fenceOlderGateways } from '../../metadata/keyspaces/older-gateways.ts';
import { followerLeaseMs, LogFollower } from '../follower/log-follower.ts';
import { TriggerTerm, type TermDeps } from './trigger-term.ts';
import { maxSkewMs } from './versions.ts';

export interface TriggerDeps extends TermDeps {
  readonly sources: () => readonly ChangeSource[];
}

export interface RunningTriggers {
  /** Resolves once the triggers are stored, or that has failed for now. It is retried in the background. */
  readonly register: () => Promise<unknown>;
  /** Waits briefly for the handlers in flight, and hands the rest over to another gateway. Never rejects. */
  readonly stop: () => Promise<void>;
}

const retryMs = 1_000;
const drainMs = 2_000;

/** Runs the handlers whenever this gateway holds the lease. A trigger that is new applies to the writes from now on. */
export function followTriggers(deps: TriggerDeps): RunningTriggers {
  const { coordinator, cluster, sources, records, handlers } = deps;
  const { clock, gatewayId: owner } = coordinator;
  const startedMs = clock.monotonicMs();
  const failures = new FailureLog(coordinator);
  let registering: Promise<boolean> | undefined;
  const store = async (): Promise<boolean> => {
    try {
      // A replica call corrects the gateway's clock, so the start is dated after one.
      await records.readState();
      // A write just after the start may be dated by another gateway, whose clock is behind.
      const sinceMs = clock.nowMs() - (clock.monotonicMs() - startedMs) - maxSkewMs;
      await records.register(handlers.names, sinceMs);
      await fenceOlderGateways(coordinator, cluster, 'run triggers', 'triggers');
      failures.recovered('the triggers have started');
      return true;
    } catch (error) {
      clock.after(retryMs, () => (registering = undefined));
      if (!(error instanceof StoreError)) throw error;
      failures.failed({ reason: error.message }, 'the triggers wait to start');
      return false;
    }
  };
  const register = () => (registering ??= store());
  const terms = { clock, owner, leaseMs: followerLeaseMs };
  const lease = majorityLease('trigger-follower', { ...terms, quorum: () => records.quorum });
  const follower = new LogFollower({
    ...{ name: 'trigger follower', coordinator, cluster, sources, lease },
    pollMs: 50,
    quietPollMs: 200,
    canFollow: register,
    takeOver: () => TriggerTerm.open(deps),
  });
  const loop = follower.start();
  return {
    register,
    stop() {
      loop.stop();
      return follower.handOver((term) => term.drain(drainMs));
    },
  };
}
