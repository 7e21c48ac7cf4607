import { deflateSync, inflateSync } from 'node:zlib';
import { createLwwCell, lastWriteWins } from '../../../replication/causality/convergence.ts';
import { emptyCell } from '../../../replication/causality/cell.ts';
import type { Deps } from '../../../replication/coordinator/deps.ts';
import { majority } from '../../../replication/placement/quorum.ts';
import type { CellRef } from '../../../replication/replica/cell-ref.ts';
import type { GuardedReplica } from '../../../replication/replica/guard/guarded-replica.ts';
import { deadlineIn } from '../../../base/runtime/deadline.ts';
import type { Cluster } from '../cluster/cluster.ts';
import type { Listing } from './record-mirror.ts';

/** A set of records that can be saved and restored. */
export interface Saveable<R = unknown> {
  readonly name: string;
  readonly listing: Listing<R> | undefined;
  restore(listing: Listing<R>): void;
}

const timeoutMs = 5_000;
/** Unchanged records are saved this often, because a restored snapshot is as old as its last save. */
const resaveMs = 5 * 60_000;

/**
 * Saves mirrored records on the replicas of the gateway's region, for gateways that start while it is cut off.
 *
 * A snapshot carries the cluster time at which its records were current, and the latest one wins. A restart therefore
 * never extends the time for which credentials are trusted. Snapshots are only a cache: they are not repaired, moved or
 * backed up.
 */
export class RecordSnapshots {
  readonly #deps: Pick<Deps, 'clock' | 'gatewayId'>;
  readonly #cluster: Cluster;
  readonly #saved = new Map<string, { rows: unknown; text: string; readMs: number }>();

  constructor(deps: Pick<Deps, 'clock' | 'gatewayId'>, cluster: Cluster) {
    this.#deps = deps;
    this.#cluster = cluster;
  }

  /** Saves the records if they have changed or a save is due. Without a local majority, the next call retries. */
  async save({ name, listing }: Saveable): Promise<void> {
    if (!listing) return;
    const { clock, gatewayId } = this.#deps;
    const { rows, isComplete, readMs } = listing;
    const saved = this.#saved.get(name);
    const text = saved?.rows === rows ? saved.text : JSON.stringify({ rows, isComplete });
    if (saved?.text === text && readMs - saved.readMs < resaveMs) return void (saved.rows = rows);
    const writtenAtUs = Math.floor(clock.nowMs() - (clock.monotonicMs() - readMs)) * 1_000;
    const value = JSON.stringify(deflateSync(text, { level: 1 }).toString('base64'));
    const dot = { actor: gatewayId, counter: writtenAtUs };
    const cell = createLwwCell({ dot, writeId: gatewayId, writtenAtUs, value });
    const next = { cell, stamp: lastWriteWins.stampOf(cell) };
    const results = await Promise.allSettled(
      this.#replicas.map((replica) =>
        replica.keepNewest(this.#refOf(name), next, deadlineIn(clock, timeoutMs)),
      ),
    );
    const stored = results.filter(({ status }) => status === 'fulfilled');
    if (stored.length >= majority(results.length)) this.#saved.set(name, { rows, text, readMs });
  }

  /** Restores the latest snapshot, if there is one and a majority of the region responds. */
  async restore(target: Saveable): Promise<void> {
    const { clock } = this.#deps;
    const results = await Promise.allSettled(
      this.#replicas.map((replica) =>
        replica.read(this.#refOf(target.name), deadlineIn(clock, timeoutMs)),
      ),
    );
    const cells = results.flatMap((result) =>
      result.status === 'fulfilled' ? [result.value.cell] : [],
    );
    const [version] = cells.reduce(lastWriteWins.join, emptyCell).siblings;
    if (cells.length < majority(results.length) || !version?.value) return;
    const bytes = inflateSync(Buffer.from(JSON.parse(version.value) as string, 'base64'));
    const saved = JSON.parse(bytes.toString()) as Omit<Listing<unknown>, 'readMs'>;
    const ageMs = Math.max(0, clock.nowMs() - version.writtenAtUs / 1_000);
    target.restore({ ...saved, readMs: clock.monotonicMs() - ageMs });
  }

  get #replicas(): readonly GuardedReplica[] {
    return this.#cluster.members.filter(({ region }) => region === this.#cluster.region);
  }

  #refOf(name: string): CellRef {
    return { tenant: '$system', storageName: 'snapshots', key: `${this.#cluster.region}/${name}` };
  }
}
