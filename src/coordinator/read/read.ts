import { visible, type Cell } from '../../causality/cell.ts';
import { isFenced } from '../../causality/outcomes.ts';
import { doubtedIn, fence, judge } from '../../paxos/settlement.ts';
import { converge, type Holding } from '../../repair/read-repair.ts';
import { SharedCells, type StoredCell } from '../../replica/replica.ts';
import { DigestRead } from './digest-read.ts';
import type { Deps } from '../deps.ts';
import { inOrderOfHealth, readFailure, refuseIfTooFewLive } from '../faults.ts';
import { unhurried } from '../patience.ts';
import { majorityOf, type PlacedKey, type Plan, type Target } from '../plan.ts';
import { traced } from '../traced.ts';
import { whereItLies } from '../where-it-lies.ts';
import { readReceipt } from './read-receipt.ts';
import type { Receipt } from '../receipt.ts';
import { finishRound } from '../finish-round.ts';
import type { Attempt } from '../attempt.ts';
import { scatter, type Round } from '../scatter.ts';
import { nothingWritten, promisedPauseMs, writeBack } from './write-back.ts';

export interface ReadResult {
  readonly cell: Cell;
  readonly receipt: Receipt;
}

/**
 * Reads one key: `plan.need` answers, joined.
 *
 * With `writeBack`, when the answers differ, the joined cell is brought to `need` replicas before
 * returning; otherwise a later read could meet only replicas that lack it, and time would seem to
 * run backwards (Attiya, Bar-Noy, Dolev, "Sharing Memory Robustly", 1995).
 *
 * No more replicas are asked than must answer, and one more when one of them is slow (`Hedging`). The others are
 * compared and healed in the background, at every level: after each read, or under load after a sample
 * (`ComparingBudget`).
 *
 * Errors: QUORUM_UNAVAILABLE, READ_TIMEOUT, OVERLOADED.
 */
export function read(deps: Deps, key: PlacedKey, plan: Plan): Promise<ReadResult> {
  return readIf(deps, key, { plan });
}

export interface Terms {
  readonly plan: Plan;
  /** Whether these answers of a quorum are enough as they are; left out, any are. */
  readonly usable?: (cells: readonly Cell[]) => boolean;
}

/** Any answer of a quorum is enough. */
type Unconditional = Terms & { readonly usable?: undefined };

/** Like `read`, and undefined when the answers of the quorum are not `usable` as they are. */
export function readIf(deps: Deps, key: PlacedKey, terms: Unconditional): Promise<ReadResult>;
export function readIf(deps: Deps, key: PlacedKey, terms: Terms): Promise<ReadResult | undefined>;
export function readIf(deps: Deps, key: PlacedKey, terms: Terms): Promise<ReadResult | undefined> {
  return traced(deps, { name: 'read', plan: terms.plan }, () =>
    whereItLies(deps, { key, plan: terms.plan }, (at, plan) =>
      readOnce(deps, at, { ...terms, plan }),
    ),
  );
}

async function readOnce(
  deps: Deps,
  key: PlacedKey,
  terms: Terms,
  refusals = 0,
): Promise<ReadResult | undefined> {
  const options = { deadlineMs: terms.plan.deadlineMs, shared: new SharedCells() };
  const briefly = terms.plan.need > 1 ? new DigestRead(deps, [key.ref], options) : undefined;
  const round = await askForRead(deps, key, {
    plan: terms.plan,
    keys: 1,
    call: (target) => (briefly ? briefly.askOne(target) : target.replica.read(key.ref, options)),
  });
  return concludeRead(deps, key, { ...terms, round, refusals });
}

/** Asks the replicas of a key, or of several that have the same; the quorum is met, or it rejects. */
export async function askForRead<T>(
  deps: Deps,
  key: PlacedKey,
  what: { plan: Plan; keys: number; call: (target: Target) => Promise<T> },
): Promise<Round<T>> {
  const { plan, keys, call } = what;
  const subject = { verb: 'read', keyspace: key.keyspace } as const;
  refuseIfTooFewLive(key, { need: plan.need }, subject);
  const preferred = plan.need === 1 ? key.lead?.nearestFirst : key.lead?.leaderFirst;
  const targets = inOrderOfHealth(preferred ?? key.targets, 'read');
  const round = await scatter(targets, {
    clock: deps.clock,
    plan,
    atOnce: plan.asksAll && plan.need > 1 ? targets.length : plan.need,
    hedge: deps.hedging.of('read'),
    call,
  });
  deps.metrics.quorums.inc({ kind: 'read', verdict: round.verdict }, keys);
  if (round.verdict !== 'met') throw readFailure(round, plan, subject);
  return round;
}

