import { hash } from 'node:crypto';
import {
  getArgumentValues,
  getNamedType,
  isLeafType,
  isObjectType,
  print,
  SchemaMetaFieldDef,
  TypeMetaFieldDef,
  type FieldNode,
  type GraphQLField,
  type GraphQLNamedType,
  type GraphQLObjectType,
  type GraphQLResolveInfo,
} from 'graphql';
import { LRUCache } from 'lru-cache';
import { StoreError } from '../../../base/errors.ts';
import { stringifyResult } from '../../../base/json/raw.ts';
import type { Workspace } from '../../../security/quotas/gateway-budget.ts';
import { heapShareBytes } from '../../../base/runtime/heap.ts';
import { memoize } from '../../../base/runtime/memoize.ts';
import { repeatInSlices } from '../../../base/runtime/time-slices.ts';
import { abandonedError } from '../../../data/service/request/request-plan.ts';
import { selectedFields } from '../documents/selected-fields.ts';
import type { RequestContext } from '../request-context.ts';

type Scope = Pick<GraphQLResolveInfo, 'schema' | 'fragments' | 'variableValues'>;
type Field = GraphQLField<unknown, unknown>;

export const metaFields = new Map<string, Field>(
  [SchemaMetaFieldDef, TypeMetaFieldDef].map((field) => [field.name, field]),
);

const maxCachedBytes = Math.floor(heapShareBytes() / 2);
/** Results by schema and selection. Each role has its own schema. */
const results = new LRUCache<string, string>({
  maxSize: maxCachedBytes,
  sizeCalculation: (text) => 200 + 2 * text.length,
});
/** The last result that the cache had no room for. It serves those who wait for it, and others until it is collected. */
let oversized: WeakRef<{ readonly key: string; readonly text: string }> | undefined;
const running = new Map<string, Promise<unknown>>();
let schemaCount = 0;
const idOf = memoize<Scope['schema'], number>(() => ++schemaCount);

/**
 * Returns the JSON text of a `__schema` or `__type` field. graphql-js would build hundreds of thousands of objects for a
 * large schema, without a pause. Throws LIMIT_EXCEEDED or OVERLOADED.
 */
export async function introspect(
  nodes: readonly FieldNode[],
  scope: Scope,
  context: RequestContext,
): Promise<string> {
  const selection = [...new Set(nodes), ...Object.values(scope.fragments)].map(print).join();
  const key = `${idOf(scope.schema)} ${hash('sha256', selection + stringifyResult(scope.variableValues))}`;
  // The failure of another caller's attempt is not this one's.
  while (running.has(key)) await running.get(key)?.catch(() => undefined);
  const last = oversized?.deref();
  const cached = last?.key === key ? last.text : results.get(key);
  if (cached !== undefined) return cached;
  const { admission, principal, reservation } = context;
  const memory = admission.openWorkspace(principal, reservation.footprint);
  const printing = printField(nodes, scope, { context, memory })
    .then((text) => {
      if (!results.set(key, text).has(key)) oversized = new WeakRef({ key, text });
      return text;
    })
    .finally(() => {
      running.delete(key);
      memory.release();
    });
  running.set(key, printing);
  return printing;
}

/** A selected field. `fields` is filled in when the first value needs it. */
interface Selected {
  readonly label: string;
  readonly nodes: readonly FieldNode[];
  readonly type: GraphQLNamedType | undefined;
  readonly resolve: (source: unknown) => unknown;
  fields?: readonly Selected[];
}

/** An object or a list that is being printed. */
interface Frame {
  readonly field: Selected;
  readonly value: unknown;
  readonly members: readonly Selected[] | undefined;
  at: number;
}

/** The text of one step, after which other requests may run. */
const chunkChars = 32_768;

async function printField(
  nodes: readonly FieldNode[],
  scope: Scope,
  { context, memory }: { context: RequestContext; memory: Workspace },
): Promise<string> {
  const stack: Frame[] = [];
  /** Returns the start of a value's text, and leaves the rest on the stack. */
  const open = (field: Selected, value: unknown): string => {
    if (value === null || value === undefined) return 'null';
    const { type } = field;
    const isList = Array.isArray(value);
    if (!isList && !isObjectType(type))
      return JSON.stringify(isLeafType(type) ? type.serialize(value) : value);
    const members =
      !isList && isObjectType(type) ? (field.fields ??= select(type, field, scope)) : undefined;
    stack.push({ field, value, members, at: 0 });
    return members ? '{' : '[';
  };
  const next = (frame: Frame): string => {
    const { field, value, members } = frame;
    const at = frame.at++;
    const separator = at === 0 ? '' : ',';
    const member = members?.[at];
    if (member) return separator + member.label + open(member, member.resolve(value));
    const items = members ? [] : (value as readonly unknown[]);
    if (at < items.length) return separator + open(field, items[at]);
    stack.pop();
    return members ? '}' : ']';
  };
  const root = toSelected('', nodes, metaFields.get(nodes[0]?.name.value ?? ''), scope);
  const chunks = [open(root, root.resolve(undefined))];
  const printChunk = (): void => {
    if (context.progress.isAbandoned?.()) throw abandonedError();
    const parts: string[] = [];
    let length = 0;
    for (let frame = stack.at(-1); frame && length < chunkChars; frame = stack.at(-1)) {
      const part = next(frame);
      parts.push(part);
      length += part.length;
    }
    if (!memory.resize(2 * length)) throw tooLargeError(memory.maxBytes / 2);
    chunks.push(parts.join(''));
  };
  await repeatInSlices(context.clock, () => stack.length === 0, printChunk);
  return chunks.join('');
}

function select(type: GraphQLObjectType, { nodes }: Selected, scope: Scope): readonly Selected[] {
  const inner = { fragments: scope.fragments, variables: scope.variableValues };
  const all = nodes.flatMap(({ selectionSet }) =>
    selectionSet ? [...selectedFields(selectionSet, inner)] : [],
  );
  const byKey = Map.groupBy(new Set(all), ({ alias, name }) => (alias ?? name).value);
  return [...byKey].map(([key, same]) => {
    const field = type.getFields()[same[0]?.name.value ?? ''];
    const selected = toSelected(key, same, field, scope);
    // Only `__typename` has no definition.
    return field ? selected : { ...selected, resolve: () => type.name };
  });
}

function toSelected(
  key: string,
  nodes: readonly FieldNode[],
  field: Field | undefined,
  scope: Scope,
): Selected {
  const args = field && nodes[0] && getArgumentValues(field, nodes[0], scope.variableValues);
  // The resolvers of introspection use nothing of `info` but its schema.
  const resolve = (source: unknown): unknown =>
    field?.resolve?.(source, args, undefined, scope as GraphQLResolveInfo);
  return {
    label: `${JSON.stringify(key)}:`,
    nodes,
    type: field && getNamedType(field.type),
    resolve,
  };
}

function tooLargeError(limit: number): StoreError {
  const message = `The result of introspection is too large (limit ${limit} characters). Select fewer fields, or one type at a time with "__type".`;
  return new StoreError('LIMIT_EXCEEDED', message, { limit, retryable: false });
}
