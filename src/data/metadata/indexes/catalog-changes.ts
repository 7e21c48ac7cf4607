import { badInput } from '../../../base/errors.ts';
import {
  indexLimits,
  toIndexInput,
  type Decoding,
  type IndexDefinition,
} from '../../../replication/indexing/definition.ts';
import { namesIn } from '../../../base/json/pointer.ts';
import { declaredTypeAt } from '../../models/declared-members.ts';
import type { KeyspaceSettings } from '../keyspaces/keyspace.ts';
import { policies } from '../policies.ts';
import type { Rule } from '../../rules/rule.ts';
import { isSpare, type Index, type IndexFailure } from './index-record.ts';
import { usersCanWriteList } from './user-lists.ts';

/** The indexes of a keyspace, as its directory record stores them. */
export interface CatalogRecord {
  readonly version: number;
  readonly indexes: readonly Index[];
}

export type IndexInput = Omit<IndexDefinition, 'id'>;

/** Throws BAD_USER_INPUT if the name is taken or the keyspace is at its limit. */
export function checkCanAdd(keyspace: string, indexes: readonly Index[], input: IndexInput): void {
  const { name } = input;
  const existing = indexes.find((index) => index.name === name);
  if (existing) {
    const detail = describeExisting(existing, input);
    const message = `Index "${name}" already exists in keyspace "${keyspace}" ${detail}`;
    throw badInput(message, 'name', { value: name });
  }
  const limit = indexLimits.perKeyspace;
  if (indexes.length < limit) return;
  const message = `Cannot create index "${name}": keyspace "${keyspace}" already has ${indexes.length} indexes (limit ${limit}). Drop one first.`;
  throw badInput(message, 'name', { limit, value: indexes.length + 1 });
}

/** Like `checkCanAdd`. The indexes that a push holds only while it replaces others do not count toward the limit. */
export function checkPushCanAdd(
  keyspace: string,
  indexes: readonly Index[],
  input: IndexInput,
): void {
  const counted = indexes.filter(
    (index) => index.name === input.name || ![index, input].some(isSpare),
  );
  checkCanAdd(keyspace, counted, input);
}

function describeExisting(existing: Index, input: IndexInput): string {
  const fields = JSON.stringify(existing.fields);
  const advice = 'Drop it first, or choose another name.';
  if (existing.failure) return `and its build has failed. ${advice}`;
  if (fields !== JSON.stringify(input.fields)) return `with different fields: ${fields}. ${advice}`;
  if ((existing.unique === true) === (input.unique === true)) return 'with the same fields.';
  return `and is ${existing.unique ? 'unique' : 'not unique'}. ${advice}`;
}

/** `rules` are those under which the stored keys were written. Without them, the build accepts lists of any length. */
export function withIndex(
  catalog: CatalogRecord,
  input: IndexInput,
  nowMs: number,
  rules?: readonly Rule[],
): CatalogRecord {
  const version = versionAfter(catalog.version, nowMs);
  const index = { id: version.toString(36), ...toIndexInput(input), isReady: false };
  const checks = usersCanWriteList(input, rules) && ({ checksLists: true } as const);
  return { version, indexes: [...catalog.indexes, { ...index, ...checks }] };
}

/** Returns undefined if there is no such index. */
export function withoutIndex(
  catalog: CatalogRecord,
  name: string,
  nowMs: number,
): CatalogRecord | undefined {
  const indexes = catalog.indexes.filter((index) => index.name !== name);
  if (indexes.length === catalog.indexes.length) return undefined;
  return { version: versionAfter(catalog.version, nowMs), indexes };
}

/** Renames the indexes that have these IDs. Readers notice by the version that a name has passed to another index. */
export function withNames(
  catalog: CatalogRecord,
  names: ReadonlyMap<string, string>,
  nowMs: number,
): CatalogRecord {
  if (catalog.indexes.every(({ id, name }) => (names.get(id) ?? name) === name)) return catalog;
  return {
    version: versionAfter(catalog.version, nowMs),
    indexes: catalog.indexes.map((index) => ({
      ...index,
      name: names.get(index.id) ?? index.name,
    })),
  };
}

/**
 * Gives the model's own indexes their `decodings`, and removes those of any other. It also sets `listsExpiring` if
 * keys can have siblings. An index stays ready, because the backfill of the new version changes only the terms of
 * unusual values. Returns undefined if nothing changes.
 *
 * Call it only once older gateways are locked out, because they would compute other terms.
 */
