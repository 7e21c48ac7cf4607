import {
  GraphQLError,
  isInputObjectType,
  isLeafType,
  Kind,
  parse,
  specifiedRules,
  validate,
  ValuesOfCorrectTypeRule,
  type ArgumentNode,
  type DocumentNode,
  type FloatValueNode,
  type GraphQLSchema,
  type IntValueNode,
  type ValidationRule,
} from 'graphql';
import { LRUCache } from 'lru-cache';
import { badInput, withoutStack } from '../../../base/errors.ts';
import { rangeScalars } from '../../../data/models/index-arguments.ts';
import { heapShareBytes } from '../../../base/runtime/heap.ts';
import { memoize } from '../../../base/runtime/memoize.ts';
import { measureDocument, type DocumentMetrics } from './document-metrics.ts';
import { minimumSizing } from './field-sizes.ts';
import { hasGeneratedShape, mayBeTyped, schemaIndependentRules } from './typed-documents.ts';

declare const admitted: unique symbol;
/** Document text that has passed `DocumentAdmission`, which is the only source of this type. */
export type AdmittedSource = string & { readonly [admitted]: true };

/** Size limits for a document. They are checked before validation, which can take quadratic time. */
export interface DocumentLimits {
  readonly documentBytes: number;
  readonly tokens: number;
  readonly depth: number;
  readonly cost: number;
}

/**
 * Parses, measures and validates documents for all transports.
 *
 * Results are cached per document and shared between tenants, so a per-tenant limit must never become a validation
 * rule.
 */
export interface Documents {
  /** Estimates the time to parse and validate a document. It is 0 for a cached one. */
  estimateMs(source: AdmittedSource): number;
  /** Throws a `StoreError` if the document exceeds a limit, or a `GraphQLError` for a syntax error. */
  parse(source: AdmittedSource): DocumentNode;
  /** `schema` is for a schema that a plugin has replaced. */
  validate(document: DocumentNode, schema?: GraphQLSchema): readonly GraphQLError[];
  /** Reports whether a document is valid without a tenant's types. It builds no errors for a typed document. */
  isValid(document: DocumentNode, base: GraphQLSchema): boolean;
  /** Returns the errors that a document has for every tenant, whatever schema it pushes. */
  validateForAnyTenant(document: DocumentNode): readonly GraphQLError[];
  /**
   * Measures a document with its variables, and throws if it exceeds the gateway's limits. The caller checks the
   * tenant's limits. `models` is the tenant's schema, if the document runs against that.
   */
  measure(document: DocumentNode, variables: Variables, models?: Measurer): DocumentMetrics;
}

type Variables = Readonly<Record<string, unknown>>;

export interface Measurer {
  measure(document: DocumentNode, variables: Variables): DocumentMetrics;
}

const maxCachedDocuments = 500;
const maxCachedSourceLength = 8_192;
/** The memory of a cached document: its errors, and for each token its nodes and its plan. Comments are kept too. */
const cachedBytes = { base: 30_000, perToken: 600, perChar: 40 };
/** A document's time is at most about 1 ms for this many characters, and at most `maxMs`. */
const documentTime = { charsPerMs: 100, maxMs: 30 };
/** graphql-js counts the lines for each location in an error, so the errors of a longer document have none. */
const maxLocatedLines = 2_000;

const rules: readonly ValidationRule[] = specifiedRules.flatMap((rule) =>
  rule === ValuesOfCorrectTypeRule ? [valuesOfCorrectType, floatsInRange] : rule,
);

