/** Internal type. DO NOT USE DIRECTLY. */
type Exact<T extends { [key: string]: unknown }> = { [K in keyof T]: T[K] };
/** Internal type. DO NOT USE DIRECTLY. */
export type Incremental<T> = T | { [P in keyof T]?: P extends ' $fragmentName' | '__typename' ? T[P] : never };
import type { TypedDocumentNode as DocumentNode } from '@apollo/client';
/** Conditions on Boolean values, which must all hold. At least one is required. */
export type BooleanFilter = {
  /** Equals this value. Null matches a missing value. */
  eq?: boolean | null | undefined;
  /** Equals one of these values. An empty list matches nothing. */
  in?: Array<boolean> | null | undefined;
  /** True matches a missing value, and false any other. */
  isNull?: boolean | null | undefined;
  /** Does not equal this value. A missing value matches, unless this is null. */
  ne?: boolean | null | undefined;
  /** Equals none of these values. A missing value matches. */
  notIn?: Array<boolean> | null | undefined;
};

/** How many replicas a request waits for, and which guarantee it gets. */
export type ConsistencyLevel =
  /** Waits for every replica of the key. Fails while any of them is unavailable. */
  | 'ALL'
  /**
   * Causal consistency across keys and sessions: the reader of a version also sees everything its
   * writer had seen. Reads wait for a majority. Writes wait for one replica and store their
   * dependencies.
   */
  | 'CAUSAL'
  /**
   * Waits for a majority of the key's replicas in each region. LOCAL_QUORUM reads in every region see
   * such a write, and such a read sees the LOCAL_QUORUM writes of every region. The same as QUORUM in
   * a keyspace without regions.
   */
  | 'EACH_QUORUM'
  /**
   * Operations on a key take effect in a single order, as if it had one copy. A read takes one round
   * trip if a majority agrees; a write takes two. Not available for ranges, subscriptions or
   * LAST_WRITE_WINS keyspaces.
   */
  | 'LINEARIZABLE'
  /**
   * Waits for a majority of the key's replicas in the gateway's region, and for no other region. A
   * read sees every write that completed at LOCAL_QUORUM in this region, or at EACH_QUORUM or ALL
   * anywhere. The same as QUORUM in a keyspace without regions.
   */
  | 'LOCAL_QUORUM'
  /**
   * Waits for one replica. Eventually consistent: reads may be stale, but both sides of a network
   * partition stay available.
   */
  | 'ONE'
  /**
   * Waits for a majority. A read sees every QUORUM write that completed before it started, and never
   * returns an older version than an earlier QUORUM read.
   */
  | 'QUORUM'
  /**
   * Like ONE, but a read always reflects this session's writes. It queries more replicas if needed,
   * and fails with SESSION_UNSATISFIED if no reachable replica has them.
   */
  | 'READ_YOUR_WRITES'
  /**
   * Like ONE, but a read is never older than what this session has read or written, or than the
   * dependencies of the versions it has read.
   */
  | 'SESSION';

/** The fields of a new Todo record. */
export type CreateTodoInput = {
  /** The `createdAt` field. The gateway sets it to the time at which the record is created. It never changes. A USER must leave it out. Other roles may give it. */
  createdAt?: string | null | undefined;
  /** The `doneAt` field. */
  doneAt?: string | null | undefined;
  /** The ID of the new record. Default: a generated ID. A USER must leave it out. Other roles may give it. */
  id?: string | number | null | undefined;
  /** The `isDone` field. Default: `false`. */
  isDone?: boolean | null | undefined;
  /** The `ownerId` field. The gateway sets it to the `sub` of the user who creates the record. It never changes. A USER must leave it out. Other roles must give it. */
  ownerId?: string | number | null | undefined;
  /** The `title` field. It must have from 1 to 200 characters. */
  title: string;
};

/** Conditions on DateTime values, which must all hold. At least one is required. */
export type DateTimeFilter = {
  /** Equals this value. Null matches a missing value. */
  eq?: string | null | undefined;
  /** Is greater than this value. A missing value does not match. */
  gt?: string | null | undefined;
  /** Is at least this value. A missing value does not match. */
  gte?: string | null | undefined;
  /** Equals one of these values. An empty list matches nothing. */
  in?: Array<string> | null | undefined;
  /** True matches a missing value, and false any other. */
  isNull?: boolean | null | undefined;
  /** Is less than this value. A missing value does not match. */
  lt?: string | null | undefined;
  /** Is at most this value. A missing value does not match. */
  lte?: string | null | undefined;
  /** Does not equal this value. A missing value matches, unless this is null. */
  ne?: string | null | undefined;
  /** Equals none of these values. A missing value matches. */
  notIn?: Array<string> | null | undefined;
};

