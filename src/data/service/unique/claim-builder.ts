import { intentOf, ordinaryPart, type Cell } from '../../../replication/causality/cell.ts';
import type { PlacedKey, Plan } from '../../../replication/coordinator/plan.ts';
import { read } from '../../../replication/coordinator/read/read.ts';
import { StoreError } from '../../../base/errors.ts';
import { indexLimits } from '../../../replication/indexing/definition.ts';
import { select } from '../../../replication/indexing/selection.ts';
import { noOperation } from '../../../replication/paxos/proposer.ts';
import type { StoredCell } from '../../../replication/replica/replica.ts';
import { deadlineIn } from '../../../base/runtime/deadline.ts';
import { forEachLimited } from '../../../base/runtime/limiter.ts';
import type { Index, IndexFailure, IndexViolation } from '../../metadata/indexes/index-record.ts';
import { callReachable } from '../indexes/index-status.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import { systemPlan } from '../../metadata/system/system-keyspace.ts';
import { claimIn, claimKey, claimPrefix, valueIn } from './claims.ts';
import { heldTerms, type HeldTerm } from './held-terms.ts';
import { scanMembers } from './member-scan.ts';
import { claimExistingKey, type UniqueDeps } from './unique-writes.ts';
import { withPauses } from '../../../base/runtime/pauses.ts';

export interface ClaimBuilderDeps extends UniqueDeps {
  readonly settings: { readonly pageRows: number };
}

/** The stored state of a claim pass. */
export interface ClaimProgress {
  /** The last key done, '' at the start, or null at the end. */
  readonly after: string | null;
  readonly scanned: number;
  /** An estimate of the number of keys, for reporting progress. */
  readonly total: number;
  /** At most one more than a failure lists. */
  readonly violations: readonly IndexViolation[];
}

interface Pass {
  readonly keyspace: Keyspace;
  readonly index: Index;
  readonly signal: AbortSignal;
}

const notStarted: ClaimProgress = { after: '', scanned: 0, total: 0, violations: [] };
/** Each key takes a consensus round, so this also bounds the load that a pass puts on the replicas. */
const maxConcurrentKeys = 8;
const maxCountedEntries = 1_000_000;
const countTimeoutMs = 5_000;

/** Claims the terms of the keys that were written before a unique index existed (docs/internals/indexes.md). */
export class ClaimBuilder {
  readonly #deps: ClaimBuilderDeps;

  constructor(deps: ClaimBuilderDeps) {
    this.#deps = deps;
  }

  /**
   * Resumes the pass. Returns undefined if another gateway has advanced it, or a restore has yet to write the keys.
   * Rejects if a replica fails or `signal` is aborted.
   */
  async run(
    keyspace: Keyspace,
    index: Index,
    signal: AbortSignal,
  ): Promise<{ readonly failure: IndexFailure | undefined } | undefined> {
    if (keyspace.isBeingRestored && index.rebuiltAt === undefined) return undefined;
    const { claims } = this.#deps;
    let progress = await this.progressOf(keyspace, index);
    while (progress.after !== null) {
      const { after } = progress;
      const next = await this.#claimPage({ keyspace, index, signal }, { ...progress, after });
      const isStored = await claims.run(progressKey(keyspace, index), (state) =>
        progressIn(state).after === after
          ? claims.write(true, next)
          : { kind: 'answer', result: false },
      );
      if (!isStored) return undefined;
      progress = next;
    }
    const violations = progress.violations.slice(0, indexLimits.violations);
    const hasMore = progress.violations.length > violations.length;
    return { failure: violations.length > 0 ? { violations, hasMore } : undefined };
  }

