import type { Config } from '../../base/config/config.ts';
import type { Loop } from '../../base/runtime/loop.ts';
import { MarkLog } from '../../data/cuts/mark-log.ts';
import { Marker } from '../../data/cuts/marker.ts';
import type { EntryLog } from '../../data/metadata/system/system-log.ts';
import type { AssembledStore } from './store.ts';

/** A gateway pauses writes once per mark. */
const cutOptions = { attempts: 1 };

/** Starts the periodic marks. Returns undefined if they are off. */
export function startMarks(
  { deps: coordinator, cluster }: AssembledStore,
  entries: EntryLog,
  { markEverySeconds, changeLogHours }: Pick<Config, 'markEverySeconds' | 'changeLogHours'>,
): { readonly marker: Marker; readonly loop: Loop } | undefined {
  if (markEverySeconds === 0) return undefined;
  const marks = new MarkLog(entries, changeLogHours);
  const marker = new Marker({ coordinator, cluster, marks, cutOptions });
  return { marker, loop: marker.start(markEverySeconds * 1_000) };
}
