// Generated from the schema file by Quorate. Do not edit.
import type * as quorate from 'quorate/server';

export type Resolvers = quorate.ModelResolvers<Schema>;
export type Triggers = quorate.QuorateTriggers<Schema>;
export type Models = quorate.QuorateModels<Schema, never>;

export interface Schema {
  Todo: {
    record: Todo;
    create: CreateTodoInput;
    update: UpdateTodoInput;
    upsert: [id: string, input: UpsertTodoInput];
    where: TodoFilter;
    orderBy: TodoOrder;
  };
  Notice: {
    record: Notice;
    create: CreateNoticeInput;
    update: UpdateNoticeInput;
    upsert: [id: string, input: UpsertNoticeInput];
    where: NoticeFilter;
    orderBy: NoticeOrder;
  };
}

export interface Todo {
  readonly id: string;
  readonly title: string;
  readonly isDone: boolean;
  readonly ownerId: string;
  readonly createdAt: string;
  readonly doneAt: string | null;
  readonly _meta: quorate.RecordMeta;
}

export interface CreateTodoInput {
  readonly id?: string | null | undefined;
  readonly title: string;
  readonly isDone?: boolean | null | undefined;
  readonly ownerId?: string | null | undefined;
  readonly createdAt?: string | globalThis.Date | null | undefined;
  readonly doneAt?: string | globalThis.Date | null | undefined;
}

export interface UpdateTodoInput {
  readonly title?: string | null | undefined;
  readonly isDone?: boolean | null | undefined;
  readonly doneAt?: string | globalThis.Date | null | undefined;
}

export interface UpsertTodoInput {
  readonly title: string;
  readonly isDone?: boolean | null | undefined;
  readonly ownerId?: string | null | undefined;
  readonly createdAt?: string | globalThis.Date | null | undefined;
  readonly doneAt?: string | globalThis.Date | null | undefined;
}

export interface TodoFilter {
  readonly id?: IDFilter | null | undefined;
  readonly title?: StringFilter | null | undefined;
  readonly isDone?: BooleanFilter | null | undefined;
  readonly ownerId?: IDFilter | null | undefined;
  readonly createdAt?: DateTimeFilter | null | undefined;
  readonly doneAt?: DateTimeFilter | null | undefined;
  readonly and?: readonly TodoFilter[] | null | undefined;
  readonly or?: readonly TodoFilter[] | null | undefined;
  readonly not?: TodoFilter | null | undefined;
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

export interface BooleanFilter {
  readonly eq?: boolean | null | undefined;
  readonly ne?: boolean | null | undefined;
  readonly in?: readonly boolean[] | null | undefined;
  readonly notIn?: readonly boolean[] | null | undefined;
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

export interface TodoOrder {
  readonly id?: SortDirection | null | undefined;
  readonly title?: SortDirection | null | undefined;
  readonly isDone?: SortDirection | null | undefined;
  readonly ownerId?: SortDirection | null | undefined;
  readonly createdAt?: SortDirection | null | undefined;
  readonly doneAt?: SortDirection | null | undefined;
}

export type SortDirection = 'ASC' | 'DESC';

export interface Notice {
  readonly id: string;
  readonly text: string;
  readonly _meta: quorate.RecordMeta;
}

export interface CreateNoticeInput {
  readonly id?: string | null | undefined;
  readonly text: string;
}

export interface UpdateNoticeInput {
  readonly text?: string | null | undefined;
}

export interface UpsertNoticeInput {
  readonly text: string;
}

export interface NoticeFilter {
  readonly id?: IDFilter | null | undefined;
  readonly text?: StringFilter | null | undefined;
  readonly and?: readonly NoticeFilter[] | null | undefined;
  readonly or?: readonly NoticeFilter[] | null | undefined;
  readonly not?: NoticeFilter | null | undefined;
}

export interface NoticeOrder {
  readonly id?: SortDirection | null | undefined;
  readonly text?: SortDirection | null | undefined;
}
