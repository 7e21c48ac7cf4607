import { setTimeout as sleep } from 'node:timers/promises';
import { valueBytes } from '../harness/options.ts';
import type { Running, Template } from '../harness/contender.ts';
import { send } from '../harness/fill.ts';
import { filler, keyAt, keySql } from '../harness/load.ts';
import { listRows } from '../harness/operations.ts';
import { post, rootField } from '../harness/post.ts';
import { editKeys, type Item } from './history.ts';
import { createKeyspace, putAll } from './setup.ts';

const pageSize = 20;
/** A prime, so that multiplying by it permutes the keys and neighbors in the index are far apart in the table. */
const stride = 7_919;
const keysPerStep = 600;
const loadConcurrency = 3;

export interface TaskKeyspace {
  readonly name: string;
  readonly keys: number;
  /** The fields of the index `by`. */
  readonly fields: readonly string[];
}

/** Creates a keyspace and its index, and fills it with tasks. */
export async function createTasks(gateway: Running, input: TaskKeyspace): Promise<void> {
  const { name, keys, fields } = input;
  await createKeyspace(gateway, name);
  await createIndex(gateway, name, fields);
  const startMs = performance.now();
  let next = 0;
  const loadInTurn = async (): Promise<void> => {
    while (next < keys) {
      const start = next;
      next += keysPerStep;
      const length = Math.min(keysPerStep, keys - start);
      const items = Array.from({ length }, (_, offset) => taskAt(start + offset, keys));
      await putAll(gateway, name, items);
      await editKeys(gateway, name, items);
    }
  };
  await Promise.all(Array.from({ length: loadConcurrency }, loadInTurn));
  console.error(`${keys} keys loaded in ${((performance.now() - startMs) / 1_000).toFixed(1)} s`);
}

function taskAt(number: number, keys: number): Item<object> {
  const key = keyAt(number);
  const due = keyAt((number * stride) % keys);
  return { key, value: { status: 'open', due, text: key + filler(valueBytes) } };
}

/** Returns SQL that creates the same tasks in a peer's table `todos`, with a b-tree index. */
export function todosSql(keys: number): string {
  return `
    create table todos (key text collate "C" primary key, value jsonb not null);
    insert into todos select ${keySql('n')}, jsonb_build_object('status', 'open',
      'due', ${keySql(`n::int8 * ${stride} % ${keys}`)}, 'text', ${keySql('n')} || '${filler(valueBytes)}')
    from generate_series(0, ${keys - 1}) n;
    create index on todos ((value->>'status'), (value->>'due') collate "C", key)`;
}

async function createIndex(
  { origin }: Running,
  keyspace: string,
  fields: readonly string[],
): Promise<void> {
  const query = `mutation ($keyspace: String!, $fields: [String!]!) { createIndex(keyspace: $keyspace, input: { name: "by", fields: $fields }) { name } }`;
  await send(origin, 0, { query, variables: { keyspace, fields } });
  const state = { query: `{ keyspace(name: "${keyspace}") { indexes { state } } }` };
  while (!(await post(origin, state)).includes('READY')) await sleep(200);
}

const entry = 'key current { value }';

function template(query: string, variables: object, pairs: number): Template {
  return {
    path: '/graphql',
    headers: { authorization: 'Bearer {{secret}}' },
    body: JSON.stringify({ query, variables }),
    answer: { pair: '"key":"([^"]+)",.-"text":"([^"]+)"', pairs, marks: [rootField(query)] },
  };
}

/**
 * Returns a request for the page that starts at `$from`, among `listRows` tasks. Writes move tasks in the index, so the
 * last ten pages might not stay full.
 */
export function indexedPage(query: string): Template {
  const page = template(query, { from: '{{key}}' }, pageSize);
  return { ...page, keys: listRows - 10 * pageSize, span: pageSize };
}

/** Returns a write that keeps a task's status and gives it a new due date: each `{{key}}` is drawn anew. */
export function indexedPut(query: string): Template {
  return template(query, { text: '{{value}}', key: '{{key}}', due: '{{key}}' }, 1);
}

export function pageQuery(keyspace: string): string {
  return `query Page($from: JSON) { find(keyspace: "${keyspace}", index: "by", equal: ["open"], from: $from, first: ${pageSize}, consistency: QUORUM) { nodes { ${entry} } } }`;
}

export function putQuery(keyspace: string): string {
  return `mutation Put($text: JSON!, $key: String!, $due: JSON!) { put(keyspace: "${keyspace}", key: $key, value: { status: "open", due: $due, text: $text }, consistency: QUORUM) { entry { ${entry} } } }`;
}
