import type { RegionCopies } from '../../../../src/replication/placement/regions.ts';

export const models = ['Board', 'Task', 'Message', 'Note', 'Offer', 'Item'] as const;
export type Model = (typeof models)[number];

/**
 * Each model has another kind of rule. A task can move to another board, and a message cannot. A note can change its
 * owner, an offer is visible for a time, and an item is written only by its owner's browser.
 */
export function schemaOf(regions: readonly RegionCopies[] | undefined): string {
  const copies = regions?.map(({ region, copies }) => `{ region: "${region}", copies: ${copies} }`);
  const model = `@model(minimumWriteLevel: ONE ${copies ? `regions: [${copies.join()}]` : ''})`;
  const common = 'id: ID! title: String! rank: Int! isDone: Boolean! kind: Int! @immutable';
  const onBoard = `
    @allow(to: [READ, UPDATE, DELETE], when: "auth.sub in get('Board', value.boardId).members")
    @allow(to: [CREATE], when: "auth.sub in get('Board', newValue.boardId).members")`;
  const owned = `
    @allow(to: [READ, UPDATE, DELETE], when: "value.ownerId == auth.sub")
    @allow(to: [CREATE], when: "newValue.ownerId == auth.sub")
    @index(name: "byOwner", fields: ["ownerId", "rank"])`;
  return `
    type Board ${model} @allow(to: [READ], when: "auth.sub in value.members") {
      ${common}
      members: [ID!]!
      updatedAt: DateTime! @updatedAt
      tasks: TaskConnection! @hasMany(index: "byBoard")
      messages: MessageConnection! @hasMany(index: "byBoard")
      offers: OfferConnection! @hasMany(index: "byBoard")
    }
    type Task ${model} ${onBoard} @index(name: "byBoard", fields: ["boardId", "rank"]) {
      ${common}
      boardId: ID!
      board: Board @belongsTo(field: "boardId")
    }
    type Message ${model} ${onBoard} @index(name: "byBoard", fields: ["boardId"]) {
      ${common}
      boardId: ID! @immutable
    }
    type Note ${model} ${owned} { ${common} ownerId: ID! }
    type Item ${model} ${owned} { ${common} ownerId: ID! @immutable }
    type Offer ${model}
      @allow(to: [READ], when: "value.startsAt <= now && now < value.endsAt")
      @index(name: "byBoard", fields: ["boardId"]) {
      ${common}
      boardId: ID! @immutable
      startsAt: DateTime!
      endsAt: DateTime!
    }`;
}
