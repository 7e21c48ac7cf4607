import {
  cannot,
  fencedRetryError,
  idempotencyMismatchError,
  StoreError,
} from '../../../base/errors.ts';
import {
  NeverSentError,
  InFlightLimitError,
  ReplicaError,
  DeadlinePassedError,
  StalledReplicaError,
  UniqueIndexFenceError,
} from '../../replica/replica.ts';
import { withTimeout, withDeadline } from '../../../base/runtime/deadline.ts';
import type { Cell } from '../../causality/cell.ts';
import type { Deps } from '../deps.ts';
import {
  listFenceError,
  notAcceptedInTime,
  quorumUnavailable,
  sloppyNote,
  writeUncertain,
} from '../errors.ts';
import { sortByHealth } from '../health-order.ts';
import { probeHedge } from '../hedging.ts';
import { withStaleCause, hasStaleTopology } from '../topology-retry.ts';
import { FrozenReplicaError, mintAt } from './mint-at.ts';
import type { Change } from './change.ts';
import {
  FencedWriteError,
  IdempotencyMismatchError,
  SiblingLimitError,
  maxSiblingChars,
} from './compose.ts';
import type { Minted } from './minted.ts';
import { replicaTimeoutMs } from '../timeouts.ts';
import type { PlacedKey, Plan, Target } from '../plan.ts';
import { satisfiesGroups } from '../region-quorum.ts';
import { createAttempt, outcomeOf, type Attempt } from '../attempt.ts';
import { scatter } from '../scatter.ts';

export interface MintRequest {
  readonly plan: Plan;
  readonly change: Change;
}

/** A replica that responded this recently needs no liveness probe. */
const recentResponseMs = 5;
/** The probe in flight to each replica. Without it, every write of a long tick would send its own. */
const probes = new WeakMap<Target['replica'], Promise<unknown>>();
const recheckMs = 50;

/**
 * Mints a write's dot on the first healthy primary. A sloppy write can use a fallback, which holds the version until
 * its hints are delivered (docs/internals/repair.md).
 *
 * Another replica is tried only if the previous one certainly did not and will not apply the write. Two dots would be
 * two versions, and a client that replaced one would see the other reappear. To avoid that uncertainty, a replica that
 * has not responded recently is first probed with a read; see also `mintAt`. Only a write with an idempotency key may
 * leave a frozen replica without that certainty, because its record makes two dots count as one.
 *
 * An attempt that timed out without effect is retried until the deadline, so a distant or busy replica slows a write
 * down rather than failing it.
 *
 * Rejects with WRITE_UNCERTAIN, or with QUORUM_UNAVAILABLE, OVERLOADED or TOO_MANY_SIBLINGS if nothing was written.
 */
export async function mintOnAnyReplica(
  deps: Deps,
  key: PlacedKey,
  request: MintRequest,
): Promise<{ minted: Minted; attempts: Attempt<unknown>[] }> {
  const tried = new Map<Target, Attempt<unknown>>();
  const minted =
    (await mintInTurn(deps, key, request, tried)) ??
    (await mintAfterThaw(deps, key, request, tried));
  const attempts = [...tried.values()];
  if (!minted)
    throw mintError(key, { ...request, attempts, uncertain: attempts.some(mayHaveMinted) });
  // After a stall that all replicas shared, the others may still be DOWN, and forwarding would fail immediately.
  if (key.targets.some(isDown)) {
    const minter = attempts.find(({ status }) => status === 'OK')?.target;
    await waitForReplicas(deps, key, request.plan, minter);
  }
  return { minted, attempts };
}

function mayHaveMinted(attempt: Attempt<unknown> | undefined): boolean {
  return attempt?.error?.maybeApplied === true;
}

function isDown({ replica }: Target): boolean {
  return replica.state === 'DOWN';
}

/** Tries one replica after another, and records each in `tried`. */
async function mintInTurn(
  deps: Deps,
  key: PlacedKey,
  { plan, change }: MintRequest,
  tried: Map<Target, Attempt<unknown>>,
): Promise<Minted | undefined> {
  const { clock, metrics } = deps;
  const onRefusal = (error: unknown): ReplicaError => {
    // This replica's refusal says nothing about the attempt on a frozen one.
    if (tried.values().some(mayHaveMinted))
      return new ReplicaError('REFUSED', 'could not repeat the write', false);
    throw toClientError(error, key, change);
  };
  for (let shouldRetry = true; shouldRetry;) {
    shouldRetry = false;
    const { targets, guess } = await responsiveFirst(deps, key, plan);
    const request = { plan, change: guess ? { ...change, guess } : change };
    for (const target of targets.filter((one) => !mayHaveMinted(tried.get(one)))) {
      const startedMs = clock.monotonicMs();
      if (startedMs >= plan.deadlineMs) return undefined;
      const attempt: Attempt<unknown> = { ...createAttempt(target), status: 'PENDING', startedMs };
      tried.set(target, attempt);
      const result = await mintWithRetries(deps, key, { target, ...request }).catch(onRefusal);
      attempt.elapsedMs = clock.monotonicMs() - startedMs;
      if (!(result instanceof ReplicaError)) {
        attempt.status = 'OK';
        return result;
      }
      Object.assign(attempt, { status: result.fault, error: result });
      const isFrozen = result instanceof FrozenReplicaError;
      if (isFrozen) metrics.writePaths.inc({ path: change.retryable ? 'failover' : 'abandoned' });
      if (result.maybeApplied && !(isFrozen && change.retryable)) return undefined;
      shouldRetry ||= isLate(result) && !isFrozen;
    }
    shouldRetry ||= isHeldUpByStall(key, plan, tried);
    if (shouldRetry) await waitForReplicas(deps, key, plan);
  }
  return undefined;
}

