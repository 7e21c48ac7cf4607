import type { GraphQLFormattedError } from 'graphql';
import { sameJson } from '../../sync/json.ts';
import type { RecordState } from '../../sync/record-state.ts';
import type { ValueType } from '../../sync/source.ts';
import type { SyncData } from '../../sync/sync-data.ts';
import {
  membersOf,
  modelType,
  recordKey,
  type ModelCatalog,
  type Field,
  type FieldType,
  type Model,
  type Values,
  type WriteKind,
} from '../schema/catalog.ts';
import { specOf, type ListSelection } from '../schema/list-spec.ts';
import { underAllNames, coerce, coerceElements, withDefaults } from '../schema/values.ts';

/** One record of a pending mutation. It is stored as JSON, so its property names are part of the outbox format. */
export interface RecordEdit {
  readonly kind: WriteKind;
  /** Empty until the client knows which model an upsert or a batch belongs to. */
  model: string;
  readonly id: string;
  /** Proves that the client made up `id`. Earlier releases did not store it. */
  readonly seed?: string | undefined;
  readonly input: Values;
  /** The response key of its field. Earlier releases did not store it, and had one edit for each field. */
  readonly key?: string;
  /** Set once a batch has written this record or refused it with `error`, while other records are retried. */
  isSettled?: true;
  error?: GraphQLFormattedError | undefined;
  /** The device's time of the edit, which stands in for the gateway's. Earlier releases did not store it. */
  readonly madeAt?: string | undefined;
  /**
   * The record's counters when the mutation was first sent. From then on, an event may already include the increments,
   * so they are added to these values instead. A counter that was unknown is missing.
   */
  counters?: Values | undefined;
  /** The record's revision before the first attempt, if it was known. Earlier releases did not store it. */
  revision?: unknown;
}

type View = Values | null | undefined;

/** An edit that has been sent, with the states that a gateway may have seen since. */
interface Attempt {
  readonly id: string;
  readonly before: View;
  readonly after: View;
  /** When it left the queue, in logical time and in Unix milliseconds. */
  ended?: { readonly at: number; readonly atMs: number };
}

/** Longer than any request that may overlap an attempt. */
const attemptRetentionMs = 120_000;

/** Holds the edits of one user's queued mutations, and applies them to the engine's records. */
export class PendingEdits implements ValueType<Values> {
  readonly #catalog: () => ModelCatalog;
  readonly #data: () => SyncData<Values>;
  readonly #author: () => unknown;
  /** The time that a record's `@createdAt` showed before a gateway confirmed it. */
  readonly #draftTimes = new WeakMap<RecordState<Values>, string | undefined>();
  readonly #attempts = new Map<RecordEdit, Attempt>();
  #byRecord = new Map<string, RecordEdit[]>();

  constructor(catalog: () => ModelCatalog, data: () => SyncData<Values>, author: () => unknown) {
    this.#catalog = catalog;
    this.#data = data;
    this.#author = author;
  }

  revisionOf(value: Values): string {
    return membersOf(value['_meta'])['revision'] as string;
  }

  /** A request that was already in flight may lack a field that a later query added. */
  merge(previous: Values, next: Values): Values {
    const _meta = { ...membersOf(previous['_meta']), ...membersOf(next['_meta']) };
    return { ...previous, ...next, _meta };
  }

