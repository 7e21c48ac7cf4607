export interface RepairSummary {
  /** Keys compared on all of their primaries. */
  readonly compared: number;
  readonly different: number;
  /** Cells written to outdated primaries. */
  readonly repaired: number;
  /** Cells that a replica rejected because it has promised a newer ballot (rule A). These are not failures. */
  readonly refused: number;
  /** Keys from which versions were dropped because only a stale copy held them. */
  readonly removed: number;
  readonly cellsRead: number;
  /** Payload bytes of the digests, keys and cells transferred. */
  readonly bytes: number;
  /** Partition slices and keys that could not be compared or repaired. */
  readonly failed: number;
  readonly elapsedMs: number;
  /** The last error message for each replica. */
  readonly errors: ReadonlyMap<string, string>;
}

export class RepairTally implements RepairSummary {
  compared = 0;
  different = 0;
  repaired = 0;
  refused = 0;
  removed = 0;
  cellsRead = 0;
  bytes = 0;
  failed = 0;
  elapsedMs = 0;
  readonly errors = new Map<string, string>();

  fail(replica: string, error: unknown, count = 0): void {
    this.failed += count;
    this.errors.set(replica, error instanceof Error ? error.message : String(error));
  }

  add(other: RepairSummary): void {
    this.compared += other.compared;
    this.different += other.different;
    this.repaired += other.repaired;
    this.refused += other.refused;
    this.removed += other.removed;
    this.cellsRead += other.cellsRead;
    this.bytes += other.bytes;
    this.failed += other.failed;
    for (const [replica, reason] of other.errors) this.errors.set(replica, reason);
  }
}
