import type { Cell } from '../causality/cell.ts';
import type { Operation } from '../paxos/proposer.ts';
import type { PlacedKey, Plan } from './plan.ts';
import type { Receipt } from './receipt.ts';

export interface ConsensusResult<Result> {
  readonly result: Result;
  /** The cell after the operation, as its client sees it. It must not be stored (see `stateForOperation`). */
  readonly cell: Cell;
  /** The acceptors' cells so far. They may contain ordinary versions that the round did not see. */
  readonly acceptedCells: readonly Cell[];
  readonly receipt: Receipt;
}

export interface ConsensusRequest<Result> {
  readonly plan: Plan;
  readonly operation: Operation<Result>;
  /** The ID of the version that the operation may write. Absent for a read. */
  readonly writeId?: string;
  /** Forces an accept phase even if nothing changes and the quorum agrees, so no promise is left dangling. */
  readonly alwaysAccepts?: true;
  /** A known promise that the round's ballot must exceed. */
  readonly above?: number | undefined;
  /** Returns true for a result that a write will follow. If the round needed no accept, that write skips its prepare. */
  readonly precedesWrite?: (result: Result) => boolean;
  /** The same object for all rounds of one write. If a key accepts ordinary writes, only these can share a prepare. */
  readonly owner?: object;
}

/** Runs linearizable operations on single keys. See `ConsensusCoordinator`. */
export interface Consensus {
  run<Result>(key: PlacedKey, request: ConsensusRequest<Result>): Promise<ConsensusResult<Result>>;
  /**
   * Starts the prepare of the key's next round in the background, so that a write which follows needs only its accept.
   * It locks nothing and never fails. The key must be written only by consensus.
   */
  prepareEarly(key: PlacedKey, plan: Plan): void;
}
