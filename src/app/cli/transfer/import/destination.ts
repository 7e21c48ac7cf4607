import type { RawJson } from '../../../../base/json/raw.ts';
import type { Clock } from '../../../../base/runtime/clock.ts';
import { toLabeledShape } from '../../../../data/models/current-names.ts';
import type { Cascade, RecordShape, Reference } from '../../../../data/models/model.ts';
import { isProtected } from '../../../../data/models/protected-fields.ts';
import { levels, type LevelName } from '../../../../data/metadata/levels.ts';
import type { FieldDefault, IndexDefinition } from '../../../../replication/indexing/definition.ts';
import { newField } from '../../client/graphql-client.ts';
import type { DataClient } from '../../data/data-client.ts';
import {
  hasStrictContext,
  fetchWriteSettings,
  type WriteSettings,
} from '../../data/write-settings.ts';
import { summaryFields, type IndexData } from '../../indexes/index-client.ts';
import { fetchModel, hasPrivateFields, suggestModel, type ListedModel } from '../model-shape.ts';
import type { ReadTarget } from '../stored-keys.ts';
import { retryTransient } from '../transient-errors.ts';

/**
 * The strategy that protects a concurrent write that the import has not read.
 *
 * - `put`: a put with the read's context keeps the other write, or fails with CONFLICT.
 * - `compare-and-set`: a LINEARIZABLE put would replace it, so the write is conditional.
 * - `last-write-wins`: LWW has no conditional write, so the key is read again before each retry.
 */
export type WriteMode = 'put' | 'compare-and-set' | 'last-write-wins';

export interface Destination extends ReadTarget {
  readonly mode: WriteMode;
  /** Whether values are documents, which the keyspace stores in canonical form. */
  readonly merges: boolean;
  /** Set if the keyspace stores a model. */
  readonly shape: RecordShape | undefined;
  /** Whether the model has generated IDs, an author, a private field or `mustExist`, and the credential is a USER's token. */
  readonly isUser: boolean;
  readonly hasDefaultTtl: boolean;
  readonly maxValueBytes: number;
  readonly singleVersionReason: string | undefined;
  /** Whether the write level is satisfied without a majority. */
  readonly needsOneReplica: boolean;
  /** The level of ranges and index queries, which is at least QUORUM. They do not support LINEARIZABLE. */
  readonly listLevel: LevelName;
  readonly allowsTransactions: boolean;
  readonly uniqueIndexes: readonly UniqueIndex[];
  readonly links: readonly ParentLink[];
}

export type UniqueIndex = IndexDefinition & Pick<IndexData, 'state'>;

/** A `@belongsTo`, by the stored name of its field. */
export interface ParentLink extends Reference {
  readonly action: Cascade['action'] | undefined;
  readonly mustExist: boolean;
  readonly isRequired: boolean;
}

interface Constraints {
  readonly minimumReadLevel: LevelName;
  readonly minimumWriteLevel: LevelName;
  readonly indexes?: readonly (Omit<IndexData, 'defaults'> & {
    readonly defaults?: readonly (Omit<FieldDefault, 'value'> & { readonly value: RawJson })[];
  })[];
}

/** Returns a function that resolves each name once, and retries transient errors. */
export function cacheDestinations(
  clock: Clock,
  resolve: (name: string) => Promise<Destination>,
): (name: string) => Promise<Destination> {
  const destinations = new Map<string, Promise<Destination>>();
  return (name) => {
    const destination = destinations.get(name) ?? retryTransient(clock, () => resolve(name));
    destinations.set(name, destination);
    return destination;
  };
}

export async function resolveDestination(client: DataClient, name: string): Promise<Destination> {
  const model = await fetchModel(client, name);
  const shape = model && toLabeledShape(model.shape);
  const keyspace = shape?.name ?? name;
  const settings = await fetchWriteSettings(client, keyspace, () => suggestModel(client, name));
  const { merges, hasDefaultTtl, singleVersionReason, level, maxValueBytes } = settings;
  const isLinearizable = level === 'LINEARIZABLE';
  const isStrict = isLinearizable && (await hasStrictContext(client, keyspace));
  const isRaised = shape !== undefined && isProtected(shape);
  const raisedReason = `a put to model ${keyspace} replaces all other versions`;
  return {
    client,
    keyspace,
    mode: chooseWriteMode(settings, isStrict),
    merges,
    shape,
    isUser: dependsOnRole(shape) && (await fetchRole(client)) === 'USER',
    hasDefaultTtl,
    maxValueBytes,
    singleVersionReason: singleVersionReason ?? (isRaised && !merges ? raisedReason : undefined),
    // A stale read would make a conditional write fail although no other client is writing.
    readLevel: isLinearizable ? level : undefined,
    needsOneReplica: levels[level].writeNeed(3) === 1,
    links: linksOf(model),
    ...(await fetchConstraints(client, keyspace)),
  };
}

function dependsOnRole(shape: RecordShape | undefined): boolean {
  return (
    !!shape &&
    (!!shape.references ||
      !!shape.isGenerated ||
      shape.fields.some(({ setTo }) => setTo === 'createdBy') ||
      hasPrivateFields(shape))
  );
}

function linksOf(model: ListedModel | undefined): readonly ParentLink[] {
  if (!model) return [];
  const { fields, cascades = [], references = [] } = model.shape;
  return model.relations.flatMap((relation) => {
    if (relation.kind !== 'belongsTo' || relation.aliasOf !== undefined) return [];
    const field = fields.find(({ name }) => name === relation.field)?.storedAs ?? relation.field;
    const isSame = (other: Reference): boolean =>
      other.field === field && other.parent === relation.model;
    return {
      field,
      parent: relation.model,
      action: cascades.find(isSame)?.action,
      mustExist: references.some(isSame),
      isRequired: relation.isRequired === true,
    };
  });
}

async function fetchConstraints(
  client: DataClient,
  name: string,
): Promise<Pick<Destination, 'listLevel' | 'allowsTransactions' | 'uniqueIndexes'>> {
  const { keyspace } = await client.request<{ keyspace: Constraints }>(
    `query ($name: String!) { keyspace(name: $name) { minimumReadLevel minimumWriteLevel ${newField('indexes', summaryFields)} } }`,
    { name },
  );
  const unique = (keyspace.indexes ?? []).filter(
    (index) => index.unique && index.state !== 'FAILED',
  );
  return {
    listLevel: atLeastQuorum(keyspace.minimumReadLevel),
    allowsTransactions: keyspace.minimumWriteLevel === 'LINEARIZABLE',
    uniqueIndexes: unique.map((index) => ({
      ...index,
      id: index.name,
      defaults: index.defaults?.map((one) => ({ ...one, value: one.value.text })),
    })),
  };
}

export function atLeastQuorum(minimum: LevelName): LevelName {
  return levels[minimum].strength > levels.QUORUM.strength ? minimum : 'QUORUM';
}

export async function fetchRole(client: DataClient): Promise<string> {
  const { caller } = await client.request<{ caller: { role: string } }>('{ caller { role } }', {});
  return caller.role;
}

function chooseWriteMode(
  { isLastWriteWins, merges, level }: WriteSettings,
  isStrict: boolean,
): WriteMode {
  if (isLastWriteWins) return 'last-write-wins';
  // With `strictContext`, a put to a document still replaces a member that both writers have set.
  return level === 'LINEARIZABLE' && (merges || !isStrict) ? 'compare-and-set' : 'put';
}
