import type { LevelName } from '../../../../src/data/metadata/levels.ts';

export const modelNames = ['Board', 'Task', 'Comment', 'Pin'] as const;
export type ModelName = (typeof modelNames)[number];

/** A record's fields, or the input of a mutation. */
export type Fields = Readonly<Record<string, unknown>>;

export interface Link {
  readonly field: string;
  readonly parent: ModelName;
  readonly onDelete: 'CASCADE' | 'SET_NULL';
}

export const links: Readonly<Partial<Record<ModelName, Link>>> = {
  Task: { field: 'boardId', parent: 'Board', onDelete: 'CASCADE' },
  Comment: { field: 'taskId', parent: 'Task', onDelete: 'CASCADE' },
  Pin: { field: 'boardId', parent: 'Board', onDelete: 'SET_NULL' },
};

/** The application's own server, to which no rule applies. */
export const server = 'server';

/** One record, with everything that was done to it. Times are those of `History.tick`. */
export interface Subject {
  readonly model: ModelName;
  /** Stored in the record, so that it is recognized even if no response to its creation arrived. */
  readonly serial: number;
  readonly owner: string;
  id: string | undefined;
  /** In start order. The first is the creation. */
  readonly writes: Write[];
  readonly views: View[];
}

/** Everything that was done under one derived ID. */
export interface Mark {
  readonly owner: string;
  readonly topic: number;
  /** The IDs that responses have given it. */
  readonly ids: Set<string>;
  readonly writes: Write[];
  readonly views: View[];
}

/** One write, with all its attempts. They have the same arguments and idempotency key. */
export interface Write {
  readonly number: number;
  readonly action: 'create' | 'update' | 'upsert' | 'delete' | 'import';
  readonly user: string;
  /** The whole record for a creation or an import, and the typed input for an update. */
  readonly input: Fields;
  readonly start: number;
  /** The number of attempts that may have taken effect, including those in flight. */
  possibleAttempts: number;
  /** The first acknowledgment, with the level in its receipt. */
  acknowledged?: { readonly end: number; readonly level: LevelName };
}

/** A period, and the level that decides which earlier writes must be visible during it. */
export interface Moment {
  readonly start: number;
  readonly end: number;
  readonly level: LevelName;
}

/** A record as a response or an event showed it. */
export interface View extends Moment {
  readonly user: string;
  /** The kind of request, for messages. */
  readonly via: string;
  /** Null if the response says that there is no such record. */
  readonly record: Fields | null;
}

/** The records that existed when the application had come to rest, or had been given enough time to. */
export interface Audit {
  readonly name: string;
  /** Has every record that was looked for, and null for an absent one. Children are read before their parents. */
  readonly records: ReadonlyMap<Subject, Fields | null>;
}

/** A subscription to a record that only gains labels. */
export interface Page {
  readonly subject: Subject;
  readonly via: string;
  /** `type` is the event's type name, or "error". */
  readonly events: { readonly type: string; readonly at: number; readonly record?: Fields }[];
  /** When it was closed, after enough time for every event. Undefined if its gateway died first. */
  end: number | undefined;
}

export interface ApplicationHistory {
  readonly hasRegions: boolean;
  /** By serial number. */
  readonly subjects: Map<number, Subject>;
  readonly audits: Audit[];
  readonly pages: Page[];
  readonly tallies: Tally[];
  readonly marks: Mark[];
  /** Descriptions of records that a gateway reported as invalid, or that no client created. */
  readonly misfits: string[];
  /** The time from which every gateway has known that a field is removed, by the field's name. */
  readonly removedFields: Map<string, number>;
  /** Whether a disk may have been lost, and with it the writes that only one replica had acknowledged. */
  mayLoseDisks: boolean;
}

/** The result of a query of records that moved meanwhile. Each record has a different power of two, its bit. */
export interface Tally {
  readonly description: string;
  /** The bits of the records that matched throughout the query, and of those that may have at some time. */
  readonly certain: readonly number[];
  readonly possible: readonly number[];
  /** The bits that the query listed or added up, or its count. */
  readonly found: readonly number[] | number;
}

export function newHistory(options: { hasRegions: boolean }): ApplicationHistory {
  return {
    ...{ ...options, mayLoseDisks: false },
    ...{
      subjects: new Map(),
      audits: [],
      pages: [],
      tallies: [],
      marks: [],
      misfits: [],
      removedFields: new Map(),
    },
  };
}

export function nameOf({ model, serial, id }: Subject): string {
  return `${model} ${serial} (${id ?? 'unknown ID'})`;
}

export function describeWrite({ action, number, user, input, acknowledged }: Write): string {
  const outcome = acknowledged
    ? `acknowledged at ${acknowledged.level} at ${inMs(acknowledged.end)}`
    : 'not acknowledged';
  return `${action} ${number} by ${user} ${JSON.stringify(input)} (${outcome})`;
}

export function describeView(subject: Subject, { via, user, level, start }: View): string {
  return `${nameOf(subject)}, in the ${via} by ${user} at ${level} (from ${inMs(start)}),`;
}

function inMs(tick: number): string {
  return `${(tick / 1e6).toFixed(1)} ms`;
}
