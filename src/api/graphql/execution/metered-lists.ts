import {
  defaultFieldResolver,
  getNullableType,
  isIntrospectionType,
  isListType,
  isObjectType,
  Kind,
  type GraphQLFieldResolver,
  type GraphQLNamedType,
  type GraphQLResolveInfo,
  type GraphQLSchema,
  type SelectionSetNode,
} from 'graphql';
import type { ResponseMeter } from '../../../security/quotas/gateway-budget.ts';
import type { Clock } from '../../../base/runtime/clock.ts';
import { memoize } from '../../../base/runtime/memoize.ts';
import { takeSlice } from '../../../base/runtime/time-slices.ts';
import { withSameInputs } from './resolver-inputs.ts';

type Resolver = GraphQLFieldResolver<unknown, unknown>;

/** The cost of one value of a result in graphql-js, in bytes of the budget and in CPU time. */
const [bytesPerValue, msPerValue] = [8, 0.001];
/** A result takes turns with other requests once it has this many values, and completes as many at a time. */
const valuesPerStep = 10_000;
/** A list of objects with more values pauses between its items. Each then needs promises, which take this many bytes. */
const [maxValuesAtOnce, bytesPerPromise] = [100_000, 100];

/**
 * Charges the lists of one execution of graphql-js before it completes their items. A document's cost does not bound
 * them: a stored list can have 100,000 items, and each alias repeats it.
 */
export class ListMeter {
  /** Once it is set, all further lists are empty, and the result must be discarded. */
  refusal: Error | undefined;
  readonly #output: ResponseMeter;
  readonly #clock: Clock;
  readonly #sizes = new Map<SelectionSetNode, number>();
  #values = 0;

  constructor(output: ResponseMeter, clock: Clock) {
    this.#output = output;
    this.#clock = clock;
  }

  admit(list: unknown, { fieldNodes, fragments }: GraphQLResolveInfo): unknown {
    if (!Array.isArray(list) || list.length === 0) return list;
    let perItem = 0;
    for (const { selectionSet } of fieldNodes)
      perItem += selectionSet ? 2 + this.#sizeOf(selectionSet, fragments) : 1 / 2;
    const isSplit = fieldNodes[0]?.selectionSet && list.length * perItem > maxValuesAtOnce;
    const itemBytes = perItem * bytesPerValue + (isSplit ? bytesPerPromise : 0);
    try {
      if (!this.refusal) this.#output.addOutput(list.length * itemBytes);
    } catch (error) {
      this.refusal = error as Error;
    }
    if (this.refusal) return [];
    this.#values += list.length * perItem;
    if (this.#values <= valuesPerStep) return list;
    const step = isSplit ? Math.ceil(valuesPerStep / perItem) : list.length;
    let turn = takeSlice(this.#clock, step * perItem * msPerValue);
    if (!isSplit) return turn ? turn.then(() => list as unknown) : list;
    return list.map((item: unknown, at) => {
      if (at > 0 && at % step === 0) turn = takeSlice(this.#clock, valuesPerStep * msPerValue);
      return turn ? turn.then(() => item) : item;
    });
  }

  #sizeOf(set: SelectionSetNode, fragments: GraphQLResolveInfo['fragments']): number {
    let size = this.#sizes.get(set);
    if (size !== undefined) return size;
    size = 0;
    for (const node of set.selections) {
      const inner = (node.kind === Kind.FRAGMENT_SPREAD ? fragments[node.name.value] : node)
        ?.selectionSet;
      size += (node.kind === Kind.FIELD ? 1 : 0) + (inner ? this.#sizeOf(inner, fragments) : 0);
    }
    this.#sizes.set(set, size);
    return size;
  }
}

/** By the `contextValue` of each execution in progress. */
export const listMeters = new WeakMap<object, ListMeter>();

function metered(resolve: Resolver): Resolver {
  return withSameInputs(resolve, (source, args, context, info: GraphQLResolveInfo | undefined) => {
    const value: unknown = resolve(source, args, context, info as GraphQLResolveInfo);
    // The compiled executor has its own meter, and may pass only the source.
    if (typeof value !== 'object' || !info) return value;
    const meter = listMeters.get(context as object);
    if (!meter) return value;
    return value instanceof Promise
      ? value.then((list) => meter.admit(list, info))
      : meter.admit(value, info);
  });
}

/** The resolver of the fields that have none. */
export const meteredFieldResolver = metered(defaultFieldResolver);

/** Schemas share types, so each is wrapped once. */
const meterType = memoize((type: GraphQLNamedType): void => {
  if (!isObjectType(type) || isIntrospectionType(type)) return;
  for (const field of Object.values(type.getFields()))
    if (field.resolve && isListType(getNullableType(field.type)))
      field.resolve = metered(field.resolve);
});

/** Makes the resolvers of lists report to `listMeters`. graphql-js has no other hook between a resolver and its items. */
export const meterLists = memoize((schema: GraphQLSchema): void =>
  Object.values(schema.getTypeMap()).forEach((type) => meterType(type)),
);