export function withDecodings(
  catalog: CatalogRecord,
  settings: Pick<KeyspaceSettings, 'model' | 'modelIndexes' | 'conflicts' | 'replication'>,
  nowMs: number,
): CatalogRecord | undefined {
  const { model, modelIndexes = [] } = settings;
  const listsExpiring = canExpireInPart(settings) || undefined;
  const decodingOf = (path: string): Decoding => {
    const type = model && declaredTypeAt(model, namesIn(path));
    return type?.kind === 'scalar' && type.name === 'DateTime' ? 'time' : 'scalar';
  };
  const indexes = catalog.indexes.map((index) => {
    const decodings = modelIndexes.includes(index.name) ? index.fields.map(decodingOf) : undefined;
    if (decodings?.join() === index.decodings?.join() && listsExpiring === index.listsExpiring)
      return index;
    // An ID is the time of creation. Some replicas may have built an index that is not ready yet.
    const hasEntries = index.isReady || parseInt(index.id, 36) < Math.floor(nowMs);
    return {
      ...index,
      decodings,
      listsExpiring,
      ...(hasEntries && ({ isConverting: true } as const)),
    };
  });
  if (indexes.every((index, at) => index === catalog.indexes[at])) return undefined;
  return { version: versionAfter(catalog.version, nowMs), indexes };
}

/** A merged document expires as a whole, and the other kinds of keyspace keep one version. */
export function canExpireInPart({
  conflicts,
  replication,
}: Pick<KeyspaceSettings, 'conflicts' | 'replication'>): boolean {
  const { mintsDots, merges } = policies[conflicts];
  return mintsDots && !merges && replication !== 'LEADER';
}

/** Records that every member has built `builtVersion`. Returns undefined if nothing changes. */
export function withConverted(
  { version, indexes }: CatalogRecord,
  builtVersion: number,
): CatalogRecord | undefined {
  if (version !== builtVersion || !indexes.some(({ isConverting }) => isConverting))
    return undefined;
  return { version, indexes: indexes.map(({ isConverting: _, ...index }) => index) };
}

/** Keeps the version, because terms do not depend on readiness. Returns undefined if nothing changes. */
export function withReady(
  { version, indexes }: CatalogRecord,
  ids: readonly string[],
): CatalogRecord | undefined {
  const isNewlyReady = ({ id, isReady }: Index): boolean => !isReady && ids.includes(id);
  if (!indexes.some(isNewlyReady)) return undefined;
  return {
    version,
    indexes: indexes.map((index) => (isNewlyReady(index) ? { ...index, isReady: true } : index)),
  };
}

/** Records the result of a build that checks the keys. Returns undefined if that build has ended or been restarted. */
export function withBuildResult(
  catalog: CatalogRecord,
  { id, rebuiltAt }: Index,
  { failure, nowMs }: { readonly failure: IndexFailure | undefined; readonly nowMs: number },
): CatalogRecord | undefined {
  const built = catalog.indexes.find((index) => index.id === id && index.rebuiltAt === rebuiltAt);
  if (!built || built.isReady || built.failure) return undefined;
  if (!failure) return withReady(catalog, [id]);
  return {
    version: versionAfter(catalog.version, nowMs),
    indexes: catalog.indexes.map((index) => (index === built ? { ...index, failure } : index)),
  };
}

/** Restarts the builds of the unique indexes. They keep their claims. Returns undefined if there are none. */
export function withUniqueRebuilt(
  catalog: CatalogRecord,
  nowMs: number,
): CatalogRecord | undefined {
  if (!catalog.indexes.some(isEnforced)) return undefined;
  const version = versionAfter(catalog.version, nowMs);
  const restart = (index: Index): Index =>
    isEnforced(index) ? { ...index, isReady: false, rebuiltAt: version } : index;
  return { version, indexes: catalog.indexes.map(restart) };
}

/** Returns whether the index is unique and its build has not failed. */
export function isEnforced({ unique, failure }: Index): boolean {
  return unique === true && !failure;
}

/**
 * Moves the version past one that a replica holds. A replica is ahead only if the directory was rolled back, and it
 * would ignore the older catalog forever. Returns undefined if the replica is not ahead.
 */
export function withVersionAbove(
  catalog: CatalogRecord,
  replicaVersion: number,
  nowMs: number,
): CatalogRecord | undefined {
  if (catalog.version >= replicaVersion) return undefined;
  return { ...catalog, version: versionAfter(replicaVersion, nowMs) };
}

/** Versions follow the clock, so that a directory that was rolled back cannot reuse a version or an index ID. */
function versionAfter(previous: number, nowMs: number): number {
  return Math.max(previous + 1, Math.floor(nowMs));
}
