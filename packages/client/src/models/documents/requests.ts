/** Builds the requests that keep watched queries current. The gateway adds the fields of their records. */
import { parse, type DocumentNode } from 'graphql';
import { generatedName, modelType, type Model, type Values } from '../schema/catalog.ts';
import {
  argumentName,
  argumentTypesOf,
  type ListSelection,
  type ListSpec,
} from '../schema/list-spec.ts';
import type { Request } from './selections.ts';

const maxDocuments = 500;
const documents = new Map<string, DocumentNode>();

function documentOf(text: string): DocumentNode {
  if (documents.size >= maxDocuments) documents.clear();
  const document = documents.get(text) ?? parse(text, { noLocation: true });
  documents.set(text, document);
  return document;
}

interface Call {
  readonly operation: string;
  readonly field: string;
  readonly args: Values;
  readonly types: Readonly<Record<string, string>>;
  readonly selections: string;
}

function requestOf({ operation, field, args, types, selections }: Call): Request {
  const names = Object.keys(args).filter((name) => args[name] !== undefined);
  const list = (format: (name: string) => string): string =>
    names.length === 0 ? '' : `(${names.map(format).join(', ')})`;
  const variables = list((name) => `$${name}: ${types[name] ?? ''}`);
  const call = field + list((name) => `${name}: $${name}`);
  return {
    query: documentOf(`${operation}${variables} { ${call} { ${selections} } }`),
    variables: args,
  };
}

export function recordsRequest(model: Model, ids: readonly string[], level?: string): Request {
  const variables = ids.map((_, at) => `$id${at}: ID!`).join(' ');
  const fields = ids.map(
    (_, at) => `record${at}: ${model.names.one}(id: $id${at}, consistency: $level) { __typename }`,
  );
  return {
    query: documentOf(
      `query QuorateRecords($level: ${pageTypesOf(model).consistency} ${variables}) { ${fields.join(' ')} }`,
    ),
    variables: { level, ...Object.fromEntries(ids.map((id, at) => [`id${at}`, id])) },
  };
}

function pageTypesOf(model: Model) {
  const cursor = generatedName(model, 'Cursor');
  const consistency = generatedName(model, 'ConsistencyLevel');
  return { first: 'Int', last: 'Int', after: cursor, before: cursor, consistency };
}

/** Returns the fragments with which `pagesRequest` reads rows. */
export function rowFragments(model: Model): string {
  const rows = 'edges { cursor }';
  const info = 'pageInfo { hasNextPage hasPreviousPage startCursor endCursor }';
  return pageFragment(model, `${rows} ${info}`);
}

export function pageFragment(model: Model, selections: string): string {
  return `fragment QuoratePage on ${modelType(model, 'Connection')} { ${selections} }`;
}

/**
 * Reads a page of each list, under the keys `page0`, `page1` and so on. The document is complete, and shares its
 * fragments and equal variables, so that many pages fit within a gateway's limit on tokens.
 */
export function pagesRequest(
  specs: readonly ListSpec[],
  fragments: string,
  consistency?: string,
): Request {
  const names = new Map<string, string>();
  const definitions: string[] = [];
  const variables: Record<string, unknown> = {};
  const variableOf = (argument: string, value: unknown, type = ''): string => {
    const key = JSON.stringify([type, value]);
    if (!names.has(key)) {
      const name = argument === 'consistency' ? argument : `v${names.size}`;
      names.set(key, name);
      definitions.push(`$${name}: ${type}`);
      variables[name] = value;
    }
    return `$${names.get(key) ?? ''}`;
  };
  const fields = specs.map((spec, at) => {
    const { selection } = spec;
    const types: Readonly<Record<string, string>> = {
      ...argumentTypesOf(selection),
      ...pageTypesOf(selection.model),
    };
    const args = Object.entries({ ...selection.filter, ...pageArgumentsOf(spec), consistency })
      .filter(([, value]) => value !== undefined)
      .map(([name, value]) => `${name}: ${variableOf(name, value, types[name])}`);
    return `page${at}: ${selection.field}(${args.join(' ')}) { ...QuoratePage }`;
  });
  const header = definitions.length > 0 ? `(${definitions.join(' ')})` : '';
  const text = `query QuoratePage${header} { ${fields.join(' ')} } ${fragments}`;
  return { query: documentOf(text), variables };
}

function pageArgumentsOf(spec: ListSpec): Values {
  const { selection, pageSize, origin, limit, offset } = spec;
  if (spec.isSummary) return {};
  const page = spec.isBackward
    ? { last: pageSize, before: origin, after: limit }
    : { first: pageSize, after: origin, before: limit };
  const { index, orderBy } = selection;
  return {
    ...page,
    [argumentName(index, 'orderBy')]: orderBy,
    [argumentName(index, 'offset')]: offset,
  };
}

/** Subscribes to a list, to one record, or to all records of a model. */
export function feedRequest(model: Model, target: ListSelection | string | undefined): Request {
  const call = { operation: 'subscription QuorateLive', selections: '__typename' };
  const { one, many } = model.names;
  if (target === undefined)
    return requestOf({ ...call, field: `${many}Changed`, args: {}, types: {} });
  if (typeof target === 'string')
    return requestOf({
      ...call,
      field: `${one}Changed`,
      args: { id: target },
      types: { id: 'ID!' },
    });
  const types = argumentTypesOf(target);
  return requestOf({ ...call, field: `${target.field}Changed`, args: target.filter, types });
}
