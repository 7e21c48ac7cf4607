import { AsyncLocalStorage } from 'node:async_hooks';
import type { Deps } from '../../../replication/coordinator/deps.ts';
import { range, type RangePage } from '../../../replication/coordinator/range/range.ts';
import { repeatOnDuty } from '../../../replication/gossip/scan-duty.ts';
import {
  keyAfter,
  prefixBounds,
  type KeyBounds,
} from '../../../replication/placement/key-bounds.ts';
import { featureLevels, minLevelOf } from '../../../replication/replica/gateway-level.ts';
import { forEachLimited } from '../../../base/runtime/limiter.ts';
import type { Loop } from '../../../base/runtime/loop.ts';
import type { Cluster } from '../../metadata/cluster/cluster.ts';
import { isEnforced } from '../../metadata/indexes/catalog-changes.ts';
import type { Directory } from '../../metadata/keyspaces/directory.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import { systemPlan } from '../../metadata/system/system-keyspace.ts';
import { claimPrefix, scopeOf, type Claims, type ClaimScope } from './claims.ts';

export interface ClaimCleanerDeps {
  readonly coordinator: Deps;
  readonly cluster: Cluster;
  readonly directory: Directory;
  readonly claims: Claims;
}

const sweepEveryMs = 300_000;
const pageRows = 200;
const maxConcurrentDeletions = 8;

/**
 * Deletes the claims of indexes that were dropped or have failed, and of dropped keyspaces. Index IDs and storage names
 * are never reused, so such claims block nothing in the meantime.
 *
 * A sweep reads at least one claim of each index, and skips the rest of an index that fills a page. It runs after a
 * drop, and periodically on the gateway on duty, for the claims that other gateways wrote before they heard of it.
 */
export class ClaimCleaner {
  readonly #deps: ClaimCleanerDeps;
  readonly #runOutsideRequest = AsyncLocalStorage.snapshot();
  #loop: Loop | undefined;
  #sweeping: Promise<void> = Promise.resolve();
  #isQueued = false;
  #isStopped = false;

  constructor(deps: ClaimCleanerDeps) {
    this.#deps = deps;
  }

  start(): void {
    const { coordinator, cluster } = this.#deps;
    const { clock, log, duty } = coordinator;
    const options = { clock, log, duty, name: 'claim cleanup', everyMs: sweepEveryMs };
    this.#loop = repeatOnDuty(options, async () => {
      const levels = cluster.members.map(({ identityStore }) => minLevelOf(identityStore));
      if (Math.max(...levels) >= featureLevels.transactions) this.wake();
    });
  }

  stop(): void {
    this.#isStopped = true;
    this.#loop?.stop();
  }

  /** Starts a sweep in the background, after the one in flight. */
  readonly wake = (): void => {
    if (this.#isQueued) return;
    this.#isQueued = true;
    const sweep = (): Promise<void> => {
      this.#isQueued = false;
      return this.sweep().catch((error: unknown) => {
        if (this.#isStopped) return;
        this.#deps.coordinator.log.warn({ error }, 'failed to delete unused claims, will retry');
      });
    };
    this.#sweeping = this.#runOutsideRequest(() => this.#sweeping.then(sweep));
  };

  /** Rejects if a quorum is unavailable. */
  async sweep(): Promise<void> {
    let enforced: ReadonlySet<string> | undefined;
    for (let from: string | undefined = ''; from !== undefined && !this.#isStopped;) {
      const page = await this.#readPage({ from }, pageRows);
      from = nextKey(page);
      for (const prefix of new Set(page.rows.map(({ key }) => claimPrefix(scopeOf(key))))) {
        const bounds = prefixBounds(prefix);
        enforced ??= await this.#listEnforced();
        if (!enforced.has(prefix) && !(await this.#isInUse(scopeOf(prefix))))
          await this.#deleteAll(bounds);
        if (from?.startsWith(prefix)) from = bounds.to;
      }
    }
  }

  /** Returns the claim prefix of every enforced index. */
  async #listEnforced(): Promise<ReadonlySet<string>> {
    const prefixes = (await this.#deps.directory.all()).flatMap(
      ({ tenant, storageName, indexes = [] }) =>
        indexes
          .filter(isEnforced)
          .map(({ id }) => claimPrefix({ tenant, storageName, indexId: id })),
    );
    return new Set(prefixes);
  }

  /** Only a quorum read that starts after a claim was seen can show that its index is gone. */
  async #isInUse({ tenant, storageName, indexId }: ClaimScope): Promise<boolean> {
    const { directory } = this.#deps;
    const hasIndex = (keyspace: Keyspace | undefined): boolean =>
      keyspace?.storageName === storageName &&
      (keyspace.indexes ?? []).some((index) => index.id === indexId && isEnforced(index));
    const [name = ''] = storageName.split('@');
    // `reload` is cheaper, but may fall back to one replica.
    if (hasIndex(await directory.reload(tenant, name))) return true;
    return (await directory.list(tenant)).some(hasIndex);
  }

  async #deleteAll(bounds: KeyBounds): Promise<void> {
    const { claims } = this.#deps;
    for (let { from } = bounds; from !== undefined && !this.#isStopped;) {
      const page = await this.#readPage({ ...bounds, from }, pageRows);
      await forEachLimited(page.rows, maxConcurrentDeletions, ({ key }) =>
        claims.run(key, () => claims.write(undefined, undefined)),
      );
      from = nextKey(page);
    }
  }

  #readPage(bounds: KeyBounds, limit: number): Promise<RangePage> {
    const { coordinator, cluster, claims } = this.#deps;
    const placed = cluster.placeScan(claims.keyspace, bounds);
    const plan = systemPlan(coordinator.clock, placed);
    return range(coordinator, placed, { plan, limit, reverse: false });
  }
}

function nextKey({ rows, more, upTo }: RangePage): string | undefined {
  const last = upTo ?? rows.at(-1)?.key;
  return more && last !== undefined ? keyAfter(last) : undefined;
}
