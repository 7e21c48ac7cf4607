import {
  isObjectType,
  locatedError,
  OperationTypeNode,
  type GraphQLResolveInfo,
  type GraphQLSchema,
} from 'graphql';
import { StoreError } from '../../../base/errors.ts';
import type { CompiledSchema } from '../../../data/models/model.ts';
import {
  asCount,
  assumedListLength,
  assumedPageLength,
  nestedPagesOf,
  pageSizeOf,
  unpagedListsOf,
} from '../documents/field-sizes.ts';
import { batched, batchResolverOf, type BatchResolver } from '../execution/resolver-inputs.ts';
import { requestContextOf } from '../extensions/host-context.ts';
import type { ServedApi } from '../models/endpoints/served-api.ts';
import { batchFieldsOf } from '../models/writes/write-names.ts';
import type { Connection } from '../models/reads/connection.ts';
import type { RequestContext } from '../request-context.ts';
import { RunningCost, runningCosts, type CostOptions } from './running-cost.ts';

type Resolver = BatchResolver<unknown, RequestContext>;

function costOf(host: RequestContext, info: GraphQLResolveInfo, options: CostOptions): RunningCost {
  const cost =
    runningCosts.get(info.variableValues) ?? new RunningCost(requestContextOf(host), options);
  runningCosts.set(info.variableValues, cost);
  return cost;
}

/**
 * Charges for the items of `groups` and of relations beyond the number that the document's cost assumes. The length is
 * stored data, so without this a few nested lists of 500 items would expand to billions of objects.
 */
export function meterListRelations(
  schema: GraphQLSchema,
  compiled: CompiledSchema,
  options: CostOptions,
): void {
  const wrap = (list: { type: string; name: string }, meter: typeof meteredList): void => {
    const type = schema.getType(list.type);
    const field = isObjectType(type) ? type.getFields()[list.name] : undefined;
    const resolveAll = field?.resolve && batchResolverOf(field.resolve);
    if (resolveAll) field.resolve = batched(meter(resolveAll, options)).resolve;
  };
  for (const list of unpagedListsOf(compiled)) wrap(list, meteredList);
  for (const list of nestedPagesOf(compiled))
    wrap(list, (resolveAll) => refusingBadSizes(meteredPages(resolveAll, options)));
}

/** Opens the running cost for each batch with a `where`, which charges its matches before it writes them. */
export function meterBatches(
  schema: GraphQLSchema,
  { compiled, base }: ServedApi,
  options: CostOptions,
): void {
  for (const [name] of batchFieldsOf(compiled, base)) {
    const field = schema.getMutationType()?.getFields()[name];
    const resolve = field?.resolve;
    if (!resolve) continue;
    field.resolve = (source, args, host: RequestContext, info) => {
      costOf(host, info, options);
      return resolve(source, args, host, info);
    };
  }
}

function meteredList(resolveAll: Resolver, options: CostOptions): Resolver {
  return (parents, args, host, info) => {
    const paid = asCount(args['first']) ?? assumedListLength;
    const charge = (items: unknown): unknown => {
      if (!Array.isArray(items) || items.length <= paid) return items;
      try {
        costOf(host, info, options).chargeList(info, items.length - paid);
        return items;
      } catch (error) {
        return error;
      }
    };
    return resolveAll(parents, args, host, info).then((lists) => lists.map(charge));
  };
}

/** Reads the parents in parts, so that an operation that is too large stops after one of them. */
function meteredPages(resolveAll: Resolver, options: CostOptions): Resolver {
  return async (parents, args, host, info) => {
    const cost = costOf(host, info, options);
    const field = cost.addParents(info, parents.length);
    if (field.itemCost === 0) return resolveAll(parents, args, host, info);
    const size = pageSizeOf(args);
    const step = Math.max(1, Math.floor(options.maxCost / size));
    const connections: unknown[] = [];
    for (let start = 0; start < parents.length; start += step) {
      const part = parents.slice(start, start + step);
      await cost.read(part.length * size, async () => {
        let unpaid = 0;
        for (const one of await resolveAll(part, args, host, info)) {
          connections.push(one);
          if (one instanceof Error) continue;
          unpaid += Math.max(0, (one as Connection).nodes.length - assumedPageLength);
        }
        cost.chargePages(field, unpaid);
      });
    }
    return connections;
  };
}

const sizeArguments: readonly unknown[] = ['first', 'last', 'offset'];

/** A bad page size fails for every parent, so a query gets that error once, in place of its result. */
function refusingBadSizes(resolveAll: Resolver): Resolver {
  return async (parents, args, host, info) => {
    const values = await resolveAll(parents, args, host, info).catch((error: unknown) => {
      if (!(error instanceof StoreError)) throw error;
      return parents.map(() => error);
    });
    const [first] = values;
    const isBadSize =
      first instanceof StoreError &&
      first.code === 'BAD_USER_INPUT' &&
      sizeArguments.includes(first.details['field']);
    if (isBadSize && info.operation.operation === OperationTypeNode.QUERY)
      requestContextOf(host).progress.refusal ??= locatedError(first, info.fieldNodes);
    return values;
  };
}
