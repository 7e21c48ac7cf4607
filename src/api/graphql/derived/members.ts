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

export function parseUnused(value: unknown): ReadonlyMap<string, ReadonlySet<string>> {
  const invalid = () => invalidMember('unused', 'an object with a list of keys for each keyspace');
  if (!isMembers(value)) throw invalid();
  return new Map(
    Object.entries(value).map(([keyspace, keys]) => {
      if (!Array.isArray(keys) || !keys.every((key) => typeof key === 'string')) throw invalid();
      return [keyspace, new Set(keys)];
    }),
  );
}
