// Generated from the schema file by Quorate. Do not edit.
import type * as quorate from 'quorate/server';

export type Resolvers = quorate.ModelResolvers<Schema>;
export type Triggers = quorate.QuorateTriggers<Schema>;
export type Models = quorate.QuorateModels<Schema, never>;

export interface Schema {
  User: {
    record: User;
    create: CreateUserInput;
    update: UpdateUserInput;
    upsert: [id: string, input: UpsertUserInput];
    where: UserFilter;
    orderBy: UserOrder;
  };
  Board: {
    record: Board;
    create: CreateBoardInput;
    update: UpdateBoardInput;
    upsert: [id: string, input: UpsertBoardInput];
    where: BoardFilter;
    orderBy: BoardOrder;
  };
  Task: {
    record: Task;
    create: CreateTaskInput;
    update: UpdateTaskInput;
    upsert: [id: string, input: UpsertTaskInput];
    where: TaskFilter;
    orderBy: TaskOrder;
  };
  TaskCounter: {
    record: TaskCounter;
    create: CreateTaskCounterInput;
    update: UpdateTaskCounterInput;
    upsert: [id: string, input: UpsertTaskCounterInput];
    where: TaskCounterFilter;
    orderBy: TaskCounterOrder;
  };
  Transfer: {
    record: Transfer;
    create: CreateTransferInput;
    update: UpdateTransferInput;
    upsert: [id: string, input: UpsertTransferInput];
    where: TransferFilter;
    orderBy: TransferOrder;
  };
  Note: {
    record: Note;
    create: CreateNoteInput;
    update: UpdateNoteInput;
    upsert: [id: string, input: UpsertNoteInput];
    where: NoteFilter;
    orderBy: NoteOrder;
  };
}

export interface User {
  readonly id: string;
  readonly name: string;
  readonly _meta: quorate.RecordMeta;
}

export interface CreateUserInput {
  readonly id?: string | null | undefined;
  readonly name: string;
}

export interface UpdateUserInput {
  readonly name?: string | null | undefined;
}

export interface UpsertUserInput {
  readonly name: string;
}

export interface UserFilter {
  readonly id?: IDFilter | null | undefined;
  readonly name?: StringFilter | null | undefined;
  readonly and?: readonly UserFilter[] | null | undefined;
  readonly or?: readonly UserFilter[] | null | undefined;
  readonly not?: UserFilter | null | undefined;
}

export interface IDFilter {
  readonly eq?: string | null | undefined;
  readonly ne?: string | null | undefined;
  readonly in?: readonly string[] | null | undefined;
  readonly notIn?: readonly string[] | null | undefined;
  readonly isNull?: boolean | null | undefined;
  readonly lt?: string | null | undefined;
  readonly lte?: string | null | undefined;
  readonly gt?: string | null | undefined;
  readonly gte?: string | null | undefined;
  readonly startsWith?: string | null | undefined;
  readonly contains?: string | null | undefined;
}

export interface StringFilter {
  readonly eq?: string | null | undefined;
  readonly ne?: string | null | undefined;
  readonly in?: readonly string[] | null | undefined;
  readonly notIn?: readonly string[] | null | undefined;
  readonly isNull?: boolean | null | undefined;
  readonly lt?: string | null | undefined;
  readonly lte?: string | null | undefined;
  readonly gt?: string | null | undefined;
  readonly gte?: string | null | undefined;
  readonly startsWith?: string | null | undefined;
  readonly contains?: string | null | undefined;
  readonly matches?: string | null | undefined;
  readonly ignoreCase?: boolean | null | undefined;
}

export interface UserOrder {
  readonly id?: SortDirection | null | undefined;
  readonly name?: SortDirection | null | undefined;
}

export type SortDirection = 'ASC' | 'DESC';

export interface Board {
  readonly id: string;
  readonly name: string;
  readonly ownerId: string;
  readonly memberIds: readonly string[];
  readonly activeAt: string | null;
  readonly _meta: quorate.RecordMeta;
}

export interface CreateBoardInput {
  readonly id?: string | null | undefined;
  readonly name: string;
  readonly ownerId?: string | null | undefined;
  readonly memberIds?: readonly string[] | null | undefined;
  readonly activeAt?: string | globalThis.Date | null | undefined;
}

export interface UpdateBoardInput {
  readonly name?: string | null | undefined;
  readonly memberIds?: IDSetInput | null | undefined;
  readonly activeAt?: string | globalThis.Date | null | undefined;
}

export interface IDSetInput {
  readonly add?: readonly string[] | null | undefined;
  readonly remove?: readonly string[] | null | undefined;
}

export interface UpsertBoardInput {
  readonly name: string;
  readonly ownerId?: string | null | undefined;
  readonly memberIds?: IDSetInput | null | undefined;
  readonly activeAt?: string | globalThis.Date | null | undefined;
}

