/** Decides whether an edit can be repeated after gateways may have forgotten its idempotency key. */
import { isUnchanged } from '../../outbox/resending.ts';
import { sameJson } from '../../sync/json.ts';
import { updated, type RecordEdit } from '../data/edits.ts';
import { revisionOf, type Field, type Model, type Values } from '../schema/catalog.ts';
import { coerce, underAllNames } from '../schema/values.ts';

type Known = Values | null | undefined;

interface LateMutation {
  readonly edits: readonly RecordEdit[];
  /** In cluster time, if that is known. */
  readonly firstAttemptMs: number | undefined;
}

export function fieldsSetBy({ shape }: Model, edit: RecordEdit): Field[] {
  const input = underAllNames(shape.fields, edit.input);
  return shape.fields.filter(({ name }) => Object.hasOwn(input, name));
}

/** Notes what the client knows about an edit's record before an attempt. */
export function noteRecord(model: Model, edit: RecordEdit, record: Known, isFirst: boolean): void {
  const fields = fieldsSetBy(model, edit);
  if (isFirst) {
    edit.revision = revisionOf(record);
    edit.replaces = undefined;
  }
  if (!record) return;
  const isShown = (field: Field) =>
    edit.kind === 'create' || hasWantedValue(model, edit, field, record);
  if (isFirst || fields.every(isShown))
    edit.replaces = Object.fromEntries(fields.map(({ name }) => [name, record[name]]));
}

/** Returns whether a repeat would undo no later write, as far as the record's current state can tell. */
export function canRepeat(
  model: Model,
  { edits, firstAttemptMs }: LateMutation,
  edit: RecordEdit,
  record: Known,
): boolean {
  const { kind, replaces } = edit;
  if (!record) {
    // A read does not show deletions, so only a record that the client has seen is known to be deleted.
    const creates = (other: RecordEdit) =>
      other.model === edit.model &&
      other.id === edit.id &&
      ['create', 'upsert'].includes(other.kind);
    return !replaces && edits.some(creates);
  }
  if (isUnchanged(revisionOf(record), edit.revision, firstAttemptMs)) return true;
  if (kind === 'create' || kind === 'delete') return false;
  return fieldsSetBy(model, edit).every((field) => {
    const value = record[field.name];
    // Null may stand for a hidden value.
    if (field.merge === 'counter' || value === undefined || (field.isPrivate && value === null))
      return false;
    return sameJson(value, replaces?.[field.name]) || hasWantedValue(model, edit, field, record);
  });
}

function hasWantedValue(model: Model, edit: RecordEdit, field: Field, record: Values): boolean {
  const value = record[field.name];
  const input = underAllNames(model.shape.fields, edit.input);
  return sameJson(
    field.merge ? value : coerce(model, field.type, value),
    updated(model, field, record, { ...edit, input }),
  );
}