/** Conditions on ID values, which must all hold. At least one is required. */
export type IdFilter = {
  /** Contains this text. */
  contains?: string | number | null | undefined;
  /** Equals this value. Null matches a missing value. */
  eq?: string | number | null | undefined;
  /** Is greater than this value. A missing value does not match. */
  gt?: string | number | null | undefined;
  /** Is at least this value. A missing value does not match. */
  gte?: string | number | null | undefined;
  /** Equals one of these values. An empty list matches nothing. */
  in?: Array<string | number> | null | undefined;
  /** True matches a missing value, and false any other. */
  isNull?: boolean | null | undefined;
  /** Is less than this value. A missing value does not match. */
  lt?: string | number | null | undefined;
  /** Is at most this value. A missing value does not match. */
  lte?: string | number | null | undefined;
  /** Does not equal this value. A missing value matches, unless this is null. */
  ne?: string | number | null | undefined;
  /** Equals none of these values. A missing value matches. */
  notIn?: Array<string | number> | null | undefined;
  /** Starts with this text. */
  startsWith?: string | number | null | undefined;
};

/** Conditions on String values, which must all hold. At least one is required. */
export type StringFilter = {
  /** Contains this text. */
  contains?: string | null | undefined;
  /** Equals this value. Null matches a missing value. */
  eq?: string | null | undefined;
  /** Is greater than this value. A missing value does not match. */
  gt?: string | null | undefined;
  /** Is at least this value. A missing value does not match. */
  gte?: string | null | undefined;
  /** Whether the other operators ignore case and Unicode composition. Default: false. */
  ignoreCase?: boolean | null | undefined;
  /** Equals one of these values. An empty list matches nothing. */
  in?: Array<string> | null | undefined;
  /** True matches a missing value, and false any other. */
  isNull?: boolean | null | undefined;
  /** Is less than this value. A missing value does not match. */
  lt?: string | null | undefined;
  /** Is at most this value. A missing value does not match. */
  lte?: string | null | undefined;
  /** Has all of these words, ignoring case and accents. The last may be the start of a word. A search without words matches every record. `@searchable` gives it an index. */
  matches?: string | null | undefined;
  /** Does not equal this value. A missing value matches, unless this is null. */
  ne?: string | null | undefined;
  /** Equals none of these values. A missing value matches. */
  notIn?: Array<string> | null | undefined;
  /** Starts with this text. */
  startsWith?: string | null | undefined;
};

/** Conditions on a Todo record, which must all hold. */
export type TodoFilter = {
  /** All of these match. */
  and?: Array<TodoFilter> | null | undefined;
  /** Conditions on this field. */
  createdAt?: DateTimeFilter | null | undefined;
  /** Conditions on this field. */
  doneAt?: DateTimeFilter | null | undefined;
  /** Conditions on this field. */
  id?: IdFilter | null | undefined;
  /** Conditions on this field. */
  isDone?: BooleanFilter | null | undefined;
  /** This does not match. */
  not?: TodoFilter | null | undefined;
  /** One of these matches. `[]` matches nothing. */
  or?: Array<TodoFilter> | null | undefined;
  /** Conditions on this field. */
  ownerId?: IdFilter | null | undefined;
  /** Conditions on this field. */
  title?: StringFilter | null | undefined;
};

/** The fields to change. A field that is left out keeps its value, and null clears an optional field. */
export type UpdateTodoInput = {
  /** The `doneAt` field. */
  doneAt?: string | null | undefined;
  /** The `isDone` field. */
  isDone?: boolean | null | undefined;
  /** The `title` field. It must have from 1 to 200 characters. */
  title?: string | null | undefined;
};

export type NoticeQueryVariables = Exact<{ [key: string]: never; }>;


export type NoticeQuery = { notice: { id: string, text: string } | null };

export type TodoFieldsFragment = { id: string, title: string, isDone: boolean, doneAt: string | null };

