import type pg from 'pg';
import { secretAt, userAt } from '../harness/load.ts';
import { postJson } from '../harness/post.ts';
import { doneEvery, notesPerUser, rareWordOf, users } from './notes.ts';

/** Sends the nth request of a case, and throws if its result is wrong. */
export type Send = (nth: number) => Promise<void>;

export interface Comparison {
  readonly name: string;
  readonly measured: Send;
  readonly baseline: Send;
  /** The highest ratio of their CPU times that meets the aim. */
  readonly aim: number;
  /** Set if the baseline is plain SQL. The ratio is then for each of this many replicas. */
  readonly replicas?: number;
  readonly clients: number;
}

export interface Setting {
  readonly origin: string;
  readonly tokens: readonly string[];
  readonly database: pg.Client;
  readonly records: number;
}

function sender({ origin, tokens }: Setting, query: string, options): Send {
  const { count, operandOf = userAt, isUser = false, isCached = false } = options;
  return async (nth) => {
    const user = nth % users;
    const text = await postJson(
      `${origin}/graphql`,
      { query, variables: { v: operandOf(user) } },
      {
        authorization: `Bearer ${isUser ? tokens[user] : secretAt(0)}`,
        ...(!isCached && { 'cache-control': 'no-cache' }),
      },
    );
    const { data, errors } = JSON.parse(text);
    if (errors || (data.r.totalCount ?? data.r.nodes.length) !== count)
      throw new Error(`expected ${count} records; got ${text.slice(0, 300)}`);
  };
}

function lists(setting: Setting, isCached: boolean): Comparison[] {
  const list = (head: string, field: string, options = {}): Send =>
    sender(
      setting,
      `query ${head} { r: ${field} first: ${notesPerUser}) { nodes { id title } } }`,
      {
        ...{ count: notesPerUser, isCached },
        ...options,
      },
    );
  const where = (options = {}) =>
    list('($v: ID!)', 'notes(where: { ownerId: { eq: $v } }', options);
  return [
    {
      name: 'own list / with where',
      measured: list('', 'notes(', { isUser: true }),
      baseline: where({ isUser: true }),
      aim: 1.5,
    },
    {
      name: 'search / indexed where',
      measured: list('($v: String!)', 'notes(where: { title: { matches: $v } }', {
        operandOf: rareWordOf,
      }),
      baseline: where(),
      aim: 2,
    },
    {
      name: 'where / named index',
      measured: where(),
      baseline: list('($v: ID!)', 'notesByOwner(ownerId: $v'),
      aim: 1 / 0.9,
    },
  ].map((one) => ({ ...one, name: one.name + (isCached ? ', cached' : ''), clients: 8 }));
}

function counts(setting: Setting): Comparison[] {
  const { database, records } = setting;
  return [
    ['model', '', '', records],
    ['index range', 'where: { isDone: { eq: true } }', 'where is_done', records / doneEvery],
  ].map(([name, where, sql, count]) => ({
    name: `count of ${name} / SQL`,
    measured: sender(setting, `{ r: notes(${where} consistency: QUORUM) { totalCount } }`, {
      count,
    }),
    baseline: async () => void (await database.query(`select count(*) from plain_notes ${sql}`)),
    ...{ aim: 5, replicas: 2, clients: 1 },
  }));
}

/** No page has any of the ten words, so all of the text is searched. */
function folding(setting: Setting): Comparison {
  const search = (language: string, word: string): Send => {
    const words = Array.from(
      { length: 10 },
      (_, at) => `{ text: { contains: "${word}${at}", ignoreCase: true } }`,
    );
    const where = `{ language: { eq: "${language}" }, or: [${words.join()}] }`;
    return sender(setting, `{ r: pages(where: ${where}) { nodes { id } } }`, { count: 0 });
  };
  const [measured, baseline] = [search('Russian', 'Слово'), search('English', 'Words')];
  return { name: 'Russian / English', measured, baseline, aim: 3, clients: 1 };
}

export function comparisons(setting: Setting): readonly Comparison[] {
  return [...lists(setting, false), ...lists(setting, true), ...counts(setting), folding(setting)];
}
