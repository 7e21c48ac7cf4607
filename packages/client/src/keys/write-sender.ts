import { CombinedGraphQLErrors } from '@apollo/client/errors';
import { isIssuedToUser, isZeroRevision } from '../access.ts';
import { ConflictError, hasCode, isUnauthenticated, wroteNothing } from '../errors.ts';
import { isKeyUsed, lacksExtension } from '../links/extension.ts';
import type { Outbox } from '../outbox/outbox.ts';
import {
  expiredKeyError,
  isUnchanged,
  type FirstAttempt,
  type LateRepeat,
} from '../outbox/resending.ts';
import type { Queue } from '../sync/queue.ts';
import type { EntryNode, Level } from './documents.ts';
import { sameJson } from '../sync/json.ts';
import type { KeyState } from './key-state.ts';
import type { KeyStore } from './key-store.ts';
import type { KeyspaceRules } from './keyspace-rules.ts';
import { documentOf, type WriteRequest, type WriteResponse } from './mutations.ts';
import { isFromOlderGateway, olderVariables } from './older-gateway.ts';
import type { PendingWrite } from './pending-write.ts';
import { hasSeenAll, planWrite } from './plan-write.ts';
import type { Transport } from '../sync/transport.ts';

export interface SenderDeps {
  readonly transport: Transport;
  readonly keys: KeyStore;
  readonly rules: KeyspaceRules;
  readonly queue: Queue<PendingWrite, void>;
  readonly outbox: Outbox;
}

const maxRounds = 50;

/**
 * Makes one attempt to send a key's first pending write, replanning it whenever it loses a compare-and-set. Returns a
 * function that applies the response, so that the caller can remove the write in the same tick.
 */
export async function sendWrite(
  deps: SenderDeps,
  state: KeyState,
  write: PendingWrite,
): Promise<() => void> {
  const { keys } = deps;
  let level: Level | undefined;
  for (let round = 1; round <= maxRounds; round++) {
    const request = write.request ?? (await prepare(deps, state, write, level));
    const startedAt = keys.tick();
    const written = await attemptCompatibly(deps, write, request).catch((error: unknown) => {
      level = levelAfterRejection(deps, write, error, round);
    });
    const servedLevel = written?.receipt?.level;
    if (servedLevel && !('consistency' in request.variables))
      recordLevel(deps, write, servedLevel, written.entry);
    if (written && written.applied !== false)
      return completeWrite(deps, write, written.entry, startedAt);
    const isTrusted = written && !keys.hasGapSince(write.keyspace, startedAt);
    write.request = write.uncertainSince = undefined;
    if (isTrusted) keys.acceptWritten(write.keyspace, written.entry, startedAt);
    if (round > 1) await new Promise((resolve) => setTimeout(resolve, Math.random() * 10 * round));
    if (round > 1 || !isTrusted) await reread(deps, write);
  }
  throw conflictOf(write);
}

/**
 * Handles a rejection that suggests outdated keyspace settings, and returns the level to replan the write with, if the
 * rejection reveals it. Throws if the write must fail.
 */
function levelAfterRejection(
  deps: SenderDeps,
  write: PendingWrite,
  error: unknown,
  round: number,
): Level | undefined {
  // Only a late repeat needs the extension.
  if (isKeyUsed(error) || lacksExtension(error)) throw expiredKeyError();
  if (isContextRejected(error)) throw conflictOf(write);
  const isConflict = hasCode(error, 'CONFLICT');
  // A write that may have been applied must not get a new request.
  const isOutdated =
    isConflict || (hasCode(error, 'LEVEL_NOT_ALLOWED') && write.uncertainSince === undefined);
  if (!isOutdated || round > 1) throw isConflict ? conflictOf(write) : error;
  deps.rules.evict(write.keyspace);
  if (!isConflict) return undefined;
  recordLevel(deps, write, 'LINEARIZABLE');
  return 'LINEARIZABLE';
}

/**
 * Remembers a write's level as the keyspace's default. For a USER it says nothing about other keys, because an access
 * rule can make a single write LINEARIZABLE.
 */
function recordLevel(
  { keys, rules }: SenderDeps,
  { keyspace }: PendingWrite,
  level: Level,
  entry?: EntryNode,
): void {
  if (!keys.isUnderRules && !isIssuedToUser(entry?.current.context))
    rules.recordWriteLevel(keyspace, level);
}

/** Rereads a key if the response to an applied write cannot be used. Returns a function that applies the response. */
async function completeWrite(
  deps: SenderDeps,
  write: PendingWrite,
  entry: EntryNode,
  startedAt: number,
): Promise<() => void> {
  const { keys, transport } = deps;
  const state = keys.get(write);
  await keys.verifyIfHidden(state.keyspace, entry);
  if (!keys.hasGapSince(state.keyspace, startedAt))
    return () => keys.acceptWritten(state.keyspace, entry, startedAt);
  await reread(deps, write).catch((error: unknown) => {
    // The write has succeeded, even if the user may no longer read the key.
    if (!transport.deniesUser(error)) throw error;
    keys.forget([state]);
  });
  return () => undefined;
}

/**
 * Returns whether to skip a put that failed during an outage in favor of the next `set`. If another client has written
 * since, that `set` could not replace the put without also replacing the other version, so the user would conflict with
 * their own edit.
 */
