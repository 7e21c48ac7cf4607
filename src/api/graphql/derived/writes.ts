/** The member `writes` makes a mutation safe to queue and repeat. It only fills in what the document leaves out. */
import { hash } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { isMembers, type Members } from '../../../data/models/validation/misfit.ts';
import { invalidMember } from './invalid-member.ts';

const names = ['idempotencyKey', 'expectedId', 'id', 'idSeed'] as const;

type Name = (typeof names)[number];

/** The lists of a batch, with a test of their items. */
const lists = new Map([
  ['expectedIds', (item: unknown) => item === null || typeof item === 'string'],
  ['only', (item: unknown) => Number.isInteger(item) && Number(item) >= 0],
]);

interface Additions extends Readonly<Partial<Record<Name, string>>> {
  readonly expectedIds?: readonly (string | null)[];
  readonly only?: readonly number[];
}

/** By the response key of a root field, or `@transaction`. */
export type Writes = ReadonlyMap<string, Additions>;

export function parseWrites(value: unknown): Writes {
  const isValid = (one: unknown): one is Additions =>
    isMembers(one) &&
    Object.entries(one).every(([name, member]) => {
      const isItem = lists.get(name);
      if (isItem) return Array.isArray(member) && member.every(isItem);
      return names.includes(name as never) && typeof member === 'string';
    });
  if (!isMembers(value) || !Object.values(value).every(isValid))
    throw invalidMember(
      'writes',
      `an object with some of the strings ${names.join(', ')} and the lists expectedIds and only for each field`,
    );
  const writes = new Map(Object.entries(value as Record<string, Additions>));
  for (const [key, { id, idSeed = '' }] of writes)
    if (id !== undefined && !isSeeded(id, idSeed))
      throw invalidMember(
        `writes.${key.slice(0, 80)}.id`,
        'a UUID that ends with the hash of "idSeed"',
      );
  return writes;
}

/** Returns the IDs that the caller has made up, as their seeds prove. */
export function parseSeeds(value: unknown): ReadonlySet<string> {
  if (!isMembers(value) || !Object.values(value).every((seed) => typeof seed === 'string'))
    throw invalidMember('seeds', 'an object with a string for each ID');
  return new Set(Object.keys(value).filter((id) => isSeeded(id, value[id] as string)));
}

const seededId = /^([\da-f]{8}-)?([\da-f]{8}-[\da-f]{4}-7[\da-f]{3}-[89ab])[\da-f]{3}-[\da-f]{12}$/;

/**
 * A document without `input.id` does not let its caller pick an ID, such as one that a rule looks up or that a deleted
 * record had. The last 60 bits must therefore come from a hash. Behind a partition's prefix, 48 of them are hashed again.
 */
function isSeeded(id: string, seed: string): boolean {
  const [, prefix, start] = seededId.exec(id) ?? [];
  if (start === undefined) return false;
  const digest = hash('sha256', seed);
  const uuid = `${start}${digest.slice(0, 3)}-${digest.slice(3, 15)}`;
  return id === (prefix ? prefix + uuid.slice(0, -12) + hash('sha256', uuid).slice(0, 12) : uuid);
}

interface Fillable {
  readonly input?: Members;
  readonly expectedIds?: Additions['expectedIds'] | undefined;
  readonly expectedId?: string | null;
  readonly idempotencyKey?: string | null;
}

/** Throws BAD_USER_INPUT if the extension contradicts an argument. */
export function withAdditions<Arguments extends Fillable>(
  args: Arguments,
  key: string,
  writes: Writes | undefined,
): Arguments {
  const added = writes?.get(key);
  if (!added) return args;
  const fill = (name: keyof Additions, given: unknown): unknown => {
    const value = given ?? added[name] ?? null;
    if (isDeepStrictEqual(value, added[name] ?? value)) return value;
    throw invalidMember(
      `writes.${key}.${name}`,
      'left out, because the document gives another value',
    );
  };
  const id = fill('id', args.input?.['id']);
  return {
    ...args,
    expectedIds: fill('expectedIds', args.expectedIds),
    only: added.only,
    idempotencyKey: fill('idempotencyKey', args.idempotencyKey),
    expectedId: fill('expectedId', args.expectedId),
    // A document can share the variable of a `@generated` ID with the fields that refer to the record.
    ...(args.input &&
      id !== null && { input: { ...args.input, id: id === added.expectedId ? undefined : id } }),
  };
}
