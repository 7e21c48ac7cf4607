import { cannot, StoreError } from '../../../base/errors.ts';
import { IndexNotReadyError, StaleTopologyError, type Trimming } from '../../replica/replica.ts';
import { overloaded, regionDetail } from '../errors.ts';
import { votersOf, type Plan } from '../plan.ts';
import { inRegion, unmetGroup } from '../region-quorum.ts';
import { isAmong, type RangeQuorum } from './range-quorum.ts';
import type { RangeSource } from './range-source.ts';
import type { ResolveIntent } from './resolve-intents.ts';
import type { Receipt } from '../receipt.ts';
import { createAttempt, outcomeOf, roundedMs } from '../attempt.ts';

/** What a receipt or an error says about one replica. */
export type ReportedSource = Pick<
  RangeSource,
  'id' | 'state' | 'error' | 'wasOverloaded' | 'hasResponded' | 'hasDigestOnly' | 'outcome'
>;

export interface RangeOptions extends Trimming {
  readonly plan: Plan;
  /** The maximum number of entries. The byte limit can end a page earlier. */
  readonly limit: number;
  readonly reverse: boolean;
  /** Without it, a key that a transaction has locked is returned with its value from before the transaction. */
  readonly resolve?: ResolveIntent;
}

/**
 * Throws OVERLOADED before anything is sent if some group has too few replicas with capacity for this tenant.
 * Unavailable replicas are detected later, from the responses.
 */
export function checkRangeCapacity({ placed, conditions }: RangeQuorum): void {
  const { tenant, keyspace, targets } = placed;
  const voters = votersOf(targets);
  for (const { replicas, need } of conditions) {
    const primaries = voters.filter(({ replica }) => replicas.includes(replica.id));
    const available = primaries.filter(({ replica }) => !replica.isFullFor(tenant));
    if (available.length < need && primaries.length >= need)
      throw overloaded({ verb: 'read', keyspace });
  }
}

const digestOnlyReason = 'sent only the digest of its page';

export function rangeError(
  quorum: RangeQuorum,
  args: { sources: readonly ReportedSource[]; verdict: 'late' | 'unreachable' },
): StoreError {
  const error = classifyRangeError(quorum, args);
  const rejected = args.sources.find(({ error }) => error instanceof StaleTopologyError);
  if (rejected) error.cause = rejected.error;
  return error;
}

function classifyRangeError(
  quorum: RangeQuorum,
  { sources, verdict }: { sources: readonly ReportedSource[]; verdict: 'late' | 'unreachable' },
): StoreError {
  const perReplica = sources.map((source) => {
    const outcome = source.outcome(verdict === 'late' ? 'TIMEOUT' : 'PENDING');
    return source.hasDigestOnly ? { reason: digestOnlyReason, ...outcome } : outcome;
  });
  const hasNoTimeout = perReplica.every(({ status }) => status !== 'TIMEOUT');
  const { keyspace } = quorum.placed;
  const { region, required, alive, received } = shortageOf(quorum, sources);
  const details = { required, perReplica, ...regionDetail(region) };
  // A later page hit this gateway's own in-flight limit.
  if (verdict === 'unreachable' && sources.some(({ wasOverloaded }) => wasOverloaded))
    return overloaded({ verb: 'read', keyspace });
  if (
    verdict === 'unreachable' &&
    sources.some(({ error }) => error instanceof IndexNotReadyError)
  ) {
    const message = `Cannot query the index of keyspace "${keyspace}": too few replicas have finished building it (${required} required). Retry, or wait until its state is READY.`;
    return new StoreError('INDEX_BUILDING', message, { keyspace, ...details, alive });
  }
  if (verdict === 'unreachable' && hasNoTimeout) {
    const message = cannot(
      'read a range from',
      keyspace,
      `not enough replicas are reachable${inRegion(region)} for some keys (${required} required).`,
    );
    return new StoreError('QUORUM_UNAVAILABLE', message, { ...details, alive });
  }
  const message = `Range read from keyspace "${keyspace}" timed out: not enough replicas responded${inRegion(region)} for some keys (${required} required).`;
  return new StoreError('READ_TIMEOUT', message, { ...details, received });
}

/** Returns the counts of the first region or set of primaries that lacks its quorum, or else those of all replicas. */
function shortageOf({ conditions, required }: RangeQuorum, sources: readonly ReportedSource[]) {
  const alive = sources.filter(({ state }) => state !== 'FAILED');
  const ready = sources.filter(({ state }) => state === 'READY');
  const short = unmetGroup(conditions, isAmong(alive)) ?? unmetGroup(conditions, isAmong(ready));
  const count = (among: readonly ReportedSource[]): number =>
    (short?.replicas.filter(isAmong(among)) ?? among).length;
  const counts = { alive: count(alive), received: count(ready) };
  return { region: short?.region, required: short?.need ?? required, ...counts };
}

/** Adds what the read of one key found to the IDs of a page's stale and repaired replicas. */
export function recordRepairs(
  { replicas }: Receipt,
  { stale, repaired }: { readonly stale: Set<string>; readonly repaired: Set<string> },
): void {
  for (const { replica, status } of replicas) {
    if (status === 'STALE' || status === 'REPAIRED') stale.add(replica);
    if (status === 'REPAIRED') repaired.add(replica);
  }
}

export function rangeReceipt(
  { placed: { replicationFactor, epoch }, holders, required, isLocal, excluded }: RangeQuorum,
  { startMs }: Plan,
  state: {
    sources: readonly ReportedSource[];
    stale: ReadonlySet<string>;
    repaired: ReadonlySet<string>;
    nowMs: number;
  },
): Receipt {
  const { sources, stale, repaired, nowMs } = state;
  const statusOf = ({ id }: ReportedSource): 'REPAIRED' | 'STALE' | undefined => {
    if (repaired.has(id)) return 'REPAIRED';
    return stale.has(id) ? 'STALE' : undefined;
  };
  // A replica whose first-page digest differed counts only if its data was compared afterward.
  const isCounted = (source: ReportedSource): boolean =>
    source.hasResponded && (!source.hasDigestOnly || statusOf(source) !== undefined);
  return {
    replicationFactor,
    ...(holders > replicationFactor ? { holders } : {}),
    required,
    isLocal,
    answered: sources.filter(isCounted).length,
    stale: stale.size,
    repaired: repaired.size,
    hinted: 0,
    replicas: [
      ...sources.map((source) => source.outcome('PENDING', statusOf(source))),
      ...excluded.map((target) => outcomeOf(createAttempt(target))),
    ],
    epoch,
    elapsedMs: roundedMs(nowMs - startMs),
  };
}
