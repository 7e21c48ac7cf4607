import { links, type Fields, type ModelName } from '../../checkers/application/history.ts';
import { fieldsOf } from './schema.ts';

/** A record to look for, and the parent that it was created under. */
export interface Target {
  readonly model: ModelName;
  readonly id: string;
  readonly parentId: unknown;
  /** Whether a write or a cascade may have taken it from that parent. */
  readonly mayHaveLeft: boolean;
}

/** One way to read or follow records. */
export interface Reading {
  request(target: Target): { document: string; variables: object };
  /** Extracts the records, with their IDs, from a response or an event. */
  recordsIn(result): readonly (Fields | null)[];
  /** Returns whether the response can lack the target only because that is absent or hidden. */
  isComplete?(target: Target, result): boolean;
}

const level = '$level: ConsistencyLevel';
const entry = 'key current { value context }';
const selection = (model: ModelName): string => `{ id ${fieldsOf[model].join(' ')} }`;
const one = (model: ModelName): string => model.toLowerCase();

export function fromEntry({ key, current }): Fields | null {
  return current.value && { ...current.value, id: key };
}

/** Returns the root field that lists a parent's children, and its arguments. Boards are listed by their ID. */
function siblingsOf({ model, id, parentId }: Target, suffix = '') {
  const link = links[model];
  return link
    ? { field: `${one(model)}sBy${link.parent}${suffix}`, args: `${link.field}: $id`, id: parentId }
    : { field: `${one(model)}s${suffix}`, args: 'where: { id: { eq: $id } }', id };
}

export const queries = {
  get: {
    isComplete: () => true,
    request: ({ model, id }) => ({
      document: `query ($id: ID!, ${level}) { result: ${one(model)}(id: $id, consistency: $level) ${selection(model)} }`,
      variables: { id },
    }),
    recordsIn: (record) => [record],
  },
  'list by parent': {
    isComplete: ({ mayHaveLeft }, { pageInfo }) => !mayHaveLeft && !pageInfo.hasNextPage,
    request(target) {
      const { field, args, id } = siblingsOf(target);
      return {
        document: `query ($id: ID!, ${level}) { result: ${field}(${args}, first: 20, consistency: $level) { nodes ${selection(target.model)} pageInfo { hasNextPage } } }`,
        variables: { id },
      };
    },
    recordsIn: ({ nodes }) => nodes,
  },
  'list by IDs': {
    isComplete: () => true,
    request: ({ model, id }) => ({
      document: `query ($id: ID!, ${level}) { result: ${one(model)}s(where: { id: { in: [$id] } }, consistency: $level) { nodes ${selection(model)} } }`,
      variables: { id },
    }),
    recordsIn: ({ nodes }) => nodes,
  },
  'relation to the parent': {
    request({ model, id }) {
      const parent = links[model]?.parent;
      const relation = parent ? `parent: ${one(parent)} ${selection(parent)}` : 'id';
      return {
        document: `query ($id: ID!, ${level}) { result: ${one(model)}(id: $id, consistency: $level) { ${relation} } }`,
        variables: { id },
      };
    },
    recordsIn: (record) => [record?.parent],
  },
  'generic get': {
    isComplete: () => true,
    request: ({ model, id }) => ({
      document: `query ($model: String!, $id: String!, ${level}) { result: get(keyspace: $model, key: $id, consistency: $level) { entry { ${entry} } } }`,
      variables: { model, id },
    }),
    recordsIn: (result) => [fromEntry(result.entry)],
  },
  'generic range': {
    request: ({ model, id }) => ({
      document: `query ($model: String!, $id: String!, ${level}) { result: range(keyspace: $model, prefix: $id, consistency: $level) { nodes { ${entry} } } }`,
      variables: { model, id },
    }),
    recordsIn: ({ nodes }) => nodes.map(fromEntry),
  },
} as const satisfies Record<string, Reading>;

export const subscriptions = {
  'subscription by parent': {
    request(target) {
      const { model } = target;
      const { field, args, id } = siblingsOf(target, 'Changed');
      return {
        document: `subscription ($id: ID!) { result: ${field}(${args}) { __typename ... on ${model}Changed { record: ${one(model)} ${selection(model)} } } }`,
        variables: { id },
      };
    },
    recordsIn: ({ record }) => [record],
  },
  'generic subscription': {
    request: ({ model, id }) => ({
      document: `subscription ($model: String!, $id: String!) { result: changes(keyspace: $model, key: $id, snapshot: true) { __typename ... on EntryChanged { entry { ${entry} } } } }`,
      variables: { model, id },
    }),
    recordsIn: (event) => [event.entry && fromEntry(event.entry)],
  },
} as const satisfies Record<string, Reading>;

export function mutation(action: 'create' | 'update' | 'delete', model: ModelName): string {
  const [variables, args] = {
    create: [`$input: Create${model}Input!`, 'input: $input'],
    update: [`$id: ID!, $input: Update${model}Input!`, 'id: $id, input: $input'],
    delete: ['$id: ID!', 'id: $id'],
  }[action];
  return `mutation (${variables}, $key: String!, ${level}) {
    result: ${action}${model}(${args}, idempotencyKey: $key, consistency: $level) {
      id receipt { level } record: ${one(model)} ${selection(model)} } }`;
}

/** The request of `quorate import`. */
export const putMany = `mutation ($model: String!, $items: [PutItem!]!, ${level}) {
  result: putMany(keyspace: $model, items: $items, consistency: $level) {
    results { receipt { level } error { code message outcome } } } }`;

export const pushSchema =
  'mutation ($sdl: String!) { result: pushSchema(sdl: $sdl, force: true) { version } }';

/** Lists stored values as they are, so that a record that does not fit its model is not left out. */
export const exportPage = `query ($model: String!, $after: Cursor, ${level}) {
  result: range(keyspace: $model, first: 200, after: $after, consistency: $level) {
    nodes { key current { value } } pageInfo { hasNextPage endCursor } } }`;

export function rootFieldOf(document: string): string | undefined {
  return /result: (\w+)/.exec(document)?.[1];
}
