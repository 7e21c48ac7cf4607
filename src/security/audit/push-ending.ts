import { hash } from 'node:crypto';
import type { PushEnding } from '../../data/schemas/pushes/push-api.ts';
import { unpackSchema } from '../../data/schemas/pushes/schema-records.ts';
import type { UnfinishedPush } from '../../data/schemas/pushes/unfinished-pushes.ts';
import { roles } from '../tenancy/principal.ts';
import type { AuditLog } from './audit-log.ts';

/** Records, in its author's name, how a push ended after its request had. */
export function recordPushEnding(
  audit: Pick<AuditLog, 'recordAction'>,
  push: UnfinishedPush,
  { outcome, note }: PushEnding,
): Promise<void> {
  const { tenant, version, progress } = push;
  const role = roles.find((known) => known === progress.role) ?? 'ADMIN';
  const author = {
    tenant,
    role,
    ...(progress.actor !== undefined && { credential: progress.actor }),
  };
  const target = { sha256: hash('sha256', unpackSchema(push).sdl), version: String(version), note };
  return audit.recordAction(author, { action: 'Mutation.pushSchema', target, outcome });
}
