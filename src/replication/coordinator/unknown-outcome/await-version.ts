import {
  carriesWrite,
  emptyCell,
  latestUs,
  visibleVersions,
  type Cell,
  type Sibling,
} from '../../causality/cell.ts';
import { digestOf } from '../../causality/cell-codec.ts';
import { PI } from '../../causality/dot.ts';
import { isResolvedAsNever } from '../../causality/outcomes.ts';
import { badInput, StoreError } from '../../../base/errors.ts';
import { noOperation } from '../../paxos/proposer.ts';
import type { JoinOutcome } from '../../repair/join-into.ts';
import { joinInTurn } from '../../repair/join-queue.ts';
import type { StoredCell } from '../../replica/replica.ts';
import type { Deps } from '../deps.ts';
import { readError } from '../errors.ts';
import { targetsFor, type PlacedKey, type Plan } from '../plan.ts';
import type { Receipt } from '../receipt.ts';
import { cellsOf, isJoined, outcomeOf } from '../attempt.ts';
import { scatter, type Round } from '../scatter.ts';
import { readAfterCommits, readLogs, type UncertainWrite } from './resolve.ts';
import { withKeyPlacement } from '../topology-retry.ts';
import { writeReceipt } from '../write/write-receipt.ts';

const retryDelayMs = 5;

/**
 * Replicates an earlier write, or the state that replaced it, to as many replicas as the plan requires. Returns
 * undefined if `byConsensus` is set but the write was an ordinary one.
 *
 * Rejects with BAD_USER_INPUT if no replica knows the write, or with QUORUM_UNAVAILABLE or READ_TIMEOUT.
 */
export function awaitVersion(
  deps: Deps,
  key: PlacedKey,
  args: AwaitRequest,
): Promise<Receipt | undefined> {
  return withKeyPlacement(deps, { key, plan: args.plan }, (current, plan) =>
    replicateVersion(deps, current, { ...args, plan }),
  );
}

interface AwaitRequest {
  readonly plan: Plan;
  readonly uncertain: UncertainWrite;
  readonly byConsensus: boolean;
}

async function replicateVersion(
  deps: Deps,
  key: PlacedKey,
  args: AwaitRequest,
): Promise<Receipt | undefined> {
  const { plan, byConsensus } = args;
  const local = plan.staysLocal && (await findLocally(deps, key, args));
  const { readRound, cell, actors } = local ?? (await findWrite(deps, key, args));
  if (!byConsensus) return replicateCell(deps, key, { plan, cell, readRound });
  if (!actors.includes(PI)) return undefined;
  const { receipt } = await deps.consensus.run(key, {
    plan,
    operation: noOperation,
    alwaysAccepts: true,
  });
  return receipt;
}

interface FoundWrite {
  readonly readRound: Round<StoredCell>;
  readonly cell: Cell;
  readonly actors: readonly string[];
}

async function findWrite(
  deps: Deps,
  key: PlacedKey,
  { plan, uncertain }: AwaitRequest,
): Promise<FoundWrite> {
  const readRound = await readAfterCommits(deps, key, plan);
  const cell = cellsOf(readRound.replies).reduce(key.convergence.join, emptyCell);
  const actors = await actorsOf(deps, key, { plan, uncertain, readRound, cell });
  return { readRound, cell, actors };
}

/** Searches only the gateway's region. Returns undefined if the write may be elsewhere. */
async function findLocally(
  deps: Deps,
  key: PlacedKey,
  args: AwaitRequest,
): Promise<FoundWrite | undefined> {
  const targets = targetsFor(args.plan, key.targets);
  const uncertain = { ...args.uncertain, witnesses: targets };
  try {
    const found = await findWrite(deps, { ...key, targets }, { ...args, uncertain });
    return found.actors.length > 0 ? found : undefined;
  } catch (error) {
    if (error instanceof StoreError) return undefined;
    throw error;
  }
}

