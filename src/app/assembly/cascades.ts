import type { ChangeSource } from '../../replication/replica/change-source.ts';
import type { Loop } from '../../base/runtime/loop.ts';
import { createCascadeFollower } from '../../data/schemas/cascades/cascade-follower.ts';
import { CascadeJobs } from '../../data/schemas/cascades/cascade-jobs.ts';
import { CascadeRecords } from '../../data/schemas/cascades/cascade-records.ts';
import type { AssembledStore } from './store.ts';

export interface CascadeOptions {
  readonly sources: () => readonly ChangeSource[];
  /** Called when there is work, so that an idle gateway resumes the normal intervals of its loops. */
  readonly onWork?: () => void;
}

/** Starts the background work of `@belongsTo(onDelete:)`. */
export function startCascades(
  assembled: AssembledStore,
  { sources, onWork }: CascadeOptions,
): Loop {
  const { deps: coordinator, cluster, directory, store, jobs, purgeGuard } = assembled;
  const records = new CascadeRecords(coordinator, cluster);
  const deps = { coordinator, cluster, directory, store, records };
  const kind = new CascadeJobs({ ...deps, isLeading: (): boolean => follower.isLeading });
  const wake = (): void => {
    kind.wake();
    onWork?.();
  };
  const follower = createCascadeFollower({ ...deps, sources, onWork: wake });
  purgeGuard.onUnfinished = (link, parent) => records.add(link, { deleted: [parent] });
  store.health.listStuckJobs = () => kind.listStuck();
  const loops = [follower.start(), jobs.start(kind)];
  return { stop: () => loops.forEach((loop) => loop.stop()) };
}