/** What follows of a round that met its quorum. Undefined when the answers are not `usable`. */
export async function concludeRead(
  deps: Deps,
  key: PlacedKey,
  what: Terms & { round: Round<StoredCell>; refusals?: number },
): Promise<ReadResult | undefined> {
  const { plan, usable, round, refusals = 0 } = what;
  if (usable && !usable(round.replies.flatMap(({ reply }) => (reply ? [reply.cell] : []))))
    return undefined;
  const { cell, digest, behind } = converge(holdingsOf(round.replies), key.convergence);
  if (key.convergence.timed) observeStamp(deps, cell);
  const isHeld =
    !plan.writeBack || behind.length === 0 || round.replies.length - behind.length >= plan.need;
  const written = isHeld
    ? nothingWritten
    : await writeBack(deps, { key, plan, cell, behind, round });
  // A version that a running `resolveWrite` may still declare NEVER is not shown: that is settled first.
  const doubts = plan.writeBack && written ? doubtsOf(cell, written.held) : [];
  if (!written || doubts.length > 0) {
    await waitForRound(deps, key, { plan, refusals, doubts });
    return readOnce(deps, key, { plan, ...(usable ? { usable } : {}) }, refusals + 1);
  }
  const { repaired } = written;
  healTheRest(deps, key, { round, repaired });
  return { cell, receipt: readReceipt(deps, key, { plan, round, cell, digest, repaired }) };
}

/** Where the last write wins, what is written after a read must be later than what was read. */
export function observeStamp({ hybridClock }: Deps, { siblings }: Cell): void {
  for (const { dot } of siblings) hybridClock.observe(dot.counter);
}

const refusalsMax = 4;

/**
 * Lets the round that stands in the way come to its end. One that does not has no proposer to end it:
 * its proposer died, or had nothing to accept; then a round of our own does. `doubts`: the writes that
 * are being settled, and that this read would show.
 */
async function waitForRound(
  deps: Deps,
  key: PlacedKey,
  { plan, refusals, doubts }: { plan: Plan; refusals: number; doubts: readonly string[] },
): Promise<void> {
  const { clock } = deps;
  if (refusals < refusalsMax) return clock.sleep(promisedPauseMs);
  // When it fails, the read that follows says why.
  const settled =
    doubts.length === 0
      ? finishRound(deps, key, { plan })
      : Promise.all(doubts.map((writeId) => liftDoubt(deps, key, { plan, writeId })));
  await settled.catch(() => clock.sleep(promisedPauseMs));
}

/** Ends what a gateway has begun that settles this write, or has died over it. */
async function liftDoubt(
  { consensus }: Deps,
  key: PlacedKey,
  { plan, writeId }: { plan: Plan; writeId: string },
): Promise<void> {
  const need = Math.max(plan.need, majorityOf(key));
  const what = { plan: { ...plan, need }, alwaysAccepts: true } as const;
  const { answer } = await consensus.run(key, { ...what, operation: judge(writeId) });
  if (answer.kind === 'fenced')
    await consensus.run(key, { ...what, operation: fence(writeId, undefined) });
}

/** Versions that `cell` shows, and that may be fenced, by what the replicas that hold it now know. */
export function doubtsOf(cell: Cell, held: readonly Cell[]): readonly string[] {
  if (!cell.outcomes && held.length === 0) return [];
  const shown = visible(cell);
  return [cell, ...held].flatMap((known) => {
    const doubted = doubtedIn(known);
    return shown
      .map(({ writeId }) => writeId)
      .filter((writeId) => doubted.includes(writeId) || isFenced(known, writeId));
  });
}

/**
 * Stragglers, those that were behind and not yet healed, and now and then replicas that were not asked:
 * compared and joined off the hot path.
 */
function healTheRest(
  deps: Deps,
  key: PlacedKey,
  { round, repaired }: { round: Round<StoredCell>; repaired: ReadonlySet<string> },
): void {
  const asked = round.attempts.filter(({ status }) => status !== 'NOT_ASKED');
  const asksMore = asked.length < round.attempts.length && deps.repair.comparing.allows(1);
  const agreedAlready = repaired.size === 0 && asked.every(sameAsFirst);
  if (agreedAlready && !asksMore) return;
  deps.repair.later(
    { ...key, settle: (above) => finishRound(deps, key, { above }) },
    asksMore ? allAnswers(deps, key, round) : round.settled.then(holdingsOf),
  );
}

/** What all hold, those too that were not asked. */
async function allAnswers(
  deps: Deps,
  key: PlacedKey,
  { settled }: Round<StoredCell>,
): Promise<readonly Holding[]> {
  const attempts = await settled;
  const unasked = attempts.filter(({ status }) => status === 'NOT_ASKED');
  const late = await Promise.all(unasked.map(({ target }) => ask(deps, key, target)));
  return [...holdingsOf(attempts), ...late.flat()];
}

function sameAsFirst(
  attempt: Attempt<StoredCell>,
  _: number,
  all: readonly Attempt<StoredCell>[],
): boolean {
  return attempt.status === 'OK' && attempt.reply?.digest === all[0]?.reply?.digest;
}

async function ask(deps: Deps, key: PlacedKey, target: Target): Promise<Holding[]> {
  const { replica } = target;
  if (!replica.votes) return [];
  const options = { deadlineMs: unhurried(deps, target) };
  return replica.read(key.ref, options).then(
    (stored) => [{ store: replica, stored }],
    () => [],
  );
}

export function holdingsOf(attempts: readonly Attempt<StoredCell>[]): Holding[] {
  const holdings: Holding[] = [];
  for (const { target, reply } of attempts)
    if (reply) holdings.push({ store: target.replica, stored: reply });
  return holdings;
}
