import {
  getNamedType,
  getNullableType,
  isInputObjectType,
  isInputType,
  isListType,
  typeFromAST,
  type GraphQLInputType,
  type GraphQLNamedInputType,
  type GraphQLSchema,
  type OperationDefinitionNode,
} from 'graphql';
import { maxNestingDepth, tooDeepError } from '../../../base/json/nesting-limit.ts';
import { exactNumbersExtension } from '../../compiler/exact-scalars.ts';
import { memoize } from '../../../base/runtime/memoize.ts';
import {
  elementSpans,
  memberSpans,
  nestingDepth,
  type JsonSource,
  type Span,
} from '../../../base/json/source.ts';
import { detached } from '../../../base/runtime/detached.ts';
import { RawJson } from '../../../base/json/raw.ts';

export interface RawVariables {
  readonly parsed: Readonly<Record<string, unknown>>;
  /** Lazily locates the variables object. Returns undefined if the request has none. */
  readonly source: () => JsonSource | undefined;
}

/**
 * Returns the variables with every value of type JSON, and every number of an exact scalar, replaced by its source text.
 * Follows the declared types through lists and input objects, including single values that GraphQL coerces to lists.
 */
export function withRawJson(
  schema: GraphQLSchema,
  operation: OperationDefinitionNode,
  raw: RawVariables,
): Record<string, unknown> {
  const declared = jsonVariables(schema, operation);
  const source = declared.length > 0 ? raw.source() : undefined;
  const variables = { ...raw.parsed };
  if (source === undefined) return variables;
  const spans = memberSpans(source.text, source.span);
  for (const { name, type } of declared) {
    const span = spans.get(name);
    if (span)
      variables[name] = replaceJson(type, variables[name], {
        text: source.text,
        span,
        field: name,
      });
  }
  return variables;
}

export function hasJsonVariables(
  schema: GraphQLSchema,
  operation: OperationDefinitionNode,
): boolean {
  return jsonVariables(schema, operation).length > 0;
}

interface Variable {
  readonly name: string;
  readonly type: GraphQLInputType;
}

const variablesBySchema = memoize<
  OperationDefinitionNode,
  WeakMap<GraphQLSchema, readonly Variable[]>
>(() => new WeakMap());

function jsonVariables(
  schema: GraphQLSchema,
  operation: OperationDefinitionNode,
): readonly Variable[] {
  const bySchema = variablesBySchema(operation);
  const cached = bySchema.get(schema);
  if (cached) return cached;
  const variables = (operation.variableDefinitions ?? []).flatMap(({ variable, type: node }) => {
    const type = typeFromAST(schema, node);
    return isInputType(type) && containsJson(type) ? [{ name: variable.name.value, type }] : [];
  });
  bySchema.set(schema, variables);
  return variables;
}

interface ValueLocation {
  readonly text: string;
  readonly span: Span;
  /** The variable name, for error messages. */
  readonly field: string;
}

function replaceJson(
  declaredType: GraphQLInputType,
  value: unknown,
  location: ValueLocation,
): unknown {
  const type = getNullableType(declaredType);
  // Leave nulls to GraphQL, which checks nullability.
  if (value === null || value === undefined) return value;
  const { text, span } = location;
  if (isListType(type)) {
    if (!Array.isArray(value)) return replaceJson(type.ofType, value, location);
    const spans = elementSpans(text, span);
    return value.map((item: unknown, index) => {
      const childSpan = spans[index];
      return childSpan === undefined
        ? item
        : replaceJson(type.ofType, item, { ...location, span: childSpan });
    });
  }
  if (isInputObjectType(type)) {
    if (typeof value !== 'object') return value;
    const copy = copyOf(value);
    const spans = memberSpans(text, span);
    for (const field of Object.values(type.getFields())) {
      const childSpan = spans.get(field.name);
      if (childSpan === undefined || !containsJson(field.type)) continue;
      copy[field.name] = replaceJson(field.type, copy[field.name], {
        ...location,
        span: childSpan,
      });
    }
    return copy;
  }
  const isRaw = type.name === 'JSON' || (typeof value === 'number' && takesSource(type));
  return isRaw ? rawJson(location) : value;
}

/** Copies into a null-prototype object, because a key may be `__proto__`. */
function copyOf(record: object): Record<string, unknown> {
  return Object.assign(Object.create(null) as Record<string, unknown>, record);
}

function rawJson({ text, span, field }: ValueLocation): RawJson {
  const depth = nestingDepth(text, span);
  if (depth > maxNestingDepth) throw tooDeepError(field, depth);
  // A small cached value would otherwise retain the whole request body.
  return new RawJson(detached(text.slice(span.start, span.end)));
}

const namedContainsJson = memoize((type: GraphQLNamedInputType) => reachesJson(type, new Set()));

function containsJson(type: GraphQLInputType): boolean {
  return namedContainsJson(getNamedType(type));
}

function takesSource({ name, extensions }: GraphQLNamedInputType): boolean {
  return name === 'JSON' || extensions[exactNumbersExtension] === true;
}

/** Custom input types may refer to each other. */
function reachesJson(type: GraphQLNamedInputType, seen: Set<GraphQLNamedInputType>): boolean {
  if (!isInputObjectType(type)) return takesSource(type);
  if (seen.has(type)) return false;
  seen.add(type);
  return Object.values(type.getFields()).some((field) =>
    reachesJson(getNamedType(field.type), seen),
  );
}
