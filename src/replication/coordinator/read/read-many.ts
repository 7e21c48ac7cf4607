import { SharedCells, type StoredCell } from '../../replica/replica.ts';
import type { DivergentKey } from '../../repair/read-repair.ts';
import { differingCells, hasCalledAll } from './comparison.ts';
import { DigestRead } from './digest-read.ts';
import type { Deps } from '../deps.ts';
import { backgroundDeadline } from '../timeouts.ts';
import { planForKey, type PlacedKey, type Target } from '../plan.ts';
import {
  queryReadQuorum,
  completeRead,
  unresolvedWriteIds,
  copiesOf,
  isWorthComparing,
  observeStamp,
  type ReadResult,
  type QuorumReadOptions,
} from './read.ts';
import { layoutIdOf } from '../region-quorum.ts';
import { readReceipt } from './read-receipt.ts';
import type { Receipt } from '../receipt.ts';
import type { Attempt } from '../attempt.ts';
import type { Round } from '../scatter.ts';
import { finishRound } from '../finish-round.ts';
import { tracedBatch } from '../traced.ts';
import { retryOnStaleTopology } from '../topology-retry.ts';

/**
 * Reads many keys of one keyspace with the guarantees of `read`. Keys with the same replicas share one call per replica
 * and one quorum. Keys on which the responses differ continue on the single-key path (docs/internals/replica-calls.md).
 *
 * Returns one result per key, in order, or undefined where the responses are not `usable`. Keys on which a quorum
 * agreed share a receipt. Rejects if the read of any key does.
 */
export async function readMany(
  deps: Deps,
  keys: readonly PlacedKey[],
  readOptions: QuorumReadOptions,
): Promise<readonly (ReadResult | undefined)[]> {
  const read = (group: Group) =>
    tracedBatch(deps, { name: 'read', plan: readOptions.plan }, () =>
      readGroupWithRetry(deps, group, readOptions),
    );
  const groups = groupByReplicas(keys);
  if (groups.length === 1 && groups[0]) return read(groups[0]);
  const resultsByKey = new Map<string, ReadResult | undefined>();
  const reads = groups.map(async (group) => {
    const results = await read(group);
    group.forEach(({ ref }, index) => resultsByKey.set(ref.key, results[index]));
  });
  await Promise.all(reads);
  return keys.map(({ ref }) => resultsByKey.get(ref.key));
}

/** After a topology change the keys are regrouped, because they may no longer share replicas. */
async function readGroupWithRetry(
  deps: Deps,
  group: Group,
  readOptions: QuorumReadOptions,
): Promise<readonly (ReadResult | undefined)[]> {
  const [{ epoch }] = group;
  const relocate = async (): Promise<PlacedGroup> => {
    const keys = await Promise.all(group.map((key) => key.relocate()));
    return { keys, epoch: keys[0]?.epoch ?? epoch, relocate };
  };
  return retryOnStaleTopology<PlacedGroup, readonly (ReadResult | undefined)[]>(
    deps.clock,
    { placed: { keys: group, epoch, relocate }, plan: readOptions.plan },
    async ({ keys }) =>
      keys === group ? readGroup(deps, group, readOptions) : readMany(deps, keys, readOptions),
  );
}

interface PlacedGroup {
  readonly keys: readonly PlacedKey[];
  readonly epoch: number;
  relocate(): Promise<PlacedGroup>;
}

/** Keys that have the same replicas. */
type Group = readonly [PlacedKey, ...PlacedKey[]];

export function groupByReplicas(keys: readonly PlacedKey[]): readonly Group[] {
  const groups = new Map<string, [PlacedKey, ...PlacedKey[]]>();
  for (const key of keys) {
    const name = groupIdOf(key);
    const group = groups.get(name);
    if (group) group.push(key);
    else groups.set(name, [key]);
  }
  return [...groups.values()];
}

/** Cached by identity, because all keys of a partition share one array of targets. */
const groupIds = new WeakMap<readonly Target[], string>();

export function groupIdOf({ targets, regions }: PlacedKey): string {
  const cached = groupIds.get(targets);
  if (cached !== undefined) return cached;
  const ids = targets.map(({ replica }) => replica.id);
  const name = regions ? layoutIdOf(regions) : ids.toSorted().join('\0');
  groupIds.set(targets, name);
  return name;
}

async function readGroup(
  deps: Deps,
  group: Group,
  requested: QuorumReadOptions,
): Promise<readonly (ReadResult | undefined)[]> {
  const [first] = group;
  const plan = planForKey(first, requested.plan);
  const readOptions = { ...requested, plan };
  const refs = group.map(({ ref }) => ref);
  const options = {
    deadlineMs: plan.deadlineMs,
    shared: new SharedCells(),
    trims: requested.trims,
  };
  const digestRead = plan.need > 1 ? new DigestRead(deps, refs, options) : undefined;
  const round = await queryReadQuorum(deps, first, {
    plan,
    keys: group.length,
    call: (target) =>
      digestRead ? digestRead.read(target) : target.replica.readMany(refs, options),
  });
  const agreement = new GroupAgreement(deps, { group, round, readOptions });
  const results = agreement.repairLater(group.map((key, index) => agreement.resultFor(key, index)));
  if (!results.includes(undefined)) return results;
  return Promise.all(
    group.map(async (key, index) => {
      const keyOptions = { ...readOptions, round: roundForKey(round, key, index) };
      return results[index] ?? completeRead(deps, key, keyOptions);
    }),
  );
}

type Results = readonly (ReadResult | undefined)[];
type Attempts = readonly Attempt<readonly StoredCell[]>[];

