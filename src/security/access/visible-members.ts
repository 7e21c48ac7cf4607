/**
 * Decides which members of a readable record a user gets: those that its model declares. Every entry passes through
 * `withVisibleMembers` on its way to a user, and the checks refuse the requests that could test the other members.
 */
import type { Sibling } from '../../replication/causality/cell.ts';
import { badInput } from '../../base/errors.ts';
import { namesIn } from '../../base/json/pointer.ts';
import type { Edit } from '../../replication/merging/edit.ts';
import {
  declaredRecord,
  declaredTypeAt,
  declaredValue,
} from '../../data/models/declared-members.ts';
import type { RecordShape } from '../../data/models/model.ts';
import { currentVersion, isInConflict } from '../../data/service/entry.ts';
import { findIndex } from '../../data/service/indexes/index-lookup.ts';
import type { Keyspace } from '../../data/metadata/keyspaces/keyspace.ts';
import { policies } from '../../data/metadata/policies.ts';
import type { Entry } from '../../data/service/store.ts';
import { undeclaredBytes } from '../../data/service/records/shown-size.ts';

/** Filters the entry's live versions. Its `cell` stays as stored, because contexts and revisions are computed from it. */
export function withVisibleMembers(entry: Entry, model = entry.keyspace.model): Entry {
  if (!model) return entry;
  const live = entry.live.map((version) => visibleVersion(model, version));
  if (live.every((version, at) => version === entry.live[at])) return entry;
  if (policies[entry.keyspace.conflicts].merges) {
    // A losing variant that differs only in a hidden member shows the user no conflict.
    const values = live.map(({ value }) => value);
    const distinct = live.filter(({ value }, at) => values.indexOf(value) === at);
    return { ...entry, live: distinct, filteredBy: model };
  }
  // Writes and rules go by the stored versions, so those decide whether there is a conflict, and which version wins.
  const stored = currentVersion(entry);
  const current = stored && visibleVersion(model, stored);
  return { ...entry, live, conflictSummary: { inConflict: isInConflict(entry), current } };
}

function visibleVersion(model: RecordShape, version: Sibling): Sibling {
  const { value } = version;
  const isWhole = value === null || undeclaredBytes(model, version) === undefined;
  return isWhole ? version : { ...version, value: declaredRecord(model, value) };
}

/** Throws BAD_USER_INPUT if the index selects or orders by a hidden member, as one from outside the schema can. */
export function checkVisibleIndex(keyspace: Keyspace, index: string | null | undefined): void {
  const { model } = keyspace;
  if (!model || typeof index !== 'string') return;
  const fields = findIndex(keyspace, index)?.fields ?? [];
  if (fields.every((path) => declaredTypeAt(model, namesIn(path)))) return;
  const message = `Index "${index}" has a field that model ${model.name} does not declare, so a USER cannot query it.`;
  throw badInput(message, 'index', { value: index });
}

/** Throws BAD_USER_INPUT if the outcome of an edit would depend on the value of a hidden member. */
export function checkVisibleEdits({ model }: Keyspace, edits: readonly Edit[]): void {
  const edit = model && edits.find((one) => testsHiddenMember(model, one));
  if (!edit) return;
  const path = edit.path.slice(0, 64);
  const message = `Cannot apply "${edit.kind}" to ${JSON.stringify(path)}: it names a field that model ${model.name} does not declare.`;
  throw badInput(message, 'path', { value: path });
}

/** Validation refuses undeclared members in all other edits. It allows these two, so that old data can be removed. */
function testsHiddenMember(model: RecordShape, { kind, path, value }: Edit): boolean {
  const names = namesIn(path);
  if (kind === 'unset') return !declaredTypeAt(model, names.slice(0, -1));
  const type = kind === 'remove' ? declaredTypeAt(model, names) : undefined;
  return type?.kind === 'list' && declaredValue(model, type.item, value) !== value;
}
