/** Schemas shaped like well-known public ones, with the names that their authors would choose. */
export const publicSchemas = {
  'an auth adapter': `
    enum Role { MEMBER ADMIN }
    type User @model {
      id: ID! @generated  email: String! @unique @check(pattern: "^[^@]+@[^@]+$")  role: Role! @default(value: "MEMBER")
      sessions: SessionConnection! @hasMany(index: "byUser")
    }
    type Account @model @index(name: "byProvider", fields: ["provider", "subject"]) {
      id: ID!  provider: String!  subject: String!  expiresAt: BigInt  userId: ID!  user: User! @belongsTo(field: "userId")
    }
    type Session @model @index(name: "byUser", fields: ["userId", "expires"]) {
      id: ID!  token: String! @unique  expires: DateTime!  userId: ID!  user: User! @belongsTo(field: "userId")
    }
    type ApiKey @model { id: ID!  label: String! @check(minLength: 20)  roles: [Role!]! @set  ownerId: ID! @createdBy }
    type Tenant @model { id: ID!  name: String!  quota: Quota! }
    type Quota { seats: Int! @check(min: 5) }`,
  'web analytics': `
    type Website @model { id: ID!  domain: String! @unique  events: WebsiteEventConnection! @hasMany(index: "bySite") }
    type Session @model { id: ID!  websiteId: ID!  browser: String  day: Date! }
    type WebsiteEvent @model @index(name: "bySite", fields: ["websiteId", "day"]) {
      id: ID!  websiteId: ID!  day: Date!  page: PageInfo!  sessionId: ID!  session: Session! @belongsTo(field: "sessionId")
    }
    type Report @model { id: ID!  period: DateRange!  parameters: JSON! }
    type PageInfo { path: String!  title: String }
    type DateRange { from: Date!  to: Date! }`,
  'a music store': `
    type Artist @model { id: ID!  name: String! }
    type Track @model { id: ID!  name: String!  bytes: BigInt!  price: Decimal!  artistId: ID!  artist: Artist! @belongsTo(field: "artistId") }
    type TrackVersion @model { id: ID!  trackId: ID!  released: Date!  meta: TrackMeta }
    type TrackMeta { bitrate: Int }
    type Entry @model @index(name: "byPlaylist", fields: ["playlist", "position"]) { id: ID!  playlist: String!  position: Int! }
    type Receipt @model { id: ID!  total: Decimal! @check(min: 10)  issued: Date! }`,
  'a shop': `
    type Order @model { id: ID!  total: Decimal!  address: Address!  typed: AddressInput  outcome: Outcome! }
    type OrderPayload @model { id: ID!  orderId: ID!  body: JSON! }
    type Address { city: String!  country: String! @check(pattern: "^[A-Z]{2}$") }
    type AddressInput { text: String! }
    type Range @model { id: ID!  name: String! }
    type Model @model { id: ID!  name: String!  stock: Int! @counter }
    enum Outcome { PAID REFUNDED }`,
  'a blog': `
    type Post @model { id: ID!  slug: String! @unique  revisions: RevisionConnection! @hasMany(index: "byPost") }
    type Revision @model @index(name: "byPost", fields: ["postId"]) { id: ID!  postId: ID!  body: String! }
    type Node @model { id: ID!  parentId: ID  parent: Node @belongsTo(field: "parentId") }
    type Cursor @model { id: ID!  line: Int! }
    type Keyspace @model { id: ID!  rules: String }
    type Snapshot @model { id: ID!  takenAt: DateTime! @createdAt }`,
};