export type ReceiptFieldsFragment = { level: ConsistencyLevel | null, answered: number, required: number, replicationFactor: number, elapsedMs: number };

export type TodosQueryVariables = Exact<{
  ownerId: string | number;
  where: TodoFilter;
  after?: string | null | undefined;
}>;


export type TodosQuery = { todosByOwner: { nodes: Array<{ id: string, title: string, isDone: boolean, doneAt: string | null } | null>, pageInfo: { hasNextPage: boolean, endCursor: string | null } } };

export type CountsQueryVariables = Exact<{
  ownerId: string | number;
}>;


export type CountsQuery = { all: { totalCount: number }, open: { totalCount: number }, done: { totalCount: number } };

export type CreateTodoMutationVariables = Exact<{
  input: CreateTodoInput;
}>;


export type CreateTodoMutation = { createTodo: { todo: { id: string, title: string, isDone: boolean, doneAt: string | null } | null, receipt: { level: ConsistencyLevel | null, answered: number, required: number, replicationFactor: number, elapsedMs: number } } };

export type UpdateTodoMutationVariables = Exact<{
  id: string | number;
  input: UpdateTodoInput;
}>;


export type UpdateTodoMutation = { updateTodo: { todo: { id: string, title: string, isDone: boolean, doneAt: string | null } | null, receipt: { level: ConsistencyLevel | null, answered: number, required: number, replicationFactor: number, elapsedMs: number } } };

export type DeleteTodoMutationVariables = Exact<{
  id: string | number;
}>;


export type DeleteTodoMutation = { deleteTodo: { id: string, receipt: { level: ConsistencyLevel | null, answered: number, required: number, replicationFactor: number, elapsedMs: number } } };