export interface BoardFilter {
  readonly id?: IDFilter | null | undefined;
  readonly name?: StringFilter | null | undefined;
  readonly ownerId?: IDFilter | null | undefined;
  readonly memberIds?: IDListFilter | null | undefined;
  readonly activeAt?: DateTimeFilter | null | undefined;
  readonly members?: UserListFilter | null | undefined;
  readonly tasks?: TaskListFilter | null | undefined;
  readonly and?: readonly BoardFilter[] | null | undefined;
  readonly or?: readonly BoardFilter[] | null | undefined;
  readonly not?: BoardFilter | null | undefined;
}

export interface IDListFilter {
  readonly has?: string | null | undefined;
  readonly isNull?: boolean | null | undefined;
}

export interface DateTimeFilter {
  readonly eq?: string | globalThis.Date | null | undefined;
  readonly ne?: string | globalThis.Date | null | undefined;
  readonly in?: readonly (string | globalThis.Date)[] | null | undefined;
  readonly notIn?: readonly (string | globalThis.Date)[] | null | undefined;
  readonly isNull?: boolean | null | undefined;
  readonly lt?: string | globalThis.Date | null | undefined;
  readonly lte?: string | globalThis.Date | null | undefined;
  readonly gt?: string | globalThis.Date | null | undefined;
  readonly gte?: string | globalThis.Date | null | undefined;
}

export interface UserListFilter {
  readonly some?: UserFilter | null | undefined;
  readonly none?: UserFilter | null | undefined;
}

export interface TaskListFilter {
  readonly some?: TaskFilter | null | undefined;
  readonly none?: TaskFilter | null | undefined;
}

export interface TaskFilter {
  readonly id?: IDFilter | null | undefined;
  readonly title?: StringFilter | null | undefined;
  readonly status?: StatusFilter | null | undefined;
  readonly due?: DateTimeFilter | null | undefined;
  readonly boardId?: IDFilter | null | undefined;
  readonly assigneeId?: IDFilter | null | undefined;
  readonly number?: IntFilter | null | undefined;
  readonly numberedOn?: IDFilter | null | undefined;
  readonly board?: BoardFilter | null | undefined;
  readonly assignee?: UserFilter | null | undefined;
  readonly and?: readonly TaskFilter[] | null | undefined;
  readonly or?: readonly TaskFilter[] | null | undefined;
  readonly not?: TaskFilter | null | undefined;
}

export interface StatusFilter {
  readonly eq?: Status | null | undefined;
  readonly ne?: Status | null | undefined;
  readonly in?: readonly Status[] | null | undefined;
  readonly notIn?: readonly Status[] | null | undefined;
  readonly isNull?: boolean | null | undefined;
}

export type Status = 'TODO' | 'DOING' | 'DONE';

export interface IntFilter {
  readonly eq?: number | null | undefined;
  readonly ne?: number | null | undefined;
  readonly in?: readonly number[] | null | undefined;
  readonly notIn?: readonly number[] | null | undefined;
  readonly isNull?: boolean | null | undefined;
  readonly lt?: number | null | undefined;
  readonly lte?: number | null | undefined;
  readonly gt?: number | null | undefined;
  readonly gte?: number | null | undefined;
}

export interface BoardOrder {
  readonly id?: SortDirection | null | undefined;
  readonly name?: SortDirection | null | undefined;
  readonly ownerId?: SortDirection | null | undefined;
  readonly activeAt?: SortDirection | null | undefined;
}

export interface Task {
  readonly id: string;
  readonly title: string;
  readonly status: Status;
  readonly due: string;
  readonly boardId: string;
  readonly assigneeId: string;
  readonly number: number | null;
  readonly numberedOn: string | null;
  readonly _meta: quorate.RecordMeta;
}

export interface CreateTaskInput {
  readonly id?: string | null | undefined;
  readonly title: string;
  readonly status?: Status | null | undefined;
  readonly due: string | globalThis.Date;
  readonly boardId: string;
  readonly assigneeId: string;
  readonly number?: number | null | undefined;
  readonly numberedOn?: string | null | undefined;
}

export interface UpdateTaskInput {
  readonly title?: string | null | undefined;
  readonly status?: Status | null | undefined;
  readonly due?: string | globalThis.Date | null | undefined;
  readonly boardId?: string | null | undefined;
  readonly assigneeId?: string | null | undefined;
  readonly number?: number | null | undefined;
  readonly numberedOn?: string | null | undefined;
}

export interface UpsertTaskInput {
  readonly title: string;
  readonly status?: Status | null | undefined;
  readonly due: string | globalThis.Date;
  readonly boardId: string;
  readonly assigneeId: string;
  readonly number?: number | null | undefined;
  readonly numberedOn?: string | null | undefined;
}

