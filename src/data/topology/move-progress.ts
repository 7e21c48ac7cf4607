import type { Records } from '../metadata/system/system-records.ts';
import { moveStages } from '../../replication/placement/membership.ts';
import type { Clock } from '../../base/runtime/clock.ts';
import type { Log } from '../../base/runtime/log.ts';
import { repeat, type Loop } from '../../base/runtime/loop.ts';
import type { Mover } from './mover.ts';
import type { TopologyRecord } from './record.ts';
import type { TopologyManager } from './topology-manager.ts';
import { progressKey, type ProgressRecord } from './change-records.ts';

export interface MoveProgressDeps {
  readonly clock: Clock;
  readonly log: Log;
  readonly records: Records<ProgressRecord>;
  /** This gateway's name, as shown to operators. */
  readonly gateway: string;
}

const reportEveryMs = 2_000;
const minKeysForRate = 1_000;

/** Counts and `workedMs` are deltas since the previous report. */
export interface MoverReport extends Omit<ProgressRecord, 'workedMs' | 'keysPerMinute'> {
  readonly workedMs: number;
}

/** Returns `progress` if it belongs to the current change, which takes one epoch per stage. */
export function progressOf(
  { epoch, change }: TopologyRecord,
  progress: ProgressRecord | undefined,
): ProgressRecord | undefined {
  const firstEpoch = change ? epoch - moveStages.indexOf(change.stage) : Infinity;
  return progress && progress.epoch >= firstEpoch ? progress : undefined;
}

const noProgress = { epoch: 0, done: 0, of: 0, copiedKeys: 0, copiedBytes: 0, workedMs: 0 };

/** Adds a report to the stored progress, which never decreases when another gateway takes over. */
export function progressAfter(
  record: TopologyRecord,
  before: ProgressRecord | undefined,
  report: MoverReport,
): ProgressRecord {
  const current = progressOf(record, before) ?? noProgress;
  const copiedKeys = current.copiedKeys + report.copiedKeys;
  const workedMs = (current.workedMs ?? 0) + report.workedMs;
  const { done, of } =
    current.epoch === report.epoch && current.done > report.done ? current : report;
  // A small sample is not representative of the copy rate.
  const isMeasured = copiedKeys >= minKeysForRate && workedMs > 0 && !record.change?.isCancelled;
  const keysPerMinute = isMeasured ? (copiedKeys * 60_000) / workedMs : before?.keysPerMinute;
  return {
    ...{ ...report, done, of, copiedKeys, workedMs },
    copiedBytes: current.copiedBytes + report.copiedBytes,
    ...(keysPerMinute === undefined ? {} : { keysPerMinute }),
  };
}

type MoverStatus = Pick<Mover, 'isActive' | 'waitsFor' | 'copied' | 'steps'>;

/**
 * Stores the mover's progress every two seconds, so that any gateway can show it. It is a durable record rather than
 * gossip, because it must outlive the gateway that wrote it.
 */
export class MoveProgress {
  readonly #deps: MoveProgressDeps;
  /** The mover's counters at the last report. */
  #reported = { keys: 0, bytes: 0 };

  constructor(deps: MoveProgressDeps) {
    this.#deps = deps;
  }

  start(mover: MoverStatus, manager: Pick<TopologyManager, 'current'>): Loop {
    const { clock, log } = this.#deps;
    let lastRunMs = clock.monotonicMs();
    return repeat({ clock, log, name: 'move-progress', everyMs: reportEveryMs }, async () => {
      const sinceMs = clock.monotonicMs() - lastRunMs;
      lastRunMs += sinceMs;
      const { current } = manager;
      if (!current?.change) this.#reported = { ...mover.copied };
      else if (mover.isActive) await this.#report(current, mover, sinceMs);
    });
  }

  async #report(record: TopologyRecord, mover: MoverStatus, sinceMs: number): Promise<void> {
    const { clock, gateway, records } = this.#deps;
    const { epoch } = record;
    const { waitsFor, steps } = mover;
    const copied = { ...mover.copied };
    const report = {
      ...{ epoch, gateway, waitsFor, atMs: clock.nowMs() },
      ...(epoch === steps.epoch ? { done: steps.done, of: steps.of } : { done: 0, of: 0 }),
      copiedKeys: copied.keys - this.#reported.keys,
      copiedBytes: copied.bytes - this.#reported.bytes,
      workedMs: waitsFor === '' ? sinceMs : 0,
    };
    await records.change(progressKey, (before) => progressAfter(record, before, report));
    this.#reported = copied;
  }
}
