import { emptyCell, isTombstone, type Cell } from '../../../src/replication/causality/cell.ts';
import type { CollectOptions } from '../../../src/replication/replica/digest-source.ts';
import type { Hint, HintClaim, HintRemoval } from '../../../src/replication/replica/hint-store.ts';
import { refName } from '../../../src/replication/replica/cell-ref.ts';
import { MemoryReplica } from '../../support/memory-replica/memory-replica.ts';
import { toPage, toPageDigest } from '../../support/memory-replica/memory-rows.ts';
import type {
  CallOptions,
  CellRef,
  KeepResult,
  PageDigest,
  ScanPage,
  ScanRequest,
  StoredCell,
  SwapRequest,
  SwapResult,
} from '../../../src/replication/replica/replica.ts';
import { asDeletedCell, type DeadCell } from '../../../src/replication/replica/retirement.ts';

/** Call options with no deadline. */
const never = { deadlineMs: Infinity };

/** Runs statements after their deadline. */
export class ZombieReplica extends MemoryReplica {
  override swap(ref: CellRef, request: SwapRequest): Promise<SwapResult> {
    return super.swap(ref, request, never);
  }
  override keepNewest(ref: CellRef, next: { cell: Cell; stamp: string }): Promise<KeepResult> {
    return super.keepNewest(ref, next, never);
  }
}

/** Keeps the last write to arrive instead of the newest. */
export class LastArrivalReplica extends MemoryReplica {
  #arrivals = 0;

  override keepNewest(
    ref: CellRef,
    next: { cell: Cell; stamp: string },
    options: CallOptions,
  ): Promise<KeepResult> {
    this.#arrivals += 1;
    // Replace the stamp with an increasing counter.
    const stamp = `~${String(this.#arrivals).padStart(12, '0')}`;
    return super.keepNewest(ref, { cell: next.cell, stamp }, options);
  }
}

/** Does not check that a dot is minted under its own incarnation. */
export class AnyNameReplica extends MemoryReplica {
  override swap(
    ref: CellRef,
    { mintedBy: _, ...request }: SwapRequest,
    options: CallOptions,
  ): Promise<SwapResult> {
    return super.swap(ref, request, options);
  }
}

/** Does not record that a row was handed over, so new dots in it cover the handed-over versions. */
export class UnawareReplica extends MemoryReplica {
  override collect(
    ref: CellRef,
    expected: bigint,
    { deadlineMs }: CollectOptions,
  ): Promise<boolean> {
    return super.collect(ref, expected, { deadlineMs });
  }
}

/** Drops a key as soon as it has only tombstones. */
export class ForgetfulReplica extends MemoryReplica {
  override async read(ref: CellRef): Promise<StoredCell> {
    return forgotten(await super.read(ref));
  }
  override async swap(
    ref: CellRef,
    request: SwapRequest,
    options: CallOptions,
  ): Promise<SwapResult> {
    const current = await super.read(ref);
    const isForgotten = forgotten(current).digest !== current.digest;
    const expected = isForgotten && request.expected === 0n ? current.digest : request.expected;
    const result = await super.swap(ref, { ...request, expected }, options);
    return result.status === 'swapped' ? result : { ...result, current: forgotten(result.current) };
  }
}

function forgotten(stored: StoredCell): StoredCell {
  const { siblings } = stored.cell;
  const isGone = siblings.length > 0 && siblings.every((sibling) => isTombstone(sibling, 0));
  return isGone ? { ...stored, cell: emptyCell, digest: 0n } : stored;
}

/** Keeps skipping a retired key after it is written again. */
export class StubbornReplica extends MemoryReplica {
  readonly #retired = new Set<string>();

  override async retire(ended: DeadCell, options: CallOptions): Promise<boolean> {
    const isRetired = await super.retire(ended, options);
    if (isRetired) this.#retired.add(refName(ended.ref));
    return isRetired;
  }
  override async scan(request: ScanRequest): Promise<ScanPage> {
    const { tenant, storageName } = request;
    const all = await super.scan({ ...request, limit: Infinity, bytes: Infinity });
    const rows = all.cells
      .map(({ key, stored }) => ({ ref: { tenant, storageName, key }, stamp: '', ...stored }))
      .filter(({ ref }) => !this.#retired.has(refName(ref)));
    return toPage(rows, request);
  }
  override async pageDigest(request: ScanRequest): Promise<PageDigest> {
    return toPageDigest(await this.scan(request));
  }
}

/** Skips a deleted key in ranges immediately, even if other replicas lack the deletion. */
export class HastyReplica extends MemoryReplica {
  override swap(ref: CellRef, request: SwapRequest, options: CallOptions): Promise<SwapResult> {
    const isOver = asDeletedCell(ref, request.next) !== undefined;
    return super.swap(ref, isOver ? { ...request, retires: true } : request, options);
  }
}

/** Acknowledges hints without storing them. */
export class CarelessReplica extends MemoryReplica {
  override async putHint(): Promise<void> {
    // Intentionally empty.
  }
}

/** Hands out hints that are already claimed, and ignores every second removal. */
export class RepeatingReplica extends MemoryReplica {
  #removals = 0;

  override claimHints(claim: HintClaim, options: CallOptions): Promise<readonly Hint[]> {
    return super.claimHints({ ...claim, claimMs: 0 }, options);
  }
  override async removeHints(removal: HintRemoval, options: CallOptions): Promise<void> {
    this.#removals += 1;
    if (this.#removals % 2 === 0) await super.removeHints(removal, options);
  }
}

/** Disables rule A: repairs bypass promises. */
export class UnruledReplica extends MemoryReplica {
  protected override mayAccept(row: StoredCell, { next, ...rest }: SwapRequest): boolean {
    return isRepair in rest || super.mayAccept(row, { next, ...rest });
  }
}

/** Ignores promises to other proposers when it handles an accept. */
export class ObligingReplica extends MemoryReplica {
  protected override mayAccept(row: StoredCell, request: SwapRequest): boolean {
    return request.acceptedBy !== undefined || super.mayAccept(row, request);
  }
}

/** Marks a swap as a repair rather than an accept. */
export const isRepair = Symbol('repair');
