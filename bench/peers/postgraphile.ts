import type { Running } from '../harness/contender.ts';
import { listRows } from '../harness/operations.ts';
import { indexedPage, indexedPut, todosSql } from '../datasets/tasks.ts';
import { articlesSql, postgraphileArticles } from '../datasets/articles.ts';
import { boardsSql, postgraphileBoards } from '../datasets/boards.ts';
import { peerOnPostgres } from './on-postgres.ts';
import { entryRequest } from './entry-request.ts';

const get = entryRequest(
  'query ($k: String!) { entryByKey(key: $k) { key value } }',
  '{"k":"{{key}}"}',
);
const put = entryRequest(
  'mutation ($k: String!, $v: String!) { putEntry(input: { k: $k, v: $v }) { result { key value } } }',
  '{"k":"{{key}}","v":"{{value}}"}',
);
const many = Array.from({ length: 20 }, () => '"{{key}}"').join(',');
const operations: Running['operations'] = {
  get,
  getOne: get,
  getLinearizable: get,
  put,
  putVersion: put,
  putLinearizable: put,
  putRegister: put,
  putLeader: put,
  getMany: entryRequest(
    'query ($k: [String!]!) { entriesOf(keys: $k) { nodes { key value } } }',
    `{"k":[${many}]}`,
    20,
  ),
  range: {
    ...entryRequest(
      'query ($k: String!) { entriesFrom(k: $k, first: 50) { nodes { key value } } }',
      '{"k":"{{key}}"}',
      50,
    ),
    span: 50,
  },
  find: indexedPage(
    'query ($from: String!) { todosFrom(due: $from, first: 20) { nodes { key value } } }',
  ),
  putIndexed: indexedPut(
    'mutation ($text: String!, $key: String!, $due: String!) { putTodo(input: { k: $key, due: $due, words: $text }) { result { key value } } }',
  ),
  ...postgraphileBoards,
  ...postgraphileArticles,
};

/**
 * PostGraphile 5 with its recommended preset. It has no built-in upsert, so a SQL function provides one, as its
 * documentation advises.
 */
export const postgraphile = peerOnPostgres({
  name: 'postgraphile',
  description: 'PostGraphile 5 on one Postgres',
  server: 'postgraphile.mjs',
  operations,
  sql: `
    create function put_entry(k text, v text) returns entries language sql volatile as
      $$ insert into entries values (k, v) on conflict (key) do update set value = excluded.value returning * $$;
    create function entries_of(keys text[]) returns setof entries language sql stable as
      $$ select * from entries where key = any (keys) $$;
    create function entries_from(k text) returns setof entries language sql stable as
      $$ select * from entries where key >= k order by key $$;
    ${todosSql(listRows)};
    create function todos_from(due text) returns setof todos language sql stable as
      $$ select * from todos where value->>'status' = 'open' and (value->>'due') collate "C" >= due
         order by (value->>'due') collate "C", key $$;
    create function put_todo(k text, due text, words text) returns todos language sql volatile as
      $$ insert into todos values (k, jsonb_build_object('status', 'open', 'due', due, 'text', words))
         on conflict (key) do update set value = excluded.value returning * $$;
    ${boardsSql};
    ${articlesSql};
  `,
});
