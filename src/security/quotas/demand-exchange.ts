import { LRUCache } from 'lru-cache';
import type { Gossip, PeerView } from '../../replication/gossip/gossip.ts';
import type { Clock } from '../../base/runtime/clock.ts';
import type { Log } from '../../base/runtime/log.ts';
import { repeat, type Loop } from '../../base/runtime/loop.ts';
import type { Account } from './account.ts';
import type { Admission } from './admission.ts';
import {
  addDemand,
  demandOf,
  demandTopic,
  noDemand,
  type Demand,
  type DemandReport,
} from './demand-report.ts';

interface DemandExchangeDeps {
  readonly clock: Clock;
  readonly log: Log;
  readonly admission: Admission;
  readonly gossip: Gossip;
}

/** A sync in flight, and the one queued behind it. */
interface Sync {
  readonly current: Promise<void>;
  next?: Promise<void>;
}

const everyMs = 1_000;
/** A gateway without active tenants only counts its peers, and skips the passes within this time. */
const quietMs = 2_500;
/** Unchanged demand is republished at this interval, before its report expires. */
const republishMs = 10_000;
/** An idle tenant is no longer reported after this long. */
const idleMs = 30_000;
const maxReportedTenants = 5_000;

/**
 * Enforces quotas across gateways. Every second, each gateway publishes its tenants' demand, reads its peers' demand
 * and recomputes its shares (`localShare`). Requests do not wait for this. If gossip fails, the gateway keeps its
 * current shares.
 */
export class DemandExchange {
  readonly #deps: DemandExchangeDeps;
  readonly #published = new LRUCache<string, { readonly text: string; readonly atMs: number }>({
    max: 4 * maxReportedTenants,
  });
  readonly #syncs = new Map<Account, Sync>();
  #sequence = 0;
  #tickedMs: number;
  #exchangedMs = -Infinity;

  constructor(deps: DemandExchangeDeps) {
    this.#deps = deps;
    this.#tickedMs = deps.clock.monotonicMs();
    deps.admission.syncWithPeers = (account) => this.#requestSync(account);
  }

  start(): Loop {
    const { clock, log } = this.#deps;
    return repeat({ clock, log, name: 'limits', everyMs }, () => this.pass());
  }

  async pass(): Promise<void> {
    const { clock, admission, gossip } = this.#deps;
    const nowMs = clock.monotonicMs();
    const seconds = Math.max(0.001, (nowMs - this.#tickedMs) / 1_000);
    this.#tickedMs = nowMs;
    const active = [...admission.accounts()].filter(
      (account) => !account.isIdle(nowMs) || nowMs - account.lastUsedMs < idleMs,
    );
    for (const account of active) account.tick(seconds, nowMs);
    if (active.length === 0 && nowMs < this.#exchangedMs + quietMs) return;
    this.#exchangedMs = nowMs;
    const accounts = active.slice(0, maxReportedTenants);
    const view = await gossip.exchange(demandTopic, {
      publish: this.#dueReports(accounts),
      read: accounts.map(({ tenant }) => tenant),
    });
    if (view) this.#apply(accounts, view);
  }

  /** Returns a tenant's combined demand at the other live gateways, or zero if gossip fails. */
  async peerDemand(tenant: string): Promise<Demand> {
    const view = await this.#deps.gossip.exchange(demandTopic, { read: [tenant] });
    return (view && sumByTenant(view).get(tenant)) ?? noDemand;
  }

  /**
   * Shares one sync among a tenant's concurrent requests. A request that arrives during a sync waits for the next one,
   * because the running sync did not announce it.
   */
  #requestSync(account: Account): Promise<void> {
    const running = this.#syncs.get(account);
    if (!running) return this.#startSync(account);
    running.next ??= running.current.then(() => this.#startSync(account));
    return running.next;
  }

  #startSync(account: Account): Promise<void> {
    const current = this.#sync(account).finally(() => this.#syncs.delete(account));
    this.#syncs.set(account, { current });
    return current;
  }

  /** Publishes before reading, so that of two racing gateways at least one sees the other. */
  async #sync(account: Account): Promise<void> {
    const { gossip } = this.#deps;
    await gossip.exchange(demandTopic, { publish: this.#dueReports([account]) });
    const view = await gossip.exchange(demandTopic, { read: [account.tenant] });
    if (view) this.#apply([account], view);
  }

  #apply(accounts: readonly Account[], view: PeerView<DemandReport>): void {
    const { clock, admission } = this.#deps;
    admission.gateways = view.peers + 1;
    const totals = sumByTenant(view);
    const snapshot = { gateways: admission.gateways, nowMs: clock.monotonicMs() };
    for (const account of accounts)
      account.setPeerDemand(totals.get(account.tenant) ?? noDemand, snapshot);
  }

  /** Returns the reports that have changed or are about to expire, and marks them as published. */
  #dueReports(accounts: readonly Account[]): [string, DemandReport][] {
    const nowMs = this.#deps.clock.monotonicMs();
    const sequence = ++this.#sequence;
    const reports: [string, DemandReport][] = [];
    for (const account of accounts) {
      const demand = demandOf(account);
      const text = JSON.stringify(demand);
      const last = this.#published.get(account.tenant);
      if (last?.text === text && nowMs - last.atMs < republishMs) continue;
      this.#published.set(account.tenant, { text, atMs: nowMs });
      reports.push([account.tenant, { sequence, demand }]);
    }
    return reports;
  }
}

function sumByTenant({ reports }: PeerView<DemandReport>): Map<string, Demand> {
  const totals = new Map<string, Demand>();
  for (const { key, value } of reports)
    totals.set(key, addDemand(totals.get(key) ?? noDemand, value.demand));
  return totals;
}
