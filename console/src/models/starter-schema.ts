export const starterSchema = `# Each @model gets a keyspace, and typed queries, mutations and subscriptions.
type Task
  @model
  @index(name: "byOwner", fields: ["ownerId"])
  # Signed-in users can reach only their own tasks.
  @allow(to: [READ, DELETE], when: "value.ownerId == auth.sub")
  @allow(to: [CREATE], when: "newValue.ownerId == auth.sub")
  @allow(
    to: [UPDATE]
    when: "value.ownerId == auth.sub && newValue.ownerId == auth.sub"
  ) {
  id: ID!
  ownerId: ID!
  title: String!
  done: Boolean! @default(value: false)
}
`;
