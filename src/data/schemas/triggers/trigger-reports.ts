import { plural } from '../../../base/runtime/plural.ts';
import type { TriggerBacklog } from '../../metadata/cluster/cluster-health.ts';
import type { JobStatus } from '../../service/jobs/job.ts';
import { tenantOf } from '../follower/log-follower.ts';
import { sizeOf, type Head, type TriggerRecords } from './trigger-records.ts';

/** Describes a tenant's stored backlogs as jobs. A gateway without triggers reports them too. */
export async function reportTriggers(
  records: TriggerRecords,
  tenant: string,
): Promise<readonly JobStatus[]> {
  return (await records.listCurrentHeads(`${tenant}/`)).map(([key, head]) => {
    const keyspace = key.slice(tenant.length + 1);
    const { waiting, isExact } = sizeOf(head);
    return {
      id: `trigger/${keyspace}`,
      keyspaces: [keyspace],
      description: `Run the trigger of ${head.trigger}`,
      processed: head.processed,
      backlog: waiting,
      isBacklogExact: isExact,
      ...obstaclesOf(head),
    };
  });
}

/** Lists the backlogs of all tenants, first those with failures, and otherwise the longest first. */
export async function listTriggerBacklogs(
  records: TriggerRecords,
): Promise<readonly TriggerBacklog[]> {
  const backlogs = (await records.listCurrentHeads()).map(([key, head]) => ({
    ...{ tenant: tenantOf(key), trigger: head.trigger, ...sizeOf(head) },
    obstacle: obstaclesOf(head).operatorObstacle,
  }));
  return backlogs.sort((a, b) => b.failing - a.failing || b.waiting - a.waiting);
}

function obstaclesOf(head: Head): Pick<JobStatus, 'obstacle' | 'operatorObstacle'> {
  const { failing, isExact } = sizeOf(head);
  if (failing === 0 || !head.lastError) return {};
  const start = `It fails for ${isExact ? '' : 'up to '}${plural(failing, 'record')}. The last error:`;
  const { summary, detail } = head.lastError;
  return { obstacle: `${start} ${summary}`, operatorObstacle: `${start} ${detail}` };
}
