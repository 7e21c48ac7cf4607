import type { CallOptions, CellRef } from './cell-ref.ts';
import type { Cell } from '../causality/cell.ts';
import type { DigestSource } from './digest-source.ts';

/** Writers wait for at most the sum of these two, whatever happens to the caller. */
export const barrierLimits = {
  /** How long `hold` waits for the writes that are committing, or for another barrier. New writes queue behind it meanwhile. */
  drainMs: 200,
  /** How long a barrier stands before the replica ends it. */
  holdMs: 600,
} as const;

/** Pauses a replica's writes, so that snapshots of several replicas can show one instant. See `takeCut`. */
export interface BarrierSource {
  /** Connects, and blocks no writer. */
  openBarrier(options: CallOptions): Promise<Barrier>;
}

/** A barrier is used once: `hold`, then `release`. Always call `close`. */
export interface Barrier {
  /** Blocks every write to the replica's cells, from any gateway, and takes a snapshot of them. Reads continue. */
  hold(options: CallOptions): Promise<SnapshotPosition>;
  /** Lets writes continue. Rejects unless the barrier has stood without interruption since `hold`. */
  release(options: CallOptions): Promise<CellSource>;
  /** Ends the barrier and its snapshot immediately. */
  close(): void;
}

/** The state of a replica at the time of a snapshot. */
export interface SnapshotPosition {
  readonly incarnation: string;
  /** False if the replica was under repair, and so may lack acknowledged writes. */
  readonly isAdmitted: boolean;
  /** The oldest topology epoch that the replica accepted. */
  readonly fence: number;
  /** The changes that the snapshot includes: see `ChangePosition`. It is their number in a memory replica. */
  readonly seen: string;
}

/** The calls that read all cells of a keyspace, from a snapshot or from a live replica. */
export interface CellSource extends Pick<DigestSource, 'keyDigests'> {
  readonly id: string;
  readMany(
    refs: readonly CellRef[],
    options: CallOptions,
  ): Promise<readonly { readonly cell: Cell }[]>;
}
