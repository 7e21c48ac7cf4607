import { OperationTypeNode, type GraphQLResolveInfo } from 'graphql';
import { badInput, StoreError } from '../../../../base/errors.ts';
import { indexArguments } from '../../../../data/models/index-arguments.ts';
import type { Model, Relation } from '../../../../data/models/model.ts';
import type { LevelName } from '../../../../data/metadata/levels.ts';
import { maxBatchSize } from '../../../../data/service/request/validation.ts';
import { checkKey } from '../../../../data/metadata/keyspaces/key-checks.ts';
import { batched } from '../../execution/resolver-inputs.ts';
import { requestContextOf } from '../../extensions/host-context.ts';
import { authorizeKeyspace } from '../../../../security/tenancy/keyspace-patterns.ts';
import type { RequestContext } from '../../request-context.ts';
import {
  decodeAhead,
  toRecord,
  type ModelRecord,
  type RecordOrigin,
} from '../../../query-runner/record.ts';
import { pageArguments, requestParser, toConnection, type Models } from './connection.ts';
import { toConditions, type Arguments } from './index-conditions.ts';
import type { FieldResolvers } from './record-fields.ts';
import { relationLoadersOf } from './relation-loader.ts';
import { relationCall } from './relation-options.ts';
import type { Call } from '../../../../data/service/store.ts';

export interface RelatedRead {
  readonly context: RequestContext;
  readonly call: Call;
  /** False for the entities that a federation router asks for. */
  readonly isRelated: boolean;
  readonly recordsSession: boolean;
}

type BelongsTo = Extract<Relation, { kind: 'belongsTo' }>;

/** Resolves to the value or error of each parent, in order. */
type ReadRelation = (
  parents: readonly ModelRecord[],
  args: Arguments,
  read: RelatedRead,
  info: GraphQLResolveInfo,
) => Promise<readonly unknown[]>;

export function relationResolvers(
  model: Model,
  models: ReadonlyMap<string, Model>,
): FieldResolvers {
  const resolverOf = (relation: Relation) => {
    const { kind } = relation;
    const target = models.get(relation.model);
    if (!target) throw new Error(`the relation ${relation.name} has no model`);
    const read =
      kind === 'hasMany'
        ? hasMany(target, relation.index, models)
        : belongsTo(model, target, relation);
    return batched((parents: readonly ModelRecord[], args, host: RequestContext, info) => {
      const context = requestContextOf(host);
      authorizeKeyspace(context.principal, target.name);
      const level = (args['consistency'] ?? undefined) as LevelName | undefined;
      const field = { kind, target, level, context, info };
      const recordsSession = info.operation.operation !== OperationTypeNode.SUBSCRIPTION;
      const reading = splitByOrigin(parents).map(({ origin, records }) => {
        const call = relationCall(origin, field);
        return read(records, args, { context, call, isRelated: true, recordsSession }, info);
      });
      const [only, second] = reading;
      return only && !second ? only : Promise.all(reading).then((parts) => parts.flat());
    });
  };
  return Object.fromEntries(model.relations.map((one) => [one.name, resolverOf(one)]));
}

/** The parents of a batch come from one read, unless a `@hasMany` was read in parts. The loaders join those again. */
function splitByOrigin(parents: readonly ModelRecord[]) {
  const parts: { origin: RecordOrigin; records: ModelRecord[] }[] = [];
  for (const parent of parents) {
    const last = parts.at(-1);
    if (last?.origin === parent.origin) last.records.push(parent);
    else parts.push({ origin: parent.origin, records: [parent] });
  }
  return parts;
}

