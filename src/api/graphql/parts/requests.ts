/** Writes the operations that read and follow parts. The extension `records` adds the fields of their records. */
import {
  getOperationAST,
  isLeafType,
  getNamedType,
  parse,
  type GraphQLField,
  type GraphQLSchema,
} from 'graphql';
import { stringifyResult } from '../../../base/json/raw.ts';
import { generatedName, nameBeside, typesOf } from '../../../data/models/names.ts';
import type { Step, TypedOperation } from '../derived/step.ts';
import { createLocator, indexedOf, listFieldOf } from './locate.ts';
import type { Located, Selected, Target } from './locate.ts';
import type { Values } from './part.ts';

export interface Request {
  readonly query: string;
  readonly variables: Values;
}

type Field = GraphQLField<unknown, unknown>;

/** Puts every value in a variable, so that the text can be cached. Equal values and selections are written once. */
class Writer {
  readonly #operation: TypedOperation;
  readonly #variables = new Map<string, { name: string; type: string; value: unknown }>();
  readonly #fragments = new Map<string, string>();

  constructor(operation: TypedOperation) {
    this.#operation = operation;
  }

  call(field: Field | undefined, args: Values): string {
    if (!field) throw new Error('a part has no root field');
    const given = field.args.flatMap(({ name, type }) =>
      Object.hasOwn(args, name) && args[name] !== undefined
        ? `${name}: $${this.#variableOf(String(type), args[name])}`
        : [],
    );
    return field.name + inParentheses(given);
  }

  spread(type: string, selections: string): string {
    const text = `on ${type} { ${selections} }`;
    const name = this.#fragments.get(text) ?? `Part${this.#fragments.size}`;
    this.#fragments.set(text, name);
    return `...${name}`;
  }

  print(fields: readonly Selected[]): string {
    const printed = fields.map(({ key, definition, args, fields: inner }) => {
      const call = `${key}: ${this.call(definition, args)}`;
      return isLeafType(getNamedType(definition.type)) ? call : `${call} { ${this.print(inner)} }`;
    });
    return ['__typename', ...printed].join(' ');
  }

  finish(kind: 'query' | 'subscription', selections: string): Request {
    const { document, operationName } = this.#operation;
    const title = getOperationAST(document, operationName)?.name?.value ?? '';
    const variables = [...this.#variables.values()];
    const header = inParentheses(variables.map(({ name, type }) => `$${name}: ${type}`));
    const fragments = [...this.#fragments].map(([text, name]) => ` fragment ${name} ${text}`);
    return {
      query: `${kind} ${title}${header} { ${selections} }${fragments.join('')}`,
      variables: Object.fromEntries(variables.map(({ name, value }) => [name, value])),
    };
  }

  #variableOf(type: string, value: unknown): string {
    const key = stringifyResult([type, value]);
    let name = this.#variables.get(key)?.name ?? `v${this.#variables.size}`;
    // The text of the caller's variable with the same name would replace the value.
    while (Object.hasOwn(this.#operation.variables, name)) name += '_';
    this.#variables.set(key, { name, type, value });
    return name;
  }
}

const inParentheses = (items: string[]): string => (items.length > 0 ? `(${items.join(' ')})` : '');

export const isRecord = ({ index, own }: Target): boolean => !index && 'id' in own;

function rootOf(target: Target): { name: string; args: Values } {
  const { model, own, where } = target;
  const name = isRecord(target) ? model.names.one : listFieldOf(target);
  return { name, args: { ...own, [nameBeside(indexedOf(target), 'where')]: where } };
}

const rows = `edges { cursor node { __typename } } pageInfo { hasNextPage hasPreviousPage startCursor endCursor }`;

function partField(located: Located, writer: Writer, schema: GraphQLSchema): string {
  const { part, at, model, orderBy, summary = [] } = located;
  const { name, args } = rootOf(located);
  const { offset, ...page } = part.page ?? {};
  const indexed = indexedOf(located);
  const paging = part.kind === 'rows' && {
    ...page,
    [nameBeside(indexed, 'orderBy')]: orderBy,
    [nameBeside(indexed, 'offset')]: offset,
  };
  const field = schema.getQueryType()?.getFields()[name];
  const call = `p${at}: ${writer.call(field, { ...args, ...paging, consistency: part.level })}`;
  if (part.kind === 'record') return `${call} { __typename }`;
  const selections = paging ? rows : writer.print(summary);
  return `${call} { ${writer.spread(typesOf(model).connection, selections)} }`;
}

/** Reads the part at each position under the key `p0`, `p1` and so on. */
export function readRequest(operation: TypedOperation, parts: readonly Located[]): Request {
  const writer = new Writer(operation);
  const fields = parts.map((part) => partField(part, writer, operation.models.schema));
  return writer.finish('query', fields.join(' '));
}

export function feedRequest(operation: TypedOperation, target: Target, level?: string): Request {
  const writer = new Writer(operation);
  // With a filter, a USER follows only the part of a model that the rules allow.
  const isWhole = !target.index && !target.where && !target.own['prefix'];
  const { name, args } = rootOf(isWhole ? { ...target, where: {} } : target);
  const field = operation.models.schema.getSubscriptionType()?.getFields()[`${name}Changed`];
  // With a filter, a user follows only the index ranges that the rules choose.
  const filtered = !target.index && !isRecord(target) && { where: target.where ?? {} };
  const call = writer.call(field, { ...args, ...filtered, consistency: level });
  const bookmark = `... on ${generatedName(target.model, 'FeedBookmark')} { isStalled }`;
  return writer.finish('subscription', `event: ${call} { __typename ${bookmark} }`);
}

/** Replaces a query with one that reads the parts in `read`. */
export const readParts: Step = (operation, { read }) => {
  if (!read) return operation;
  const { query, variables } = readRequest(operation, read.map(createLocator(operation)));
  const build = () => parse(query, { noLocation: true });
  operation.context.metrics.parts.inc({ outcome: 'read' }, read.length);
  return {
    ...operation,
    document: operation.models.derive(operation.document, query, build),
    variables,
  };
};
