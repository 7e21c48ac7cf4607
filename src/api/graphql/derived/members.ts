/** Parses the members of `extensions.quorate` that concern a whole operation. */
import { isMembers } from '../../../data/models/validation/misfit.ts';
import { invalidMember } from './invalid-member.ts';

/** These cost more than stored fields, so a whole record has them only on request. */
export const optionalMeta: readonly string[] = ['context', 'updatedAt', 'expiresAt', 'conflicts'];

export type MetaByType = ReadonlyMap<string, readonly string[]>;

export function parseMeta(value: unknown): MetaByType {
  if (!isMembers(value) || !Object.values(value).every(Array.isArray))
    throw invalidMember('meta', 'an object with a list of fields for each type');
  const known = (names: unknown) =>
    optionalMeta.filter((name) => (names as unknown[]).includes(name));
  return new Map(Object.entries(value).map(([type, names]) => [type, known(names)]));
}

/** Returns which description of the models the client has. */
export function parseCatalog(value: unknown): { version: number; digest: string } {
  const { version, digest = '' } = isMembers(value) ? value : {};
  if (typeof version === 'number' && typeof digest === 'string') return { version, digest };
  throw invalidMember(
    'catalog',
    'an object with a number "version" and an optional string "digest"',
  );
}

export function parseResume(value: unknown): { after: string | undefined } {
  const after = isMembers(value) && (value['after'] ?? undefined);
  if (after === undefined || typeof after === 'string') return { after };
  throw invalidMember('resume', 'an object with an optional cursor "after"');
}

/** Parses a member that has a list of keys or IDs for each keyspace. */
export function parseIdLists(member: string, value: unknown): [keyspace: string, ids: string[]][] {
  const isList = (ids: unknown) => Array.isArray(ids) && ids.every((id) => typeof id === 'string');
  if (isMembers(value) && Object.values(value).every(isList))
    return Object.entries(value as Record<string, string[]>);
  throw invalidMember(member, 'an object with a list of IDs for each keyspace');
}

export function parseUnused(value: unknown): ReadonlyMap<string, ReadonlySet<string>> {
  return new Map(parseIdLists('unused', value).map(([keyspace, ids]) => [keyspace, new Set(ids)]));
}