function belongsTo({ shape }: Model, target: Model, relation: BelongsTo): ReadRelation {
  const { field, isRequired } = relation;
  const isList = shape.fields.some(({ name, type }) => name === field && type.kind === 'list');
  const unset = isList && isRequired ? [] : null;
  const idsOf = ({ values, entry }: ModelRecord) =>
    field === 'id' ? entry.key : (values[field] ?? unset);
  return async (parents, _args, read) => {
    const keys: unknown[] = [];
    for (const parent of parents) {
      const ids = idsOf(parent);
      if (!Array.isArray(ids)) keys.push(ids);
      else if (ids.length <= maxBatchSize) keys.push(...(ids as unknown[]));
    }
    const records = await loadRecords(target, keys, read);
    let next = 0;
    const take = () => records[next++] ?? null;
    return parents.map((parent) => {
      const ids = idsOf(parent);
      if (!Array.isArray(ids))
        return take() ?? (isRequired ? missingRecordError(relation, ids) : null);
      if (ids.length <= maxBatchSize) return ids.map(take).filter((one) => one ?? !isRequired);
      return badInput(
        `Field "${field}" of ${JSON.stringify(parent.entry.key)} has too many IDs to follow: ${ids.length} (limit ${maxBatchSize}). Use @hasMany, which has pages.`,
        field,
        { limit: maxBatchSize, value: ids.length },
      );
    });
  };
}

/** The error is the same for an absent and a hidden record, and names only an ID that the reader can see. */
function missingRecordError({ name, model }: BelongsTo, id: unknown): StoreError {
  const key = String(id).slice(0, 1_024).toWellFormed();
  return new StoreError(
    'NOT_FOUND',
    `The required relation "${name}" refers to ${model} ${JSON.stringify(key)}, which does not exist or is hidden. Correct the ID, or make the relation optional to get null.`,
    { keyspace: model, key, relation: name },
  );
}

/** Resolves to the record or error of each key. It is null if the record is absent or hidden, or the key is no ID. */
export async function loadRecords(
  { name: keyspace, shape }: Model,
  keys: readonly unknown[],
  { context, call, isRelated, recordsSession }: RelatedRead,
): Promise<readonly (ModelRecord | Error | null)[]> {
  const items = keys.filter(isKey);
  if (items.length === 0) return keys.map(() => null);
  const { entries } = relationLoadersOf(context);
  const { values, session } = await entries.load({
    keyspace,
    items,
    call,
    isRelated,
    recordsSession,
  });
  const found = values.flatMap((entry) => (!entry || entry instanceof Error ? [] : { entry }));
  await decodeAhead(shape, found, { clock: context.clock, call });
  const origin = { call, session, isRelated };
  let next = 0;
  return keys.map((key) => {
    if (next === items.length || key !== items[next]) return null;
    const entry = values[next++];
    if (entry instanceof Error) return entry;
    return entry ? toRecord(shape, entry, origin) : null;
  });
}

function isKey(key: unknown): key is string {
  if (typeof key !== 'string') return false;
  try {
    checkKey(key);
    return true;
  } catch {
    return false;
  }
}

function hasMany(target: Model, index: string, models: Models): ReadRelation {
  const { name: keyspace, shape, indexes } = target;
  const definition = indexes.find(({ name }) => name === index);
  if (!definition) throw new Error(`the model ${keyspace} has no index ${index}`);
  const indexed = indexArguments(target, definition).slice(1);
  const parse = requestParser({ model: target, indexed }, models);
  return async (parents, args, { context, call, isRelated, recordsSession }, info) => {
    const request = parse(args, context, info);
    const { equal = [], ...bounds } = toConditions(indexed, args);
    const shared = { ...bounds, ...pageArguments(args), ignoresSiblings: true };
    const items = parents.map(({ entry }) => ({
      ...shared,
      equal: [JSON.stringify(entry.key), ...equal],
    }));
    const listed = { model: target, index: definition };
    const source = { keyspace, listed, items, call, isRelated, recordsSession };
    const { pages, matches } = relationLoadersOf(context);
    const { values, session } = await (request
      ? matches.load({ ...source, field: { request, models, info } })
      : pages.load(source));
    const edges = values.flatMap((value) =>
      value instanceof Error ? [] : (('edges' in value ? value : value.page)?.edges ?? []),
    );
    await decodeAhead(shape, edges, { clock: context.clock, call });
    const origin = { call, session, isRelated };
    return values.map((value) => {
      if (value instanceof Error) return value;
      const read = 'edges' in value ? { page: value, receipt: value.receipt } : value;
      return toConnection(shape, read, origin);
    });
  };
}
