/** A small issue tracker whose server code uses its models. */
export const schema = `
  enum Priority { LOW HIGH }
  type Place { city: String! }
  type Issue @model(minimumWriteLevel: LINEARIZABLE)
    @allow(to: [CREATE], when: "has(auth.sub)")
    @allow(to: [READ, UPDATE, DELETE], when: "value.ownerId == auth.sub") {
    id: ID!
    title: String! @check(maxLength: 20)
    ownerId: ID! @createdBy
    open: Boolean! @default(value: true)
    priority: Priority! @default(value: "LOW")
    due: DateTime
    cost: Decimal
    place: Place
    extra: JSON
    secret: String @allow(to: [READ], when: "has(auth.staff)")
    commentedAt: DateTime @allow(to: [CREATE, UPDATE], when: "false")
    comments: CommentConnection! @hasMany(index: "byIssue")
  }
  type Comment @model @index(name: "byIssue", fields: ["issueId"]) @allow(to: [READ, CREATE], when: "true") {
    id: ID! @generated
    issueId: ID! @immutable
    likes: Int! @counter
    tags: [String!]! @set
  }`;

export const typeDefs = `
  extend type Issue { url: String! seen: String! sameOwner: [Issue!]! urgency: Priority! }
  union Found = Issue | Comment
  type Filed { issue: Issue note: String! }
  extend type Query {
    anyIssue(id: ID!): Issue @access(role: READER, users: true)
    requiredIssue(id: ID!): Issue! @access(role: READER, users: true)
    forged(id: ID!): Issue @access(role: READER, users: true)
    found(id: ID!): Found @access(role: READER, users: true)
    countIssues(where: IssueFilter): Int! @access(role: READER, users: true)
  }
  extend type Mutation {
    closeIssue(id: ID!): Issue! @access(role: WRITER, users: true)
    fileIssue(input: CreateIssueInput!): Filed! @access(role: WRITER, users: true)
  }
  extend type Subscription { issueOnce(id: ID!): Issue @access(role: READER, users: true) }`;

export const resolvers = {
  Issue: {
    url: ({ id }) => `/issues/${id}`,
    seen: (issue) => JSON.stringify(issue),
    urgency: ({ priority }) => priority,
    sameOwner: async ({ ownerId }, _args, { models }) =>
      (await models.Issue.list({ where: { ownerId: { eq: ownerId } } })).nodes,
  },
  Found: { __resolveType: ({ __typename }) => __typename },
  Query: {
    anyIssue: (_root, { id }, { asTenant }) => asTenant().models.Issue.get(id),
    requiredIssue: (_root, { id }) => ({ id }),
    forged: (_root, { id }) => ({ id, title: 'forged', secret: 'forged' }),
    found: (_root, { id }, { asTenant }) => asTenant().models.Issue.get(id),
    countIssues: (_root, { where }, { models }) => models.Issue.count({ where }),
  },
  Mutation: {
    closeIssue: (_root, { id }, { models }) => models.Issue.update(id, { open: false }),
    fileIssue: async (_root, { input }, { models }) => ({
      issue: await models.Issue.create(input),
      note: 'filed',
    }),
  },
  Subscription: {
    issueOnce: {
      async *subscribe(_root, { id }, { asTenant }) {
        yield { issueOnce: await asTenant().models.Issue.get(id) };
      },
    },
  },
};

export const triggers = {
  async Comment({ record }, { models }) {
    if (record && (await models.Issue.get(record.issueId)))
      await models.Issue.update(record.issueId, { commentedAt: record._meta.updatedAt });
  },
};
