import {
  marked,
  phrase,
  replaceMarked,
  StoreError,
  textOf,
  type Phrase,
} from '../../../base/errors.ts';
import { nestingDepth, rootSource } from '../../../base/json/source.ts';
import type { Field } from '../../../data/models/model.ts';
import { checkKey } from '../../../data/metadata/keyspaces/key-checks.ts';
import { truncate } from '../output/printable.ts';
import { FileError } from './decode.ts';

/** A field, after the embedded objects that contain it. */
export type FieldPath = readonly Field[];

/** One key of an import file, with its line number. */
export interface Row {
  readonly line: number;
  readonly key: string;
  /** Raw JSON values. There are several only for a key that was exported in conflict. */
  readonly versions: readonly string[];
  /** The expiry of a single version, in ISO 8601. */
  readonly expiresAt: string | undefined;
  /** The expiry of each version, in the order of `versions`. Set only for a key in conflict. */
  readonly siblingExpiries?: readonly (string | undefined)[];
  /** True if the file explicitly states that the key does not expire. */
  readonly isPermanent?: boolean;
  /** The values that do not fit the model. Such a row is never written. */
  readonly problems?: readonly FileError[];
  /** The fields for which a table's row has a column or member. Not set for the whole `value` of an export. */
  readonly namedFields?: readonly FieldPath[];
  /** The fields that the row lacks. An existing record keeps its values for them. */
  readonly keptFields?: readonly FieldPath[];
}

/** The deepest nesting that the gateway accepts in a value. */
export const maxDepth = 500;

/** Throws for a row that no keyspace accepts. The gateway would reject the entire batch without naming the row. */
export function checkRow({ line, key, versions }: Row): void {
  try {
    checkKey(key);
  } catch (error) {
    if (!(error instanceof StoreError)) throw error;
    throw new FileError(line, textOf(replaceMarked(error.phrase, 'name', () => 'the key')));
  }
  for (const json of versions) checkDepth(json, line, maxDepth);
}

export function checkDepth(json: string, line: number, limit: number): void {
  const depth = json.length > 2 * limit ? nestingDepth(json, rootSource(json).span) : 0;
  if (depth > limit)
    throw new FileError(line, `the value is nested ${depth} levels deep; the limit is ${limit}`);
}

/** Quotes text from the file for a message. */
export function excerpt(text: string): string {
  return JSON.stringify(truncate(text, 40));
}

/** Adds a sentence that recommends an option of `quorate import`. A seed and a revert omit it. */
export function withOptionAdvice(problem: Phrase, advice: string): Phrase {
  return phrase`${problem}${marked('option', `. ${advice}`)}`;
}

export function withoutOptionAdvice(problem: Phrase): Phrase {
  return replaceMarked(problem, 'option', () => '');
}

/** Quotes a column name for a suggested option, so that pasting it into a shell runs nothing. */
export function shellQuote(name: string): string {
  return /^[\w.,-]+$/.test(name) ? name : `'${name.replaceAll("'", "'\\''")}'`;
}

/** Continues advice about `--key` if several columns look like references, as those of a join table do. */
export function joinTableAdvice(columns: readonly string[]): string {
  const references = columns
    .map((name) => name.trim())
    .filter((name) => /[ _]id$|.I[dD]$|^[AB]$/.test(name));
  return references.length > 1
    ? `, or --key ${shellQuote(references.join(','))} for a join table`
    : '';
}
