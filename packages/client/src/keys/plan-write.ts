import { ConflictError } from '../errors.ts';
import { randomId } from '../random-id.ts';
import type { Level, EntryState } from './documents.ts';
import {
  boundsOf,
  pointerOf,
  rebase,
  sameJson,
  withPointers,
  type DocumentChange,
} from '../sync/json.ts';
import type { WriteRules } from './keyspace-rules.ts';
import type { WriteRequest } from './mutations.ts';
import {
  runUpdater,
  viewOf,
  type PendingWrite,
  type View,
  type WriteOptions,
} from './pending-write.ts';

/** A new value (undefined deletes the key), and the state whose context is sent with it. */
interface Replacement {
  readonly value: unknown;
  readonly base: EntryState | undefined;
}

/**
 * Chooses the mutation for a write, given the latest confirmed state of its key.
 *
 * Invariant: the request replaces only versions that the user saw or that this client wrote. Throws ConflictError if
 * the keyspace cannot keep the other versions as siblings.
 */
export function planWrite(
  write: PendingWrite,
  latest: EntryState | undefined,
  rules: WriteRules,
): WriteRequest {
  const { keyspace, key, edit, options } = write;
  const consistency = options.consistency ?? rules.level;
  const common = { keyspace, key, idempotencyKey: randomId() };
  if (edit.kind === 'changes')
    return changeRequest(edit.changes, {
      ...common,
      ...expiryOf(options),
      ...levelOf(options.consistency),
    });
  const { value, base } =
    edit.kind === 'set'
      ? replacementFor(write, edit.value, latest, rules)
      : updatedValue(write, (view) => runUpdater(edit.update, view), latest);

  const content = value === undefined ? {} : { value, ...expiryOf(options) };
  if (needsCompareAndSet(write, rules)) {
    if (!rules.merges && isStale(write, { value, base }, latest))
      throw new ConflictError(write, value);
    const expect = base?.exists ? { context: base.context } : { absent: true };
    return { mutation: 'compareAndSet', variables: { ...common, ...content, expect } };
  }
  // Without a context, a deletion would remove everything.
  if (value === undefined && !base) throw new ConflictError(write, value);
  const variables = {
    ...common,
    ...content,
    // A header that the client cannot see may make the write LINEARIZABLE.
    ...(consistency ? { consistency } : { strictContext: true }),
    ...(base && { context: base.context }),
  };
  return { mutation: value === undefined ? 'delete' : 'put', variables };
}

function isLinearizableWrite({ options }: PendingWrite, rules: WriteRules): boolean {
  return (options.consistency ?? rules.level) === 'LINEARIZABLE';
}

/**
 * A LINEARIZABLE put may replace unseen versions, so it needs compare-and-set. A strict MERGE keyspace can merge safely
 * instead.
 */
function needsCompareAndSet(write: PendingWrite, rules: WriteRules): boolean {
  return isLinearizableWrite(write, rules) && !(rules.merges && rules.isStrict);
}

/** Returns a write's expiry arguments. An edit keeps the expiry unless it specifies a new one. */
export function expiryOf({
  ttlSeconds,
  keepExpiry = ttlSeconds === undefined,
}: WriteOptions): object {
  return { ...(ttlSeconds !== undefined && { ttlSeconds }), ...(keepExpiry && { keepExpiry }) };
}

function levelOf(consistency: Level | undefined): object {
  return consistency ? { consistency } : {};
}

function changeRequest(changes: readonly DocumentChange[], common: object): WriteRequest {
  const [only] = changes;
  if (only && changes.length === 1 && 'increment' in only && !boundsOf(only)) {
    const { path, by = 1 } = only.increment;
    return { mutation: 'increment', variables: { ...common, path: pointerOf(path), by } };
  }
  return { mutation: 'update', variables: { ...common, changes: withPointers(changes) } };
}

function replacementFor(
  write: PendingWrite,
  value: unknown,
  latest: EntryState | undefined,
  rules: WriteRules,
): Replacement {
  const { seen } = write;
  if (!latest) return { value, base: seen.basis };
  if (!rules.merges) return { value, base: hasSeenAll(seen, latest) ? latest : seen.basis };
  const isLinearizable = isLinearizableWrite(write, rules);
  // Prefer merging on the gateway, which needs a context that matches what the user saw.
  const gatewayMerges = !isLinearizable || (rules.isStrict && seen.basis !== undefined);
  if (gatewayMerges && !seen.isEdited && (seen.basis ?? value) !== undefined)
    return { value, base: seen.basis };
  const merged = rebase(seen.value, value, latest.value ?? undefined, (mine, theirs) => {
    // For strings, the later write wins. A number may be a counter, whose increments must not be lost.
    const isLoss = isLinearizable || mine === undefined || typeof theirs === 'number';
    if (isLoss && (typeof theirs === 'number' || !sameJson(mine, theirs)))
      throw new ConflictError(write, value);
  });
  return { value: merged, base: latest };
}

/** Runs an updater on the latest value, unless that would resolve a conflict that the user has not seen. */
function updatedValue(
  { seen }: PendingWrite,
  update: (view: View) => unknown,
  latest: EntryState | undefined,
): Replacement {
  if (latest?.inConflict && !hasSeenAll(seen, latest))
    return { value: update(seen), base: seen.basis };
  return { value: update(viewOf(latest)), base: latest };
}

/** Returns whether every live version was in the view or has the value that the view showed. */
export function hasSeenAll({ basis, value: seenValue }: View, latest: EntryState): boolean {
  return latest.siblings.every(
    ({ dot, value }) =>
      sameJson(value, seenValue) || basis?.siblings.some((sibling) => sibling.dot === dot),
  );
}

/** Returns whether another client has written or deleted the key since the user saw it. */
function isStale(
  { edit, seen }: PendingWrite,
  { value, base }: Replacement,
  latest: EntryState | undefined,
): boolean {
  if (!latest) return false;
  const wasDeleted = !latest.exists && seen.basis?.exists === true && seen.value !== undefined;
  return base !== latest || (wasDeleted && edit.kind === 'set' && value !== undefined);
}
