import type { RegionCopies } from '../../../../src/replication/placement/regions.ts';
import type { ModelName } from '../../checkers/application/history.ts';
import { defaultColor } from '../../checkers/application/marks.ts';

export interface SchemaOptions {
  readonly minimumWriteLevel: 'ONE' | 'QUORUM';
  /** Default: those of the cluster. */
  readonly regions?: readonly RegionCopies[] | undefined;
  /** The name of the field of a task that a push removes. */
  readonly draftField: string;
  /** Partitions the comments by task, and lets each push change the partitioners of tasks and pins. */
  readonly isScaled?: boolean;
}

/** The schemas of a run, in the order of their pushes. */
export const stages = ['first', 'withRank', 'withoutDraft', 'withNotes'] as const;
export type Stage = (typeof stages)[number];

const common = ['serial', 'ownerId', 'title', 'note', 'labels', 'votes'];

/** The fields that every stage has, apart from `id`. */
export const fieldsOf: Readonly<Record<ModelName, readonly string[]>> = {
  Board: [...common, 'members'],
  Task: [...common, 'boardId'],
  Comment: [...common, 'taskId'],
  Pin: [...common, 'boardId'],
};

const commonFields = `
  id: ID! @generated
  serial: Int! @immutable
  ownerId: ID! @createdBy
  title: String!
  note: String
  labels: [String!]! @set
  votes: Int! @counter`;

const ownerRule = '@allow(to: [READ, UPDATE, DELETE], when: "value.ownerId == auth.sub")';

/** `boardOf` gives the expression for the board's ID, in terms of `value` or `newValue`. */
function memberRules(boardOf: (record: string) => string): string {
  const isMember = (record: string) => `auth.sub in get('Board', ${boardOf(record)}).members`;
  return `
    @allow(to: [CREATE], when: "${isMember('newValue')}")
    @allow(to: [READ, UPDATE, DELETE], when: "${isMember('value')}")`;
}

/**
 * A board has tasks, which have comments, and pins, which outlive it. A record's owner can always use it, at any level.
 * So can the members of its board, whose changes to a task or a pin need consensus, because those can move.
 * Cards, marks, notes and topics belong to no board; see `cards.ts`, `marks.ts`, `late-creations.ts` and `reused-id.ts`.
 */
export function schemaAt(stage: Stage, options: SchemaOptions): string {
  const { minimumWriteLevel, regions, draftField, isScaled } = options;
  const copies = regions?.map(({ region, copies }) => `{ region: "${region}", copies: ${copies} }`);
  const placement = copies ? `, regions: [${copies.join(', ')}]` : '';
  const model = (scaling = '') =>
    `@model(minimumWriteLevel: ${minimumWriteLevel}${placement} ${isScaled ? scaling : ''}) ${ownerRule}`;
  const partitioner = (isHashed: boolean) =>
    `partitioner: ${isHashed ? 'CONSISTENT_HASH' : 'RANGE'}`;
  const onBoard = `${memberRules((record) => `${record}.boardId`)}
    @index(name: "byBoard", fields: ["boardId"])`;
  const note = `type Note ${model()} @allow(to: [CREATE], when: "newValue.ownerId == auth.sub") {
      id: ID!
      ownerId: ID! @immutable
    }
    type Topic @model(minimumWriteLevel: ONE${placement}) {
      id: ID!
      votes: Int! @counter
    }`;
  return `
    type Board ${model()}
      @allow(to: [CREATE], when: "has(auth.sub)")
      @allow(to: [READ], when: "auth.sub in value.members") {
      ${commonFields}
      members: [ID!]! @set
    }
    type Task ${model(partitioner(stage === 'withRank'))} ${onBoard} {
      ${commonFields}
      ${stage === 'first' ? '' : 'rank: Int! @default(value: 1)'}
      ${stage === 'first' || stage === 'withRank' ? `${draftField}: String` : ''}
      boardId: ID!
      board: Board @belongsTo(field: "boardId", onDelete: CASCADE)
    }
    type Comment ${model('partitionBy: "taskId"')}
      ${memberRules((record) => `get('Task', ${record}.taskId).boardId`)}
      @index(name: "byTask", fields: ["taskId"]) {
      ${commonFields}
      taskId: ID! @immutable
      task: Task @belongsTo(field: "taskId", onDelete: CASCADE)
    }
    type Pin ${model(partitioner(stage !== 'withRank'))} ${onBoard} {
      ${commonFields}
      boardId: ID
      board: Board @belongsTo(field: "boardId", onDelete: SET_NULL)
    }
    type Card ${model(partitioner(stage === 'withRank'))}
      @allow(to: [CREATE], when: "has(auth.sub)")
      @index(name: "byRank", fields: ["ownerId", "rank"])
      @index(name: "byColumn", fields: ["ownerId", "column", "rank"]) {
      id: ID! @generated
      ownerId: ID! @createdBy
      title: String! @searchable
      bit: Int! @immutable
      column: Int!
      rank: Int!
    }
    type Mark ${model(partitioner(stage !== 'withRank'))} @allow(to: [CREATE, READ], when: "has(auth.sub)") {
      id: ID! @generated(from: ["ownerId", "topic"])
      ownerId: ID! @createdBy
      topic: Int! @immutable
      createdAt: DateTime! @createdAt
      title: String!
      secret: String @allow(to: [READ], when: "value.ownerId == auth.sub")
      cardId: ID
      card: Card @belongsTo(field: "cardId", mustExist: true)
      color: String! @default(value: "${defaultColor}")
      labels: [String!]! @set
      votes: Int! @counter
    }${stage === 'withNotes' ? note : ''}`;
}
