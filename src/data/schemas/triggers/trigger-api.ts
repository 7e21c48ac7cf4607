/** The contract between the gateway that follows the logs and the operator's handlers. */
import type { Model } from '../../models/model.ts';
import type { Call, EntryResult } from '../../service/store.ts';

/** A keyspace whose model has a trigger. */
export interface Target {
  /** The model's name in the operator's code. */
  readonly trigger: string;
  readonly model: Model;
}

export interface RecordRead extends Omit<EntryResult, 'session'> {
  /** Returns the token of a session that has read only the entry. Throws if its dependencies are out of reach. */
  readonly session: () => string;
}

/** One call of a handler. The entry is from a read that a majority has answered. */
export interface TriggerCall extends Target, RecordRead {
  /** Identifies the entry's state among all states of its key. */
  readonly version: string;
  /** 1, plus the number of calls in a row that have failed. */
  readonly attempt: number;
  /** Returns a signal that aborts when the call has ended, has timed out, or another gateway may repeat it. */
  readonly signal: () => AbortSignal;
  /** Every write of the handler must go through this. It rejects once `signal` is aborted. */
  readonly write: <Result>(
    send: (onWriteId: Call['onWriteId']) => Promise<Result>,
  ) => Promise<Result>;
}

/** A failure of a handler. `summary` is safe to show to the tenant, and `message` only to an operator. */
export interface HandlerFailure {
  readonly code: string;
  readonly summary: string;
  readonly message: string;
  readonly error?: unknown;
}

export interface Handlers {
  readonly names: readonly string[];
  /** Resolves to undefined if the handler has succeeded. Never rejects. */
  run(call: TriggerCall): Promise<HandlerFailure | undefined>;
}
