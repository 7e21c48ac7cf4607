import type { CollectOptions } from '../../../src/replication/replica/digest-source.ts';
import type {
  CallOptions,
  CellRef,
  PrepareResult,
  Replica,
} from '../../../src/replication/replica/replica.ts';
import { PassingLink } from '../controls/links.ts';

/** The fraction of steps that stall during faults, and for how long at most. */
export interface Stalls {
  readonly share: number;
  readonly maxMs: number;
}

/** Waits at one step. A script can hold it like a message whose call is `stall after prepare`, for example. */
export type Stall = (step: 'after prepare' | 'before collect', key: string) => Promise<void>;

/** Stalls a gateway after it receives a promise and before it collects a row. */
export class StalledLink extends PassingLink {
  readonly #stall: Stall;

  constructor(inner: Replica, stall: Stall) {
    super(inner);
    this.#stall = stall;
  }

  override async prepare(
    ref: CellRef,
    ballot: number,
    options: CallOptions,
  ): Promise<PrepareResult> {
    const result = await super.prepare(ref, ballot, options);
    if (ref.tenant === 't') await this.#stall('after prepare', ref.key);
    return result;
  }

  override async collect(
    ref: CellRef,
    expected: bigint,
    options: CollectOptions,
  ): Promise<boolean> {
    if (ref.tenant === 't') await this.#stall('before collect', ref.key);
    return super.collect(ref, expected, options);
  }
}
