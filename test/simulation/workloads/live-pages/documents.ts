import { addTypenameToDocument, print } from '@apollo/client/utilities';
import { parse, type DocumentNode } from 'graphql';
import type { DocumentPolicy } from '../../../../src/api/graphql/documents/document-admission.ts';
import { pushSchema } from '../application/documents.ts';
import { models, type Model } from './schema.ts';

export interface Document {
  readonly node: DocumentNode;
  /** The text that Apollo sends. */
  readonly text: string;
}

const variableTypes = {
  ...{ id: 'ID!', board: 'ID!', task: 'ID!', level: 'ConsistencyLevel', ttl: 'Int' },
  ...{ size: 'Int', after: 'Cursor', before: 'Cursor' },
};

/** Returns an operation with the root field `result`, and declares the variables that it uses. */
export function documentOf(operation: string, field: string, types = {}): Document {
  const variables = Object.entries({ ...variableTypes, ...types })
    .filter(([name]) => field.includes(`$${name}`))
    .map(([name, type]) => `$${name}: ${type}`);
  const node = parse(`${operation}(${variables.join()}) { result: ${field} }`);
  return { node, text: print(addTypenameToDocument(node)) };
}

export interface Query extends Document {
  readonly name: string;
  /** The models whose writes change the result, apart from boards. */
  readonly models: readonly Model[];
}

function query(name: string, used: readonly Model[], field: string): Query {
  const withLevel = field.replace('(', '(consistency: $level, ');
  return { name, models: used, ...documentOf(`query ${name}`, withLevel) };
}

const row = 'id title rank isDone';
const rows = `nodes { ${row} }`;
const onBoard = 'boardId: { eq: $board }';
const isOpen = 'isDone: { eq: false }';
const forward = `first: $size, after: $after) { ${rows} pageInfo { hasNextPage endCursor } }`;
const backward = `last: $size, before: $before) { ${rows} pageInfo { hasPreviousPage startCursor } }`;

// Queries with the same list and page size share the rows of a `fetchMore`, so no fixed list here equals a paged one.
// prettier-ignore
export const queries: readonly Query[] = [
  query('TasksByIndex', ['Task'], `tasksByBoard(boardId: $board, first: 30) { ${rows} }`),
  query('TasksInRange', ['Task'], `tasks(where: { ${onBoard}, rank: { gte: 2, lt: 7 } }, first: 30) { ${rows} }`),
  query('OpenTasksOfBoard', ['Task'], `tasks(where: { ${onBoard}, ${isOpen} }, first: 3) { totalCount ${rows} }`),
  query('OpenTasks', ['Task'], `tasks(where: { ${isOpen} }, first: 30) { ${rows} }`),
  query('TasksOfKind', ['Task'], `tasks(where: { kind: { eq: 1 } }, first: 4) { nodes { ${row} board { id rank } } }`),
  query('TasksOfTwoBoards', ['Task'], `tasks(where: { boardId: { in: [$board, "vault"] } }, first: 30) { ${rows} }`),
  query('TaskWindow', ['Task'], `tasks(where: { ${onBoard} }, orderBy: { rank: ASC }, ${forward}`),
  query('UnindexedWindow', ['Task'], `tasks(where: { ${isOpen} }, orderBy: { rank: DESC }, ${forward}`),
  query('NextTask', ['Task'], `tasks(where: { ${onBoard}, ${isOpen} }, orderBy: { rank: ASC }, first: 1) { totalCount(upTo: 2) ${rows} }`),
  query('LastTasks', ['Task'], `tasks(where: { rank: { lt: 8 } }, orderBy: { rank: ASC }, last: 2) { ${rows} }`),
  query('SecondPage', ['Task'], `tasks(orderBy: { rank: ASC }, offset: 2, first: 2) { ${rows} }`),
  query('TaskSums', ['Task'], `tasks(where: { ${onBoard} }) { totalCount aggregate { sum { rank } } }`),
  query('TaskGroups', ['Task'], `tasks(where: { ${isOpen} }) { totalCount(upTo: 4) groups(by: [boardId]) { key { boardId } count } }`),
  query('EitherTasks', ['Task'], `tasks(where: { or: [{ id: { eq: $task } }, { not: { rank: { gt: 3 } } }] }, ${backward}`),
  query('OneTask', ['Task'], `task(id: $task) { ${row} board { id rank } }`),
  query('TasksOfOpenBoards', ['Task'], `tasks(where: { board: { ${isOpen} } }, first: 30) { totalCount ${rows} }`),
  query('BoardsWithUrgentTasks', ['Task'], `boards(where: { tasks: { some: { rank: { lt: 3 }, ${isOpen} } } }, first: 5) { ${rows} }`),
  query('BoardsWithTasks', ['Task'], `boards(first: 5) { nodes { ${row} tasks(first: 2) { totalCount ${rows} } } }`),
  query('OneBoard', ['Task', 'Message'], `board(id: $board) { ${row} tasks(where: { ${isOpen} }, first: 3) { ${rows} } messages(last: 3) { totalCount ${rows} } }`),
  query('Chat', ['Message'], `messagesByBoard(boardId: $board, ${backward}`),
  query('OpenMessages', ['Message'], `messages(where: { ${onBoard}, ${isOpen} }, first: 30) { ${rows} }`),
  query('LastOpenMessage', ['Message'], `messages(where: { ${onBoard}, ${isOpen} }, last: 1) { ${rows} }`),
  query('Notes', ['Note'], `notes(first: 30) { ${rows} }`),
  query('NoteWindow', ['Note'], `notes(orderBy: { rank: ASC }, ${forward}`),
  query('OpenNoteCount', ['Note'], `notes(where: { ${isOpen} }) { totalCount }`),
  query('Offers', ['Offer'], `offers(first: 30) { ${rows} }`),
  query('BestOffer', ['Offer'], `offers(orderBy: { rank: DESC }, first: 1) { ${rows} } open: offers(where: { ${isOpen} }, consistency: $level) { totalCount(upTo: 2) }`),
  query('OffersOfBoard', ['Offer'], `offersByBoard(boardId: $board, first: 2) { totalCount ${rows} }`),
  query('BoardsWithOffers', ['Offer'], `boards(where: { offers: { some: { ${isOpen} } } }, first: 5) { ${rows} }`),
];

/** The rows make every item known to the client, which can then compute what an edit does to the count. */
export const itemCount = query(
  'OpenItemCount',
  [],
  `items(where: { ${isOpen} }) { totalCount } all: items(first: 50, consistency: $level) { ${rows} }`,
);

function mutationsOf(model: Model) {
  const mutation = (verb: string, args: string, selection: string) =>
    documentOf(
      `mutation ${verb}${model}`,
      `${verb.toLowerCase()}${model}(${args}, consistency: $level) { ${selection} }`,
      { input: `${verb}${model}Input!` },
    );
  return {
    create: mutation('Create', 'input: $input, ttlSeconds: $ttl', 'id'),
    update: mutation('Update', 'id: $id, input: $input', 'id'),
    delete: mutation('Delete', 'id: $id', '__typename'),
  };
}

export const mutations = Object.fromEntries(models.map((model) => [model, mutationsOf(model)]));

/** Allows only the application's own documents. */
export function trustOnly(used: readonly Query[], written: readonly Model[]): DocumentPolicy {
  const writes = ['Board', 'Item', ...written].flatMap((model) => Object.values(mutations[model]!));
  const texts = [pushSchema, ...[...used, itemCount, ...writes].map(({ text }) => text)];
  return { trusted: 'required', documents: new Map(texts.map((text) => [text, text])) };
}
