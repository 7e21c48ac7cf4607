import { hash } from 'node:crypto';
import type pg from 'pg';
import { tokenOf } from '../../src/replication/placement/token.ts';
import { putAll } from '../datasets/setup.ts';
import type { Running } from '../harness/contender.ts';
import { send } from '../harness/fill.ts';
import { userAt } from '../harness/load.ts';

const sdl = `
  type Note @model @allow(to: [READ], when: "value.ownerId == auth.sub")
    @index(name: "byOwner", fields: ["ownerId"]) @index(name: "byDone", fields: ["isDone"]) {
    id: ID! ownerId: ID! isDone: Boolean! title: String! @searchable @check(maxLength: 200) body: String!
  }
  type Page @model @index(name: "byLanguage", fields: ["language"]) { id: ID! language: String! text: String! }`;

export const [users, notesPerUser] = [50, 20];
/** The users' own notes are one block, and the notes that are copied are another. */
export const blockSize = users * notesPerUser;
/** One note in this many is done. */
export const doneEvery = 4;
export const sentences = {
  English: 'The Quick brown fox jumps over the lazy dog again. ',
  Russian: 'Съешь же ещё этих мягких Французских булок да чаю. ',
};

/** Only the notes of one user have this word. */
export const rareWordOf = (user: number): string => `rare${user}x`;

/** Spreads the users' notes among the copies. */
export const idOf = (number: number): string => hash('md5', String(number)).slice(0, 24);
const times = <T>(length: number, make: (at: number) => T): T[] =>
  Array.from({ length }, (_, at) => make(at));

/** Writes two blocks of notes through the gateway, and 200 pages of 10,000 characters in each language. */
export async function writeRecords(gateway: Running): Promise<void> {
  const query = 'mutation ($sdl: String!) { pushSchema(sdl: $sdl) { version } }';
  await send(gateway.origin, 0, { query, variables: { sdl } });
  const notes = times(2 * blockSize, (number) => {
    const user = number < blockSize ? number % users : number;
    const title = `Note ${rareWordOf(user)}`;
    const isDone = number % doneEvery === 0;
    return {
      key: idOf(number),
      value: { ownerId: userAt(user), isDone, title, body: 'x'.repeat(100) },
    };
  });
  await putAll(gateway, 'Note', notes);
  for (const [language, sentence] of Object.entries(sentences))
    for (let part = 0; part < 10; part++) {
      const pages = times(20, (at) => ({
        key: `${language}-${part}-${at}`,
        value: { language, text: `${part} ${at} `.padEnd(10_000, sentence) },
      }));
      await putAll(gateway, 'Page', pages);
    }
}

/** Copies the stored rows of the second block under new keys, with their index entries, on every replica. */
export async function growNotes(databases: readonly pg.Client[], from: number, to: number) {
  const keys = times(to - from, (at) => idOf(from + at));
  const originals = times(blockSize, (at) => idOf(blockSize + at));
  const values = [`{${keys.join()}}`, `{${keys.map((key) => tokenOf(key)).join()}}`, originals];
  const grow = async (database: pg.Client): Promise<void> => {
    const { fields } = await database.query('select * from cells limit 0');
    const copied = fields
      .map(({ name }) => name)
      .filter((name) => !['key', 'token'].includes(name));
    // Building an index again is several times faster than inserting into it.
    const { rows: indexes } = await database.query(
      `select indexname, indexdef from pg_indexes where tablename = 'cells' and indexname <> 'cells_pkey'`,
    );
    await database.query(`begin; set local quorate.writes_entries = 'on'; set local enable_nestloop = off;
      set local work_mem = '128MB'; set local maintenance_work_mem = '128MB';
      drop index ${indexes.map(({ indexname }) => indexname).join()};
      alter table index_entries drop constraint index_entries_pkey`);
    await database.query(
      `with originals as materialized (
         select *, array_position($3::text[], key) - 1 as nth from cells where key = any ($3)),
       added as (
         insert into cells (key, token, ${copied.join()})
         select n.key, n.token, ${copied.join()}
         from unnest($1::text[], $2::int8[]) with ordinality as n (key, token, nth)
         join originals o on o.nth = n.nth % ${blockSize} order by n.key collate "C"
         returning tenant, keyspace, key, terms)
       insert into index_entries (tenant, keyspace, position)
       select tenant, keyspace, unnest(string_to_array(terms, E'\\x01')) || E'\\x01' || key from added`,
      values,
    );
    await database.query(`${indexes.map(({ indexdef }) => indexdef).join(';')};
      alter table index_entries add primary key (tenant, keyspace, position); commit`);
    await database.query('vacuum analyze cells, index_entries');
  };
  await Promise.all(databases.map(grow));
  await fillPlainTable(databases[0], to);
  await Promise.all(databases.map((database) => database.query('checkpoint')));
}

async function fillPlainTable(database: pg.Client, rows: number): Promise<void> {
  await database.query(`
    drop table if exists plain_notes;
    create table plain_notes as
      select left(md5(n::text), 24) collate "C" as id, 'user' || n % ${blockSize} as owner_id,
        n % ${doneEvery} = 0 as is_done, 'Note rare' || n % ${blockSize} as title, repeat('x', 100) as body
      from generate_series(1, ${rows}) as n;
    alter table plain_notes add primary key (id);
    create index on plain_notes (is_done, id)`);
  await database.query('vacuum analyze plain_notes');
}
