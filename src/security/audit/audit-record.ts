import { z } from 'zod';
import { roles, tenantNameOf, type Principal, type Role } from '../tenancy/principal.ts';

const storedSchema = z.object({
  /** First occurrence, in Unix milliseconds. */
  atMs: z.number(),
  /** Last occurrence, in Unix milliseconds. */
  lastMs: z.number(),
  count: z.int().min(1),
  /** The caller's tenant name; empty if the caller was not authenticated. */
  tenant: z.string(),
  /** Non-secret identifier of the credential. */
  actor: z.string(),
  role: z.enum(roles).optional(),
  /** Stands for the role USER, because older gateways fail to read a record with an unknown `role`. */
  isUser: z.boolean().optional(),
  /** The attempted action, such as `Mutation.createKeyspace`. */
  action: z.string(),
  /** Names and ids of the affected objects. Never contains stored values or secrets. */
  target: z.record(z.string(), z.string()),
  /** `OK`, an error code, or `STARTED` if the action is still running or its gateway died. */
  outcome: z.string(),
});

/** A stored audit record, covering `count` identical events. */
export type AuditRecord = Omit<z.output<typeof storedSchema>, 'role' | 'isUser'> & {
  role?: Role | undefined;
};

export type AuditEvent = Pick<AuditRecord, 'action' | 'target' | 'outcome'>;

const maxTextLength = 100;
const maxTargetEntries = 20;
/** Limits for the target entries that need more than `maxTextLength`. Only administrators can set the two lists. */
const maxLengths: ReadonlyMap<string, number> = new Map([
  ['sub', 255],
  ['rules', 4_000],
  ['identityProviders', 4_000],
]);

export function actorOf(principal: Principal): {
  tenant: string;
  actor: string;
  role: Role;
} {
  const { tenant, credential, role } = principal;
  return { tenant: tenantNameOf(tenant), actor: credential ?? 'unnamed', role };
}

/** Returns the target entries that identify a signed-in user. There are none for a visitor or another role. */
export function userTargetOf({ claims }: Principal): Record<string, string> {
  const { sub, iss } = claims ?? {};
  if (typeof sub !== 'string') return {};
  return typeof iss === 'string' ? { sub, issuer: iss } : { sub };
}

/** Creates the record of one event, truncating client-controlled text. */
export function toAuditRecord(
  identity: { tenant: string; actor: string; role?: Role | undefined },
  { action, target, outcome }: AuditEvent,
  atMs: number,
): AuditRecord {
  const entries = Object.entries(target).slice(0, maxTargetEntries);
  const truncated = entries.map(([name, value]) => [
    name.slice(0, maxTextLength),
    truncate(value, maxLengths.get(name) ?? maxTextLength),
  ]);
  return {
    atMs,
    lastMs: atMs,
    count: 1,
    ...identity,
    actor: identity.actor.slice(0, maxTextLength),
    action: action.slice(0, maxTextLength),
    target: Object.fromEntries(truncated) as Record<string, string>,
    outcome,
  };
}

function truncate(text: string, maxLength: number): string {
  return text.length > maxLength ? `${text.slice(0, maxLength - 1).toWellFormed()}…` : text;
}

/** Returns a key that is equal for records that can be merged. */
export function dedupeKeyOf({ tenant, actor, action, target, outcome }: AuditRecord): string {
  return JSON.stringify([tenant, actor, action, target, outcome]);
}

export function encodeRecord(record: AuditRecord): string {
  return JSON.stringify(
    record.role === 'USER' ? { ...record, role: undefined, isUser: true } : record,
  );
}

export function decodeRecord(text: string): AuditRecord {
  const { isUser, ...record } = storedSchema.parse(JSON.parse(text));
  return isUser ? { ...record, role: 'USER' } : record;
}
