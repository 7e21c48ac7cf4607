import { emptyDocument } from '../../../replication/merging/document.ts';
import { applyEdits, editChars, type Edit } from '../../../replication/merging/edit.ts';
import { inWrittenOrder } from '../../../replication/merging/member-order.ts';
import { textOf, viewOf } from '../../../replication/merging/view.ts';
import { currentVersion } from '../entry.ts';
import { checkValue } from '../request/validation.ts';
import type { Entry } from '../store.ts';
import { countedText } from './removed-members.ts';
import { resultOf } from '../../../base/runtime/pauses.ts';
import type { Steps } from '../../../base/runtime/time-slices.ts';
import { type Upsert } from './upsert.ts';
import { checkShares } from './private-shares.ts';

/**
 * The edits of a typed update in a keyspace that stores plain values. A consensus round turns them into a value. Such a
 * model has no counters or sets, so each edit sets one field to a value that has been validated.
 */
export interface PlainEdits {
  readonly edits: readonly Edit[];
  readonly maxValueBytes: number;
  readonly isByUser?: boolean;
}

/** The document exists only while the edits are applied, so any dot will do. */
const scratch = { dot: { actor: 'scratch', counter: 1 }, hasRecord: () => false };

/** Returns the value of a record after the edits. Only an upsert's can be absent. Throws BAD_USER_INPUT or FORBIDDEN. */
export function editRecord(
  before: Entry,
  { edits, maxValueBytes, isByUser }: PlainEdits,
  upsert: Upsert | undefined,
): string {
  const previous = (currentVersion(before) ?? before.live[0])?.value ?? null;
  const value = editedText(previous ?? '{}', upsert?.editsFor(previous) ?? edits);
  const { model } = before.keyspace;
  if (model && isByUser)
    checkShares(model, { before: previous, after: value, limit: maxValueBytes });
  checkValue(
    { ...before.keyspace, maxValueBytes },
    model ? countedText(model, value, maxValueBytes) : value,
  );
  return value;
}

export function editedText(previous: string, edits: readonly Edit[]): string {
  return resultOf({
    chars: previous.length + editChars(edits),
    inputs: [editText, previous, edits],
    steps: () => editText(previous, edits),
  });
}

function* editText(previous: string, edits: readonly Edit[]): Steps<string> {
  const stored = yield* applyEdits(
    emptyDocument,
    [{ kind: 'set', path: '', value: previous }],
    scratch,
  );
  const by = { ...scratch, dot: { ...scratch.dot, counter: 2 } };
  const { root } = yield* viewOf((yield* applyEdits(stored, edits, by)).parts);
  const text = root ? yield* textOf(root) : '{}';
  return yield* inWrittenOrder(text, { previous, edits, value: null });
}
