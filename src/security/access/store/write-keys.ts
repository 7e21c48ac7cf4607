import { badInput, StoreError } from '../../../base/errors.ts';
import { testsValue } from '../../../replication/merging/edit.ts';
import { failedItem } from '../../../data/service/request/request-scope.ts';
import { checkItems } from '../../../data/service/request/validation.ts';
import type {
  BatchItemResult,
  Call,
  CompareAndSetArguments,
  Entry,
  Expectation,
  KeyWrite,
  PutManyArguments,
  PutManyResult,
  RequestArguments,
  ResultOf,
} from '../../../data/service/store.ts';
import { writeOfItem } from '../../../data/service/write/key-writes.ts';
import { absentEntry } from '../redact.ts';
import type { UserRequest } from '../user-request.ts';
import { checkComparable, withVisibleMembers } from '../visible-members.ts';
import { authorizeWrite, isEmptyContext, type AuthorizedWrite } from './authorize-write.ts';
import type { IntendedWrite } from './intended-write.ts';

/** The result of a write, and the entry that the user may see in its place. */
export interface Written {
  readonly result: ResultOf<KeyWrite>;
  readonly entry: Entry;
}

/** Authorizes a write, sends it, and hides its entry unless the user may read it. */
export async function writeKey(
  request: UserRequest,
  write: KeyWrite,
  call: Call,
): Promise<Written> {
  // The children may belong to another user.
  if (write.kind === 'compareAndSet' && write.keepChildren)
    throw new StoreError('FORBIDDEN', 'Argument "keepChildren" requires the role WRITER or above.');
  const authorized = await authorizeWrite(request, intendedWrite(write), call);
  const { overrides, isReadable } = authorized;
  try {
    const sent: KeyWrite =
      write.kind === 'compareAndSet' && (overrides.guard || 'value' in write.expect)
        ? { ...write, ...overrides, expect: expectationOf(request, write) }
        : { ...write, ...overrides };
    const result = await request.deps.store.write(request.remaining(call), sent);
    const isFinal = isReadable && request.lookups.size === 0;
    return { result, entry: isFinal ? result.entry : await visibleEntry(request, result.entry) };
  } catch (error) {
    throw error instanceof StoreError ? withoutContent(error, authorized) : error;
  }
}

/** Returns a write as the rules see it. `isChecked` is true if a transaction also checks its key. */
export function intendedWrite(write: KeyWrite, isChecked = false): IntendedWrite {
  switch (write.kind) {
    case 'put':
      return isChecked ? { ...write, isConditional: true } : write;
    case 'update':
      return {
        ...write,
        value: undefined,
        isConditional: isChecked || write.changes.some(testsValue),
      };
    case 'delete':
      return { ...write, value: null, isConditional: isChecked };
    case 'compareAndSet':
      return { ...write, value: write.value ?? null, isConditional: true };
  }
}

/** Returns the expectation as the user means it, who sees only a part of what is stored. */
export function expectationOf(
  request: UserRequest,
  { key, expect }: Pick<CompareAndSetArguments, 'key' | 'expect'>,
): Expectation {
  if ('value' in expect) {
    checkComparable(request.keyspace);
    return { ...expect, asSeen: withVisibleMembers };
  }
  // A deleted key may have looked as if it was never written, so its empty context means "still absent".
  const isAbsent = 'context' in expect && isEmptyContext(request, key, expect.context);
  return isAbsent ? { absent: true } : expect;
}

export async function visibleEntry(request: UserRequest, entry: Entry): Promise<Entry> {
  return (await visibleAfterWrite(request, [entry])).get(entry) ?? absentEntry(entry);
}

/** The writes have been applied, so a failed lookup hides their entries instead of failing the request. */
async function visibleAfterWrite(
  request: UserRequest,
  entries: readonly Entry[],
): Promise<ReadonlyMap<Entry, Entry>> {
  try {
    const verdicts = await request.checkEach(entries, (entry) => request.allows('READ', entry));
    const visible = entries.filter((_, at) => verdicts[at]);
    return new Map(visible.map((entry) => [entry, request.visiblePart(entry)]));
  } catch (error) {
    if (error instanceof StoreError) return new Map();
    throw error;
  }
}

/**
 * An edit that does not fit a document fails with a description of that document. A guard reports it only to a reader;
 * this covers a write that needed no guard.
 */
export function withoutContent(
  error: StoreError,
  { overrides, isReadable }: AuthorizedWrite,
): StoreError {
  const { code, details } = error;
  const { field, limit, givesDocumentSize } = details;
  if (isReadable || code !== 'BAD_USER_INPUT') return error;
  // The size of a merged document includes the parts that its writer may not read.
  if (givesDocumentSize === true) {
    return badInput(`The value would be too large (limit ${String(limit)} bytes).`, 'value', {
      limit,
    });
  }
  if (field !== 'path' || overrides.guard) return error;
  return badInput('A path is invalid, or its change does not fit the document.', field);
}

type Item = PutManyArguments['items'][number];

/** Each item is authorized separately, and a denied one fails alone. */
export async function writeKeys(
  request: UserRequest,
  { items, startsSession }: RequestArguments<'putMany'>,
  call: Call,
): Promise<PutManyResult> {
  const { deps, keyspace } = request;
  checkItems(items);
  const checked = await Promise.all(items.map((item) => authorizeItem(request, item, call)));
  const allowed = checked.flatMap((item) => ('error' in item ? [] : item.write));
  const batch = {
    kind: 'putMany',
    keyspace: keyspace.name,
    items: allowed,
    startsSession,
  } as const;
  const sent = await deps.store.write(request.remaining(call), batch);
  const remaining = sent.results.values();
  const entries = sent.results.flatMap((item) => ('result' in item ? item.result.entry : []));
  const visible = await visibleAfterWrite(request, entries);
  const results = checked.map((item): BatchItemResult => {
    if ('error' in item) return item;
    const written = remaining.next().value;
    if (!written) throw new Error('putMany returned too few results');
    if ('error' in written) {
      return { ...written, ...failedItem(written.key, withoutContent(written.cause, item)) };
    }
    const { receipt, session, writeId, overwritten, entry } = written.result;
    const shown = visible.get(entry) ?? absentEntry(entry);
    if (shown === entry) return written;
    return { key: written.key, result: { entry: shown, receipt, session, writeId, overwritten } };
  });
  return { results, session: sent.session, isUntracked: sent.isUntracked };
}

async function authorizeItem(batch: UserRequest, item: Item, call: Call) {
  // Items run concurrently, and each guard must know whether its own lookups have changed.
  const request = batch.fork();
  try {
    const { overrides, isReadable } = await authorizeWrite(
      request,
      intendedWrite(writeOfItem(request.keyspace.name, item)),
      call,
    );
    return { overrides, isReadable, write: { ...item, ...overrides } };
  } catch (error) {
    if (error instanceof StoreError) return failedItem(item.key, error);
    throw error;
  }
}
