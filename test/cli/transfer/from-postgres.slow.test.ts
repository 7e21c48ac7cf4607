import pg from 'pg';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { runAt } from '../../support/command.ts';
import { send } from '../../support/edge.ts';
import { startRealEdge } from '../../support/real-edge.ts';
import { runSeed } from '../../support/seed.ts';

/** A music store with generated rows, whose text has every character that an export must escape. */
const tablesSql = String.raw`
  SELECT setseed(${(runSeed % 1_000) / 1_000});
  SET timezone = 'Asia/Kolkata';
  CREATE TEMP TABLE words AS SELECT ARRAY['1979', '"40"', 'a, b', E'two\nlines', E'C:\\new', E'a\tb', 'Zoë', '=1+1', ' x', ''] AS w;
  CREATE TEMP TABLE "Artist" AS
    SELECT n AS "ArtistId", CASE WHEN n % 11 > 0 THEN w[n % 10 + 1] END AS "Name" FROM generate_series(1, 22) n, words;
  CREATE TEMP TABLE track AS
    SELECT n AS track_id, n % 22 + 1 AS artist_id, w[n % 10 + 1] AS name, (random() * 1e6)::int AS milliseconds,
      9007199254740993 + n AS bytes, (random() * 99)::numeric(10, 3) AS unit_price, n % 2 = 0 AS is_explicit,
      w[n % 10 + 1 : n % 10 + n % 4] AS tags, jsonb_build_object('studio', w[n % 10 + 1], 'take', n) AS recording
    FROM generate_series(1, 60) n, words;
  CREATE TEMP TABLE invoice AS
    SELECT n AS id, timestamp '2026-03-01' + n * interval '25 hours' AS invoice_date, date '2026-01-01' + n AS due_on,
      timestamptz '2026-01-01 00:00:00.12Z' + n * interval '7 hours' AS paid_at, lpad((n * 977)::text, 5, '0') AS billing_postal_code,
      (ARRAY['open', 'past due'])[n % 2 + 1] AS status, CASE WHEN n % 5 > 0 THEN 12345678901234567.89 + n END AS total
    FROM generate_series(1, 30) n;
  CREATE TEMP TABLE playlist_track AS
    SELECT p AS playlist_id, t AS track_id FROM generate_series(1, 3) p, generate_series(1, 11) t;`;

const iso = (column) => `to_char(${column}, 'YYYY-MM-DD"T"HH24:MI:SS.MS"Z"')`;
/** `expected` selects each record as Quorate should store it, and `sums` maps fields to columns. */
const tables = [
  {
    model: 'Artist',
    table: '"Artist"',
    fields: 'name: String',
    expected: '"ArtistId"::text AS id, "Name" AS name',
  },
  {
    model: 'Track',
    table: 'track',
    fields: `artistId: ID! name: String! milliseconds: Int! bytes: BigInt! unitPrice: Decimal! isExplicit: Boolean!
      tags: [String!]! recording: Recording`,
    expected: `track_id::text AS id, artist_id::text AS "artistId", name, milliseconds, bytes::text,
      unit_price::text AS "unitPrice", is_explicit AS "isExplicit", tags, recording`,
    sums: { milliseconds: 'milliseconds', bytes: 'bytes', unitPrice: 'unit_price' },
  },
  {
    model: 'Invoice',
    table: 'invoice',
    fields:
      'invoiceDate: DateTime! dueOn: Date! paidAt: DateTime billingPostalCode: String status: Standing! total: Decimal',
    expected: `id::text, ${iso("invoice_date AT TIME ZONE 'America/New_York' AT TIME ZONE 'UTC'")} AS "invoiceDate",
      due_on::text AS "dueOn", ${iso("paid_at AT TIME ZONE 'UTC'")} AS "paidAt", billing_postal_code AS "billingPostalCode",
      upper(replace(status, ' ', '_')) AS status, total::text`,
    options: ['--time-zone', 'America/New_York'],
    sums: { total: 'total' },
  },
  {
    model: 'PlaylistTrack',
    table: 'playlist_track',
    fields: 'playlistId: ID! trackId: ID!',
    expected: `playlist_id || '/' || track_id AS id, playlist_id::text AS "playlistId", track_id::text AS "trackId"`,
    options: ['--key', 'playlist_id,track_id'],
  },
];

let edge, client;

async function copyOut(source, options = '') {
  const chunks = [];
  const collect = ({ chunk }) => chunks.push(Buffer.from(chunk));
  client.connection.on('copyData', collect);
  await client.query(`COPY ${source} TO STDOUT ${options}`);
  client.connection.off('copyData', collect);
  return Buffer.concat(chunks);
}
const valueOf = async (sql) => (await client.query(`SELECT (${sql})::text AS text`)).rows[0].text;
const aggregate = (table) => `SELECT json_agg(t) FROM ${table} t`;