export interface TaskOrder {
  readonly id?: SortDirection | null | undefined;
  readonly title?: SortDirection | null | undefined;
  readonly status?: SortDirection | null | undefined;
  readonly due?: SortDirection | null | undefined;
  readonly boardId?: SortDirection | null | undefined;
  readonly assigneeId?: SortDirection | null | undefined;
  readonly number?: SortDirection | null | undefined;
  readonly numberedOn?: SortDirection | null | undefined;
}

export interface TaskCounter {
  readonly id: string;
  readonly lastNumber: number;
  readonly _meta: quorate.RecordMeta;
}

export interface CreateTaskCounterInput {
  readonly id?: string | null | undefined;
  readonly lastNumber: number;
}

export interface UpdateTaskCounterInput {
  readonly lastNumber?: number | null | undefined;
}

export interface UpsertTaskCounterInput {
  readonly lastNumber: number;
}

export interface TaskCounterFilter {
  readonly id?: IDFilter | null | undefined;
  readonly lastNumber?: IntFilter | null | undefined;
  readonly and?: readonly TaskCounterFilter[] | null | undefined;
  readonly or?: readonly TaskCounterFilter[] | null | undefined;
  readonly not?: TaskCounterFilter | null | undefined;
}

export interface TaskCounterOrder {
  readonly id?: SortDirection | null | undefined;
  readonly lastNumber?: SortDirection | null | undefined;
}

export type Direction = 'IN' | 'OUT';

export interface Transfer {
  readonly id: string;
  readonly boardId: string;
  readonly direction: Direction;
  readonly title: string;
  readonly at: string;
  readonly userId: string;
  readonly _meta: quorate.RecordMeta;
}

export interface CreateTransferInput {
  readonly id?: string | null | undefined;
  readonly boardId: string;
  readonly direction: Direction;
  readonly title: string;
  readonly at?: string | globalThis.Date | null | undefined;
  readonly userId?: string | null | undefined;
}

export interface UpdateTransferInput {
  readonly direction?: Direction | null | undefined;
  readonly title?: string | null | undefined;
}

export interface UpsertTransferInput {
  readonly boardId: string;
  readonly direction: Direction;
  readonly title: string;
  readonly at?: string | globalThis.Date | null | undefined;
  readonly userId?: string | null | undefined;
}

export interface TransferFilter {
  readonly id?: IDFilter | null | undefined;
  readonly boardId?: IDFilter | null | undefined;
  readonly direction?: DirectionFilter | null | undefined;
  readonly title?: StringFilter | null | undefined;
  readonly at?: DateTimeFilter | null | undefined;
  readonly userId?: IDFilter | null | undefined;
  readonly user?: UserFilter | null | undefined;
  readonly and?: readonly TransferFilter[] | null | undefined;
  readonly or?: readonly TransferFilter[] | null | undefined;
  readonly not?: TransferFilter | null | undefined;
}

export interface DirectionFilter {
  readonly eq?: Direction | null | undefined;
  readonly ne?: Direction | null | undefined;
  readonly in?: readonly Direction[] | null | undefined;
  readonly notIn?: readonly Direction[] | null | undefined;
  readonly isNull?: boolean | null | undefined;
}

export interface TransferOrder {
  readonly id?: SortDirection | null | undefined;
  readonly boardId?: SortDirection | null | undefined;
  readonly direction?: SortDirection | null | undefined;
  readonly title?: SortDirection | null | undefined;
  readonly at?: SortDirection | null | undefined;
  readonly userId?: SortDirection | null | undefined;
}

export interface Note {
  readonly id: string;
  readonly text: string;
  readonly ownerId: string;
  readonly createdAt: string;
  readonly _meta: quorate.RecordMeta;
}

export interface CreateNoteInput {
  readonly id?: string | null | undefined;
  readonly text: string;
  readonly ownerId?: string | null | undefined;
  readonly createdAt?: string | globalThis.Date | null | undefined;
}

export interface UpdateNoteInput {
  readonly text?: string | null | undefined;
}

export interface UpsertNoteInput {
  readonly text: string;
  readonly ownerId?: string | null | undefined;
  readonly createdAt?: string | globalThis.Date | null | undefined;
}

export interface NoteFilter {
  readonly id?: IDFilter | null | undefined;
  readonly text?: StringFilter | null | undefined;
  readonly ownerId?: IDFilter | null | undefined;
  readonly createdAt?: DateTimeFilter | null | undefined;
  readonly and?: readonly NoteFilter[] | null | undefined;
  readonly or?: readonly NoteFilter[] | null | undefined;
  readonly not?: NoteFilter | null | undefined;
}

export interface NoteOrder {
  readonly id?: SortDirection | null | undefined;
  readonly text?: SortDirection | null | undefined;
  readonly ownerId?: SortDirection | null | undefined;
  readonly createdAt?: SortDirection | null | undefined;
}
