import { failedItem } from '../../../data/service/request/request-scope.ts';
import { checkCount } from '../../../data/service/request/validation.ts';
import { checkKey } from '../../../data/metadata/keyspaces/key-checks.ts';
import type {
  Call,
  DeleteManyResult,
  DeleteRangeArguments,
  DeleteRangeResult,
  Entry,
  KeysArguments,
} from '../../../data/service/store.ts';
import {
  deleteMany,
  deleteRange,
  type DeletionStore,
} from '../../../data/service/write/deletions.ts';
import type { UserRequest } from '../user-request.ts';
import { readVisible } from './read-keys.ts';
import { readVisibleRange } from './read-range.ts';
import { writeKeys } from './write-keys.ts';

/** A key that the user can neither read nor delete is ignored like an absent one, unless its name alone denies it. */
export async function deleteKeys(
  request: UserRequest,
  args: KeysArguments,
  call: Call,
): Promise<DeleteManyResult> {
  checkCount(args.keys.length, 'keys');
  const keys = [...new Set(args.keys)].map((key) => checkKey(key, 'keys'));
  const denied = await request.settle(
    () => new Set(keys.filter((key) => request.decide({ operation: 'DELETE', key }) === 'DENY')),
    ({ size }) => size > 0,
  );
  const others = { ...args, keys: keys.filter((key) => !denied.has(key)) };
  const result = await deleteMany(asUser(request), request.deps, request.remaining(call), others);
  const failed = [...denied].map((key) =>
    failedItem(key, request.denial({ action: 'delete', key })),
  );
  return { ...result, failed: [...failed, ...result.failed] };
}

/** Deletes the keys of the range that the user may both read and delete, and skips the others. */
export function deleteVisibleRange(
  request: UserRequest,
  args: DeleteRangeArguments,
  call: Call,
): Promise<DeleteRangeResult> {
  return deleteRange(asUser(request), request.deps, request.remaining(call), args);
}

/** Returns the store that bulk deletions are built on, with the user's rules applied to each step. */
function asUser(request: UserRequest): DeletionStore {
  const { store } = request.deps;
  const isVisible = (entry: Entry): boolean =>
    request.allows('DELETE', entry) || request.allows('READ', entry);
  return {
    keyspace: () => Promise.resolve(request.keyspace),
    contextOf: (entry, caller) => store.contextOf(entry, caller),
    read: (call, args) => readVisible(request, { args, call, isVisible }),
    scan: (call, args) => readVisibleRange(request, { args, call, isForDeletion: true }),
    write: (call, batch) => writeKeys(request, batch, call),
  };
}
