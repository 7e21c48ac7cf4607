import { StoreError } from '../../../base/errors.ts';
import type { Change, ChangeSource, KeyRange } from '../../../replication/replica/change-source.ts';
import { jobLease } from '../../../replication/replica/lease.ts';
import { forEachLimited } from '../../../base/runtime/limiter.ts';
import { toEntry } from '../../service/entry.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import { hasOlderGateway, isFenced } from '../../metadata/keyspaces/older-gateways.ts';
import { isValidKey } from '../../metadata/keyspaces/key-checks.ts';
import type { Findings } from './backlog.ts';
import type { CascadeRecords } from './cascade-records.ts';
import { isOpen, linksOf, type Link } from '../../metadata/keyspaces/link.ts';
import {
  directoryRange,
  followerLeaseMs,
  keyOf,
  LogFollower,
  rangeOf,
  storedName,
  systemKeysIn,
  tenantsOf,
  type Term,
} from '../follower/log-follower.ts';
import type { LogBatch, Positions } from '../follower/log-tails.ts';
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

const maxConcurrentLinks = 8;

/** Creates the follower that turns the change logs into the links' backlogs. Two of them only repeat work. */
export function createCascadeFollower(deps: FollowerDeps): LogFollower<CascadeTerm> {
  const { coordinator, cluster, sources, records, onWork } = deps;
  const { clock, gatewayId: owner } = coordinator;
  const terms = { clock, owner, leaseMs: followerLeaseMs };
  return new LogFollower<CascadeTerm>({
    ...{ name: 'cascade follower', coordinator, cluster, sources },
    lease: jobLease('cascade-follower', { ...terms, replicas: () => cluster.members }),
    pollMs: 250,
    quietPollMs: 900,
    canFollow: () => isFenced(cluster, 'modelEvolution'),
    // An older gateway moves records without consensus, and only its own cascades allow for that.
    mustYield: async (term) =>
      term?.hasLinks !== false && hasOlderGateway(coordinator, cluster, 'modelSafeguards'),
    async takeOver() {
      const term = new CascadeTerm(deps, await records.readPositions());
      await term.loadAllLinks();
      onWork();
      return term;
    },
  });
}

class CascadeTerm implements Term {
  readonly start: Positions;
  readonly #deps: FollowerDeps;
  /** The open links, by tenant. */
  #links = new Map<string, readonly Link[]>();

  constructor(deps: FollowerDeps, start: Positions) {
    this.#deps = deps;
    this.start = start;
  }

  get hasLinks(): boolean {
    return this.#links.size > 0;
  }

  ranges(): readonly KeyRange[] {
    const keyspaces = new Set(
      [...this.#links.values()].flat().flatMap(({ child, parent }) => [child, parent]),
    );
    return [directoryRange, ...[...keyspaces].map(rangeOf)];
  }

  async consume(batch: LogBatch): Promise<void> {
    const { records, onWork } = this.#deps;
    const changed = await this.#reloadLinks(batch);
    const byKeyspace = Map.groupBy(
      batch.changes.filter(({ isLock }) => !isLock),
      storedName,
    );
    const changesOf = (keyspace: Keyspace) => byKeyspace.get(storedName(keyspace)) ?? [];
    await forEachLimited([...this.#links.values()].flat(), maxConcurrentLinks, async (link) => {
      const { child, parent } = link;
      const needsScan = batch.hasGap || changed.has(keyOf(child)) || changed.has(keyOf(parent));
      const { deleted, moved } = await this.#examine(link, changesOf(parent), changesOf(child));
      if (!needsScan && deleted.length + moved.length === 0) return;
      await records.add(link, { deleted, moved, needsScan });
      onWork();
    });
  }

  save(positions: Positions): Promise<void> {
    return this.#deps.records.savePositions(positions);
  }

  /** Reloads the links that the batch may have changed. Returns the keys of the changed directory records. */
  async #reloadLinks({ changes, hasGap }: LogBatch): Promise<ReadonlySet<string>> {
    const keys = systemKeysIn(changes);
    if (hasGap) await this.loadAllLinks();
    else
      await forEachLimited(tenantsOf(keys), maxConcurrentLinks, async (tenant) => {
        const links = linksOf(await this.#deps.directory.list(tenant)).filter(isOpen);
        // A push that removes a link may have unmarked its parent already.
        const known = new Set(this.#links.get(tenant)?.map(({ parent }) => parent.storageName));
        await this.#markParents(links.filter(({ parent }) => !known.has(parent.storageName)));
        if (links.length > 0) this.#links.set(tenant, links);
        else this.#links.delete(tenant);
      });
    return keys;
  }

  async loadAllLinks(): Promise<void> {
    const tenants = Map.groupBy(await this.#deps.directory.all(), ({ tenant }) => tenant);
    const links = [...tenants.values()].flatMap(linksOf).filter(isOpen);
    await this.#markParents(links);
    this.#links = Map.groupBy(links, ({ tenant }) => tenant);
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