  progressOf(keyspace: Keyspace, index: Index): Promise<ClaimProgress> {
    return this.#deps.claims.run(progressKey(keyspace, index), (state) => ({
      kind: 'answer',
      result: progressIn(state),
    }));
  }

  /** Like `progressOf`, but reports a pass whose progress cannot be read as not started. */
  reportProgress(keyspace: Keyspace, index: Index): Promise<ClaimProgress> {
    return this.progressOf(keyspace, index).catch((error: unknown) => {
      if (error instanceof StoreError) return notStarted;
      throw error;
    });
  }

  async #claimPage(
    pass: Pass,
    progress: ClaimProgress & { readonly after: string },
  ): Promise<ClaimProgress> {
    const { keyspace, index, signal } = pass;
    const { after } = progress;
    const limit = this.#deps.settings.pageRows;
    signal.throwIfAborted();
    const { keys, upTo } = await scanMembers(this.#deps, {
      ...{ keyspace, after, limit },
      indexId: index.id,
    });
    const disputed = new Set<string>();
    await forEachLimited(keys, maxConcurrentKeys, async ([key, copies]) => {
      signal.throwIfAborted();
      if (!(await this.#claimIfFree(pass, key, copies))) disputed.add(key);
    });
    const violations = [...progress.violations];
    // These run one by one, because duplicates compete for the same locks.
    for (const key of keys.keys()) {
      if (!disputed.has(key) || violations.length > indexLimits.violations) continue;
      const plan = this.#planFor(this.#deps.cluster.placeKey(keyspace, key));
      const violation = await claimExistingKey(this.#deps, { keyspace, index, key, plan });
      if (violation) violations.push(violation);
    }
    const isDone = upTo === undefined || violations.length > indexLimits.violations;
    const total = after === '' && !isDone ? await this.#estimateKeys(pass) : progress.total;
    const scanned = progress.scanned + keys.size;
    return { after: isDone ? null : upTo, scanned, total, violations };
  }

  /** Returns false if the key may violate the index. */
  async #claimIfFree(
    { keyspace, index }: Pass,
    key: string,
    copies: ReadonlyMap<string, StoredCell>,
  ): Promise<boolean> {
    const { coordinator, cluster, claims } = this.#deps;
    const cell = await this.#settle(cluster.placeKey(keyspace, key), copies);
    const nowMs = coordinator.clock.nowMs();
    const merging = withPauses(coordinator.clock, () =>
      heldTerms({ keyspace, indexes: [index] }, cell, nowMs),
    );
    const { terms, skipped } = merging instanceof Promise ? await merging : merging;
    if (skipped) return false;
    const horizonMs = claims.horizonAt(nowMs);
    for (const held of terms.values()) {
      if (held.expiresAtMs <= horizonMs) continue;
      if (!(await this.#claimTerm(claimKey(keyspace, held), { key, held, horizonMs })))
        return false;
    }
    return true;
  }

  #claimTerm(
    name: string,
    { key, held, horizonMs }: { key: string; held: HeldTerm; horizonMs: number },
  ): Promise<boolean> {
    const { claims } = this.#deps;
    const { expiresAtMs } = held;
    return claims.run(name, (state) => {
      const claim = claimIn(state, horizonMs);
      if (!claim) return claims.write(true, key, expiresAtMs);
      return { kind: 'answer', result: claim.owner === key && claim.expiresAtMs === expiresAtMs };
    });
  }

  /** Returns a state of the key that no write from before the index can change any more. */
  async #settle(key: PlacedKey, copies: ReadonlyMap<string, StoredCell>): Promise<Cell> {
    const { coordinator, intents } = this.#deps;
    const [first, ...others] = key.targets.map(({ replica }) => copies.get(replica.id));
    if (first && !intentOf(first.cell) && others.every((copy) => copy?.digest === first.digest))
      return first.cell;
    if ([...copies.values()].some(({ cell }) => ordinaryPart(cell).siblings.length > 0))
      await read(coordinator, key, { ...this.#planFor(key), need: key.replicationFactor });
    const request = { plan: this.#planFor(key), operation: noOperation };
    return (await intents.consensus.run(key, { ...request, alwaysAccepts: true })).cell;
  }

  #planFor(key: PlacedKey): Plan {
    return systemPlan(this.#deps.coordinator.clock, key);
  }

  async #estimateKeys({ keyspace, index }: Pass): Promise<number> {
    const { cluster, coordinator } = this.#deps;
    const { tenant, storageName, replicationFactor } = keyspace;
    const { from, to } = select(index, {});
    const request = { tenant, storageName, from, to, limit: maxCountedEntries };
    const counts = await callReachable(cluster.members, (replica) =>
      replica.countEntries(request, deadlineIn(coordinator.clock, countTimeoutMs)),
    );
    return counts.reduce((sum, count) => sum + count, 0) / replicationFactor;
  }
}

/** The key is deleted with the index's claims. A hash never contains a dot. */
function progressKey(keyspace: Keyspace, { id, rebuiltAt = 0 }: Index): string {
  return `${claimPrefix({ ...keyspace, indexId: id })}build.${rebuiltAt}`;
}

function progressIn(cell: Cell): ClaimProgress {
  return (valueIn(cell) as ClaimProgress | undefined) ?? notStarted;
}
