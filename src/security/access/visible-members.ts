/**
 * Gives a user the members of a readable record that its model declares, with null for the private fields that the
 * rules hide. Every entry passes through `withVisibleMembers` on its way to a user, and the checks refuse the requests
 * that could test the other members.
 */
import type { Sibling } from '../../replication/causality/cell.ts';
import { badInput } from '../../base/errors.ts';
import { namesIn } from '../../base/json/pointer.ts';
import type { Edit } from '../../replication/merging/edit.ts';
import {
  declaredRecord,
  declaredTypeAt,
  declaredValue,
  isFlat,
} from '../../data/models/declared-members.ts';
import type { RecordShape } from '../../data/models/model.ts';
import { currentVersion, isInConflict } from '../../data/service/entry.ts';
import { findIndex } from '../../data/service/indexes/index-lookup.ts';
import type { Keyspace } from '../../data/metadata/keyspaces/keyspace.ts';
import { policies } from '../../data/metadata/policies.ts';
import type { Entry } from '../../data/service/store.ts';
import { undeclaredBytes } from '../../data/service/records/shown-size.ts';
import { membersOf } from '../../base/json/equal.ts';
import { objectText } from '../../base/json/tree.ts';
import { memoize } from '../../base/runtime/memoize.ts';
import { privateFieldsOf, publicShapeOf } from '../../data/models/field-rules.ts';
import { hasValues, type FieldMask } from './private-fields.ts';

/** Filters the entry's live versions. Its `cell` stays as stored, because contexts and revisions are computed from it. */
export function withVisibleMembers(
  entry: Entry,
  model = entry.keyspace.model,
  readable: FieldMask = 0,
): Entry {
  if (!model) return entry;
  if (privateFieldsOf(model).length > 0) return withReadableFields(entry, model, readable);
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

function withReadableFields(entry: Entry, model: RecordShape, readable: FieldMask): Entry {
  const { keyspace, key, cell, live: stored } = entry;
  const first = stored[0];
  if (!first || !hasValues(entry)) return entry;
  const filteredBy = publicShapeOf(model);
  // The losing variants of a document are left out, because the rules have not seen them.
  if (stored.length === 1 || policies[keyspace.conflicts].merges) {
    const { live, privateBytes } = maskedVersion(model, first, readable);
    return { keyspace, key, cell, live, filteredBy, privateBytes };
  }
  const masked = stored.map((version) => maskedVersion(model, version, readable));
  const winner = currentVersion(entry);
  const current = winner && maskedVersion(model, winner, readable).live[0];
  return {
    ...entry,
    live: masked.flatMap(({ live }) => live),
    privateBytes: masked.reduce((sum, { privateBytes }) => sum + privateBytes, 0),
    conflictSummary: { inConflict: isInConflict(entry), current },
  };
}

interface Masked {
  readonly model: RecordShape;
  readonly readable: FieldMask;
  readonly live: readonly [Sibling];
  readonly privateBytes: number;
}

/** A cached version keeps its form without any private field, and its latest other one. Neither depends on a user. */
const maskedForms = memoize<Sibling, (Masked | undefined)[]>(() => [undefined, undefined]);

function maskedVersion(model: RecordShape, version: Sibling, readable: FieldMask): Masked {
  const forms = maskedForms(version);
  const slot = readable === 0 ? 0 : 1;
  const known = forms[slot];
  if (known?.model === model && known.readable === readable) return known;
  const { value, privateBytes } = maskedText(model, version.value ?? 'null', readable);
  return (forms[slot] = { model, readable, live: [{ ...version, value }], privateBytes });
}

const nullsOf = memoize((model: RecordShape) =>
  privateFieldsOf(model)
    .map((name) => `,"${name}":null`)
    .join(''),
);

function maskedText(model: RecordShape, json: string, readable: FieldMask) {
  const declared = declaredRecord(readable === 0 ? publicShapeOf(model) : model, json);
  if (readable === 0 && isFlat(declared))
    return { value: `${declared.slice(0, -1)}${nullsOf(model)}}`, privateBytes: 0 };
  const members = membersOf(declared);
  let privateBytes = 0;
  // They come last, so that their position does not show whether they are stored.
  for (const [at, name] of privateFieldsOf(model).entries()) {
    const isReadable = (readable & (1 << at)) !== 0;
    const member = isReadable ? members.get(name) : 'null';
    members.delete(name);
    if (member !== undefined) members.set(name, member);
    if (isReadable) privateBytes += Buffer.byteLength(member ?? '');
  }
  return { value: objectText(members), privateBytes };
}

function visibleVersion(model: RecordShape, version: Sibling): Sibling {
  const { value } = version;
  const isWhole = value === null || undeclaredBytes(model, version) === undefined;
  return isWhole ? version : { ...version, value: declaredRecord(model, value) };
}

/** Returns the first path of an index that is private or, as in one from outside the schema, undeclared. */
export function hiddenPathOf(keyspace: Keyspace, index: unknown): string | undefined {
  const { model } = keyspace;
  if (!model || typeof index !== 'string') return undefined;
  return findIndex(keyspace, index)?.fields.find(
    (path) => !declaredTypeAt(publicShapeOf(model), namesIn(path)),
  );
}

/** Throws BAD_USER_INPUT if the index selects or orders by a member that can be hidden. */
export function checkVisibleIndex(keyspace: Keyspace, index: string | null | undefined): void {
  const [{ model }, path] = [keyspace, hiddenPathOf(keyspace, index)];
  if (!model || path === undefined) return;
  const field = declaredTypeAt(model, namesIn(path))
    ? 'a private field'
    : `a field that model ${model.name} does not declare`;
  throw badInput(`Index "${index}" has ${field}, so a USER cannot query it.`, 'index', {
    value: index,
  });
}

/** Throws BAD_USER_INPUT if a comparison with a whole record would test private fields, or have to ignore them. */
export function checkComparable({ name, model }: Keyspace): void {
  if (privateFieldsOf(model).length === 0) return;
  const message = `Model ${name} has private fields, so a USER cannot expect a value. Expect the record's context instead.`;
  throw badInput(message, 'expect');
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
