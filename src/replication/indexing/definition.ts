import { badInput } from '../../base/errors.ts';
import { formatPath, namesIn } from '../../base/json/pointer.ts';
import type { Conversion } from '../../base/json/conversions.ts';

/** How an index reads some of its fields. Each list is stored only if it is not empty. */
export interface FieldOptions {
  /** The `fields` whose strings are indexed by their `foldCase`. */
  readonly caseInsensitiveFields?: readonly string[] | undefined;
  /** Those of the `caseInsensitiveFields` that are indexed by their `foldAccents` instead. */
  readonly accentInsensitiveFields?: readonly string[] | undefined;
  /** Set for a *word index*, which has one field, and lists its text under each of its `wordsOf`. */
  readonly wordFields?: readonly string[] | undefined;
  /** The `fields` in which a numeric string, such as "1.50", is indexed as a number. */
  readonly decimalFields?: readonly string[] | undefined;
  readonly defaults?: readonly FieldDefault[] | undefined;
  /** The fields whose type a push has changed. Their values and arguments are converted first. */
  readonly conversions?: readonly { readonly field: string; readonly to: Conversion }[] | undefined;
}

/** The value that is indexed for an object that lacks a field's member. */
export interface FieldDefault {
  /** One of the index's `fields`. */
  readonly field: string;
  /** JSON text. For a field with `*`, it is the whole list. */
  readonly value: string;
  /** True if the value also stands for a stored null. */
  readonly replacesNull: boolean;
}

export interface IndexDefinition extends FieldOptions {
  /** Starts every term of the index. It is never reused, so a recreated index cannot see old entries. */
  readonly id: string;
  readonly name: string;
  /** JSON Pointers. In at most one of them, a `*` segment stands for each element of a list. */
  readonly fields: readonly string[];
  /** If true, no two live keys can have the same values in the fields. Stored only if true. */
  readonly unique?: boolean | undefined;
  /** One for each field, if the index lists values as its model reads them. Only `withDecodings` sets it. */
  readonly decodings?: readonly Decoding[] | undefined;
  /** Set if a key whose siblings expire at different times also has `expiringTerm`s. Only `withDecodings` sets it. */
  readonly listsExpiring?: true | undefined;
}

/** Both round a number to a double, and list a misplaced object or list too. `time` also respells a time in UTC. */
export type Decoding = 'scalar' | 'time';

export type IndexInput = Omit<IndexDefinition, 'id' | 'decodings' | 'listsExpiring'>;

/** Returns only the members that define an index, without those that are false or empty. */
export function toIndexInput(index: IndexInput): IndexInput {
  const { name, fields, unique, accentInsensitiveFields = [], wordFields = [] } = index;
  const { caseInsensitiveFields = [], decimalFields = [], defaults = [] } = index;
  return {
    name,
    fields,
    ...(unique && { unique }),
    ...(caseInsensitiveFields.length > 0 && { caseInsensitiveFields }),
    ...(accentInsensitiveFields.length > 0 && { accentInsensitiveFields }),
    ...(wordFields.length > 0 && { wordFields }),
    ...(decimalFields.length > 0 && { decimalFields }),
    ...(defaults.length > 0 && { defaults }),
    ...(index.conversions?.[0] && { conversions: index.conversions }),
  };
}

/** How a field compares strings: by their bytes, by their `foldCase` or `foldAccents`, as numbers, or by word. */
export type Collation = 'exact' | 'caseInsensitive' | 'accentInsensitive' | 'decimal' | 'words';

/** Returns the collation of the field at this position of the index. */
export function collationAt(index: IndexInput, position: number): Collation {
  const isField = (path: string): boolean => path === index.fields[position];
  if (index.decimalFields?.some(isField)) return 'decimal';
  if (index.wordFields?.some(isField)) return 'words';
  if (index.accentInsensitiveFields?.some(isField)) return 'accentInsensitive';
  return index.caseInsensitiveFields?.some(isField) ? 'caseInsensitive' : 'exact';
}

/** Returns the words that a message adds to an index that folds its strings, or else an empty string. */
export function foldingNote(index: FieldOptions): string {
  if (index.accentInsensitiveFields) return ', ignoring case and accents';
  return index.caseInsensitiveFields ? ', ignoring case' : '';
}