/** Other requests' timeouts can mark the replicas DOWN after a write has started, and before its own first call. */
function isHeldUpByStall(
  key: PlacedKey,
  plan: Plan,
  tried: ReadonlyMap<Target, Attempt<unknown>>,
): boolean {
  const hasMetStall = tried.values().some(({ error }) => error instanceof StalledReplicaError);
  return hasMetStall && !hasEnoughReplicas(key, plan, undefined);
}

/** If no other replica could take a write over, the frozen one is its last chance. */
async function mintAfterThaw(
  deps: Deps,
  key: PlacedKey,
  { plan, change }: MintRequest,
  tried: Map<Target, Attempt<unknown>>,
): Promise<Minted | undefined> {
  const attempts = [...tried.values()];
  const attempt = attempts.find(mayHaveMinted);
  if (
    !change.retryable ||
    !(attempt?.error instanceof FrozenReplicaError) ||
    hasStaleTopology(attempts)
  )
    return undefined;
  const result = await withDeadline(deps.clock, attempt.error.outcome, plan.deadlineMs).catch(
    () => undefined,
  );
  if (!result) return undefined;
  if (result instanceof ReplicaError) {
    attempt.error = result;
    return mintInTurn(deps, key, { plan, change }, tried);
  }
  Object.assign(attempt, { status: 'OK', error: undefined });
  return result;
}

/**
 * Waits until enough replicas are no longer DOWN, or until the deadline. A write's own timeouts can mark every replica
 * DOWN during a short stall, and they would all reject an immediate retry.
 */
async function waitForReplicas(
  { clock }: Deps,
  key: PlacedKey,
  plan: Plan,
  minter?: Target,
): Promise<void> {
  while (!hasEnoughReplicas(key, plan, minter)) {
    const leftMs = plan.deadlineMs - clock.monotonicMs();
    if (leftMs <= 0) return;
    await clock.sleep(Math.min(recheckMs, leftMs));
  }
}

/** A replica that has minted the version counts even if it is DOWN by now. */
function hasEnoughReplicas(key: PlacedKey, plan: Plan, minter: Target | undefined): boolean {
  const counts = (target: Target): boolean => target === minter || !isDown(target);
  if (candidates(key, plan).filter(counts).length < plan.need) return false;
  const live = key.targets.filter(counts).map(({ replica }) => replica.id);
  // A sloppy write can use fallbacks, which belong to no group.
  return plan.sloppy === true || satisfiesGroups(plan.groups, (id) => live.includes(id));
}

/**
 * Retries with a longer timeout while the replica is late but still responding to other calls. It is busy, and
 * switching replicas would add load to both.
 */
async function mintWithRetries(
  deps: Deps,
  key: PlacedKey,
  args: MintRequest & { target: Target },
): Promise<Minted | ReplicaError> {
  const { clock } = deps;
  const { target, plan } = args;
  for (let timeoutMs = replicaTimeoutMs(deps, target, plan); ;) {
    const startedMs = clock.monotonicMs();
    const result = await mintAt(deps, key, { ...args, timeoutMs });
    const leftMs = plan.deadlineMs - clock.monotonicMs();
    const isFinal = !(result instanceof ReplicaError) || result.maybeApplied || leftMs <= 0;
    // A response from the start of the wait may have been the last before a freeze.
    const isBusy =
      result instanceof DeadlinePassedError ||
      (result instanceof NeverSentError && target.replica.hasRespondedWithin(timeoutMs / 2));
    if (isFinal || !isBusy || !target.replica.hasRespondedSince(startedMs)) return result;
    timeoutMs = Math.max(2 * timeoutMs, leftMs / 2);
  }
}

function toClientError(error: unknown, key: PlacedKey, change: Change): unknown {
  if (error instanceof SiblingLimitError) return tooManySiblings(key, change, error);
  if (error instanceof IdempotencyMismatchError) return idempotencyMismatchError();
  if (error instanceof FencedWriteError) return fencedRetryError();
  return error;
}

/** Reports whether the call could have succeeded with more time. */
function isLate(error: ReplicaError): boolean {
  return error.fault === 'TIMEOUT' || error instanceof DeadlinePassedError;
}

/**
 * Returns the candidates for minting, with the first one that responds to a probe moved to the front. `guess` is that
 * replica's cell, if the probe has read this key.
 */
