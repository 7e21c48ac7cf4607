import { carriesWrite } from '../../causality/cell.ts';
import { actorOf } from '../../causality/dot.ts';
import { ReplicaError } from '../../replica/replica.ts';
import { withDeadline } from '../../../base/runtime/deadline.ts';
import type { Deps } from '../deps.ts';
import { retirementQuorum, targetsFor, type PlacedKey, type Plan, type Target } from '../plan.ts';
import { scatter } from '../scatter.ts';
import type { Change } from './change.ts';
import { recoveredMint, type Minted } from './minted.ts';
import type { MintDeadlines } from './mint-deadlines.ts';

interface MintAttempt {
  readonly target: Target;
  readonly plan: Plan;
  readonly change: Change;
  /** How long the replica may take to apply the write. */
  readonly timeoutMs: number;
}

const retryDelayMs = 50;
/** A write that cannot be minted again waits this long for a frozen replica, or for half of its timeout. */
const maxStallMs = 5_000;

/** The replica has stopped responding while others have not. It may have minted the version. */
export class FrozenReplicaError extends ReplicaError {
  /** Resolves if the replica responds after all. */
  readonly outcome: Promise<Minted | ReplicaError>;

  constructor(outcome: Promise<Minted | ReplicaError>) {
    super('TIMEOUT', 'stopped responding during the write', true);
    this.outcome = outcome;
  }
}

/**
 * Mints a version on one replica. Returns a `ReplicaError` on failure, with `maybeApplied` set if the outcome could not
 * be determined.
 *
 * A silent replica may or may not have minted the version, but cannot do so after the statement's deadline. From then
 * on, the gateway also polls the replica on another connection, and uses whichever result arrives first.
 *
 * Rejects with the errors of `Minter.mint` that are not replica errors.
 */
export async function mintAt(
  deps: Deps,
  key: PlacedKey,
  args: MintAttempt,
): Promise<Minted | ReplicaError> {
  const { clock, minter, hybridClock } = deps;
  const { target, plan, change, timeoutMs } = args;
  const { replica } = target;
  const before = { incarnation: replica.incarnation, us: hybridClock.tick() };
  const applyByMs = Math.min(clock.monotonicMs() + timeoutMs, plan.deadlineMs);
  const deadlines: MintDeadlines = { applyByMs, deadlineMs: plan.deadlineMs, mayPostpone: true };
  const location = { replica, ref: key.ref };
  const site =
    target.role === 'primary' ? { ...location, majority: retirementQuorum(key) } : location;
  let lastError: ReplicaError | undefined;
  const minting = minter
    .mint(site, change, deadlines)
    .catch((error: unknown) => asDefiniteFailure(error, (uncertain) => (lastError = uncertain)));
  const settled = minting.catch(ignoreReplicaErrors);
  for (let untilMs = applyByMs; ;) {
    const result = await withDeadline(clock, settled, untilMs);
    if (result) return result;
    // A merge postpones the time to the deadline, and moves it forward again when it ends.
    if (lastError || deadlines.applyByMs <= untilMs) break;
    untilMs = Math.min(deadlines.applyByMs, clock.monotonicMs() + timeoutMs);
  }
  deadlines.mayPostpone = false;
  if (deadlines.isMerging)
    return new ReplicaError('TIMEOUT', 'timed out merging the document', false);
  await clock.sleep(Math.max(0, deadlines.applyByMs - clock.monotonicMs()));
  const polled = pollMintOutcome(deps, key, { ...args, before });
  const uncertain = () => lastError ?? new ReplicaError('TIMEOUT', 'timed out', true);
  const outcome = Promise.any([minting, polled])
    .catch(ignoreReplicaErrors)
    .then((result) => result ?? uncertain());
  return (await waitUnlessFrozen(deps, key, args, outcome)) ?? uncertain();
}

/** Waits for the outcome of an overdue mint. Returns undefined at the request's deadline. */
async function waitUnlessFrozen(
  deps: Deps,
  key: PlacedKey,
  args: MintAttempt,
  outcome: Promise<Minted | ReplicaError>,
): Promise<Minted | ReplicaError | undefined> {
  const { clock, mintMs } = deps;
  const { startMs, deadlineMs } = args.plan;
  const stallMs = args.change.retryable ? 0 : Math.min(maxStallMs, (deadlineMs - startMs) / 2);
  for (;;) {
    const checkAtMs = Math.max(clock.monotonicMs() + mintMs / 2, startMs + stallMs);
    if (checkAtMs >= deadlineMs) return withDeadline(clock, outcome, deadlineMs);
    const result =
      (await withDeadline(clock, outcome, checkAtMs)) ??
      (await withDeadline(clock, Promise.race([outcome, isFrozen(deps, key, args)]), deadlineMs));
    if (result === true) return new FrozenReplicaError(outcome);
    if (result) return result;
  }
}

