import {
  isInputObjectType,
  isListType,
  isNonNullType,
  Kind,
  typeFromAST,
  visit,
  type DocumentNode,
  type GraphQLInputObjectType,
  type GraphQLSchema,
  type OperationDefinitionNode,
} from 'graphql';
import { StoreError } from '../../../base/errors.ts';
import { memberSpans, type JsonSource } from '../../../base/json/source.ts';
import { memoize } from '../../../base/runtime/memoize.ts';

/**
 * Coercion cannot pause, and it visits every field of an input type, also those that are not given. An object counts 1,
 * each field of its type 1/16, and another item of a list 1/8.
 */
const maxObjects = 100_000;
/** Budget bytes for a coerced object. */
const bytesPerObject = 24;

const weightOf = memoize(
  (type: GraphQLInputObjectType) => 1 + Object.keys(type.getFields()).length / 16,
);

/** Returns the budget bytes that the coerced variables will take. Throws LIMIT_EXCEEDED if they are too many. */
export function coercedBytes(
  schema: GraphQLSchema,
  { variableDefinitions = [] }: OperationDefinitionNode,
  variables: Readonly<Record<string, unknown>>,
): number {
  let objects = 0;
  // Not recursive, because nothing has limited the depth yet.
  const open: [type: unknown, value: object][] = [];
  const add = (type: unknown, value: unknown): void => {
    if (typeof value === 'object' && value !== null) open.push([type, value]);
  };
  for (const { variable, type } of variableDefinitions)
    add(typeFromAST(schema, type), variables[variable.name.value]);
  for (let next = open.pop(); next; next = open.pop()) {
    const [type, value] = next;
    if (isNonNullType(type)) add(type.ofType, value);
    else if (isListType(type)) {
      const items: readonly unknown[] = Array.isArray(value) ? value : [value];
      objects += items.length / 8;
      if (objects <= maxObjects) for (const item of items) add(type.ofType, item);
    } else if (isInputObjectType(type)) {
      objects += weightOf(type);
      const fields = type.getFields();
      for (const [name, member] of Object.entries(value)) add(fields[name]?.type, member);
    }
    if (objects > maxObjects)
      throw tooLargeError('have too many input objects and list items', maxObjects);
  }
  return Math.ceil(objects * bytesPerObject);
}

/** The variables that a document uses more than once, each with the number of further uses. */
const repeatsOf = memoize((document: DocumentNode): readonly [string, number][] => {
  const uses = new Map<string, number>();
  visit(document, {
    [Kind.VARIABLE_DEFINITION]: () => false,
    [Kind.VARIABLE]: ({ name }) => void uses.set(name.value, (uses.get(name.value) ?? -1) + 1),
  });
  return [...uses].filter(([, repeats]) => repeats > 0);
});

/** Returns what the request would grow by if each use of a variable had its own copy. Throws LIMIT_EXCEEDED. */
export function repeatedBytes(
  document: DocumentNode,
  source: () => JsonSource | undefined,
  maxBytes: number,
): number {
  const repeats = repeatsOf(document);
  const variables = repeats.length > 0 ? source() : undefined;
  if (!variables) return 0;
  const spans = memberSpans(variables.text, variables.span);
  let bytes = 0;
  for (const [name, count] of repeats) {
    const { start = 0, end = 0 } = spans.get(name) ?? {};
    bytes += count * (end - start);
  }
  if (bytes > maxBytes) throw tooLargeError('repeat too many bytes in the document', maxBytes);
  return bytes;
}

function tooLargeError(problem: string, limit: number): StoreError {
  const message = `The variables ${problem} (limit ${limit}). Split the operation.`;
  return new StoreError('LIMIT_EXCEEDED', message, { limit, retryable: false });
}
