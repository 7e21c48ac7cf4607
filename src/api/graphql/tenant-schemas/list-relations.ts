import { isObjectType, type GraphQLResolveInfo, type GraphQLSchema } from 'graphql';
import { badInput } from '../../../base/errors.ts';
import type { CompiledSchema } from '../../../data/models/model.ts';
import { measureItem } from '../documents/document-metrics.ts';
import {
  asCount,
  assumedListLength,
  unpagedListsOf,
  type Sizing,
} from '../documents/field-sizes.ts';
import { batched, batchResolverOf } from '../execution/resolver-inputs.ts';
import { requestContextOf } from '../extensions/host-context.ts';
import type { RequestContext } from '../request-context.ts';

interface Options {
  readonly sizing: Sizing;
  readonly maxCost: number;
}

/** The cost beyond the document's, by `variableValues`: a new object for each operation and each event. */
const extraCosts = new WeakMap<object, number>();

/**
 * Charges for the items of `groups` or a `@belongsTo` list beyond the number that the document's cost assumes. The length is
 * stored data, so without this a few nested lists of 500 IDs would expand to billions of objects.
 */
export function meterListRelations(
  schema: GraphQLSchema,
  compiled: CompiledSchema,
  options: Options,
): void {
  for (const { type: typeName, name } of unpagedListsOf(compiled)) {
    const type = schema.getType(typeName);
    const field = isObjectType(type) ? type.getFields()[name] : undefined;
    const resolveAll = field?.resolve && batchResolverOf(field.resolve);
    if (!resolveAll) continue;
    field.resolve = batched((parents, args, host: RequestContext, info) => {
      const scope = { context: requestContextOf(host), info };
      const paid = asCount(args['first']) ?? assumedListLength;
      const charge = (items: unknown): unknown => {
        if (!Array.isArray(items) || items.length <= paid) return items;
        try {
          chargeItems(items.length - paid, scope, options);
          return items;
        } catch (error) {
          return error;
        }
      };
      return resolveAll(parents, args, host, info).then((lists) => lists.map(charge));
    }).resolve;
  }
}

function chargeItems(
  count: number,
  { context, info }: { context: RequestContext; info: GraphQLResolveInfo },
  { sizing, maxCost }: Options,
): void {
  const cost = count * measureItem(info, sizing);
  const total = (extraCosts.get(info.variableValues) ?? 0) + cost;
  extraCosts.set(info.variableValues, total);
  const [problem, advice] = info.fieldNodes[0]?.arguments?.some(({ name }) => name.value === 'by')
    ? ['has too many groups', 'narrow the filter']
    : ['refers to too many records', 'page through a @hasMany relation'];
  if (total > maxCost)
    throw badInput(
      `Field "${info.parentType.name}.${info.fieldName}" ${problem}: the lists in this operation cost ${Math.ceil(total)} (limit ${maxCost}). Request fewer items or fields, or ${advice}.`,
      'query',
      { limit: maxCost, value: Math.ceil(total) },
    );
  context.admission.chargeCall(context.principal, cost);
}
