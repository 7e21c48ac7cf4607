/** Decides whether a mutation can be repeated after gateways may have forgotten its idempotency key. */
import type { Identity } from '../../identity/identity.ts';
import {
  isTemporaryFailure,
  isUnchanged,
  type FirstAttempt,
  type LateRepeat,
} from '../../outbox/resending.ts';
import { sameJson } from '../../sync/json.ts';
import { countersOf, type RecordEdit } from '../data/edits.ts';
import { keyspaceOf, revisionOf } from '../schema/catalog.ts';
import type { UserModels } from '../user-models.ts';
import type { PendingMutation } from './pending-mutation.ts';

/** A gateway recognizes the creation of a `@generated` ID for this long. */
const creationRetryMs = 30 * 86_400_000;

/**
 * A late repeat is safe only if nothing has written its records since the first attempt. Their values do not show that,
 * because someone may have undone the attempt.
 */
export async function planLateRepeat(
  models: UserModels,
  identity: Identity,
  { edits, createdAt }: PendingMutation,
  first: FirstAttempt,
): Promise<LateRepeat | undefined> {
  const unused = new Map<string, string[]>();
  // Only the extension leaves a settled record out of the request.
  for (const edit of edits.filter(({ isSettled }) => !isSettled || !models.source.hasExtension)) {
    const { kind, id } = edit;
    const model = models.catalog.model(edit.model);
    if (!model) return undefined;
    if (kind === 'create' && model.shape.isGenerated && !model.shape.derivedFrom) {
      if (Date.now() - createdAt < creationRetryMs) continue;
      return undefined;
    }
    // The device's time alone must not decide that an increment is missing.
    const counters = first.isByDevice ? countersOf(model, edit) : [];
    const record = await models.readRevision(model, id, counters).catch((error: unknown) => {
      // A user may be unable to read what they create.
      if (kind !== 'create' || isTemporaryFailure(error, identity)) throw error;
    });
    const revision = revisionOf(record);
    const isUncounted = counters.every((name) => {
      const before = edit.counters?.[name];
      return before !== undefined && sameJson(record?.[name], before);
    });
    if (isUncounted && isUnchanged(revision, edit.revision, first)) continue;
    if (revision !== undefined || !first.hasTombstones || !startsWithCreation(edits, edit))
      return undefined;
    // A read does not show deletions, so the gateway has to check.
    const keyspace = keyspaceOf(model);
    unused.set(keyspace, [...(unused.get(keyspace) ?? []), id]);
  }
  if (unused.size === 0) return {};
  const seeds = edits.flatMap(({ id, seed }) => (seed ? [[id, seed] as const] : []));
  return { unused: Object.fromEntries(unused), seeds: Object.fromEntries(seeds) };
}

/** Returns whether the first of the mutation's edits of this record can create it. */
function startsWithCreation(edits: readonly RecordEdit[], { model, id }: RecordEdit): boolean {
  const kind = edits.find((edit) => edit.model === model && edit.id === id)?.kind;
  return kind === 'create' || kind === 'upsert';
}
