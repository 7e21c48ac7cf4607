/** Holds the `totalCount`, `aggregate` and `groups` of selections. Each selection's are the `extras` of a list without rows. */
import { canonicalStringify } from '@apollo/client/utilities';
import type { RecordState } from '../../sync/record-state.ts';
import type { SyncData } from '../../sync/sync-data.ts';
import type { Selected } from '../documents/selections.ts';
import { membersOf, type Model, type Values } from '../schema/catalog.ts';
import { specOf, type ModelList } from '../schema/list-spec.ts';
import type { PendingEdits } from './edits.ts';

export const summaryFields = ['totalCount', 'aggregate', 'groups'];

/** Marks the summary of a list that has not been read, whose `groups` are empty for any arguments. */
export const noGroupsField = 'quorateNoGroups';

/** Selected fields by their text, such as `groups(by: [status])`. */
interface Shape {
  readonly [call: string]: Shape;
}

interface State {
  /** The fields that the watched queries select, as GraphQL text. */
  selections: string;
  /** The start of the latest read. */
  readAt: number;
  /** For each record that this client has edited, whether `totalCount` includes it. */
  readonly counted: Map<RecordState<Values>, boolean>;
  /** The number of consecutive counts that were discarded. */
  discards: number;
  /** The number of rows in each list of the selection when the count was last shown. */
  readonly rowCounts: WeakMap<ModelList, number>;
  /** The amount that is added to the count so that it agrees with those rows. */
  correction: number;
}

/** Keeps a count from freezing while a write waits, or while the user keeps writing. */
const maxDiscards = 3;

export class Summaries {
  readonly #data: SyncData<Values>;
  readonly #edits: PendingEdits;
  readonly #states = new WeakMap<ModelList, State>();

  constructor(data: SyncData<Values>, edits: PendingEdits) {
    this.#data = data;
    this.#edits = edits;
  }

  /** Sets the fields that rereads select. An earlier read may have left an old value in a field that is added. */
  select(list: ModelList, fields: readonly Selected[]): void {
    const state = this.#stateOf(list);
    // A gateway would refuse the reread, which other queries share.
    const selections = print(shapeOf(fields.filter(({ args }) => upToOf(args) !== undefined)));
    if (state.selections !== '' && state.selections !== selections)
      list.staleAt = this.#data.tick();
    state.selections = selections;
  }

  selectionsOf(list: ModelList): string {
    return this.#stateOf(list).selections || 'totalCount';
  }

  /** Takes in the `fields` of a connection. */
  accept(
    list: ModelList,
    connection: unknown,
    fields: readonly Selected[],
    startedAt: number,
  ): void {
    const state = this.#stateOf(list);
    const values = summaryOf(membersOf(connection), fields);
    if (startedAt < state.readAt) return void (list.extras = membersOf(merge(values, list.extras)));
    state.readAt = startedAt;
    const { totalCount } = list.extras;
    list.extras = membersOf(merge(list.extras, values));
    if (values['totalCount'] === undefined) return this.#dropUnreadCount(list);
    const mayDiscard = list.isLive && totalCount !== undefined && state.discards < maxDiscards;
    const precedesRows = state.correction !== 0 && startedAt < list.outdatedAt;
    if (mayDiscard && (precedesRows || this.#overlapsWrite(list, startedAt))) {
      state.discards++;
      list.extras = { ...list.extras, totalCount };
      list.staleAt = this.#data.tick();
    } else {
      state.discards = state.correction = 0;
      state.counted.clear();
      list.extras = without(list.extras, limitedCount);
    }
  }

  /** Forgets the exact count if rereads no longer give it, because each count that they select has reached its `upTo`. */
  #dropUnreadCount(list: ModelList): void {
    const limits = Array.from(
      this.#stateOf(list).selections.matchAll(/totalCount(?:\(upTo: (\d+))?/g),
      ([, upTo]) => upTo,
    );
    const isReached = (upTo = ''): boolean => `totalCount({"upTo":${upTo}})` in list.extras;
    if (limits.length > 0 && limits.every(isReached))
      list.extras = without(list.extras, /^totalCount$/);
  }

