import { coversAll } from '../tenancy/keyspace-patterns.ts';
import type { Principal } from '../tenancy/principal.ts';
import type { AuditRecord } from './audit-record.ts';

/** Returns true if the principal can access every keyspace that the record names. */
export function canReadRecord(principal: Principal, { action, target }: AuditRecord): boolean {
  const names = [target['keyspace'], ...(target['keyspaces']?.split(',') ?? [])];
  // In keyspace mutations `name` is a keyspace; in others, such as `createTenant`, it is a tenant.
  if (/^Mutation\.\w+Keyspace$/.test(action)) names.push(target['name']);
  return coversAll(
    principal,
    names.filter((name) => name !== undefined),
  );
}
