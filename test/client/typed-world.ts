import { gql } from '@apollo/client';
import { useQuery } from '@apollo/client/react';
import { nameOf } from './fake-network.ts';
import { createWorld, finish } from './world.ts';

export const sdl = `
  type Project @model { id: ID!  name: String  tasks: TaskConnection! @hasMany(index: "byProject") }
  type Task @model @index(name: "byProject", fields: ["projectId", "due"]) {
    id: ID!
    projectId: ID!
    project: Project @belongsTo(field: "projectId")
    due: Int!
    title: String
    votes: Int! @counter
    tags: [String!]! @set
    steps: [Step!]
    extra: JSON
  }
  type Step { name: String!  place: Place }
  type Place { city: String! }
`;

/** The same models, with the directives that let users write at any level. */
export const generatedSdl = sdl.replaceAll('id: ID!', 'id: ID! @generated').replace(
  'extra: JSON',
  `extra: JSON
    code: String @check(minLength: 2, message: "Too short.")
    kind: String @immutable
    seats: Int! @counter(min: 0, max: 2)
    authorId: ID @createdBy
    createdAt: DateTime! @createdAt
    updatedAt: DateTime! @updatedAt`,
);

export const mutations = {
  project: 'mutation ($id: ID!) { createProject(input: { id: $id }) { id } }',
  rename:
    'mutation ($id: ID!, $name: String) { updateProject(id: $id, input: { name: $name }) { id } }',
  create: 'mutation Create($input: CreateTaskInput!) { createTask(input: $input) { id } }',
  update:
    'mutation Update($id: ID!, $input: UpdateTaskInput!) { updateTask(id: $id, input: $input) { id } }',
  upsert:
    'mutation ($id: ID!, $input: UpsertTaskInput!) { upsertTask(id: $id, input: $input) { id } }',
  createMany: 'mutation ($inputs: [CreateTaskInput!]!) { createTasks(inputs: $inputs) { count } }',
  updateMany:
    'mutation ($ids: [ID!], $input: UpdateTaskInput!) { updateTasks(ids: $ids, input: $input) { results { error { code } } } }',
  removeMany: 'mutation ($ids: [ID!]) { deleteTasks(ids: $ids) { count } }',
  remove: 'mutation ($id: ID!) { deleteTask(id: $id) { id } }',
};

export const idsOf = (connection) => connection?.nodes.map(({ id }) => id).join('');

/** A world whose users each have the project `p` with the tasks a to f, which are due at 10 to 60. */
export async function createTypedWorld(users = ['ann'], seed = 1, schema = sdl, serverCode?) {
  const world = await createWorld([], seed, serverCode);
  for (const user of users) {
    await finish(world.gateway.push(user, schema));
    await world.run(user, mutations.project, { id: 'p' });
    for (const [at, id] of [...'abcdef'].entries())
      await world.run(user, mutations.create, { input: { id, projectId: 'p', due: 10 * at + 10 } });
  }
  const { connect } = world;
  return Object.assign(world, {
    /** Connects as a first visit, unless `options` has a storage for the models. */
    connect: (options = {}) =>
      connect({ ...options, models: { storage: memoryStorage(), ...options.models } }),
    query: (client, text, variables?, options?) =>
      world.show(client, () => useQuery(gql(text), { variables, ...options })),
    /** Resolves to 'OK', or to the error's code or message. */
    mutate: (client, text, variables, options?) =>
      client.mutate({ mutation: gql(text), variables, ...options }).then(
        () => 'OK',
        (error) => error.errors?.[0].extensions?.code ?? error.message,
      ),
    /** The first write of a page asks for the cluster time, and would wait for it during a fault instead of being sent. */
    writeFirst: (client) => finish(world.mutate(client, mutations.rename, { id: 'p', name: null })),
    requestsNamed: (name) => world.network.requests.filter((request) => nameOf(request) === name),
  });
}

export function memoryStorage() {
  const items = new Map();
  return {
    getItem: (key) => items.get(key) ?? null,
    setItem: (key, value) => items.set(key, value),
    removeItem: (key) => items.delete(key),
  };
}

/** Returns one tab's view of a persistent outbox. A closed tab can no longer change it. */
export function outboxOf(rows, tab) {
  return {
    add: async (write) => void (tab.isClosed || rows.set(write.id, { ...write, tab })),
    replace: async (write) =>
      !tab.isClosed && rows.get(write.id)?.tab === tab && !!rows.set(write.id, { ...write, tab }),
    remove: async (id) => void (tab.isClosed || rows.delete(id)),
    clear: async () => rows.clear(),
    claim: async (user) =>
      [...rows.values()]
        .filter((row) => row.user === user && row.tab.isClosed && !tab.isClosed)
        .map((row) => Object.assign(row, { tab })),
  };
}