export function createDocuments(schema: GraphQLSchema, limits: DocumentLimits): Documents {
  const cache = new LRUCache<string, DocumentNode>({
    max: maxCachedDocuments,
    maxSize: Math.floor(heapShareBytes() / 2),
    sizeCalculation: ({ tokenCount = 0 }, { length }) =>
      cachedBytes.base + cachedBytes.perToken * tokenCount + cachedBytes.perChar * length,
  });
  const metrics = new WeakMap<DocumentNode, DocumentMetrics>();
  const validatorFor = memoize((target: GraphQLSchema) =>
    memoize((document: DocumentNode) => validateDocument(target, document)),
  );
  const validateBuiltIn = validatorFor(schema);
  const isValidIn = memoize((base: GraphQLSchema) =>
    memoize(
      (document: DocumentNode) =>
        !mayBeTyped(document, base) && validatorFor(base)(document).length === 0,
    ),
  );

  return {
    estimateMs(source) {
      const { charsPerMs, maxMs } = documentTime;
      return cache.has(source) ? 0 : Math.min(maxMs, source.length / charsPerMs);
    },
    parse(source) {
      const cached = cache.get(source);
      if (cached) return cached;
      const document = parseWithLimits(source, limits);
      // The cost of a typed document depends on the tenant's schema, so only its fields are counted here.
      const isTyped = mayBeTyped(document, schema);
      const size = measureDocument(document, undefined, isTyped ? minimumSizing : undefined);
      checkLimits(size, limits);
      if (!isTyped) metrics.set(document, size);
      if (source.length <= maxCachedSourceLength) cache.set(source, document);
      return document;
    },
    validate: (document, target = schema) =>
      target === schema ? validateBuiltIn(document) : validatorFor(target)(document),
    isValid: (document, base) => isValidIn(base)(document),
    validateForAnyTenant: (document) =>
      mayBeTyped(document, schema) || hasGeneratedShape(document)
        ? validateDocument(schema, document, schemaIndependentRules)
        : validateBuiltIn(document),
    measure(document, variables, models) {
      const cached = models ? undefined : metrics.get(document);
      if (cached?.sizedBy.length === 0) return cached;
      const size = models?.measure(document, variables) ?? measureDocument(document, variables);
      checkLimits(size, limits);
      return size;
    },
  };
}

function parseWithLimits(source: string, limits: DocumentLimits): DocumentNode {
  const bytes = Buffer.byteLength(source);
  if (bytes > limits.documentBytes) throw tooLargeError('bytes', limits.documentBytes, bytes);
  try {
    const noLocation =
      bytes > maxLocatedLines &&
      source.split(/\r\n?|\n/, maxLocatedLines).length === maxLocatedLines;
    // eslint-disable-next-line @typescript-eslint/no-deprecated -- an application may force an older graphql, which ignores the new name
    return parse(source, { maxTokens: limits.tokens, noLocation });
  } catch (error) {
    if (error instanceof RangeError) throw tooLargeError('depth', limits.depth, undefined);
    if (!(error instanceof GraphQLError)) throw error;
    if (error.message.includes('tokens. Parsing aborted'))
      throw tooLargeError('tokens', limits.tokens, undefined);
    throw withCode(error, 'GRAPHQL_PARSE_FAILED');
  }
}

function checkLimits({ depth, cost }: DocumentMetrics, limits: DocumentLimits): void {
  if (depth > limits.depth) throw tooLargeError('depth', limits.depth, depth);
  if (cost > limits.cost) throw tooLargeError('cost', limits.cost, Math.ceil(cost));
}

const limitMessages = {
  bytes: ['is too large', ' bytes', 'Pass large values as variables.'],
  tokens: ['is too long', ' tokens', 'Pass large values as variables, or split the operation.'],
  depth: ['is nested too deeply', ' levels', 'Select fewer nested fields.'],
  cost: [
    'cost is too high',
    '',
    'Request fewer items or fields. A list without "first" counts as 100 items.',
  ],
} as const;

function tooLargeError(
  kind: keyof typeof limitMessages,
  limit: number,
  value: number | undefined,
): Error {
  const [problem, unit, advice] = limitMessages[kind];
  const detail =
    value === undefined ? ` (limit ${limit}${unit})` : `: ${value}${unit} (limit ${limit})`;
  return badInput(`Document ${problem}${detail}. ${advice}`, 'query', { limit, value });
}

/** Unlike `Documents.validate`, this does not cache the result. */
export function validateDocument(
  schema: GraphQLSchema,
  document: DocumentNode,
  selectedRules = rules,
): readonly GraphQLError[] {
  // The errors are cached, and a stack would keep the megabytes that validation has used.
  return withoutStack(() =>
    validate(schema, document, selectedRules, { maxErrors: maxValidationErrors })
      .map(explainAbort)
      .map((error) =>
        error.extensions['code'] === undefined
          ? withCode(error, 'GRAPHQL_VALIDATION_FAILED')
          : error,
      ),
  );
}

