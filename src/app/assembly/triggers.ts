import type { Handlers } from '../../data/schemas/triggers/trigger-api.ts';
import {
  followTriggers,
  type RunningTriggers,
} from '../../data/schemas/triggers/trigger-follower.ts';
import { TriggerRecords } from '../../data/schemas/triggers/trigger-records.ts';
import {
  listTriggerBacklogs,
  reportTriggers,
} from '../../data/schemas/triggers/trigger-reports.ts';
import { createDeletionGuard } from '../../data/schemas/triggers/unseen-deletions.ts';
import { SessionManager } from '../../data/service/sessions/session-manager.ts';
import type { CascadeOptions } from './cascades.ts';
import { openSchemas } from './schemas.ts';
import type { AssembledStore } from './store.ts';

/** Runs the handlers, if there are any. Every gateway reports the backlogs, and keeps the tombstones that they need. */
export function startTriggers(
  assembled: AssembledStore,
  handlers: Handlers,
  { sources, onWork = () => undefined }: CascadeOptions,
): RunningTriggers | undefined {
  const { deps: coordinator, cluster, directory, store, jobs, purgeGuard, signer } = assembled;
  const schemas = openSchemas(assembled);
  const records = new TriggerRecords(coordinator, cluster);
  jobs.addReports({ name: 'TRIGGER', report: (tenant) => reportTriggers(records, tenant) });
  store.health.listTriggers = () => listTriggerBacklogs(records);
  purgeGuard.isUnseen = createDeletionGuard({ clock: coordinator.clock, records, schemas });
  if (handlers.names.length === 0) return undefined;
  const sessions = new SessionManager({ coordinator, cluster, directory, signer });
  const deps = { coordinator, cluster, directory, store, schemas, records, sessions };
  return followTriggers({ ...deps, handlers, sources, onWork });
}
