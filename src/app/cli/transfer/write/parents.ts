/** Finds the records whose parent is missing or deleted. */
import { memberTexts } from '../../../../base/json/source.ts';
import { objectText } from '../../../../base/json/tree.ts';
import { isValidKey } from '../../../../data/metadata/keyspaces/key-checks.ts';
import { currentName } from '../../../../data/models/current-names.ts';
import type { RecordShape, Reference } from '../../../../data/models/model.ts';
import { referencedIds } from '../../../../data/models/references.ts';
import { RejectedError } from '../../client/graphql-client.ts';
import type { Destination, ParentLink } from '../import/destination.ts';
import { excerpt } from '../row.ts';
import { retryTransient } from '../transient-errors.ts';
import {
  idOf,
  type Change,
  type CheckContext,
  type KeyRef,
  type Need,
  type Needs,
} from './change.ts';
import { inBatches } from './spooled-list.ts';

const query = `query ($keyspace: String!, $keys: [String!]!, $consistency: ConsistencyLevel, $session: SessionToken) {
  getMany(keyspace: $keyspace, keys: $keys, consistency: $consistency, session: $session) {
    entries { key current { exists updatedAt } } } }`;

interface Response {
  readonly getMany: {
    readonly entries: readonly {
      readonly key: string;
      readonly current: { readonly exists: boolean; readonly updatedAt: string | null };
    }[];
  };
}

const keysPerRead = 500;

/**
 * Yields a need for each parent that a change lacks. A read shows only that a parent was written and no longer exists.
 * This includes one that has expired or was deleted before the relation had `onDelete`, although a cascade ignores those.
 */
export async function* parentNeeds(
  changes: Iterable<Change>,
  { keyspace, shape, isUser }: Destination,
  link: ParentLink,
  context: CheckContext,
): Needs {
  const { subject, isClearable } = describeField(shape, link);
  const references = Iterator.from(changes)
    .filter((change) => change.keyspace === keyspace)
    .flatMap((change) => {
      // `mustExist` accepts a reference that the record already has.
      const kept = new Set(parentsOf(shape, link, { versions: change.stored }).map(idOf));
      const clearable = isClearable && change.versions.length === 1 ? link.field : undefined;
      return parentsOf(shape, link, change)
        .map((on) => ({ id: idOf(change), on, clearable, isKept: kept.has(idOf(on)) }))
        .filter(({ id, on }) => idOf(on) !== id);
    });
  if (!link.action && !link.mustExist && context.command !== 'seed') return;
  try {
    for (const batch of inBatches(references, keysPerRead)) {
      const written = await findWritten(
        batch.map(({ on }) => on),
        context,
      );
      for (const { id, on, clearable, isKept } of batch) {
        const exists = written.get(idOf(on));
        const need =
          !exists &&
          toNeed(
            { on, subject, clearable },
            { ...link, mustExist: link.mustExist && !isKept },
            { isDeleted: exists === false, isUser },
            context,
          );
        if (need) yield [id, need];
      }
    }
  } catch (error) {
    if (!(error instanceof RejectedError) || error.code !== 'FORBIDDEN') throw error;
    if (context.allowsOrphans) return;
    throw new Error(
      `Cannot check the parents in ${link.parent}: ${error.message}\nUse a credential that can read them, or pass --allow-orphans. Nothing was written.`,
      { cause: error },
    );
  }
}

function describeField(shape: RecordShape | undefined, link: Reference) {
  const field = shape?.fields.find(({ name }) => name === link.field);
  if (!field) return { subject: link.field, isClearable: false };
  return { subject: currentName(field), isClearable: !field.isRequired && !field.isImmutable };
}

function toNeed(
  { clearable, ...need }: Pick<Need, 'on' | 'subject' | 'clearable'>,
  { action, mustExist, isRequired }: ParentLink,
  { isDeleted, isUser }: { isDeleted: boolean; isUser: boolean },
  { command, allowsOrphans }: CheckContext,
): Need | undefined {
  const { on, subject } = need;
  const finding =
    command === 'revert'
      ? `Its parent ${idOf(on)} ${isDeleted ? 'is deleted' : 'does not exist'}`
      : `field "${subject}" refers to ${on.keyspace} ${excerpt(on.key)}, which ${isDeleted ? 'was deleted' : 'does not exist'}`;
  const remedy = (condition: string): string =>
    `${remedies[command]}${command === 'seed' ? '' : `, or pass --allow-orphans if ${condition}`}.`;
  if (isDeleted && action) {
    const effect = action === 'CASCADE' ? 'delete this record' : 'clear the field';
    const problem = allowsOrphans
      ? `${finding}. Unless it has only expired, onDelete will ${effect}.`
      : `${finding}, so onDelete would ${effect}. ${remedy('it has only expired')}`;
    return { ...need, problem, isOptional: allowsOrphans, isAtRisk: true, clearable };
  }
  const problem = `${finding}. ${remedy('the record may lack it')}`;
  if (mustExist)
    return { ...need, problem, isOptional: allowsOrphans && !isUser, isDeferrable: !isUser };
  // Only a seed has all its models in one file, so that no parent can follow later.
  if (command !== 'seed') return undefined;
  return { ...need, problem, isOptional: !isRequired, isUnordered: true };
}

const remedies = {
  import: 'Import the parent first',
  seed: 'Add the parent, or correct the ID',
  revert: 'Revert the parent too',
} as const;

/** Returns the IDs of the keys that were ever written, and whether each still exists. */
export async function findWritten(
  refs: readonly KeyRef[],
  { command, destinationOf, clock }: Pick<CheckContext, 'command' | 'destinationOf' | 'clock'>,
): Promise<ReadonlyMap<string, boolean>> {
  const written = new Map<string, boolean>();
  // An ID that is not a valid key has no record, and would make the read fail.
  const valid = refs.filter(({ key }) => isValidKey(key));
  for (const [keyspace, group] of Map.groupBy(valid, (ref) => ref.keyspace)) {
    const { client, listLevel } = await destinationOf(keyspace);
    for (const keys of inBatches(new Set(group.map(({ key }) => key)), keysPerRead)) {
      const variables = {
        keyspace,
        keys,
        ...client.commonVariables(),
        ...(command === 'revert' && { consistency: listLevel }),
      };
      const { getMany } = await retryTransient(clock, () =>
        client.request<Response>(query, variables),
      );
      for (const { key, current } of getMany.entries)
        if (current.updatedAt) written.set(idOf({ keyspace, key }), current.exists);
    }
  }
  return written;
}

/** Returns a record with null in these fields. */
export function withoutReferences(json: string, fields: readonly string[]): string {
  const nulls = fields.map((field) => [field, 'null'] as const);
  return objectText(new Map([...memberTexts(json.trim()), ...nulls]));
}

/** Returns the records that one field of a record refers to. */
export function parentsOf(
  shape: RecordShape | undefined,
  { field, parent }: Reference,
  { versions }: Pick<Change, 'versions'>,
): readonly KeyRef[] {
  if (!shape) return [];
  return versions
    .flatMap(({ json }) => referencedIds(shape, field, json))
    .map((id) => ({ keyspace: parent, key: id }));
}
