import type { Config } from '../../base/config/config.ts';
import type { Loop } from '../../base/runtime/loop.ts';
import { MarkLog } from '../../data/cuts/mark-log.ts';
import { MarkWatch } from '../../data/cuts/mark-watch.ts';
import { Marker } from '../../data/cuts/marker.ts';
import type { EntryLog } from '../../data/metadata/system/system-log.ts';
import type { AssembledStore } from './store.ts';

/** A gateway pauses writes once per mark. */
const cutOptions = { attempts: 1 };

/** Starts the periodic marks, and reports their age. Returns undefined if they are off. */
export function startMarks(
  { deps: coordinator, cluster, store }: AssembledStore,
  entries: EntryLog,
  { markEverySeconds, changeLogHours }: Pick<Config, 'markEverySeconds' | 'changeLogHours'>,
): { readonly marker: Marker; readonly loop: Loop } | undefined {
  if (markEverySeconds === 0) return undefined;
  const marks = new MarkLog(entries, changeLogHours);
  const marker = new Marker({ coordinator, cluster, marks, cutOptions });
  const everyMs = markEverySeconds * 1_000;
  const watch = new MarkWatch({ ...coordinator, marks, everyMs });
  store.health.markWatch = watch;
  const loops = [marker.start(everyMs), watch.start()];
  return { marker, loop: { stop: () => loops.forEach((loop) => loop.stop()) } };
}