/** Applies the rules that plugins have added. They may depend on the request, so the result is not cached. */
export function validateAddedRules(
  schema: GraphQLSchema,
  document: DocumentNode,
  allRules: readonly ValidationRule[],
): readonly GraphQLError[] {
  const added = allRules.filter((rule) => !specifiedRules.includes(rule));
  return added.length === 0 ? [] : validateDocument(schema, document, added);
}

const maxValidationErrors = 20;
/** The limit of graphql-js on comparisons when it checks that same-named fields can merge. */
const maxFieldComparisons = 500_000;

/** Replaces the "Validation aborted" errors of graphql-js with ones that name the limit. */
function explainAbort(error: GraphQLError): GraphQLError {
  if (!error.message.endsWith('Validation aborted.')) return error;
  const [limit, message] = error.message.startsWith('Too many')
    ? [
        maxValidationErrors,
        `Document has too many validation errors. Only the first ${maxValidationErrors} are reported.`,
      ]
    : [
        maxFieldComparisons,
        `Document repeats too many fields: merging them takes more than ${maxFieldComparisons} comparisons. Select each field once.`,
      ];
  return new GraphQLError(message, { extensions: { field: 'query', limit } });
}

/** Wraps `ValuesOfCorrectTypeRule` so that an invalid literal is BAD_USER_INPUT, like an invalid variable. */
function valuesOfCorrectType(context: Parameters<ValidationRule>[0]): ReturnType<ValidationRule> {
  const taggingContext = Object.create(context, {
    reportError: {
      value: (error: GraphQLError) => context.reportError(withCode(error, 'BAD_USER_INPUT')),
    },
  }) as typeof context;
  const Argument = (node: ArgumentNode): false | undefined => {
    const error = misplacedRangeError(node, context);
    if (!error) return undefined;
    taggingContext.reportError(error);
    return false; // skips the value, which would get a less helpful error
  };
  return Object.assign(ValuesOfCorrectTypeRule(taggingContext), { Argument });
}

/** graphql-js reads a literal such as 1e999 as Infinity, which JSON would store as null. */
function floatsInRange(context: Parameters<ValidationRule>[0]): ReturnType<ValidationRule> {
  const check = (node: IntValueNode | FloatValueNode): void => {
    if (Number.isFinite(Number(node.value))) return;
    if (
      context
        .getInputType()
        ?.toString()
        .replace(/[[\]!]/g, '') !== 'Float'
    )
      return;
    const message = `Float cannot represent a number beyond ±${Number.MAX_VALUE}.`;
    context.reportError(withCode(new GraphQLError(message, { nodes: node }), 'BAD_USER_INPUT'));
  };
  return { IntValue: check, FloatValue: check };
}

/** Explains a range that was given to an index argument that takes one value. */
function misplacedRangeError(
  node: ArgumentNode,
  context: Parameters<ValidationRule>[0],
): GraphQLError | undefined {
  if (node.value.kind !== Kind.OBJECT) return undefined;
  const type = context.getArgument()?.type;
  const where = context.getFieldDef()?.args.find(({ name }) => name === 'where');
  const filter = where?.type;
  const name = node.name.value;
  if (!isLeafType(type)) return undefined;
  // Any other scalar may take an object.
  if (!rangeScalars.includes(type.name) && type.name !== 'ID') return undefined;
  if (!isInputObjectType(filter) || !filter.getFields()[name]) return undefined;
  return new GraphQLError(
    `Argument "${name}" takes one ${type.name} value. For a range, a prefix or several values, use where: { ${name}: { ... } } with an operator such as gte, lt, startsWith or in.`,
    { nodes: node },
  );
}

function withCode(error: GraphQLError, code: string): GraphQLError {
  const { nodes, source, positions, path, originalError } = error;
  return new GraphQLError(error.message, {
    nodes: nodes ?? null,
    source: source ?? null,
    positions: positions ?? null,
    path: path ?? null,
    originalError: originalError ?? null,
    extensions: { ...error.extensions, code },
  });
}