/** Builds the results for the keys of a group on which all responses so far agree. */
class GroupAgreement {
  readonly #deps: Deps;
  readonly #group: Group;
  readonly #round: Round<readonly StoredCell[]>;
  readonly #responses: readonly (readonly StoredCell[])[];
  readonly #options: QuorumReadOptions;
  readonly #agreedIndexes: number[] = [];
  #receipt: Receipt | undefined;

  constructor(
    deps: Deps,
    args: { group: Group; round: Round<readonly StoredCell[]>; readOptions: QuorumReadOptions },
  ) {
    this.#deps = deps;
    this.#group = args.group;
    this.#round = args.round;
    this.#options = args.readOptions;
    // Include responses that arrived just after the quorum, because the receipt counts them.
    this.#responses = args.round.attempts.flatMap(({ reply }) => (reply ? [reply] : []));
  }

  /** Returns undefined if the responses differ, are not `usable`, or contain a write that is being resolved. */
  resultFor(key: PlacedKey, index: number): ReadResult | undefined {
    const { plan, usable } = this.#options;
    const stored = this.#responses[0]?.[index];
    if (!stored || !this.#agreeOn(index, stored.digest)) return undefined;
    const { cell, digest } = stored;
    if (usable && !usable(this.#responses.flatMap((response) => response[index]?.cell ?? [])))
      return undefined;
    if (plan.writeBack && unresolvedWriteIds(cell, []).length > 0) return undefined;
    if (key.convergence.isLww) observeStamp(this.#deps, cell);
    this.#agreedIndexes.push(index);
    this.#receipt ??= readReceipt(this.#deps, key, {
      plan,
      round: roundForKey(this.#round, key, index),
      cell,
      digest,
      repaired: new Set(),
    });
    return { cell, receipt: this.#receipt };
  }

  /**
   * Schedules read repair for late responses and, if the budget allows, for replicas that were not queried. Returns the
   * results with their comparisons, if there are any.
   */
  repairLater(results: Results): Results {
    if (this.#agreedIndexes.length === 0) return results;
    const { attempts } = this.#round;
    const queried = attempts.filter(({ status }) => status !== 'NOT_ASKED').length;
    const { repair } = this.#deps;
    const queriesRest =
      queried < attempts.length && repair.comparisonBudget.tryTake(this.#agreedIndexes.length);
    // Stays undefined if read repair is too busy to take the job, so that no replica is called in vain.
    let settled: Promise<Attempts> | undefined;
    if (queriesRest || this.#responses.length < queried)
      repair.scheduleMany(async () => {
        settled = queriesRest
          ? readRemaining(this.#deps, this.#group, this.#round)
          : this.#round.settled;
        return this.#findDivergentKeys(await settled);
      });
    if (hasCalledAll(this.#round)) return this.#withComparisons(results, this.#round.settled);
    return queriesRest && settled ? this.#withComparisons(results, settled) : results;
  }

  #withComparisons(results: Results, settled: Promise<Attempts>): Results {
    return results.map((result, index) => {
      const compare = (attempts: Attempts) => {
        const copies = attempts.flatMap(({ reply }) => reply?.[index] ?? []);
        return differingCells(this.#round, this.#responses[0]?.[index]?.digest, copies);
      };
      return result && { ...result, comparison: settled.then(compare) };
    });
  }

  #findDivergentKeys(attempts: Attempts): readonly DivergentKey[] {
    const isSame = (index: number): boolean => {
      const digests = attempts.flatMap(({ reply }) => reply?.[index]?.digest ?? []);
      return digests.every((digest) => digest === digests[0]);
    };
    return this.#agreedIndexes.flatMap((index) => {
      const key = this.#group[index];
      if (!key || isSame(index)) return [];
      const copies = copiesOf(attempts.map((attempt) => attemptForKey(attempt, key, index)));
      return [
        {
          request: { ...key, settle: (above) => finishRound(this.#deps, key, { above }) },
          copies,
        },
      ];
    });
  }

  #agreeOn(index: number, digest: bigint): boolean {
    return this.#responses.every((response) => response[index]?.digest === digest);
  }
}

async function readRemaining(
  deps: Deps,
  group: Group,
  { settled }: Round<readonly StoredCell[]>,
): Promise<readonly Attempt<readonly StoredCell[]>[]> {
  const refs = group.map(({ ref }) => ref);
  const reads = (await settled).map(async (attempt) => {
    const { replica } = attempt.target;
    if (attempt.status !== 'NOT_ASKED' || !isWorthComparing(attempt.target)) return attempt;
    const options = { deadlineMs: backgroundDeadline(deps, attempt.target), trims: true };
    const reply = await replica.readMany(refs, options).catch(() => undefined);
    return { ...attempt, reply };
  });
  return Promise.all(reads);
}

/** Projects a group's round onto one of its keys. */
function roundForKey(
  { verdict, attempts, replies, settled }: Round<readonly StoredCell[]>,
  key: PlacedKey,
  index: number,
): Round<StoredCell> {
  const keyAttempts = new Map(
    attempts.map((attempt) => [attempt, attemptForKey(attempt, key, index)]),
  );
  return {
    verdict,
    attempts: [...keyAttempts.values()],
    replies: replies.flatMap((attempt) => keyAttempts.get(attempt) ?? []),
    settled: settled.then((all) => all.map((attempt) => attemptForKey(attempt, key, index))),
  };
}

function attemptForKey(
  attempt: Attempt<readonly StoredCell[]>,
  { targets }: PlacedKey,
  index: number,
): Attempt<StoredCell> {
  const { replica } = attempt.target;
  const target = targets.find((candidate) => candidate.replica === replica) ?? attempt.target;
  return { ...attempt, target, reply: attempt.reply?.[index] };
}
