import type { KeyRef, Note, Shown } from './history.ts';

const entry = 'keyspace key current { siblings { value deleted } }';
const variables = '$keyspace: String!, $level: ConsistencyLevel';
const args = 'keyspace: $keyspace, consistency: $level';

export const documents = {
  get: `query (${variables}, $key: String!) { result: get(${args}, key: $key) { entry { ${entry} } } }`,
  range: `query (${variables}, $prefix: String) {
    result: range(${args}, prefix: $prefix, first: 200) { entries: nodes { ${entry} } }
  }`,
  find: `query (${variables}, $index: String!, $equal: [JSON]) {
    result: find(${args}, index: $index, equal: $equal, first: 200) { entries: nodes { ${entry} } }
  }`,
  put: `mutation (${variables}, $key: String!, $value: JSON!, $overwrite: Boolean) {
    result: put(${args}, key: $key, value: $value, overwrite: $overwrite) { entry { ${entry} } }
  }`,
  delete: `mutation (${variables}, $key: String!) { result: delete(${args}, key: $key) { entry { ${entry} } } }`,
  transact: `mutation ($writes: [TransactionWrite!]) { result: transact(writes: $writes) { entries { ${entry} } } }`,
  subscription: `subscription ($keyspace: String!, $prefix: String, $index: String, $equal: [JSON]) {
    changes(keyspace: $keyspace, prefix: $prefix, index: $index, equal: $equal, snapshot: true) {
      ... on EntryChanged { entry { ${entry} } }
      ... on EntryLeft { key }
    }
  }`,
};

export interface Entry extends KeyRef {
  readonly current: { readonly siblings: readonly { value: Note; deleted: boolean }[] };
}

export interface Payload {
  readonly entry?: Entry;
  readonly entries?: readonly Entry[];
}

export function toShown({ keyspace, key, current }: Entry): Shown {
  const notes = current.siblings.filter(({ deleted }) => !deleted).map(({ value }) => value);
  return { keyspace, key, notes };
}

/** Returns what a response reveals. An entry without versions reveals nothing if the request itself named the key. */
export function shownIn({ entry: single, entries = [] }: Payload): readonly Shown[] {
  return [...(single?.current.siblings.length ? [single] : []), ...entries].map(toShown);
}
