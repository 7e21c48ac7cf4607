/** Turns an upsert into the edits for the record that it finds. See "Upserts" in docs/internals/data-model.md. */
import { membersOf } from '../../../base/json/equal.ts';
import { objectText } from '../../../base/json/tree.ts';
import type { Edit } from '../../../replication/merging/edit.ts';
import { declaredRecord } from '../../models/declared-members.ts';
import { checkId } from '../../models/derived-id.ts';
import type { Field, RecordShape } from '../../models/model.ts';
import { findMemberMisfit, misfitError } from '../../models/validation/misfit.ts';
import {
  checkCreation,
  checkGivenStamps,
  checkReplacement,
  completeEdits,
  completeRecord,
  type Author,
} from './protected-write.ts';
import { hasFreshIds } from '../../models/protected-fields.ts';
import { creationDefault } from '../../models/stored-forms.ts';

export interface Upsert {
  /** False if the writer may not choose an ID, and so can only change a record. */
  readonly mayCreate: boolean;
  /** True if the write stores a whole valid record even if one exists, and so outlives a concurrent deletion. */
  readonly renews: boolean;
  /** The edits that create the record. */
  readonly creation: () => readonly Edit[];
  /** `before` is null if there is no record. Throws BAD_USER_INPUT or FORBIDDEN. */
  readonly editsFor: (before: string | null) => readonly Edit[];
}

interface UpsertRequest {
  readonly shape: RecordShape;
  /** While a push is published, either shape can be the newer one. */
  readonly keyspaceShape: RecordShape;
  readonly key: string;
  /** Each one names a field of the model itself. */
  readonly edits: readonly Edit[];
  readonly author: Author;
  readonly nowMs: number;
  readonly renews: boolean;
}

/** Returns the fields that an upsert sets, as a record. It leaves out the changes to counters and sets. */
export function namedRecord(edits: readonly Edit[]): string {
  return objectText(namedMembers(edits));
}

function namedMembers(edits: readonly Edit[]): Map<string, string> {
  const members = new Map<string, string>();
  for (const { kind, path, value } of edits) if (kind === 'set') members.set(path.slice(1), value);
  return members;
}

/** Makes the checks that need no stored state. Throws BAD_USER_INPUT or FORBIDDEN. */
export function prepareUpsert(request: UpsertRequest): Upsert {
  const { shape, keyspaceShape, key, edits, author, renews } = request;
  const named = namedMembers(edits);
  for (const field of shape.fields) {
    if (field.setTo && named.get(field.name) === 'null') named.delete(field.name);
    if (field.setTo || named.has(field.name)) continue;
    const misfit = findMemberMisfit(shape, { field, parent: '' }, undefined);
    if (misfit) throw misfitError(shape, misfit, key);
  }
  const forged =
    author.isUser &&
    (checkGivenStamps(shape, key, named) ?? checkGivenStamps(keyspaceShape, key, named));
  if (forged) throw forged;
  return {
    mayCreate: !author.isUser || ![shape, keyspaceShape].some(hasFreshIds),
    renews,
    creation: () => creationOf(request, named),
    editsFor(before) {
      if (before !== null) return changesTo(before, request, named);
      const creation = creationOf(request, named);
      const refusal =
        checkCreation(shape, { key, value: objectText(named), isKeyChosen: true }, author) ??
        checkId(keyspaceShape, key, creation[0].value);
      if (refusal) throw refusal;
      return creation;
    },
  };
}

type Named = ReadonlyMap<string, string>;

/** With a derived ID, a stored default could replace the value of a concurrent upsert. */
function creationOf(
  { shape, edits, author: { sub }, nowMs }: UpsertRequest,
  named: Named,
): readonly [Edit, ...Edit[]] {
  const members = shape.fields.flatMap((field) => {
    const { name } = field;
    const text = named.get(name) ?? (shape.derivedFrom ? undefined : creationDefault(field));
    return text === undefined ? [] : [[name, text] as const];
  });
  const value = completeRecord(shape, objectText(members), { before: undefined, sub, nowMs });
  return [{ kind: 'set', path: '', value }, ...edits.filter(isRelative)];
}

function changesTo(before: string, request: UpsertRequest, named: Named): readonly Edit[] {
  const { shape, keyspaceShape, key, edits, nowMs, renews } = request;
  const stored = membersOf(before);
  const mayDiffer = ({ name, isImmutable }: Field) =>
    isImmutable && named.has(name) && named.get(name) !== stored.get(name);
  for (const each of [shape, keyspaceShape]) {
    if (!each.fields.some(mayDiffer)) continue;
    const declared = declaredRecord(each, before);
    const value = objectText(new Map([...membersOf(declared), ...named]));
    const refusal = checkReplacement(each, { key, before: declared, value });
    if (refusal) throw refusal;
  }
  const changes = edits.filter(isRelative);
  for (const { name, isImmutable, setTo } of shape.fields) {
    const value = isImmutable ? renews && stored.get(name) : !setTo && named.get(name);
    if (value) changes.push({ kind: 'set', path: `/${name}`, value });
  }
  return completeEdits(shape, changes, nowMs);
}

const isRelative = ({ kind }: Edit): boolean => kind !== 'set';
