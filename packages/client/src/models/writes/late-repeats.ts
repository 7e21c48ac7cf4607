/** Decides whether a mutation can be repeated after gateways may have forgotten its idempotency key. */
import type { Identity } from '../../identity/identity.ts';
import { isTemporaryFailure, isUnchanged, type LateRepeat } from '../../outbox/resending.ts';
import { sameJson } from '../../sync/json.ts';
import { updated, type RecordEdit } from '../data/edits.ts';
import { revisionOf, type Field, type Model, type Values } from '../schema/catalog.ts';
import { coerce, underAllNames } from '../schema/values.ts';
import type { UserModels } from '../user-models.ts';
import type { PendingMutation } from './pending-mutation.ts';

/** A gateway recognizes the creation of a `@generated` ID for this long. */
const creationRetryMs = 30 * 86_400_000;

/**
 * A late repeat is safe if nothing has written its records, or if it would change nothing. That a field has its earlier
 * value is not enough, because someone may have undone the first attempt.
 */
export async function planLateRepeat(
  models: UserModels,
  identity: Identity,
  { edits, createdAt }: PendingMutation,
  uncertainSince: number,
): Promise<LateRepeat | undefined> {
  const first = await models.transport.dateAttempt(uncertainSince);
  const unused: string[] = [];
  for (const edit of edits) {
    const { kind, id, isSettled } = edit;
    // Only the extension leaves a settled record out of the request.
    if (isSettled && models.source.hasExtension) continue;
    const model = models.catalog.model(edit.model);
    if (!model) return undefined;
    if (kind === 'create' && model.shape.isGenerated && !model.shape.derivedFrom) {
      if (Date.now() - createdAt < creationRetryMs) continue;
      return undefined;
    }
    const record = await models
      .readRecord(model, id, fieldsSetBy(model, edit))
      .catch((error: unknown) => {
        // A user may be unable to read what they create.
        if (kind !== 'create' || isTemporaryFailure(error, identity)) throw error;
        return undefined;
      });
    if (record) {
      if (isUnchanged(revisionOf(record), edit.revision, first)) continue;
      if (!changesNothing(model, edit, record)) return undefined;
    } else if (first.hasTombstones && edits.some((other) => createsRecordOf(other, edit)))
      // A read does not show deletions, so the gateway has to check.
      unused.push(id);
    else return undefined;
  }
  return { unused };
}

function createsRecordOf({ kind, model, id }: RecordEdit, edit: RecordEdit): boolean {
  return model === edit.model && id === edit.id && (kind === 'create' || kind === 'upsert');
}

function fieldsSetBy({ shape }: Model, edit: RecordEdit): Field[] {
  const input = underAllNames(shape.fields, edit.input);
  return shape.fields.filter(({ name }) => Object.hasOwn(input, name));
}

function changesNothing(model: Model, edit: RecordEdit, record: Values): boolean {
  if (edit.kind === 'create' || edit.kind === 'delete') return false;
  const input = underAllNames(model.shape.fields, edit.input);
  return fieldsSetBy(model, edit).every((field) => {
    const value = record[field.name];
    // Null may stand for a hidden value.
    if (field.merge === 'counter' || value === undefined || (field.isPrivate && value === null))
      return false;
    return sameJson(
      field.merge ? value : coerce(model, field.type, value),
      updated(model, field, record, { ...edit, input }),
    );
  });
}