export async function isObsolete(
  deps: SenderDeps,
  state: KeyState,
  write: PendingWrite,
  next: PendingWrite,
): Promise<boolean> {
  const { edit, request, seen } = write;
  if (request?.mutation !== 'put' || edit.kind !== 'set' || next.edit.kind !== 'set') return false;
  const replacesIt = sameJson(next.seen.value, edit.value) && sameJson(next.options, write.options);
  if (!replacesIt || (await deps.rules.of(write)).merges) return false;
  await probe(deps, write);
  const latest = state.confirmed?.current;
  if (!latest || !state.pending.includes(next) || hasSeenAll(seen, latest)) return false;
  return !latest.siblings.some(({ value }) => sameJson(value, edit.value));
}

/** Builds and pins the request for a write. Until then, later edits can be coalesced into it. */
async function prepare(
  deps: SenderDeps,
  state: KeyState,
  write: PendingWrite,
  level: Level | undefined,
): Promise<WriteRequest> {
  const { keys, outbox, transport } = deps;
  // During an outage, read first: unlike a failed write, a failed read leaves no unknown outcome.
  const needsRead = outbox.state.isOffline || transport.seemsOffline || needsValue(state, write);
  const [rules] = await Promise.all([deps.rules.of(write), needsRead && probe(deps, write)]);
  if (needsValue(state, write)) await reread(deps, write);
  if (state.pending[0] !== write) throw new Error('The write was discarded.');
  const latest = state.confirmed?.current;
  write.request = planWrite(write, latest, { ...rules, level: level ?? rules.level });
  write.revision = latest?.revision;
  state.frozen = { state: latest };
  keys.changed(state);
  return write.request;
}

function needsValue({ confirmed, confirmedAt }: KeyState, { edit }: PendingWrite): boolean {
  if (edit.kind === 'updater') return confirmedAt === 0;
  // Only a whole-value put or a document change can be planned without the stored state.
  return edit.kind === 'set' && edit.value === undefined && !confirmed;
}

/** Falls back to the arguments that an older gateway accepts during an upgrade. Later retries keep those arguments. */
async function attemptCompatibly(
  deps: SenderDeps,
  write: PendingWrite,
  request: WriteRequest,
): Promise<WriteResponse['written']> {
  try {
    return await attempt(deps, write, request);
  } catch (error) {
    // A write that may have been applied must keep its arguments, so it waits for a newer gateway.
    if (!isFromOlderGateway(error) || write.uncertainSince !== undefined) throw error;
    await reread(deps, write);
    const variables = olderVariables(request.variables, deps.keys.get(write).confirmed?.current);
    write.request = { ...request, variables };
    return attempt(deps, write, write.request);
  }
}

async function attempt(
  deps: SenderDeps,
  write: PendingWrite,
  request: WriteRequest,
): Promise<WriteResponse['written']> {
  const { written } = await deps.queue.transmit(write, {
    planLateRepeat: (first) => planLateRepeat(deps, write, request, first),
    send: (context, quorateExtension) =>
      deps.transport.request(documentOf(request), request.variables, {
        ...context,
        quorateExtension,
      }),
    wroteNothing: (error) => wroteNothing(error) || isFromOlderGateway(error),
  });
  return written;
}

/** A late repeat is safe only if nothing has written the key since the first attempt. */
async function planLateRepeat(
  deps: SenderDeps,
  write: PendingWrite,
  { mutation, variables }: WriteRequest,
  first: FirstAttempt,
): Promise<LateRepeat | undefined> {
  const { keyspace, key, seen } = write;
  const before = deps.keys.get(write).frozen?.state ?? seen.basis;
  const { revision } = (await reread(deps, write)).current;
  if (isKeyUnchanged(write, revision, first)) return {};
  const deletes =
    mutation === 'delete' || (mutation === 'compareAndSet' && variables['value'] === undefined);
  const creates = !before?.exists && !deletes;
  // A key also looks new if a rule hides it or its deletion, so the gateway has to check.
  return creates && isZeroRevision(revision) && first.hasTombstones
    ? { unused: { [keyspace]: [key] } }
    : undefined;
}

/** The device's time alone must not decide that an increment is missing. */
function isKeyUnchanged(write: PendingWrite, revision: string, first: FirstAttempt): boolean {
  const known = write.revision ?? write.seen.basis?.revision;
  if (known === undefined && first.isByDevice && write.edit.kind === 'changes') return false;
  return isUnchanged(revision, known, first);
}

/** Reads a write's key at the regional level that the application uses, or else at the default level. */
async function reread({ keys, transport }: SenderDeps, write: PendingWrite): Promise<EntryNode> {
  const named = write.options.consistency;
  const isRegional = named === 'LOCAL_QUORUM' || named === 'EACH_QUORUM';
  const consistency = isRegional ? named : transport.regionalLevelOf(write.keyspace);
  const { entry } = await keys.readKey(write, { consistency }).catch((error: unknown) => {
    if (!consistency || !hasCode(error, 'LEVEL_NOT_ALLOWED')) throw error;
    return keys.readKey(write);
  });
  return entry;
}

/**
 * Reads a key to check that a gateway is reachable. Most GraphQL errors are ignored, because the write may still
 * succeed.
 */
async function probe(deps: SenderDeps, write: PendingWrite): Promise<void> {
  try {
    await reread(deps, write);
  } catch (error) {
    if (!CombinedGraphQLErrors.is(error) || isUnauthenticated(error)) throw error;
  }
}

/** A gateway rejects contexts issued before the keyspace was restored or recreated. */
function isContextRejected(error: unknown): boolean {
  const field: unknown = CombinedGraphQLErrors.is(error) && error.errors[0]?.extensions?.['field'];
  return hasCode(error, 'BAD_USER_INPUT') && (field === 'context' || field === 'expect.context');
}

function conflictOf(write: PendingWrite): ConflictError {
  const { edit, request } = write;
  return new ConflictError(write, edit.kind === 'set' ? edit.value : request?.variables['value']);
}
