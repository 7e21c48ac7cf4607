import { readFileSync } from 'node:fs';
import { assertValidSchema, buildSchema, extendSchema, parse } from 'graphql';
import { compileSchema } from '../../src/api/compiler/compile-schema.ts';

export const baseSchema = buildSchema(
  readFileSync(new URL('../../schema.graphql', import.meta.url), 'utf8'),
);

export function compile(sdl: string) {
  const result = compileSchema(sdl, baseSchema);
  if ('problems' in result) throw new Error(JSON.stringify(result.problems, null, 2));
  return result.compiled;
}

export function problemsOf(sdl: string, base = baseSchema) {
  const result = compileSchema(sdl, base);
  return 'problems' in result ? result.problems : [];
}

/** Returns the base schema with the generated API, after checking that it is valid GraphQL. */
export function apiOf(sdl: string) {
  const schema = extendSchema(baseSchema, parse(compile(sdl).typeDefs));
  assertValidSchema(schema);
  return schema;
}

export const boardSchema = `
type Board @model @allow(to: [READ, UPDATE], when: "auth.sub in value.members") @allow(to: [CREATE], when: "auth.sub in newValue.members") {
  id: ID!
  name: String!
  members: [ID!]!
  tasks: TaskConnection! @hasMany(index: "byBoard")
}

type Task @model(conflicts: MERGE)
  @index(name: "byBoard", fields: ["boardId", "status", "due"])
  @allow(to: [READ, DELETE], when: "auth.sub in get('Board', value.boardId).members")
  @allow(to: [CREATE], when: "auth.sub in get('Board', newValue.boardId).members")
  @allow(to: [UPDATE], when: "auth.sub in get('Board', value.boardId).members && auth.sub in get('Board', newValue.boardId).members") {
  id: ID!
  title: String!
  status: Status! @default(value: "OPEN")
  due: DateTime
  votes: Int! @counter
  tags: [String!]! @set
  boardId: ID!
  board: Board @belongsTo(field: "boardId")
}

type Handle @model(replication: LEADER) { id: ID!  name: String! @unique }
enum Status { OPEN DONE }
`;
