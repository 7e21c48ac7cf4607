import { sameJson } from '../../sync/json.ts';
import {
  membersOf,
  type Field,
  type Model,
  type Values,
  type WriteKind,
} from '../schema/catalog.ts';
import { coerce, withDefaults } from '../schema/values.ts';

/** One field of a pending mutation. It is stored as JSON, so its property names are part of the outbox format. */
export interface RecordEdit {
  readonly kind: WriteKind;
  readonly model: string;
  readonly id: string;
  readonly input: Values;
  /**
   * The record's counters when the mutation was first sent. From then on, an event may already include the increments,
   * so they are added to these values instead. A counter that was unknown is missing.
   */
  counters?: Values | undefined;
}

type View = Values | null | undefined;

/** Returns a record as it will be after an edit. Applying an edit that the record already includes changes nothing. */
export function withEdit(model: Model, record: View, edit: RecordEdit): View {
  if (edit.kind === 'delete') return null;
  if (edit.kind === 'create') return record ?? created(model, edit);
  if (!record) return record;
  const changed = model.shape.fields
    .filter(({ name }) => Object.hasOwn(edit.input, name))
    .map((field): [string, unknown] => [field.name, updated(model, field, record, edit)]);
  return { ...record, ...Object.fromEntries(changed) };
}

/** Returns the names of the counters that an edit increments. */
export function countersOf(model: Model | undefined, { kind, input }: RecordEdit): string[] {
  if (kind !== 'update') return [];
  return (model?.shape.fields ?? [])
    .filter(({ name, merge }) => merge === 'counter' && Object.hasOwn(input, name))
    .map(({ name }) => name);
}

function created(model: Model, { id, input }: RecordEdit): Values {
  const _meta = {
    __typename: `${model.name}Meta`,
    revision: '',
    context: null,
    updatedAt: null,
    expiresAt: null,
    conflicts: [],
  };
  return { ...withDefaults(model, model.shape.fields, input), __typename: model.name, id, _meta };
}

function updated(model: Model, field: Field, record: Values, edit: RecordEdit): unknown {
  const { name, type, merge, isRequired } = field;
  const [current, input] = [record[name], edit.input[name]];
  // The gateway will reject this, and the application's types do not allow a null meanwhile.
  if (input === null && isRequired) return current;
  if (merge === undefined) return coerce(model, type, input);
  const { increment, add, remove } = membersOf(input);
  if (merge === 'counter') {
    const base = edit.counters ? edit.counters[name] : current;
    return typeof base === 'number' && typeof increment === 'number' ? base + increment : current;
  }
  const elementsOf = (list: unknown) => (coerce(model, type, list) ?? []) as unknown[];
  const removed = elementsOf(remove);
  const kept = elementsOf(current).filter((one) => !removed.some((other) => sameJson(one, other)));
  return [...new Set([...kept, ...elementsOf(add)])];
}