  viewOf({ collection, id, value }: RecordState<Values>): View {
    const model = this.#catalog().model(collection);
    const edits = this.#byRecord.get(recordKey(collection, id)) ?? [];
    return model && edits.reduce((last, edit) => this.#withEdit(model, last, edit), value);
  }

  /** Returns a record as the application sees it, if it is known. */
  peek(model: string, id: string): View {
    const record = this.#data().peek(model, id);
    return record && this.viewOf(record);
  }

  /** Returns whether a read of a record can have returned this value for a field. */
  hasShown(model: Model, id: string, { name, type, setTo }: Field, input: unknown): boolean {
    const record = this.#data().peek(model.name, id);
    const view = record && this.viewOf(record);
    if (!view) return false;
    const draftTime = setTo === 'createdAt' ? this.#draftTimes.get(record) : undefined;
    return coerce(model, type, input) === draftTime || isSelection(model, type, input, view[name]);
  }

  hasEdits({ collection, id }: RecordState<Values>, kind?: WriteKind): boolean {
    const edits = this.#byRecord.get(recordKey(collection, id)) ?? [];
    return edits.some((edit) => edit.kind === (kind ?? edit.kind));
  }

  /** Returns whether a gateway may already have applied a pending edit of a record. */
  isSent({ collection, id }: RecordState<Values>): boolean {
    return this.#byRecord.get(recordKey(collection, id))?.[0]?.counters !== undefined;
  }

  /** Returns the records that have pending edits, in the order of the queue but with sent ones first. */
  records(model?: string): RecordState<Values>[] {
    const all = [...this.#byRecord.values()].flatMap(([edit]) =>
      edit && edit.model === (model ?? edit.model) ? [edit] : [],
    );
    all.sort((a, b) => Number(!a.counters) - Number(!b.counters));
    return all.map((edit) => this.#data().record(edit.model, edit.id));
  }

  /** Returns the edits of a model that a gateway may have applied after a logical time. */
  attemptsSince(model: string, time: number): Attempt[] {
    return [...this.#attempts].flatMap(([edit, attempt]) =>
      edit.model === model && (attempt.ended?.at ?? Infinity) > time ? attempt : [],
    );
  }

  get hasDrafts(): boolean {
    return [...this.#byRecord.values()].some(([edit]) => edit && this.isDraft(edit.model, edit.id));
  }

  /** Returns whether a record exists only through a queued creation. No gateway can say anything about it yet. */
  isDraft(model: string, id: unknown): boolean {
    if (typeof id !== 'string') return false;
    const value = this.#data().peek(model, id)?.value;
    const creates = ({ kind }: RecordEdit) =>
      kind === 'create' || (kind === 'upsert' && value === null);
    return !value && (this.#byRecord.get(recordKey(model, id))?.some(creates) ?? false);
  }

  /** Returns whether a list holds the children of a draft, by a relation in either direction. */
  belongsToDraft({ model, index, filter }: ListSelection): boolean {
    const field = index?.fields[0];
    if (field === undefined || this.#byRecord.size === 0) return false;
    return this.#catalog().models.some(
      ({ name, relations }) =>
        this.isDraft(name, filter[field]) &&
        (relations.some(
          (to) => 'index' in to && to.model === model.name && to.index === index?.name,
        ) ||
          model.relations.some((to) => 'field' in to && to.model === name && to.field === field)),
    );
  }

  /** Replaces the edits, which are in the order in which they will be sent. */
  replace(edits: readonly RecordEdit[]): void {
    const previous = this.#byRecord;
    this.#byRecord = new Map();
    for (const edit of edits) {
      const key = recordKey(edit.model, edit.id);
      const group = this.#byRecord.get(key) ?? [];
      this.#byRecord.set(key, group);
      group.push(edit);
      if (edit.kind === 'upsert' && !previous.has(key)) this.#findExistence(edit);
      if (edit.kind === 'create' || (edit.kind === 'upsert' && group.length === 1))
        this.#draftTimes.set(this.#data().record(edit.model, edit.id), edit.madeAt);
    }
    this.#updateAttempts(new Set(edits));
    const data = this.#data();
    for (const [edit] of new Map([...previous, ...this.#byRecord]).values())
      if (edit) data.recordChanged(data.record(edit.model, edit.id));
  }

  /**
   * An upsert's unknown record is absent if a complete list would have it whatever its mutable fields hold. Otherwise it
   * is shown as a new one until it is read.
   */
  #findExistence(edit: RecordEdit): void {
    const data = this.#data();
    const model = this.#catalog().model(edit.model);
    const record = data.record(edit.model, edit.id);
    if (!model || record.value !== undefined) return;
    const view = this.#withEdit(model, null, edit);
    const { fields, derivedFrom = [] } = model.shape;
    const unknown = fields.filter(
      ({ name, storedAs = name, isImmutable }) =>
        !derivedFrom.includes(storedAs) && !(isImmutable && name in edit.input),
    );
    const isAbsent = [...data.lists.values()].some((list) => {
      const { selection, dependsOn } = specOf(list);
      if (list.collection !== model.name || dependsOn || !list.isComplete || list.deniedAt > 0)
        return false;
      const filter = JSON.stringify(selection.filter);
      return list.positionOf(view) && !unknown.some(({ name }) => filter.includes(`"${name}":`));
    });
    if (isAbsent) data.remove(record, { kind: 'cache', startedAt: 0 });
    else data.doubt(record);
  }

  /** Pins the counters that these edits increment, just before they are first sent. */
  pinCounters(edits: readonly RecordEdit[]): void {
    const before = new Map<string, View>();
    for (const edit of edits) {
      const model = this.#catalog().model(edit.model);
      if (!model) continue;
      const key = recordKey(edit.model, edit.id);
      const record = before.has(key)
        ? before.get(key)
        : this.#data().record(edit.model, edit.id).value;
      const names = countersOf(model, edit);
      const isNew = record === null && edit.kind === 'upsert';
      const base = isNew ? withDefaults(model, model.shape.fields, {}) : record;
      edit.counters = Object.fromEntries(names.map((name) => [name, base?.[name]]));
      const after = this.#withEdit(model, record, edit);
      before.set(key, after);
      this.#attempts.set(edit, {
        id: edit.id,
        before: edit.kind === 'create' ? (record ?? null) : record,
        after,
      });
    }
  }

  #updateAttempts(queued: ReadonlySet<RecordEdit>): void {
    // An earlier page has sent these.
    for (const edit of queued)
      if (edit.counters && !this.#attempts.has(edit))
        this.#attempts.set(edit, { id: edit.id, before: undefined, after: undefined });
    for (const [edit, attempt] of this.#attempts) {
      if (queued.has(edit)) continue;
      attempt.ended ??= { at: this.#data().tick(), atMs: Date.now() };
      if (Date.now() - attempt.ended.atMs > attemptRetentionMs) this.#attempts.delete(edit);
    }
  }

  /** Returns a record as it will be after an edit. Applying an edit that the record already includes changes nothing. */
  #withEdit(model: Model, record: View, edit: RecordEdit): View {
    if (edit.kind === 'delete') return null;
    if (edit.kind === 'create') return record ?? created(model, edit, this.#author);
    if (!record && edit.kind === 'upsert') {
      const isChange = (name: string) =>
        model.shape.fields.some((one) => one.name === name && one.merge);
      const input = Object.fromEntries(
        Object.entries(edit.input).filter(([name]) => !isChange(name)),
      );
      return this.#withEdit(model, created(model, { ...edit, input }, this.#author), {
        ...edit,
        counters: undefined,
      });
    }
    if (!record) return record;
    const input = underAllNames(model.shape.fields, edit.input);
    const changed = model.shape.fields.flatMap((field): [string, unknown][] => {
      const { name, isImmutable, setTo } = field;
      if (setTo === 'updatedAt') return [[name, latest(record[name], edit.madeAt)]];
      if (isImmutable || !Object.hasOwn(input, name)) return [];
      return [[name, updated(model, field, record, { ...edit, input })]];
    });
    return { ...record, ...Object.fromEntries(changed) };
  }
}

/** Returns whether an input equals a value, apart from the members of embedded objects that a query left out. */
function isSelection(model: Model, type: FieldType, input: unknown, value: unknown): boolean {
  if (type.kind === 'list' && Array.isArray(input) && Array.isArray(value))
    return (
      input.length === value.length &&
      input.every((item, at) => isSelection(model, type.item, item, value[at]))
    );
  if (type.kind !== 'object' || !input || !value)
    return sameJson(coerce(model, type, input), coerce(model, type, value));
  return Object.entries(input).every(([name, member]) => {
    const field = model.shape.objects[type.name]?.find((other) => other.name === name);
    if (!field) return name === '__typename';
    return isSelection(model, field.type, member, membersOf(value)[name]);
  });
}

/** Keeps a record's time from going back if the device's clock is behind. */
function latest(stored: unknown, madeAt: string | undefined): unknown {
  return madeAt === undefined || (typeof stored === 'string' && stored > madeAt) ? stored : madeAt;
}

/** Returns the names of the counters that an edit increments. */
export function countersOf(model: Model | undefined, { kind, input }: RecordEdit): string[] {
  if (kind === 'create') return [];
  const fields = model?.shape.fields ?? [];
  const given = underAllNames(fields, input);
  return fields
    .filter(({ name, merge }) => merge === 'counter' && Object.hasOwn(given, name))
    .map(({ name }) => name);
}

function created(model: Model, { id, input, madeAt }: RecordEdit, author: () => unknown): Values {
  const { fields } = model.shape;
  const stamps = fields.flatMap(({ name, setTo }): [string, unknown][] =>
    setTo ? [[name, input[name] ?? (setTo === 'createdBy' ? author() : madeAt)]] : [],
  );
  const _meta = {
    __typename: modelType(model, 'Meta'),
    revision: '',
    context: null,
    updatedAt: null,
    expiresAt: null,
    conflicts: [],
  };
  const values = withDefaults(model, fields, { ...input, ...Object.fromEntries(stamps) });
  return { ...values, __typename: model.name, id, _meta };
}

export function updated(model: Model, field: Field, record: Values, edit: RecordEdit): unknown {
  const { name, type, merge, isRequired } = field;
  const [current, input] = [record[name], edit.input[name]];
  // The gateway will reject this, and the application's types do not allow a null meanwhile.
  if (input === null && isRequired) return current;
  if (merge === undefined) return coerce(model, type, input);
  const { increment, add, remove } = membersOf(input);
  if (merge === 'counter') {
    const base = edit.counters ? underAllNames(model.shape.fields, edit.counters)[name] : current;
    return typeof base === 'number' && typeof increment === 'number' ? base + increment : current;
  }
  const elementsOf = (list: unknown) => coerceElements(model, type, list);
  const removed = elementsOf(remove);
  const kept = elementsOf(current).filter((one) => !removed.some((other) => sameJson(one, other)));
  return [...new Set([...kept, ...elementsOf(add)])];
}