/** Returns the actors that minted the write's versions, whether live or replaced. */
async function actorsOf(
  deps: Deps,
  key: PlacedKey,
  args: { plan: Plan; uncertain: UncertainWrite; readRound: Round<StoredCell>; cell: Cell },
): Promise<readonly string[]> {
  const { plan, uncertain, readRound, cell } = args;
  const { writeId } = uncertain;
  if (isResolvedAsNever(cell, writeId)) throw unknownWrite(writeId, 'it was resolved as NEVER');
  const isOfWrite = (version: Pick<Sibling, 'writeId' | 'overtook'>) =>
    carriesWrite(version, writeId);
  const live = visibleVersions(cell).filter(isOfWrite);
  if (live.length > 0) return live.map(({ dot }) => dot.actor);
  const logs = await readLogs(deps, key, {
    plan,
    uncertain,
    ballots: [],
    enough: (partial) => partial.some(({ versions }) => versions.some(isOfWrite)),
  });
  const logged = logs.flatMap(({ versions }) => versions.filter(isOfWrite));
  if (logged.length > 0) return logged.map(({ dot }) => dot.actor);
  // An acknowledged LWW write that lost on arrival is in no log.
  const hasLost = key.convergence.isLww && latestUs(cell.context) >= uncertain.sinceUs;
  if (uncertain.isAcknowledged && hasLost && readRound.replies.length === key.targets.length)
    return [];
  // Only all primaries together can prove that a write never existed.
  if (readRound.replies.length < key.targets.length) {
    const allReplicas = { ...plan, need: key.targets.length };
    throw readError(readRound, allReplicas, { verb: 'read', keyspace: key.keyspace });
  }
  throw unknownWrite(writeId, 'no replica has a record of it');
}

/** Joins the cell into `plan.need` primaries, retrying while a consensus promise blocks it. */
async function replicateCell(
  deps: Deps,
  key: PlacedKey,
  { plan, cell, readRound }: { plan: Plan; cell: Cell; readRound: Round<StoredCell> },
): Promise<Receipt> {
  const digest = digestOf(cell);
  const guesses = new Map(
    readRound.replies.flatMap(({ target, reply }) => (reply ? [[target, reply] as const] : [])),
  );
  for (;;) {
    const round = await scatter(key.targets, {
      clock: deps.clock,
      plan,
      initialCalls: key.targets.length,
      call: async (target): Promise<JoinOutcome> => {
        const guess = guesses.get(target);
        if (guess?.digest === digest) return { status: 'joined', cell, wrote: false };
        return joinInTurn(
          deps.clock,
          target.replica,
          { ...key, cell, ...(guess ? { guess } : {}) },
          plan,
        );
      },
      accepts: isJoined,
    });
    const isPromised = round.attempts.some(({ reply }) => reply?.status === 'refused');
    if (round.verdict === 'met') {
      const behind = [...guesses.values()].filter((stored) => stored.digest !== digest);
      return receiptOf(deps, key, { plan, round, behind: behind.length });
    }
    if (!isPromised || plan.deadlineMs - deps.clock.monotonicMs() <= retryDelayMs)
      throw readError(round, plan, { verb: 'read', keyspace: key.keyspace });
    await deps.clock.sleep(retryDelayMs);
  }
}

function receiptOf(
  deps: Deps,
  key: PlacedKey,
  { plan, round, behind }: { plan: Plan; round: Round<JoinOutcome>; behind: number },
): Receipt {
  const wrote = round.replies.filter(({ reply }) => reply?.status === 'joined' && reply.wrote);
  return {
    ...writeReceipt(deps.clock, key, { plan, attempts: round.attempts }),
    stale: behind,
    repaired: Math.min(behind, wrote.length),
    replicas: round.attempts.map((attempt) =>
      outcomeOf(attempt, wrote.includes(attempt) ? 'REPAIRED' : attempt.status),
    ),
  };
}

function unknownWrite(writeId: string, reason: string): StoreError {
  return badInput(
    `Argument "writeId" does not identify a write to this key: ${reason}.`,
    'writeId',
    { value: writeId.slice(0, 64) },
  );
}