/**
 * Reports whether the replica completes no write while the others could satisfy the plan. Probing them rules out a
 * stall of the gateway or of its network.
 */
async function isFrozen(
  { clock, mintMs }: Deps,
  key: PlacedKey,
  { target, plan, change }: MintAttempt,
): Promise<boolean> {
  const isSilent = ({ replica }: Target): boolean =>
    replica.statsFor('write').silentForMs(clock.monotonicMs()) >= mintMs;
  const others = targetsFor(plan, key.targets).filter((other) => !isSilent(other));
  if (!isSilent(target) || others.length < plan.need) return false;
  const probe = ({ replica }: Target) =>
    replica.readDigests([key.ref], { deadlineMs: plan.deadlineMs });
  const sinceMs = clock.monotonicMs();
  if (!change.retryable) probe(target).catch(() => undefined);
  const { verdict } = await scatter(others, {
    clock,
    plan,
    initialCalls: others.length,
    call: probe,
  });
  if (verdict !== 'met') return false;
  // After a stall that all replicas shared, this one's response may be the last to arrive.
  await clock.sleep(retryDelayMs);
  // If it still serves reads, the writes of all replicas may be waiting, and a write that cannot move should wait too.
  if (!change.retryable && target.replica.hasRespondedSince(sinceMs)) return false;
  return isSilent(target);
}

/**
 * Returns a replica error that certainly wrote nothing. Rethrows any other error, after passing an uncertain one to
 * `onUncertain`.
 */
function asDefiniteFailure(
  error: unknown,
  onUncertain: (error: ReplicaError) => void,
): ReplicaError {
  if (!(error instanceof ReplicaError)) throw error;
  if (!error.maybeApplied) return error;
  onUncertain(error);
  throw error;
}

function asReplicaError(error: unknown): ReplicaError {
  if (error instanceof ReplicaError) return error;
  throw error;
}

function ignoreReplicaErrors(error: unknown): undefined {
  const causes: readonly unknown[] = error instanceof AggregateError ? error.errors : [error];
  for (const cause of causes)
    if (cause instanceof Error && !(cause instanceof ReplicaError)) throw cause;
  return undefined;
}

/**
 * Determines the outcome of an unanswered mint after its deadline. Rejects if it cannot.
 *
 * If the replica holds the version, it was minted. If the incarnation is unchanged and its latest dot for the key is
 * below `before.us`, it was not, because the new dot's counter would be at least that.
 */
async function pollMintOutcome(
  deps: Deps,
  key: PlacedKey,
  args: MintAttempt & { before: { incarnation: string | undefined; us: number } },
): Promise<Minted | ReplicaError> {
  const { clock } = deps;
  const { before, plan, target, change } = args;
  const { replica } = target;
  for (let { timeoutMs } = args; ; timeoutMs *= 2) {
    const deadlineMs = Math.min(clock.monotonicMs() + timeoutMs, plan.deadlineMs);
    // A prepare with ballot 0 takes the row lock. It waits for a swap that is committing, and any later swap is past
    // its deadline.
    const stored = await replica
      .prepare(key.ref, 0, { deadlineMs })
      .then(() => replica.read(key.ref, { deadlineMs }))
      .catch(asReplicaError);
    if (stored instanceof ReplicaError) {
      // A replica that is DOWN may not return in time, so stop polling.
      if (stored.fault === 'DOWN' || clock.monotonicMs() >= plan.deadlineMs) throw stored;
      await clock.sleep(retryDelayMs);
      continue;
    }
    const { cell, emptied } = stored;
    // Without its record, a version with this ID is from an earlier use of the idempotency key.
    const lacksRecord = change.retryable && !cell.outcomes?.has(change.retryable.id);
    if (!lacksRecord && cell.siblings.some((version) => carriesWrite(version, change.writeId)))
      return recoveredMint(clock, cell);
    const { incarnation } = replica;
    // If the row was emptied, the version may have been minted here and handed over since.
    const isSameIncarnation = incarnation !== undefined && incarnation === before.incarnation;
    const isUntouched =
      isSameIncarnation && (cell.context.get(actorOf(incarnation)) ?? 0) < before.us;
    if (isUntouched && emptied === undefined)
      return new ReplicaError('TIMEOUT', 'timed out; nothing was written', false);
    throw new ReplicaError(
      'TIMEOUT',
      'timed out, and the key has changed on this replica since',
      true,
    );
  }
}
