// Fastify, Mercurius with `jit: 1`, a pg pool and prepared statements.
import Fastify from 'fastify';
import mercurius from 'mercurius';
import pg from 'pg';

const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL, max: 20 });
const query = async (name, text, values) => (await pool.query({ name, text, values })).rows;

/** Applies all postings or none. Rows are updated in key order, so that transfers cannot deadlock. */
async function transfer(postings) {
  const text = 'update entries set value = $3 where key = $1 and value = $2';
  const client = await pool.connect();
  let isApplied = true;
  try {
    await client.query('begin');
    for (const { key, expected, balance } of postings.toSorted((a, b) =>
      a.key < b.key ? -1 : 1,
    )) {
      const values = [key, expected, balance];
      isApplied &&= (await client.query({ name: 'post', text, values })).rowCount === 1;
    }
    await client.query(isApplied ? 'commit' : 'rollback');
  } catch (error) {
    client.release(error);
    throw error;
  }
  client.release();
  return isApplied;
}

const schema = `
  type Entry { key: String! value: String! }
  scalar JSON
  type Todo { key: String! value: JSON! }
  type Query {
    todos(status: String!, due: String!, first: Int!): [Todo!]!
    get(key: String!): Entry
    getMany(keys: [String!]!): [Entry!]!
    range(from: String!, first: Int!): [Entry!]!
  }
  input Posting { key: String! expected: Int! balance: Int! }
  type Mutation {
    put(key: String!, value: String!): Entry!
    putTodo(key: String!, due: String!, text: String!): Todo!
    transfer(postings: [Posting!]!): Boolean!
  }
`;
const resolvers = {
  Query: {
    get: async (_, { key }) =>
      (await query('get', 'select key, value from entries where key = $1', [key]))[0],
    getMany: (_, { keys }) =>
      query('many', 'select key, value from entries where key = any ($1)', [keys]),
    todos: (_, { status, due, first }) =>
      query(
        'todos',
        `select key, value from todos where value->>'status' = $1 and (value->>'due') collate "C" >= $2
         order by (value->>'due') collate "C", key limit $3`,
        [status, due, first],
      ),
    range: (_, { from, first }) =>
      query('range', 'select key, value from entries where key >= $1 order by key limit $2', [
        from,
        first,
      ]),
  },
  Mutation: {
    transfer: (_, { postings }) => transfer(postings),
    putTodo: async (_, { key, due, text }) =>
      (
        await query(
          'putTodo',
          'insert into todos values ($1, $2) on conflict (key) do update set value = excluded.value returning key, value',
          [key, { status: 'open', due, text }],
        )
      )[0],
    put: async (_, { key, value }) =>
      (
        await query(
          'put',
          'insert into entries values ($1, $2) on conflict (key) do update set value = excluded.value returning key, value',
          [key, value],
        )
      )[0],
  },
};

const app = Fastify();
app.register(mercurius, { schema, resolvers, jit: 1 });
await app.listen({ port: 0, host: '127.0.0.1' });
console.log(`ready at http://127.0.0.1:${app.server.address().port}`);
process.on('SIGTERM', () => process.exit(0));
