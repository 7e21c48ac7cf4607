import type { Records } from '../consistency/keyspaces/system-records.ts';
import type { Clock } from '../runtime/clock.ts';
import type { Log } from '../runtime/log.ts';
import { repeat, type Loop } from '../runtime/loop.ts';
import type { Mover } from './mover.ts';
import type { TopologyRecord } from './record.ts';
import type { TopologyKeeper } from './topology-keeper.ts';
import { progressKey, type ProgressRecord } from './topology-notes.ts';

export interface MoveProgressDeps {
  readonly clock: Clock;
  readonly log: Log;
  readonly records: Records<ProgressRecord>;
  /** Names this gateway to a person. */
  readonly gateway: string;
}

const tellEveryMs = 2_000;
const measuredKeys = 1_000;

/** Writes down every two seconds how far this gateway's mover is, for all gateways to show. */
export class MoveProgress {
  readonly #deps: MoveProgressDeps;

  constructor(deps: MoveProgressDeps) {
    this.#deps = deps;
  }

  /** Tells it from now on, while this gateway is the one that moves the data. */
  start(
    mover: Pick<Mover, 'leads' | 'keepLead' | 'waitsFor' | 'copied' | 'steps'>,
    keeper: Pick<TopologyKeeper, 'known'>,
  ): Loop {
    const { clock, log } = this.#deps;
    return repeat({ clock, log, name: 'move-progress', everyMs: tellEveryMs }, async () => {
      await mover.keepLead();
      const { known } = keeper;
      if (!known?.change || !mover.leads) return;
      await this.#tell(known, mover);
    });
  }

  async #tell(
    { epoch, change }: TopologyRecord,
    { waitsFor, copied, steps }: Pick<Mover, 'waitsFor' | 'copied' | 'steps'>,
  ): Promise<void> {
    const { clock, gateway, records } = this.#deps;
    const isCurrent = epoch === steps.epoch;
    // Little says nothing about the rest; and in the last stage nothing is copied.
    const isMeasured = change?.stage !== 'NEW' && copied.keys >= measuredKeys;
    const measured = (copied.keys * 60_000) / (clock.monotonicMs() - copied.sinceMs);
    const record = {
      ...{ epoch, gateway, waitsFor, atMs: clock.nowMs() },
      ...(isCurrent ? { done: steps.done, of: steps.of } : { done: 0, of: 0 }),
      copiedKeys: copied.keys,
      copiedBytes: copied.bytes,
    };
    await records.change(progressKey, (before) => {
      const keysPerMinute = isMeasured ? measured : before?.keysPerMinute;
      return { ...record, ...(keysPerMinute === undefined ? {} : { keysPerMinute }) };
    });
  }
}