/** Each returns a file and the options that it needs. */
const ways = {
  Csv: async ({ table }) => [await copyOut(table, '(FORMAT csv, HEADER)')],
  Text: async ({ table }) => [await copyOut(table, '(HEADER)'), '--format', 'copy'],
  Json: async ({ table }) => [await valueOf(aggregate(table))],
  CopiedJson: async ({ table }) => [await copyOut(`(${aggregate(table)})`)],
  Together: async ({ model }) => {
    const members = tables.map((one) => `'${one.model}', (${aggregate(one.table)})`);
    return [await valueOf(`json_build_object(${members})`), '--table', model];
  },
};

beforeAll(async () => {
  edge = await startRealEdge({}, { shared: true });
  client = new pg.Client({ connectionString: edge.cluster.replicas[0].url });
  await client.connect();
  await client.query(tablesSql);
  const models = tables.map(({ model, fields }) => `type ${model} @model { id: ID! ${fields} }`);
  const sdl = `${models.join('\n')} type Recording { studio: String take: Int } enum Standing { OPEN PAST_DUE }`;
  const { errors } = await send(
    edge,
    `mutation { pushSchema(sdl: ${JSON.stringify(sdl)}) { version } }`,
  );
  expect(errors).toBeUndefined();
});
afterAll(async () => {
  await client?.end();
  await edge?.close();
});

test.each(tables.map((table, index) => ({ ...table, index })))(
  '$model imports as Postgres writes it, in every format, and its sums match',
  async (spec) => {
    const { model, table, expected, options = [], sums = {}, index } = spec;
    const { rows } = await client.query(`SELECT ${expected} FROM ${table}`);
    // Each table is written from another format. A later format that differed in any value would write again.
    const all = Object.entries(ways);
    for (const [round, [way, write]] of [...all.slice(index), ...all.slice(0, index)].entries()) {
      const [input, ...more] = await write(spec);
      const { out } = await runAt(edge, ['import', model, ...options, ...more], { input });
      const counts = round === 0 ? { written: rows.length } : { written: 0, kept: rows.length };
      expect({ way, ...JSON.parse(out) }).toMatchObject({ way, ...counts });
    }
    const { out } = await runAt(edge, ['export', model, '--columns']);
    const byId = (records) => Object.fromEntries(records.map((record) => [record.id, record]));
    expect(
      byId(
        out
          .trim()
          .split('\n')
          .map((line) => JSON.parse(line)),
      ),
    ).toEqual(byId(rows));
    for (const [field, column] of Object.entries(sums)) {
      const list = `${model.toLowerCase()}s`;
      const { data, errors } = await send(edge, `{ ${list} { aggregate { sum { ${field} } } } }`);
      expect(errors).toBeUndefined();
      expect(String(data[list].aggregate.sum[field])).toBe(
        await valueOf(`SELECT sum(${column}) FROM ${table}`),
      );
    }
  },
);

test('Postgres loads an exact export with all its text unchanged, and so does import', async () => {
  const texts = ['+49 30 1234', "'=1", ' ＝1', 'a;@b\n-c', '"a\\n"', '\\N', '', null];
  const sdl = 'type Contact @model { id: ID! text: String }';
  const { out: stored } = await runAt(edge, ['schema']);
  await send(edge, `mutation { pushSchema(sdl: ${JSON.stringify(stored + sdl)}) { version } }`);
  const records = texts.map((text, index) => ({ id: `-${index}`, text }));
  await runAt(edge, ['import', 'Contact'], { input: JSON.stringify(records) });
  const exact = ['export', 'Contact', '--format', 'csv', '--exact'];
  await expect(runAt(edge, exact)).rejects.toThrow('only to CSV with --columns');
  const { out: input } = await runAt(edge, [...exact, '--columns']);

  await client.query('CREATE TEMP TABLE contacts (id text, text text, expiry timestamptz)');
  await new Promise((resolve, reject) => {
    const copy = new pg.Query('COPY contacts FROM STDIN (FORMAT csv, HEADER)');
    copy.handleCopyInResponse = (connection) => {
      connection.sendCopyFromChunk(Buffer.from(input));
      connection.endCopyFrom();
    };
    client.query(copy.on('end', resolve).on('error', reject));
  });
  const { rows } = await client.query('SELECT id, text FROM contacts ORDER BY id');
  expect(rows).toEqual(records);
  const { out } = await runAt(edge, ['import', 'Contact'], { input });
  expect(JSON.parse(out)).toMatchObject({ written: 0, kept: texts.length });
});
