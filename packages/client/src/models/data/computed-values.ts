/** Keeps the values of computed fields, which no event carries, and notices when they must be read again. */
import { sameJson } from '../../sync/json.ts';
import type { RecordState } from '../../sync/record-state.ts';
import type { SyncData } from '../../sync/sync-data.ts';
import type { Selected } from '../documents/selections.ts';
import { membersOf, revisionOf, type Values } from '../schema/catalog.ts';
import { byStoreName, leavesOf, merge, storeNameOf } from './summary-fields.ts';

/** The member of a record's value that holds its computed fields, by `storeNameOf`. */
export const computedMember = 'quorateComputed';

type State = RecordState<Values>;

/** The last read of one field of a record. */
interface Read {
  /** The record that the field was computed from. */
  basis: Values;
  readonly startedAt: number;
  /** See `leavesOf`. Queries can select different parts of an object. */
  readonly leaves: readonly string[];
}

type Origin = Omit<Read, 'leaves'>;

/** The shortest time between two reads for one record. */
const roundMs = 1_000;

export class ComputedValues {
  readonly #data: SyncData<Values>;
  readonly #reads = new WeakMap<State, Map<string, Read>>();
  readonly #placeholders = new WeakMap<State, Map<string, unknown>>();
  readonly #dueAtMs = new WeakMap<State, number>();

  constructor(data: SyncData<Values>) {
    this.#data = data;
  }

  /**
   * Takes in the fields of a record in a response, after the record itself, which was `basis` there. A field that
   * `response` lacks has failed, so the cache loses it, and Apollo fetches the query and shows the error.
   */
  accept(record: State, origin: Origin, fields: readonly Selected[], response: unknown): void {
    if (!record.value || fields.length === 0) return;
    // A record that was hidden and has returned is the same, but has lost its values.
    if (!record.value[computedMember]) this.#reads.delete(record);
    const values = new Map(Object.entries(membersOf(record.value[computedMember])));
    const computed = membersOf(byStoreName(response, fields));
    const isLatest = revisionOf(origin.basis) === revisionOf(record.value);
    const basis = isLatest ? record.value : origin.basis;
    for (const field of fields) {
      const name = storeNameOf(field);
      const last = this.#currentRead(record, field);
      const isOvertaken = last && origin.startedAt < last.startedAt && covers(last, field);
      if (values.has(name) && (!isLatest || isOvertaken)) continue;
      this.#noteRead(record, field, { ...origin, basis }, last);
      const earlier = last && field.fields.length > 0 ? values.get(name) : undefined;
      if (name in computed) values.set(name, merge(earlier, computed[name]));
      else values.delete(name);
    }
    record.value = { ...record.value, [computedMember]: Object.fromEntries(values) };
    this.#data.recordChanged(record);
  }

  /** Returns whether a field has been read since the record last changed. */
  isCurrent(record: State, field: Selected): boolean {
    const read = this.#currentRead(record, field);
    return read !== undefined && covers(read, field);
  }

  /** Makes the values outdated whose read started before a logical time. */
  expire(record: State, before: number): void {
    const reads = this.#reads.get(record);
    for (const [name, { startedAt }] of reads ?? []) if (startedAt < before) reads?.delete(name);
  }

  has(record: State, field: Selected): boolean {
    return storeNameOf(field) in this.shown(record);
  }

  /** Shows `value` until the field has been read. */
  standIn(record: State, field: Selected, value: unknown): void {
    const own = this.#placeholders.get(record) ?? new Map<string, unknown>();
    this.#placeholders.set(record, own.set(storeNameOf(field), value));
    this.#data.recordChanged(record);
  }

  shown(record: State): Values {
    const values = membersOf(record.value?.[computedMember]);
    const placeholders = this.#placeholders.get(record);
    return placeholders?.size ? { ...Object.fromEntries(placeholders), ...values } : values;
  }

  /** Has the engine read the record, together with the fields that `ModelDemand` finds outdated. */
  reread(record: State): void {
    if (!record.value || record.isInDoubt) return;
    const nowMs = Date.now();
    const atMs = Math.min(Math.max(this.#dueAtMs.get(record) ?? 0, nowMs), nowMs + roundMs);
    this.#dueAtMs.set(record, atMs + roundMs);
    this.#data.doubt(record, this.#data.tick(), atMs);
  }

  #noteRead(record: State, field: Selected, origin: Origin, last: Read | undefined): void {
    const name = storeNameOf(field);
    const leaves = [...new Set([...(last?.leaves ?? []), ...leavesOf([field])])];
    const reads = this.#reads.get(record) ?? new Map<string, Read>();
    this.#reads.set(record, reads.set(name, { ...origin, leaves }));
    this.#placeholders.get(record)?.delete(name);
  }

  /** A rule can hide a field without a new revision, so this compares the whole record. */
  #currentRead(record: State, field: Selected): Read | undefined {
    const { value } = record;
    const read = this.#reads.get(record)?.get(storeNameOf(field));
    if (!read || !value?.[computedMember]) return undefined;
    if (read.basis === value) return read;
    const isSame = sameJson(withoutComputed(read.basis), withoutComputed(value));
    if (!isSame) return undefined;
    read.basis = value;
    return read;
  }
}

export function withoutComputed({ [computedMember]: _computed, ...stored }: Values): Values {
  return stored;
}

function covers({ leaves }: Read, field: Selected): boolean {
  return field.fields.length === 0 || leavesOf([field]).every((leaf) => leaves.includes(leaf));
}
