/** Turns the records that a custom field returns into those that its caller may see. */
import { isAbstractType, OperationTypeNode, type GraphQLResolveInfo } from 'graphql';
import { StoreError } from '../../../../base/errors.ts';
import type { Model } from '../../../../data/models/model.ts';
import { typeNameOf } from '../../../../data/models/names.ts';
import { withOptions } from '../../../../data/service/call.ts';
import type { Call } from '../../../../data/service/store.ts';
import { authorizeKeyspace } from '../../../../security/tenancy/keyspace-patterns.ts';
import { toRecord, type ModelRecord } from '../../../query-runner/record.ts';
import { resolveCall } from '../../consistency-options.ts';
import { loadRecords } from '../../models/reads/relations.ts';
import type { RequestContext } from '../../request-context.ts';
import type { LoadObject } from '../custom-values.ts';
import { entryReadBy } from '../store/plain-records.ts';

const returned = new WeakSet<object>();

export function isReturnedRecord(value: unknown): value is ModelRecord {
  return returned.has(value as object);
}

/**
 * Returns the loader for one execution of a field. It reads each record again as the caller, so that the rules of the
 * model and of its fields apply, unless the caller's own `models` has returned that very object.
 */
export function recordLoader(byType: ReadonlyMap<string, Model>) {
  return (context: RequestContext, info: GraphQLResolveInfo): LoadObject => {
    const calls = new Map<Model, Call>();
    const load = async (model: Model, value: object, ifAbsent: () => null) => {
      authorizeKeyspace(context.principal, model.name);
      const call = calls.get(model) ?? callFor(model, context, info);
      calls.set(model, call);
      const record = await readRecord(model, value, { context, call, info });
      if (!record) return ifAbsent();
      if (record instanceof Error) return record;
      const named = { ...record, __typename: typeNameOf(model) };
      returned.add(named);
      return named;
    };
    return (type, value, isRequired) => {
      const possible = isAbstractType(type) ? info.schema.getPossibleTypes(type) : [type];
      if (!possible.some(({ name }) => byType.has(name))) return undefined;
      // A missing record and a hidden one must look the same.
      const ifAbsent = () => {
        if (isRequired) throw notFoundError(type.name, info);
        return null;
      };
      if (value === null) return Promise.resolve().then(ifAbsent);
      const { __typename: given } = value as { readonly __typename?: string };
      // A plain record has the name of its model in the schema file, which `/graphql` may prefix.
      const own = isAbstractType(type)
        ? possible.find(({ name }) => [given, `App${given ?? ''}`].includes(name))
        : type;
      const model = own && byType.get(own.name);
      return model && load(model, value, ifAbsent);
    };
  };
}

async function readRecord(
  model: Model,
  value: object,
  { context, call, info }: { context: RequestContext; call: Call; info: GraphQLResolveInfo },
) {
  const entry = entryReadBy(context.principal, value);
  if (entry?.keyspace.name === model.name)
    return toRecord(model.shape, entry, { call, session: call.options.session });
  const { id } = value as { readonly id?: unknown };
  if (typeof id !== 'string')
    throw new TypeError(
      `${info.parentType.name}.${info.fieldName} must return a record of ${typeNameOf(model)}, or an object with its id`,
    );
  const recordsSession = info.operation.operation !== OperationTypeNode.SUBSCRIPTION;
  const [record] = await loadRecords(model, [id], {
    context,
    call,
    isRelated: true,
    recordsSession,
  });
  return record ?? null;
}

function callFor({ settings }: Model, context: RequestContext, info: GraphQLResolveInfo): Call {
  const call = resolveCall('read', {}, { context, info });
  const { operation } = info.operation;
  // The meter of a subscription would only grow.
  if (operation === OperationTypeNode.SUBSCRIPTION) return { ...call, responseSize: undefined };
  if (operation === OperationTypeNode.QUERY) return call;
  // A read at ONE, or a stale one, could miss the resolver's own writes.
  const isOne = (call.options.level ?? settings['defaultReadLevel']) === 'ONE';
  const canUpgrade = context.account.quota.allowedLevels?.includes('READ_YOUR_WRITES') ?? true;
  return withOptions(
    { ...call, allowsDefaultBound: false, waitedMs: 0 },
    { maxStalenessMs: undefined, ...(isOne && canUpgrade && { level: 'READ_YOUR_WRITES' }) },
  );
}

function notFoundError(type: string, { parentType, fieldName }: GraphQLResolveInfo): StoreError {
  return new StoreError(
    'NOT_FOUND',
    `The ${type} that field "${parentType.name}.${fieldName}" returns does not exist or is hidden.`,
  );
}