  /** Returns the fields to show. The count includes this client's edits, from when they are made until it is reread. */
  shown(list: ModelList): Values {
    const isRead = list.edge !== undefined && list.deniedAt === 0;
    const values = isRead ? list.extras : emptySummary(specOf(list).selection.model);
    const count = values['totalCount'];
    if (typeof count !== 'number') return values;
    const { counted } = this.#stateOf(list);
    for (const record of this.#edits.recordsOf(list.collection)) {
      // An update or a deletion does not say what an unread record was.
      const isKnown = record.value !== undefined || this.#data.view(record);
      const isCounted = isKnown ? selects(list, record.value) : undefined;
      if (isCounted !== undefined && !counted.has(record)) counted.set(record, isCounted);
    }
    const edited = count + this.#changeOfCount(list, (record) => this.#data.view(record));
    return { ...values, totalCount: Math.max(0, this.#agreeWithRows(list, edited)) };
  }

  /** Returns the fields for a stored cache, whose count has no pending edits. */
  confirmed(list: ModelList): Values {
    const count = list.extras['totalCount'];
    if (typeof count !== 'number') return list.extras;
    const change = this.#changeOfCount(list, ({ value }) => value) + this.#stateOf(list).correction;
    return { ...list.extras, totalCount: Math.max(0, count + change) };
  }

  /** Returns how much the records that this client has edited change the last count. */
  #changeOfCount(
    list: ModelList,
    valueOf: (record: RecordState<Values>) => Values | null | undefined,
  ): number {
    let change = 0;
    for (const [record, isCounted] of this.#stateOf(list).counted)
      change += Number(selects(list, valueOf(record)) ?? isCounted) - Number(isCounted);
    return change;
  }

  /**
   * An event changes a list's rows immediately, but the count needs a read, which is late or impossible offline. Until
   * that read has settled, a live list of the same selection sets the count if it is complete, and its minimum otherwise.
   */
  #agreeWithRows(summary: ModelList, count: number): number {
    const state = this.#stateOf(summary);
    let agreed: number | undefined;
    let haveRowsChanged = false;
    for (const list of this.#loadedListsOf(summary)) {
      const rows = this.#data.rowCount(list);
      const before = state.rowCounts.get(list) ?? rows;
      state.rowCounts.set(list, rows);
      if (!list.isLive || !summary.isLive) continue;
      haveRowsChanged ||= rows !== before;
      agreed = list.isComplete ? rows : Math.max(rows, agreed ?? count + state.correction);
    }
    if (haveRowsChanged && agreed !== count) summary.outdate(this.#data.tick(), Date.now());
    if (!summary.mayLackChange && state.discards === 0) state.correction = 0;
    else if (agreed !== undefined) state.correction = agreed - count;
    return count + state.correction;
  }

  /** Returns the lists that have loaded rows of a summary's selection, at its level. */
  #loadedListsOf(summary: ModelList): ModelList[] {
    const levelOf = (list: ModelList) => specOf(list).args['consistency'];
    return this.#data
      .listsOf(summary.spec.selection.key)
      .filter(({ spec, edge, deniedAt }) => !spec.isSummary && edge && deniedAt === 0)
      .filter((list) => levelOf(list) === levelOf(summary));
  }

  /** Returns whether a count that was requested at `startedAt` may or may not include an edit of this client. */
  #overlapsWrite(list: ModelList, startedAt: number): boolean {
    return [...this.#stateOf(list).counted].some(([record, isCounted]) => {
      const confirmed = selects(list, record.value);
      if (record.changedAt > startedAt && confirmed !== isCounted) return true;
      return this.#edits.isSent(record) && confirmed !== selects(list, this.#data.view(record));
    });
  }

  #stateOf(list: ModelList): State {
    const state = this.#states.get(list) ?? {
      selections: '',
      readAt: 0,
      counted: new Map(),
      discards: 0,
      rowCounts: new WeakMap(),
      correction: 0,
    };
    this.#states.set(list, state);
    return state;
  }
}

/** Returns the number at which a count stops, or undefined if the argument is invalid. */
export function upToOf(args: Values): number | undefined {
  const upTo = args['upTo'] ?? undefined;
  if (upTo === undefined) return Infinity;
  return typeof upTo === 'number' && (upTo | 0) === upTo && upTo > 0 ? upTo : undefined;
}

/** Returns undefined if only a gateway can decide. */
function selects(list: ModelList, value: Values | null | undefined): boolean | undefined {
  const position = list.positionOf(value);
  return position?.isTentative ? undefined : position !== undefined;
}

