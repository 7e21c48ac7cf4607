import {
  defaultIndexBuildSettings,
  IndexBuilder,
  type IndexBuildSettings,
} from '../../data/service/indexes/index-builder.ts';
import { IndexManager, type IndexManagerDeps } from '../../data/service/indexes/index-manager.ts';
import { PageScheduler } from '../../data/service/indexes/page-scheduler.ts';
import { RecentRows } from '../../data/service/indexes/recent-rows.ts';
import type { JobRunner } from '../../data/service/jobs/job-runner.ts';
import { ClaimBuilder } from '../../data/service/unique/claim-builder.ts';
import { ClaimCleaner } from '../../data/service/unique/claim-cleaner.ts';
import { Claims } from '../../data/service/unique/claims.ts';
import { MoveThrottle } from '../../data/topology/move-throttle.ts';

/** Creates the index API and starts the builder. */
export function assembleIndexes(
  deps: Omit<IndexManagerDeps, 'builder' | 'settings' | 'claimBuilder' | 'claimCleaner' | 'claims'>,
  jobs: JobRunner,
  overrides: Partial<IndexBuildSettings>,
): {
  readonly indexes: IndexManager;
  readonly indexBuilder: IndexBuilder;
  readonly claims: Claims;
} {
  const { clock, metrics } = deps.coordinator;
  const settings = { ...defaultIndexBuildSettings, ...overrides };
  const scheduler = new PageScheduler({
    clock,
    memberCount: () => deps.cluster.members.length,
    requestUs: () => metrics.levels.totalUs,
    hasActivePeer: () => deps.coordinator.duty.hasActivePeer,
    createThrottle: (replica) =>
      new MoveThrottle({ clock, share: settings.share, members: () => [replica] }),
  });
  const claims = new Claims(deps);
  const claimBuilder = new ClaimBuilder({ ...deps, claims, settings });
  const claimCleaner = new ClaimCleaner({ ...deps, claims });
  deps.directory.onUniqueDropped = claimCleaner.wake;
  const shared = { ...deps, settings, claims, claimBuilder, claimCleaner };
  const builder = new IndexBuilder({ ...shared, scheduler, recentRows: new RecentRows() });
  builder.start(jobs);
  return { indexes: new IndexManager({ ...shared, builder }), indexBuilder: builder, claims };
}
