import type { RuleSet } from '../../../data/rules/compile.ts';
import type { RuleVerdict } from '../../../data/rules/decide.ts';
import { memoize } from '../../../base/runtime/memoize.ts';
import { checkCount } from '../../../data/service/request/validation.ts';
import { checkKey } from '../../../data/metadata/keyspaces/key-checks.ts';
import type {
  Call,
  Entry,
  EntryResult,
  GetManyResult,
  Request,
  RequestArguments,
} from '../../../data/service/store.ts';
import { absentEntry } from '../redact.ts';
import type { UserRequest } from '../user-request.ts';
import { UnfilteredReads } from './unfiltered-reads.ts';
import { withSessionAfterFilter } from './visible-session.ts';

/** Bounds the hidden values that a request holds in memory. */
const batchSize = 64;

/** Throws FORBIDDEN if the key alone denies the read. A key that its value hides is returned as absent. */
export async function getKey(
  request: UserRequest,
  read: Request<'get'>,
  call: Call,
): Promise<EntryResult> {
  const { deps, keyspace } = request;
  const { key } = read;
  request.sharePolls(call);
  const checking = checkKeys(request, [checkKey(key)]);
  if (checking instanceof Promise ? await checking : checking)
    return request.confirmRead(
      deps.store.read(request.remaining(call), read),
      () => allowsKeys(request, [key]),
      () => getKey(request, read, call),
    );
  const { omitValues, prefersUnlisted, finishesIntents } = read;
  const args = {
    keyspace: keyspace.name,
    keys: [key],
    omitValues,
    prefersUnlisted,
    finishesIntents,
  };
  const result = await readVisible(request, { args, call });
  return Object.assign(result, { entry: result.entries[0] ?? absentEntry({ keyspace, key }) });
}

/** Like `getKey`. One denied key fails the whole request. */
export async function getKeys(
  request: UserRequest,
  read: Request<'getMany'>,
  call: Call,
): Promise<GetManyResult> {
  const { keys } = read;
  checkCount(keys.length, 'keys');
  for (const key of keys) checkKey(key, 'keys');
  request.sharePolls(call);
  if (!(await checkKeys(request, keys))) return readVisible(request, { args: read, call });
  return request.confirmRead(
    request.deps.store.read(request.remaining(call), read),
    () => allowsKeys(request, keys),
    () => getKeys(request, read, call),
  );
}

/** Returns whether the keys are readable whatever their values. Throws FORBIDDEN if one is never readable. */
export function checkKeys(
  request: UserRequest,
  keys: readonly string[],
): boolean | Promise<boolean> {
  const conclude = (verdicts: readonly RuleVerdict[]): boolean => {
    const key = keys[verdicts.indexOf('DENY')];
    if (key !== undefined) throw request.denial({ action: 'read', key });
    return !verdicts.includes('UNDECIDED');
  };
  const verdicts = request.settle(
    () => decideKeys(request, keys),
    (results) => results.includes('DENY'),
  );
  return verdicts instanceof Promise ? verdicts.then(conclude) : conclude(verdicts);
}

/** Like `checkKeys`, on the lookups that have been read. */
export function allowsKeys(request: UserRequest, keys: readonly string[]): boolean {
  return decideKeys(request, keys).every((verdict) => verdict === 'ALLOW');
}

function decideKeys(request: UserRequest, keys: readonly string[]): readonly RuleVerdict[] {
  const distinct = treatsKeysAlike(request.rules) ? keys.slice(0, 1) : keys;
  return distinct.map((key) => request.decide({ operation: 'READ', key }));
}

/** Returns whether READ has the same verdict for all keys until their values are known. */
const treatsKeysAlike = memoize((rules: RuleSet): boolean =>
  rules.every(
    ({ allow, pattern, condition }) =>
      !allow.includes('READ') ||
      (pattern.segments.length === 0 && !condition?.variables.has('key')),
  ),
);

interface VisibleRead {
  readonly args: RequestArguments<'getMany'>;
  readonly call: Call;
  /** Default: the user may read the entry. */
  readonly isVisible?: (entry: Entry) => boolean;
}

/** Reads the keys, and returns the entries that are not visible as absent. */
export async function readVisible(
  request: UserRequest,
  { args, call, isVisible = (entry) => request.mayRead(entry) }: VisibleRead,
): Promise<GetManyResult> {
  const { deps, keyspace } = request;
  const { keys } = args;
  const reads = new UnfilteredReads(request, call);
  // Rules need the values, and the token that replaces the store's lists no key.
  const unfiltered = { ...args, kind: 'getMany', omitValues: false, isUnlisted: true } as const;
  const remaining = [...new Set(keys)];
  const visible = new Map<string, Entry>();
  do {
    const batch = { ...unfiltered, keys: remaining.splice(0, batchSize) };
    const { entries } = reads.record(await deps.store.read(reads.call(), batch));
    const verdicts = await request.checkEach(entries, isVisible);
    for (const entry of entries.filter((_, index) => verdicts[index]))
      visible.set(entry.key, reads.release(entry, args));
  } while (remaining.length > 0);
  const read = { scope: { keys }, visible: [...visible.values()] };
  const entries = keys.map((key) => visible.get(key) ?? absentEntry({ keyspace, key }));
  return withSessionAfterFilter(request, call, read, { entries, receipt: reads.receipt });
}