export function defaultAt(index: IndexInput, position: number): FieldDefault | undefined {
  return index.defaults?.find(({ field }) => field === index.fields[position]);
}

export function conversionAt(index: IndexInput, position: number): Conversion | undefined {
  return index.conversions?.find(({ field }) => field === index.fields[position])?.to;
}

/** Everything that is needed to compute the terms of a keyspace's cells. */
export interface IndexCatalog {
  /** Grows whenever an index is created or dropped. 0 if the keyspace has never had one. */
  readonly version: number;
  /** True in a MERGE keyspace, where the merged document is indexed instead of each version. */
  readonly merges: boolean;
  readonly indexes: readonly IndexDefinition[];
}

export const emptyCatalog: IndexCatalog = { version: 0, merges: false, indexes: [] };

export const indexLimits = {
  perKeyspace: 16,
  fields: 8,
  pathBytes: 256,
  /** Longer terms are cut. A term and a key must fit in one row of a Postgres b-tree, which holds about 2,700 bytes. */
  termBytes: 1_024,
  /** The elements of a list in a unique index. In any index, a list of this length gets its entries. */
  listElements: 100,
  /** A list with more distinct elements, or with more characters in its terms, gets one overflow entry instead. */
  listEntries: 1_000,
  listChars: 131_072,
  /** The distinct words of a searchable field. A write is refused beyond them, but the index lists any number. */
  words: 10_000,
  /** The keys with an overflow entry that a query sorts at a time for one replica, and the size of their cells. */
  overflowKeys: 5_000,
  overflowBytes: 16_777_216,
  /** The violations that the failed build of a unique index lists. */
  violations: 20,
  /** The unique values that one write or transaction can claim. Each takes two consensus rounds. */
  claims: 500,
} as const;

export const wildcard = '*';

const namePattern = /^[A-Za-z0-9][A-Za-z0-9_.-]{0,62}$/;

/** No other index can have a colon in its name. */
export function wordIndexName(member: string): string {
  return `${member}:words`;
}

/** Throws BAD_USER_INPUT if the name or a field is invalid. */
export function checkIndex({ name, fields, wordFields }: IndexInput): void {
  if (wordFields ? name !== wordIndexName(fields.join().slice(1)) : !namePattern.test(name)) {
    const value = name.slice(0, 64);
    const message = `Invalid index name ${JSON.stringify(value)}. Use 1 to 63 letters, digits, ".", "_" or "-", starting with a letter or digit.`;
    throw badInput(message, 'name', { value });
  }
  if (fields.length < 1 || fields.length > indexLimits.fields) {
    const message = `Index "${name}" must have 1 to ${indexLimits.fields} fields; got ${fields.length}.`;
    throw badInput(message, 'fields', { limit: indexLimits.fields, value: fields.length });
  }
  fields.forEach((path, position) => {
    const problem = findProblem(path, fields.slice(0, position));
    if (problem === undefined) return;
    const message = `Invalid field ${formatPath(path)} in index "${name}": ${problem}.`;
    throw badInput(message, 'fields', { value: path.slice(0, 64) });
  });
}

function findProblem(path: string, earlier: readonly string[]): string | undefined {
  const bytes = Buffer.byteLength(path);
  if (bytes > indexLimits.pathBytes)
    return `it is ${bytes} bytes long (limit ${indexLimits.pathBytes})`;
  if (!path.isWellFormed() || path.includes('\0')) return 'it must be valid Unicode without NUL';
  if (path !== '' && !path.startsWith('/'))
    return 'a field is a JSON Pointer that starts with "/", such as "/address/city" or "/tags/*"';
  if (/~(?![01])/.test(path)) return 'write "~" as "~0", and "/" inside a name as "~1"';
  if (namesIn(path).includes('')) return 'it has an empty segment. Remove the extra "/"';
  if (earlier.includes(path)) return 'it is listed twice';
  const lists = [...earlier, path].flatMap(namesIn).filter((segment) => segment === wildcard);
  return lists.length > 1 ? 'an index can have only one "*" in all of its fields' : undefined;
}
