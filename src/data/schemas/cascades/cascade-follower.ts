import { StoreError } from '../../../base/errors.ts';
import type { Change, ChangeSource, KeyRange } from '../../../replication/replica/change-source.ts';
import { jobLease, type Lease } from '../../../replication/replica/lease.ts';
import { forEachLimited } from '../../../base/runtime/limiter.ts';
import { repeat, type Loop } from '../../../base/runtime/loop.ts';
import { toEntry } from '../../service/entry.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import { hasOlderGateway, isFenced } from '../../metadata/keyspaces/older-gateways.ts';
import { isValidKey } from '../../metadata/keyspaces/key-checks.ts';
import type { Findings } from './backlog.ts';
import type { CascadeRecords, Positions } from './cascade-records.ts';
import { isOpen, linksOf, type Link } from '../../metadata/keyspaces/link.ts';
import { LogTails, type LogBatch } from './log-tails.ts';
import { findDeleted, type CascadeDeps } from './reads.ts';
import { isDeleted, overridesMove, parentsOf } from './verdicts.ts';
import { mapWithPauses } from '../../../base/runtime/pauses.ts';
import { hasFreshIds } from '../../models/protected-fields.ts';

export interface FollowerDeps extends CascadeDeps {
  readonly records: CascadeRecords;
  readonly sources: () => readonly ChangeSource[];
  /** Called after work was stored, and when this gateway takes over. */
  readonly onWork: () => void;
}

/** The state of the gateway that holds the lease. */
interface Term {
  positions: Positions;
  /** The open links, by tenant. */
  links: Map<string, readonly Link[]>;
  /** The monotonic time at which to store `positions`. */
  saveAtMs: number;
  /** The monotonic times of the last read of the logs, and of the last one that found a change. */
  readMs: number;
  changedMs: number;
}

const pollMs = 250;
/** Logs that have shown no change for `afterMs` are read at most once in `gapMs`. */
const quiet = { afterMs: 10_000, gapMs: 900 };
/** Longer than the interval of an idle gateway's loops. */
const leaseMs = 5_000;
const renewMs = 1_500;
/** The maximum age of the stored positions after a change to a followed keyspace, and otherwise. */
const saveMs = { busy: 2_000, idle: 60_000 };
const maxConcurrentLinks = 8;
/** The directory is followed too, so a push or a restore takes effect without polling it. */
const directoryRange = rangeOf({ tenant: '$system', storageName: 'keyspaces' });

/**
 * Turns the change logs into backlogs, on one gateway at a time and with one read per replica for all tenants. A
 * position is stored only after the work from before it, so a successor misses nothing. Two followers only repeat work.
 */
export class CascadeFollower {
  readonly #deps: FollowerDeps;
  readonly #lease: Lease;
  readonly #tails: LogTails;
  #term: Term | undefined;
  #claimAtMs = -Infinity;
  #isStopped = false;

