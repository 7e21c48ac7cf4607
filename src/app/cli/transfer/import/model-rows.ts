/** Predicts how the gateway treats a row that is written to a model. */
import { StoreError } from '../../../../base/errors.ts';
import { sameJson } from '../../../../base/json/equal.ts';
import { memberTexts } from '../../../../base/json/source.ts';
import { elementsOf, objectText } from '../../../../base/json/tree.ts';
import { currentName } from '../../../../data/models/current-names.ts';
import { derivedId } from '../../../../data/models/derived-id.ts';
import type { RecordShape } from '../../../../data/models/model.ts';
import { prefixOfRecord } from '../../../../data/models/partition.ts';
import { checkRecord } from '../../../../data/models/validation/check-record.ts';
import { fullMessageOf } from '../../../../data/models/validation/field-errors.ts';
import {
  checkCreation,
  checkReplacement,
  completeRecord,
} from '../../../../data/service/records/protected-write.ts';
import { unindexableValue } from '../../../../data/service/unique/unique-errors.ts';
import { parseValue } from '../../../../replication/indexing/encoding.ts';
import { uniqueTermsOf } from '../../../../replication/indexing/terms.ts';
import { FileError } from '../decode.ts';
import { excerpt, withOptionAdvice, type Row } from '../row.ts';
import { withoutStrayMembers } from '../typed/stray-members.ts';
import type { Destination } from './destination.ts';
import { withFirstDefaults } from '../first-defaults.ts';
import { hasFreshIds } from '../../../../data/models/protected-fields.ts';
import { everyRow } from './problems.ts';
import { memberName } from '../../../../data/models/aliases.ts';

/** Returns whether `json` differs from the stored record only in its spelling, in removed fields, or in what the gateway sets. */
export function leavesUnchanged(shape: RecordShape, json: string, stored: string): boolean {
  if (json === stored) return true;
  const before = normalize(shape, withoutStrayMembers(shape, stored));
  const after = completeRecord(shape, normalize(shape, json), { before, sub: undefined, nowMs: 0 });
  return sameJson(after, before);
}

/** Sorts each set, adds the first defaults, and drops the nulls that read the same as a missing member. */
function normalize(shape: RecordShape, json: string): string {
  if (!json.startsWith('{')) return json;
  const members = new Map(memberTexts(withFirstDefaults(shape, json)));
  for (const field of shape.fields) {
    const name = memberName(field);
    const text = members.get(name);
    if (text === 'null' && field.defaultValue === undefined) members.delete(name);
    else if (field.merge === 'set' && text?.startsWith('['))
      members.set(name, `[${[...new Set(elementsOf(text))].sort().join(',')}]`);
  }
  return objectText(members);
}

/** Returns the error that the gateway would give for a row, whatever its key holds. */
export function findMisfit(shape: RecordShape, row: Row, json: string): FileError | undefined {
  try {
    checkRecord(shape, completeRecord(shape, json, { before: undefined, sub: 'any', nowMs: 0 }));
    const id = derivedId(shape, json) ?? row.key;
    if (id !== row.key) return notDerivedError(shape, row, id);
    const prefix = prefixOfRecord(shape, json);
    if (row.key.startsWith(prefix)) return undefined;
    const problem = `the ID must start with "${prefix}", the prefix of the record's partition. Use that prefix, or leave the ID out`;
    const advice =
      'To generate all IDs of a table, ignore its ID column, as in --ignore id. An export has that column only if it comes from "quorate export --columns"';
    return new FileError(row.line, withOptionAdvice(problem, advice), 'id');
  } catch (error) {
    if (!(error instanceof StoreError)) throw error;
    return toFileError(row, error);
  }
}

function notDerivedError(
  { fields, derivedFrom }: RecordShape,
  { line, key }: Row,
  id: string,
): FileError {
  const names = fields
    .filter(({ name }) => derivedFrom?.includes(name))
    .map((field) => `"${currentName(field)}"`);
  const problem = `the ID is derived from ${names.join(' and ')}, so it must be "${id}" or be left out; got ${excerpt(key)}`;
  const advice =
    'Pass --ignore id to give every row its derived ID, and then update any references to the old IDs';
  return new FileError(line, withOptionAdvice(problem, advice), everyRow);
}

/** Returns the error for a value that the keyspace refuses, whatever the other keys hold. */
export function findValueProblem(
  destination: Destination,
  write: { row: Row; json: string; stored: readonly { readonly json: string }[] },
): FileError | undefined {
  const { keyspace, shape, uniqueIndexes } = destination;
  const { row, json } = write;
  const problem = (shape && findMisfit(shape, row, json)) ?? findRefusal(destination, write);
  if (problem) return problem;
  for (const index of uniqueIndexes)
    for (const term of uniqueTermsOf(index, parseValue(json)))
      if (typeof term !== 'string')
        return toFileError(
          row,
          unindexableValue({ keyspace, key: row.key, index: index.name, ...term }),
        );
  return undefined;
}

/** Returns the error for a row that would change an immutable field, or create a record without its author. */
function findRefusal(
  { shape, isUser }: Destination,
  { row, json, stored }: { row: Row; json: string; stored: readonly { readonly json: string }[] },
): FileError | undefined {
  const { key } = row;
  const before = stored[0]?.json;
  if (shape && isUser && before === undefined && needsGatewayId(shape, key))
    return new FileError(
      row.line,
      `a user cannot import new records of ${shape.name}, because their IDs are @generated. Use an API key`,
      everyRow,
    );
  // The gateway decides for a user's new record and for a key in conflict.
  if (!shape || stored.length > 1 || (isUser && before === undefined)) return undefined;
  const value = completeRecord(shape, json, { before, sub: undefined, nowMs: 0 });
  const error =
    before === undefined
      ? checkCreation(shape, { key, value, isKeyChosen: true }, { isUser, sub: undefined })
      : checkReplacement(shape, { key, before, value });
  return error && toFileError(row, error);
}

/** A derived ID is missing if it depends on the author, whom a user cannot name. */
function needsGatewayId(shape: RecordShape, key: string): boolean {
  return shape.derivedFrom ? !/[\da-f]{32}$/.test(key) : hasFreshIds(shape);
}

function toFileError({ line }: Row, error: StoreError): FileError {
  const { field } = error.details as { readonly field?: string };
  return new FileError(line, `${fullMessageOf(error)} (${error.code})`, field);
}