async function responsiveFirst(
  deps: Deps,
  key: PlacedKey,
  plan: Plan,
): Promise<{ targets: readonly Target[]; guess?: Cell | undefined }> {
  const targets = candidates(key, plan);
  const preferred = targets[0]?.replica;
  if (!preferred || preferred.hasRespondedWithin(recentResponseMs)) return { targets };
  const { clock, metrics } = deps;
  const { deadlineMs } = plan;
  const shared = probes.get(preferred);
  if (shared) {
    const sinceMs = clock.monotonicMs();
    // That probe may have a later deadline, and no other replica to turn to.
    await withTimeout(clock, shared, Math.min(deps.mintMs, (deadlineMs - sinceMs) / 4));
    if (preferred.hasRespondedSince(sinceMs)) {
      metrics.writePaths.inc({ path: 'shared_probe' });
      return { targets };
    }
  }
  const probing = scatter(targets, {
    clock,
    plan: { need: 1, deadlineMs },
    initialCalls: 1,
    hedge: probeHedge(deps),
    call: ({ replica }) => replica.read(key.ref, { deadlineMs }),
  });
  if (!shared) probes.set(preferred, probing);
  const [first] = (await probing).replies;
  if (!shared) probes.delete(preferred);
  if (!first) return { targets };
  const others = targets.filter((target) => target !== first.target);
  return { targets: [first.target, ...others], guess: first.reply?.cell };
}

/**
 * Fallbacks follow primaries, because their versions must be handed over later. A write that waits only for its own
 * region never mints in another, and one that waits for a single replica does so only as a last resort.
 */
function candidates({ targets, fallbacks, regions }: PlacedKey, plan: Plan): readonly Target[] {
  const primaries = sortByHealth(targets);
  const all = plan.sloppy ? [...primaries, ...sortByHealth(fallbacks)] : primaries;
  if (!regions?.local || primaries.every(({ isRemote }) => isRemote)) return all;
  const local = all.filter(({ isRemote }) => !isRemote);
  if (plan.staysLocal && plan.groups) return local;
  if (plan.need > 1) return all;
  const live = local.filter(({ replica }) => replica.state !== 'DOWN');
  return [...live, ...all.filter((target) => !live.includes(target))];
}

function mintError(
  key: PlacedKey,
  args: MintRequest & { attempts: readonly Attempt<unknown>[]; uncertain: boolean },
): StoreError {
  const { plan, change, attempts, uncertain } = args;
  const tried = new Map(attempts.map((attempt) => [attempt.target, attempt]));
  const targets = plan.sloppy ? [...key.targets, ...key.fallbacks] : key.targets;
  const all = targets.map((target) => tried.get(target) ?? createAttempt(target));
  if (uncertain) {
    const error = writeUncertain(all, {
      verdict: 'late',
      required: plan.need,
      acknowledged: 0,
      writeId: change.writeId,
      keyspace: key.keyspace,
    });
    return change.retryable ? withStaleCause(error, all) : error;
  }
  return listFenceError(key.keyspace, all) ?? withStaleCause(notAppliedError(key, plan, all), all);
}

function notAppliedError(key: PlacedKey, plan: Plan, all: readonly Attempt<unknown>[]): StoreError {
  const reachable = all.filter(
    ({ target, error }) =>
      !(plan.staysLocal && plan.groups && target.isRemote) &&
      target.replica.state !== 'DOWN' &&
      target.replica.hasRespondedSince(plan.startMs) &&
      (error === undefined || isLate(error) || error instanceof InFlightLimitError),
  );
  const perReplica = all.map((attempt) => outcomeOf(attempt));
  const details = { required: plan.need, alive: reachable.length, perReplica };
  if (all.some(({ error }) => error instanceof UniqueIndexFenceError)) {
    const message = cannot(
      'write to',
      key.keyspace,
      'it has a new unique index that this gateway has not loaded yet. Retry in a few seconds, at LINEARIZABLE.',
    );
    return new StoreError('QUORUM_UNAVAILABLE', message, details);
  }
  const subject = { verb: 'write', keyspace: key.keyspace } as const;
  if (reachable.length >= plan.need) return notAcceptedInTime(subject, details);
  return quorumUnavailable(subject, details, sloppyNote(key, plan.sloppy));
}

function tooManySiblings(
  key: PlacedKey,
  { maxSiblings }: Change,
  { versions, chars }: SiblingLimitError,
): StoreError {
  const isCountLimit = versions >= maxSiblings;
  const problem = isCountLimit
    ? `has too many concurrent versions (limit ${maxSiblings})`
    : `would exceed the size limit for concurrent versions (${chars} characters stored; limit ${maxSiblingChars})`;
  return new StoreError(
    'TOO_MANY_SIBLINGS',
    cannot(
      'write to',
      key.keyspace,
      `the key ${problem}. Read the key, merge its siblings, and put the result with the returned context.`,
    ),
    { limit: isCountLimit ? maxSiblings : maxSiblingChars, versions, chars },
  );
}