  constructor(deps: FollowerDeps) {
    const { coordinator, cluster, sources } = deps;
    const { clock, gatewayId: owner } = coordinator;
    this.#deps = deps;
    this.#lease = jobLease('cascade-follower', {
      clock,
      owner,
      leaseMs,
      replicas: () => cluster.members,
    });
    this.#tails = new LogTails(cluster, sources);
  }

  get isLeading(): boolean {
    return this.#term !== undefined && !this.#isStopped;
  }

  start(): Loop {
    const { clock, log } = this.#deps.coordinator;
    const loop = repeat({ clock, log, name: 'cascade follower', everyMs: pollMs }, () =>
      this.#tick(),
    );
    return {
      stop: () => {
        loop.stop();
        this.#isStopped = true;
        this.#tails.close();
      },
    };
  }

  async #tick(): Promise<void> {
    const { cluster } = this.#deps;
    if (cluster.topology.epoch === 0 || !isFenced(cluster, 'modelEvolution')) return;
    try {
      for (let hasMore = true; hasMore && (await this.#holdLease());)
        hasMore = await this.#follow((this.#term ??= await this.#takeOver()));
    } catch (error) {
      // Another gateway may reach the replicas that this one cannot.
      await this.#resign();
      if (!(error instanceof StoreError)) throw error;
    } finally {
      if (!this.isLeading) this.#tails.close();
    }
  }

  async #holdLease(): Promise<boolean> {
    const nowMs = this.#deps.coordinator.clock.monotonicMs();
    if (nowMs >= this.#claimAtMs && !this.#isStopped) {
      this.#claimAtMs = nowMs + renewMs;
      if (!(await this.#lease.tryAcquire())) this.#term = undefined;
      else if (await this.#mustYield()) await this.#resign();
    }
    return this.#lease.isHeld && !this.#isStopped;
  }

  /** An older gateway moves records without consensus, and only its own cascades allow for that. */
  async #mustYield(): Promise<boolean> {
    const { coordinator, cluster } = this.#deps;
    if (this.#term?.links.size === 0) return false;
    return hasOlderGateway(coordinator, cluster, 'modelSafeguards');
  }

  /** Gives another gateway time to take the lease. */
  async #resign(): Promise<void> {
    this.#term = undefined;
    await this.#lease.release();
    this.#claimAtMs = this.#deps.coordinator.clock.monotonicMs() + 2 * renewMs;
  }

  async #takeOver(): Promise<Term> {
    const positions = await this.#deps.records.readPositions();
    const links = await this.#loadAllLinks();
    this.#deps.onWork();
    const changedMs = this.#deps.coordinator.clock.monotonicMs();
    return { positions, links, saveAtMs: -Infinity, readMs: -Infinity, changedMs };
  }

  /** Processes one page of each log. Returns true if a log has more. */
  async #follow(term: Term): Promise<boolean> {
    const { records, coordinator, onWork } = this.#deps;
    const startMs = coordinator.clock.monotonicMs();
    if (startMs > term.changedMs + quiet.afterMs && startMs < term.readMs + quiet.gapMs)
      return false;
    term.readMs = startMs;
    const keyspaces = new Set(
      [...term.links.values()].flat().flatMap(({ child, parent }) => [child, parent]),
    );
    const batch = await this.#tails.read(term.positions, [
      directoryRange,
      ...[...keyspaces].map(rangeOf),
    ]);
    const changed = await this.#reloadLinks(term, batch);
    const byKeyspace = Map.groupBy(
      batch.changes.filter(({ isLock }) => !isLock),
      storedName,
    );
    const changesOf = (keyspace: Keyspace) => byKeyspace.get(storedName(keyspace)) ?? [];
    await forEachLimited([...term.links.values()].flat(), maxConcurrentLinks, async (link) => {
      const { child, parent } = link;
      const needsScan =
        batch.hasGap || changed.has(recordKey(child)) || changed.has(recordKey(parent));
      const { deleted, moved } = await this.#examine(link, changesOf(parent), changesOf(child));
      if (!needsScan && deleted.length + moved.length === 0) return;
      await records.add(link, { deleted, moved, needsScan });
      onWork();
    });
    term.positions = batch.positions;
    const nowMs = coordinator.clock.monotonicMs();
    if (batch.hasGap || batch.changes.length > 0)
      term.saveAtMs = Math.min(term.saveAtMs, nowMs + saveMs.busy);
    if (batch.hasMore || batch.changes.length > 0) term.changedMs = nowMs;
    if (nowMs >= term.saveAtMs) {
      await records.savePositions(term.positions);
      term.saveAtMs = nowMs + saveMs.idle;
    }
    return batch.hasMore;
  }

  /** Reloads the links that the batch may have changed. Returns the keys of the changed directory records. */
  async #reloadLinks(term: Term, { changes, hasGap }: LogBatch): Promise<ReadonlySet<string>> {
    const keys = new Set(
      changes.flatMap(({ tenant, key }) => (tenant === directoryRange.tenant ? key : [])),
    );
    const tenants = new Set([...keys].map((key) => key.slice(0, key.indexOf('/'))));
    if (hasGap) term.links = await this.#loadAllLinks();
    else
      await forEachLimited(tenants, maxConcurrentLinks, async (tenant) => {
        const links = linksOf(await this.#deps.directory.list(tenant)).filter(isOpen);
        // A push that removes a link may have unmarked its parent already.
        const known = new Set(term.links.get(tenant)?.map(({ parent }) => parent.storageName));
        await this.#markParents(links.filter(({ parent }) => !known.has(parent.storageName)));
        if (links.length > 0) term.links.set(tenant, links);
        else term.links.delete(tenant);
      });
    return keys;
  }

  async #loadAllLinks(): Promise<Term['links']> {
    const tenants = Map.groupBy(await this.#deps.directory.all(), ({ tenant }) => tenant);
    const links = [...tenants.values()].flatMap(linksOf).filter(isOpen);
    await this.#markParents(links);
    return Map.groupBy(links, ({ tenant }) => tenant);
  }

  /** Pushes and backups of releases below level 12 lack the mark. Those releases ignore it, so they can still return. */
  async #markParents(links: readonly Link[]): Promise<void> {
    const parents = new Set(links.map(({ parent }) => parent));
    const unmarked = [...parents].filter(({ model }) => !model?.isParent && !hasFreshIds(model));
    await forEachLimited(unmarked, maxConcurrentLinks, (one) =>
      this.#deps.directory.markParent(one),
    );
  }

  /**
   * A parent that a majority holds as alive needs no task. If a deletion is on its way, each replica that stores it
   * logs it, and so does the one that completes a majority.
   */
  async #examine(
    link: Link,
    parents: readonly Change[],
    children: readonly Change[],
  ): Promise<Required<Omit<Findings, 'needsScan'>>> {
    const { clock } = this.#deps.coordinator;
    const nowMs = clock.nowMs();
    const moved: string[] = [];
    const ofParent =
      ({ key, cell }: Change) =>
      () =>
        isDeleted(link, toEntry(link.parent, key, { cell, nowMs })) ? [key] : [];
    const ofChild =
      ({ key, cell }: Change) =>
      () => {
        const entry = toEntry(link.child, key, { cell, nowMs });
        if (overridesMove(link, entry)) moved.push(key);
        return parentsOf(link, entry).flatMap((id) => id ?? []);
      };
    const finders = [...parents.map(ofParent), ...children.map(ofChild)];
    const finding = mapWithPauses(clock, finders, (findIds) => findIds());
    const ids = (finding instanceof Promise ? await finding : finding).flat();
    // One tenant's unavailable keys must not stop the others, so its job checks them later.
    const deleted = await findDeleted(this.#deps, link, ids).catch((error: unknown) => {
      if (error instanceof StoreError) return ids.filter(isValidKey);
      throw error;
    });
    return { deleted, moved };
  }
}

type StoredKeyspace = Pick<Keyspace, 'tenant' | 'storageName'>;

function rangeOf({ tenant, storageName }: StoredKeyspace): KeyRange {
  return { tenant, storageName, from: '', to: undefined };
}

function storedName({ tenant, storageName }: StoredKeyspace): string {
  return `${tenant}/${storageName}`;
}

function recordKey({ tenant, name }: Keyspace): string {
  return `${tenant}/${name}`;
}
