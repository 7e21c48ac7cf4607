import { seenNothing } from '../../../replication/causality/cell.ts';
import type { Deps } from '../../../replication/coordinator/deps.ts';
import { prefixBounds } from '../../../replication/placement/key-bounds.ts';
import { range } from '../../../replication/coordinator/range/range.ts';
import { writeLww } from '../../../replication/coordinator/write/write-lww.ts';
import type { Cluster } from '../cluster/cluster.ts';
import type { Keyspace } from '../keyspaces/keyspace.ts';
import { systemPlan, registerSystemKeyspace } from './system-keyspace.ts';

export interface LogEntry {
  readonly position: string;
  readonly text: string;
}

/** A position in a stream. Each call replaces the entry there, and null removes it. Resolves and throws like `append`. */
export type EntrySlot = (text: string | null) => Promise<void>;

/** A log shared by all gateways, with one stream per tenant. */
export interface EntryLog {
  /**
   * Resolves when a majority has stored the entry. Throws QUORUM_UNAVAILABLE or WRITE_UNCERTAIN. `retentionMs` overrides
   * the log's retention.
   */
  append(stream: string, text: string, retentionMs?: number): Promise<void>;
  /** Reserves the next position, for an entry that will be revised. Makes no replica call. */
  reserve(stream: string): EntrySlot;
  /** Returns entries older than `before`, newest first. Throws QUORUM_UNAVAILABLE or READ_TIMEOUT. */
  page(
    stream: string,
    args: { readonly first: number; readonly before?: string | undefined },
  ): Promise<{ readonly entries: readonly LogEntry[]; readonly more: boolean }>;
}

interface SystemLogOptions {
  /** The name of the `$system` keyspace that stores the log. */
  readonly name: string;
  readonly retentionMs: number;
}

/**
 * An `EntryLog` stored in a `$system` keyspace.
 *
 * Each entry has its own timestamped key and only one writer, so it needs one upsert and no consensus. Repair, hints
 * and expiry work as in any other keyspace.
 */
export class SystemLog implements EntryLog {
  readonly #deps: Deps;
  readonly #cluster: Cluster;
  readonly #retentionMs: number;
  readonly #keyspace: Keyspace;

  constructor(deps: Deps, cluster: Cluster, { name, retentionMs }: SystemLogOptions) {
    this.#deps = deps;
    this.#cluster = cluster;
    this.#retentionMs = retentionMs;
    this.#keyspace = registerSystemKeyspace(cluster, name, 'LAST_WRITE_WINS');
  }

  append(stream: string, text: string, retentionMs?: number): Promise<void> {
    return this.reserve(stream, retentionMs)(text);
  }

  reserve(stream: string, retentionMs = this.#retentionMs): EntrySlot {
    const { clock, hybridClock, random, gatewayId } = this.#deps;
    // The hybrid clock never repeats a value, so no extra counter is needed.
    const position = `${String(hybridClock.tick()).padStart(17, '0')}-${gatewayId}`;
    return async (value) => {
      const change = {
        writeId: random.uuid(),
        value,
        seen: seenNothing,
        ...(value !== null && { expiresAtMs: Math.ceil(clock.nowMs() + retentionMs) }),
        maxSiblings: 1,
      };
      const placed = this.#cluster.placeKey(this.#keyspace, `${stream}/${position}`);
      await writeLww(this.#deps, placed, { plan: systemPlan(clock, placed), change });
    };
  }

  async page(
    stream: string,
    { first, before }: { readonly first: number; readonly before?: string | undefined },
  ): Promise<{ entries: readonly LogEntry[]; more: boolean }> {
    const bounds = prefixBounds(`${stream}/`);
    const to = before === undefined ? bounds.to : `${stream}/${before}`;
    const placed = this.#cluster.placeRange(this.#keyspace, { ...bounds, to });
    const page = await range(this.#deps, placed, {
      plan: systemPlan(this.#deps.clock, placed),
      limit: first,
      reverse: true,
    });
    const entries = page.rows.flatMap(({ key, cell }) => {
      const text = cell.siblings[0]?.value;
      return text ? [{ position: key.slice(stream.length + 1), text }] : [];
    });
    return { entries, more: page.more };
  }
}