export const TodoFieldsFragmentDoc = {"kind":"Document","definitions":[{"kind":"FragmentDefinition","name":{"kind":"Name","value":"TodoFields"},"typeCondition":{"kind":"NamedType","name":{"kind":"Name","value":"Todo"}},"selectionSet":{"kind":"SelectionSet","selections":[{"kind":"Field","name":{"kind":"Name","value":"id"}},{"kind":"Field","name":{"kind":"Name","value":"title"}},{"kind":"Field","name":{"kind":"Name","value":"isDone"}},{"kind":"Field","name":{"kind":"Name","value":"doneAt"}}]}}]} as unknown as DocumentNode<TodoFieldsFragment, unknown>;
export const ReceiptFieldsFragmentDoc = {"kind":"Document","definitions":[{"kind":"FragmentDefinition","name":{"kind":"Name","value":"ReceiptFields"},"typeCondition":{"kind":"NamedType","name":{"kind":"Name","value":"Receipt"}},"selectionSet":{"kind":"SelectionSet","selections":[{"kind":"Field","name":{"kind":"Name","value":"level"}},{"kind":"Field","name":{"kind":"Name","value":"answered"}},{"kind":"Field","name":{"kind":"Name","value":"required"}},{"kind":"Field","name":{"kind":"Name","value":"replicationFactor"}},{"kind":"Field","name":{"kind":"Name","value":"elapsedMs"}}]}}]} as unknown as DocumentNode<ReceiptFieldsFragment, unknown>;
export const NoticeDocument = {"kind":"Document","definitions":[{"kind":"OperationDefinition","operation":"query","name":{"kind":"Name","value":"Notice"},"selectionSet":{"kind":"SelectionSet","selections":[{"kind":"Field","name":{"kind":"Name","value":"notice"},"arguments":[{"kind":"Argument","name":{"kind":"Name","value":"id"},"value":{"kind":"StringValue","value":"welcome","block":false}}],"selectionSet":{"kind":"SelectionSet","selections":[{"kind":"Field","name":{"kind":"Name","value":"id"}},{"kind":"Field","name":{"kind":"Name","value":"text"}}]}}]}}]} as unknown as DocumentNode<NoticeQuery, NoticeQueryVariables>;
export const TodosDocument = {"kind":"Document","definitions":[{"kind":"OperationDefinition","operation":"query","name":{"kind":"Name","value":"Todos"},"variableDefinitions":[{"kind":"VariableDefinition","variable":{"kind":"Variable","name":{"kind":"Name","value":"ownerId"}},"type":{"kind":"NonNullType","type":{"kind":"NamedType","name":{"kind":"Name","value":"ID"}}}},{"kind":"VariableDefinition","variable":{"kind":"Variable","name":{"kind":"Name","value":"where"}},"type":{"kind":"NonNullType","type":{"kind":"NamedType","name":{"kind":"Name","value":"TodoFilter"}}}},{"kind":"VariableDefinition","variable":{"kind":"Variable","name":{"kind":"Name","value":"after"}},"type":{"kind":"NamedType","name":{"kind":"Name","value":"Cursor"}}}],"selectionSet":{"kind":"SelectionSet","selections":[{"kind":"Field","name":{"kind":"Name","value":"todosByOwner"},"arguments":[{"kind":"Argument","name":{"kind":"Name","value":"ownerId"},"value":{"kind":"Variable","name":{"kind":"Name","value":"ownerId"}}},{"kind":"Argument","name":{"kind":"Name","value":"where"},"value":{"kind":"Variable","name":{"kind":"Name","value":"where"}}},{"kind":"Argument","name":{"kind":"Name","value":"orderBy"},"value":{"kind":"ListValue","values":[{"kind":"ObjectValue","fields":[{"kind":"ObjectField","name":{"kind":"Name","value":"createdAt"},"value":{"kind":"EnumValue","value":"DESC"}}]}]}},{"kind":"Argument","name":{"kind":"Name","value":"first"},"value":{"kind":"IntValue","value":"50"}},{"kind":"Argument","name":{"kind":"Name","value":"after"},"value":{"kind":"Variable","name":{"kind":"Name","value":"after"}}}],"selectionSet":{"kind":"SelectionSet","selections":[{"kind":"Field","name":{"kind":"Name","value":"nodes"},"selectionSet":{"kind":"SelectionSet","selections":[{"kind":"FragmentSpread","name":{"kind":"Name","value":"TodoFields"}}]}},{"kind":"Field","name":{"kind":"Name","value":"pageInfo"},"selectionSet":{"kind":"SelectionSet","selections":[{"kind":"Field","name":{"kind":"Name","value":"hasNextPage"}},{"kind":"Field","name":{"kind":"Name","value":"endCursor"}}]}}]}}]}},{"kind":"FragmentDefinition","name":{"kind":"Name","value":"TodoFields"},"typeCondition":{"kind":"NamedType","name":{"kind":"Name","value":"Todo"}},"selectionSet":{"kind":"SelectionSet","selections":[{"kind":"Field","name":{"kind":"Name","value":"id"}},{"kind":"Field","name":{"kind":"Name","value":"title"}},{"kind":"Field","name":{"kind":"Name","value":"isDone"}},{"kind":"Field","name":{"kind":"Name","value":"doneAt"}}]}}]} as unknown as DocumentNode<TodosQuery, TodosQueryVariables>;
export const CountsDocument = {"kind":"Document","definitions":[{"kind":"OperationDefinition","operation":"query","name":{"kind":"Name","value":"Counts"},"variableDefinitions":[{"kind":"VariableDefinition","variable":{"kind":"Variable","name":{"kind":"Name","value":"ownerId"}},"type":{"kind":"NonNullType","type":{"kind":"NamedType","name":{"kind":"Name","value":"ID"}}}}],"selectionSet":{"kind":"SelectionSet","selections":[{"kind":"Field","alias":{"kind":"Name","value":"all"},"name":{"kind":"Name","value":"todosByOwner"},"arguments":[{"kind":"Argument","name":{"kind":"Name","value":"ownerId"},"value":{"kind":"Variable","name":{"kind":"Name","value":"ownerId"}}}],"selectionSet":{"kind":"SelectionSet","selections":[{"kind":"Field","name":{"kind":"Name","value":"totalCount"}}]}},{"kind":"Field","alias":{"kind":"Name","value":"open"},"name":{"kind":"Name","value":"todosByOwner"},"arguments":[{"kind":"Argument","name":{"kind":"Name","value":"ownerId"},"value":{"kind":"Variable","name":{"kind":"Name","value":"ownerId"}}},{"kind":"Argument","name":{"kind":"Name","value":"where"},"value":{"kind":"ObjectValue","fields":[{"kind":"ObjectField","name":{"kind":"Name","value":"isDone"},"value":{"kind":"ObjectValue","fields":[{"kind":"ObjectField","name":{"kind":"Name","value":"eq"},"value":{"kind":"BooleanValue","value":false}}]}}]}}],"selectionSet":{"kind":"SelectionSet","selections":[{"kind":"Field","name":{"kind":"Name","value":"totalCount"}}]}},{"kind":"Field","alias":{"kind":"Name","value":"done"},"name":{"kind":"Name","value":"todosByOwner"},"arguments":[{"kind":"Argument","name":{"kind":"Name","value":"ownerId"},"value":{"kind":"Variable","name":{"kind":"Name","value":"ownerId"}}},{"kind":"Argument","name":{"kind":"Name","value":"where"},"value":{"kind":"ObjectValue","fields":[{"kind":"ObjectField","name":{"kind":"Name","value":"isDone"},"value":{"kind":"ObjectValue","fields":[{"kind":"ObjectField","name":{"kind":"Name","value":"eq"},"value":{"kind":"BooleanValue","value":true}}]}}]}}],"selectionSet":{"kind":"SelectionSet","selections":[{"kind":"Field","name":{"kind":"Name","value":"totalCount"}}]}}]}}]} as unknown as DocumentNode<CountsQuery, CountsQueryVariables>;
export const CreateTodoDocument = {"kind":"Document","definitions":[{"kind":"OperationDefinition","operation":"mutation","name":{"kind":"Name","value":"CreateTodo"},"variableDefinitions":[{"kind":"VariableDefinition","variable":{"kind":"Variable","name":{"kind":"Name","value":"input"}},"type":{"kind":"NonNullType","type":{"kind":"NamedType","name":{"kind":"Name","value":"CreateTodoInput"}}}}],"selectionSet":{"kind":"SelectionSet","selections":[{"kind":"Field","name":{"kind":"Name","value":"createTodo"},"arguments":[{"kind":"Argument","name":{"kind":"Name","value":"input"},"value":{"kind":"Variable","name":{"kind":"Name","value":"input"}}}],"selectionSet":{"kind":"SelectionSet","selections":[{"kind":"Field","name":{"kind":"Name","value":"todo"},"selectionSet":{"kind":"SelectionSet","selections":[{"kind":"FragmentSpread","name":{"kind":"Name","value":"TodoFields"}}]}},{"kind":"Field","name":{"kind":"Name","value":"receipt"},"selectionSet":{"kind":"SelectionSet","selections":[{"kind":"FragmentSpread","name":{"kind":"Name","value":"ReceiptFields"}}]}}]}}]}},{"kind":"FragmentDefinition","name":{"kind":"Name","value":"TodoFields"},"typeCondition":{"kind":"NamedType","name":{"kind":"Name","value":"Todo"}},"selectionSet":{"kind":"SelectionSet","selections":[{"kind":"Field","name":{"kind":"Name","value":"id"}},{"kind":"Field","name":{"kind":"Name","value":"title"}},{"kind":"Field","name":{"kind":"Name","value":"isDone"}},{"kind":"Field","name":{"kind":"Name","value":"doneAt"}}]}},{"kind":"FragmentDefinition","name":{"kind":"Name","value":"ReceiptFields"},"typeCondition":{"kind":"NamedType","name":{"kind":"Name","value":"Receipt"}},"selectionSet":{"kind":"SelectionSet","selections":[{"kind":"Field","name":{"kind":"Name","value":"level"}},{"kind":"Field","name":{"kind":"Name","value":"answered"}},{"kind":"Field","name":{"kind":"Name","value":"required"}},{"kind":"Field","name":{"kind":"Name","value":"replicationFactor"}},{"kind":"Field","name":{"kind":"Name","value":"elapsedMs"}}]}}]} as unknown as DocumentNode<CreateTodoMutation, CreateTodoMutationVariables>;
export const UpdateTodoDocument = {"kind":"Document","definitions":[{"kind":"OperationDefinition","operation":"mutation","name":{"kind":"Name","value":"UpdateTodo"},"variableDefinitions":[{"kind":"VariableDefinition","variable":{"kind":"Variable","name":{"kind":"Name","value":"id"}},"type":{"kind":"NonNullType","type":{"kind":"NamedType","name":{"kind":"Name","value":"ID"}}}},{"kind":"VariableDefinition","variable":{"kind":"Variable","name":{"kind":"Name","value":"input"}},"type":{"kind":"NonNullType","type":{"kind":"NamedType","name":{"kind":"Name","value":"UpdateTodoInput"}}}}],"selectionSet":{"kind":"SelectionSet","selections":[{"kind":"Field","name":{"kind":"Name","value":"updateTodo"},"arguments":[{"kind":"Argument","name":{"kind":"Name","value":"id"},"value":{"kind":"Variable","name":{"kind":"Name","value":"id"}}},{"kind":"Argument","name":{"kind":"Name","value":"input"},"value":{"kind":"Variable","name":{"kind":"Name","value":"input"}}}],"selectionSet":{"kind":"SelectionSet","selections":[{"kind":"Field","name":{"kind":"Name","value":"todo"},"selectionSet":{"kind":"SelectionSet","selections":[{"kind":"FragmentSpread","name":{"kind":"Name","value":"TodoFields"}}]}},{"kind":"Field","name":{"kind":"Name","value":"receipt"},"selectionSet":{"kind":"SelectionSet","selections":[{"kind":"FragmentSpread","name":{"kind":"Name","value":"ReceiptFields"}}]}}]}}]}},{"kind":"FragmentDefinition","name":{"kind":"Name","value":"TodoFields"},"typeCondition":{"kind":"NamedType","name":{"kind":"Name","value":"Todo"}},"selectionSet":{"kind":"SelectionSet","selections":[{"kind":"Field","name":{"kind":"Name","value":"id"}},{"kind":"Field","name":{"kind":"Name","value":"title"}},{"kind":"Field","name":{"kind":"Name","value":"isDone"}},{"kind":"Field","name":{"kind":"Name","value":"doneAt"}}]}},{"kind":"FragmentDefinition","name":{"kind":"Name","value":"ReceiptFields"},"typeCondition":{"kind":"NamedType","name":{"kind":"Name","value":"Receipt"}},"selectionSet":{"kind":"SelectionSet","selections":[{"kind":"Field","name":{"kind":"Name","value":"level"}},{"kind":"Field","name":{"kind":"Name","value":"answered"}},{"kind":"Field","name":{"kind":"Name","value":"required"}},{"kind":"Field","name":{"kind":"Name","value":"replicationFactor"}},{"kind":"Field","name":{"kind":"Name","value":"elapsedMs"}}]}}]} as unknown as DocumentNode<UpdateTodoMutation, UpdateTodoMutationVariables>;
export const DeleteTodoDocument = {"kind":"Document","definitions":[{"kind":"OperationDefinition","operation":"mutation","name":{"kind":"Name","value":"DeleteTodo"},"variableDefinitions":[{"kind":"VariableDefinition","variable":{"kind":"Variable","name":{"kind":"Name","value":"id"}},"type":{"kind":"NonNullType","type":{"kind":"NamedType","name":{"kind":"Name","value":"ID"}}}}],"selectionSet":{"kind":"SelectionSet","selections":[{"kind":"Field","name":{"kind":"Name","value":"deleteTodo"},"arguments":[{"kind":"Argument","name":{"kind":"Name","value":"id"},"value":{"kind":"Variable","name":{"kind":"Name","value":"id"}}}],"selectionSet":{"kind":"SelectionSet","selections":[{"kind":"Field","name":{"kind":"Name","value":"id"}},{"kind":"Field","name":{"kind":"Name","value":"receipt"},"selectionSet":{"kind":"SelectionSet","selections":[{"kind":"FragmentSpread","name":{"kind":"Name","value":"ReceiptFields"}}]}}]}}]}},{"kind":"FragmentDefinition","name":{"kind":"Name","value":"ReceiptFields"},"typeCondition":{"kind":"NamedType","name":{"kind":"Name","value":"Receipt"}},"selectionSet":{"kind":"SelectionSet","selections":[{"kind":"Field","name":{"kind":"Name","value":"level"}},{"kind":"Field","name":{"kind":"Name","value":"answered"}},{"kind":"Field","name":{"kind":"Name","value":"required"}},{"kind":"Field","name":{"kind":"Name","value":"replicationFactor"}},{"kind":"Field","name":{"kind":"Name","value":"elapsedMs"}}]}}]} as unknown as DocumentNode<DeleteTodoMutation, DeleteTodoMutationVariables>;