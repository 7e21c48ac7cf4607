import type { CollectOptions } from '../../../src/replica/digest-source.ts';
import type { CallOptions, CellRef, PrepareResult, Replica } from '../../../src/replica/replica.ts';
import { PassingLink } from '../controls/links.ts';

/** So many of the steps stand still in the storm, for up to so long. */
export interface Stalls {
  readonly share: number;
  readonly maxMs: number;
}

/** A gateway that stands still between two steps: after it has a promise, and before it empties a row. */
export class StalledLink extends PassingLink {
  readonly #stall: () => Promise<void>;

  constructor(inner: Replica, stall: () => Promise<void>) {
    super(inner);
    this.#stall = stall;
  }

  override async prepare(
    ref: CellRef,
    ballot: number,
    options: CallOptions,
  ): Promise<PrepareResult> {
    const result = await super.prepare(ref, ballot, options);
    if (ref.tenant === 't') await this.#stall();
    return result;
  }

  override async collect(
    ref: CellRef,
    expected: bigint,
    options: CollectOptions,
  ): Promise<boolean> {
    if (ref.tenant === 't') await this.#stall();
    return super.collect(ref, expected, options);
  }
}
