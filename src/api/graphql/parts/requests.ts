/** Writes the operations that read and follow parts. The extension `records` adds the fields of their records. */
import {
  getOperationAST,
  isLeafType,
  getNamedType,
  Kind,
  parse,
  print,
  visit,
  type ASTNode,
  type GraphQLField,
  type GraphQLSchema,
  type ValueNode,
} from 'graphql';
import { badInput } from '../../../base/errors.ts';
import { stringifyResult } from '../../../base/json/raw.ts';
import { generatedName, nameBeside, typeNameOf, typesOf } from '../../../data/models/names.ts';
import type { Step, TypedOperation } from '../derived/step.ts';
import { customExtension } from '../field-rules.ts';
import { createLocator, indexedOf, listFieldOf } from './locate.ts';
import type { Located, Origin, Selected, Target } from './locate.ts';
import type { Values } from './part.ts';

export interface Request {
  readonly query: string;
  readonly variables: Values;
}

type Field = GraphQLField<unknown, unknown>;

/** Each set of variables needs its own copy of the computed fields. */
const maxCopiedChars = 131_072;

/** Puts every value in a variable, so that the text can be cached. Equal values and selections are written once. */
class Writer {
  readonly #operation: TypedOperation;
  readonly #variables = new Map<string, { name: string; type: string; value: unknown }>();
  readonly #fragments = new Map<string, string>();
  /** The spreads of the copied fields and fragments, for each set of variables. */
  readonly #copies = new Map<Origin, Map<unknown, string>>();
  #copiedChars = 0;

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

  /** Returns a spread of the fields of extensions below a record, as the document has them, or else nothing. */
  computed(type: string, { field, origin }: NonNullable<Located['computed']>): string {
    const nodes = field.fields.flatMap((one) =>
      one.definition.extensions[customExtension] ? one.nodes : [],
    );
    return nodes.length > 0 ? this.#copy(origin, field, type, nodes) : '';
  }

  #copy(origin: Origin, key: unknown, type: string, nodes: readonly ASTNode[]): string {
    const copies = this.#copies.get(origin) ?? new Map<unknown, string>();
    const spread =
      copies.get(key) ?? this.spread(type, nodes.map((node) => this.#text(origin, node)).join(' '));
    this.#copies.set(origin, copies.set(key, spread));
    return spread;
  }

  #text(origin: Origin, node: ASTNode): string {
    const text = print(
      visit(node, {
        Variable: { leave: ({ name }) => this.#valueOf(origin, name.value) },
        FragmentSpread: {
          leave: (spread) => {
            const fragment = origin.fragments[spread.name.value];
            if (!fragment) return undefined;
            const { typeCondition, selectionSet } = fragment;
            const copy = this.#copy(
              origin,
              fragment,
              typeCondition.name.value,
              selectionSet.selections,
            );
            return { ...spread, name: { kind: Kind.NAME, value: copy.slice('...'.length) } };
          },
        },
      }),
    );
    if ((this.#copiedChars += text.length) <= maxCopiedChars) return text;
    const message = `The parts' computed fields are too large (limit ${maxCopiedChars} characters).`;
    throw badInput(message, 'extensions.quorate');
  }

  #valueOf({ definitions, raw }: Origin, name: string): ValueNode | undefined {
    const definition = definitions.find(({ variable }) => variable.name.value === name);
    if (!definition) return undefined;
    const value = Object.hasOwn(raw, name) ? raw[name] : undefined;
    if (value === undefined && definition.defaultValue) return definition.defaultValue;
    // A variable with a default may stand where a value is required.
    const type = print(definition.type).replace(/!?$/, (value ?? null) === null ? '' : '!');
    return { kind: Kind.VARIABLE, name: { kind: Kind.NAME, value: this.#variableOf(type, value) } };
  }

  finish(kind: 'query' | 'subscription', selections: string): Request {
    const { document, operationName } = this.#operation;
    const title = getOperationAST(document, operationName)?.name?.value ?? '';
    const variables = [...this.#variables.values()];
    const header = inParentheses(variables.map(({ name, type }) => `$${name}: ${type}`));
    const fragments = [...this.#fragments].map(([text, name]) => ` fragment ${name} ${text}`);
    return {
      query: `${kind} ${title}${header} { ${selections} }${fragments.join('')}`,
      variables: Object.fromEntries(
        variables.flatMap(({ name, value }) => (value === undefined ? [] : [[name, value]])),
      ),
    };
  }

  #variableOf(type: string, value: unknown): string {
    const key = stringifyResult(value === undefined ? [type] : [type, value]);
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
  const { part, at, model, orderBy, summary = [], computed } = located;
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
  if (computed) return `${call} { __typename ${writer.computed(typeNameOf(model), computed)} }`;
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