function emptySummary({ name, shape }: Model): Values {
  const nulls = Object.fromEntries(shape.fields.map((field) => [field.name, null]));
  const sum = { ...nulls, __typename: `${name}Numbers` };
  const min = { ...nulls, id: null, __typename: `${name}Extremes` };
  const aggregate = { __typename: `${name}Aggregate`, sum, avg: sum, min, max: min };
  return { totalCount: 0, aggregate, [noGroupsField]: [] };
}

function shapeOf(fields: readonly Selected[]): Shape {
  const groups = new Map<string, Selected[]>();
  for (const { name, args, fields: inner } of fields) {
    const list = printMembers(args);
    const call = list === '' ? name : `${name}(${list})`;
    groups.set(call, [...(groups.get(call) ?? []), ...inner]);
  }
  return Object.fromEntries([...groups].map(([call, inner]) => [call, shapeOf(inner)]));
}

function printMembers(members: Values): string {
  const given = Object.entries(members).filter(([, value]) => value !== undefined);
  return given.map(([name, value]) => `${literalOf(name)}: ${literalOf(value)}`).join(' ');
}

/** The arguments of a summary hold only names and numbers. Other text is quoted, so that a gateway refuses it. */
function literalOf(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(literalOf).join(' ')}]`;
  if (typeof value === 'object' && value !== null) return `{${printMembers(membersOf(value))}}`;
  const text = String(value);
  return /^\w+$/.test(text) ? text : JSON.stringify(text);
}

function print(shape: Shape): string {
  const calls = Object.keys(shape).sort();
  return calls
    .map((call, at) => {
      const inner = print(shape[call] ?? {});
      const alias = call.includes('(') ? `summary${at}: ` : '';
      return alias + call + (inner && ` { __typename ${inner} }`);
    })
    .join(' ');
}

/**
 * A count that is below its `upTo` is the exact one, from which the cache derives the field for any `upTo`. One that
 * has reached it is kept under its own name, and no edit changes it.
 */
function summaryOf(connection: Values, fields: readonly Selected[]): Values {
  const values = membersOf(byStoreName(connection, fields));
  const exact = fields.find(
    ({ key, name, args }) =>
      name === 'totalCount' &&
      typeof connection[key] === 'number' &&
      connection[key] !== args['upTo'],
  );
  return exact ? { ...without(values, limitedCount), totalCount: connection[exact.key] } : values;
}

const limitedCount = /^totalCount\(/;

function without(values: Values, names: RegExp): Values {
  return Object.fromEntries(Object.entries(values).filter(([name]) => !names.test(name)));
}

/** Replaces a response's aliases with the names under which Apollo's cache looks for the fields. */
function byStoreName(value: unknown, fields: readonly Selected[]): unknown {
  if (fields.length === 0 || typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) return value.map((item) => byStoreName(item, fields));
  const result: Record<string, unknown> = {};
  for (const { key, name, args, fields: inner } of fields) {
    if (!Object.hasOwn(value, key)) continue;
    const stored = Object.keys(args).length > 0 ? `${name}(${canonicalStringify(args)})` : name;
    result[stored] = merge(result[stored], byStoreName(membersOf(value)[key], inner));
  }
  return result;
}

/** Keeps the fields that other queries have selected. Those of a group are kept only while the groups stay the same. */
function merge(older: unknown, newer: unknown): unknown {
  if (typeof older !== 'object' || typeof newer !== 'object' || !older || !newer) return newer;
  if (Array.isArray(older) && Array.isArray(newer)) {
    const isSame =
      older.length === newer.length && newer.every((group, at) => hasSameKey(older[at], group));
    return isSame ? newer.map((group, at) => merge(older[at], group)) : newer;
  }
  const [before, after] = [membersOf(older), membersOf(newer)];
  const merged = Object.entries(after).map(([name, value]) => [name, merge(before[name], value)]);
  return { ...before, ...Object.fromEntries(merged) };
}

function hasSameKey(a: unknown, b: unknown): boolean {
  const [one, other] = [membersOf(membersOf(a)['key']), membersOf(membersOf(b)['key'])];
  return Object.keys(one).every((name) => !Object.hasOwn(other, name) || one[name] === other[name]);
}
