import { namesIn } from '../../../../base/json/pointer.ts';
import {
  elementSpans,
  memberSpans,
  memberTexts,
  rootSource,
  type Span,
} from '../../../../base/json/source.ts';
import { objectText } from '../../../../base/json/tree.ts';
import { truncate } from '../../output/printable.ts';
import { joinKey, keyColumns, type ColumnOptions } from '../columns.ts';
import { FileError } from '../decode.ts';
import { readExpiry } from '../expiry.ts';
import type { Notify } from '../notices.ts';
import { checkDepth, joinTableAdvice, shellQuote, type Row } from '../row.ts';
import { documentPath, fromFirestore, type FirestoreOptions } from './firestore.ts';
import type { SourceObject } from './object-splitter.ts';
import { oneLine } from './one-line.ts';
import { unwrap, type Wrapping } from './unwrap.ts';

/** Options for reading a JSON file. The key and the expiry are identified by name or by JSON Pointer. */
export interface JsonOptions extends ColumnOptions {
  readonly wrapping: Wrapping | undefined;
  readonly notify: Notify;
}

/** Members that `quorate range` and `quorate export` print. Import can ignore those it does not use. */
const standardMembers = new Set(
  'key value expiresAt siblings keyspace exists inConflict context updatedAt'.split(' '),
);

/** Bounds the recursion of `unwrap`. Wrappers double the depth of a value. */
const maxWrappedDepth = 1_000;

/** Yields a row for each `{"key":…,"value":…}` object, or for each entire object if `keyColumn` is set. */
export async function* jsonRows(
  objects: AsyncIterable<FileObject>,
  options: JsonOptions,
): AsyncGenerator<Row, void, void> {
  const { keyColumn: keyMember, expiryColumn: expiryMember, notify } = options;
  const unused = new Set([...options.renames.keys(), ...options.ignored]);
  let [hasWarned, firstLine] = [false, 0];
  for await (const object of objects) {
    const { line, text } = object;
    const key = keyMember === undefined ? object.id : joinedKeyOf(object, keyMember, options);
    const row: Row =
      key === undefined
        ? exportedRow(object, options)
        : {
            line,
            key,
            versions: [reshape(object, options, unused)],
            ...expiryAt(object, expiryMember),
          };
    firstLine ||= line;

    if (
      keyMember !== undefined &&
      expiryMember === undefined &&
      !hasWarned &&
      text.includes('"expiresAt"')
    ) {
      hasWarned = jsonAt(text, 'expiresAt') !== undefined;
      const message =
        'the member "expiresAt" is stored inside the value and does not make keys expire. Pass --expires expiresAt if it should.';
      if (hasWarned) notify('ignored expiry times', line, message);
    }
    yield row;
  }
  const [missing] = unused;
  if (missing !== undefined && firstLine > 0)
    throw new FileError(
      firstLine,
      `no value has the member "${missing}" of --map or --ignore, which apply only with --key`,
    );
}

/** Throws at the end of the rows if none had the member, which is then probably misspelled. */
export async function* requireExpiry(
  rows: AsyncIterable<Row>,
  member: string,
): AsyncGenerator<Row, void, void> {
  let [firstLine, hasExpiry] = [0, false];
  for await (const row of rows) {
    firstLine ||= row.line;
    hasExpiry ||= (row.expiresAt ?? row.isPermanent ?? row.problems) !== undefined;
    yield row;
  }
  if (!hasExpiry && firstLine > 0)
    throw new FileError(firstLine, `no object has the --expires member "${member}"`);
}

/** A valid JSON object on one line. `original` is its text before `--unwrap`. */
export interface FileObject extends SourceObject {
  readonly original: string;
}

export async function* readObjects(
  objects: AsyncIterable<SourceObject>,
  options: JsonOptions & FirestoreOptions,
): AsyncGenerator<FileObject, void, void> {
  const { wrapping, notify } = options;
  for await (const { text: source, line, id } of objects) {
    try {
      JSON.parse(source);
    } catch (error) {
      throw new FileError(line, `invalid JSON: ${(error as Error).message}`);
    }
    const original = oneLine(source);
    if (wrapping) checkDepth(original, line, maxWrappedDepth);
    if (wrapping === 'firestore') {
      yield { ...fromFirestore({ text: original, line, id }, options), original };
      continue;
    }
    const texts = wrapping ? unwrap({ text: original, line }, wrapping, notify) : [original];
    // A pointer into the original cannot identify one of several items.
    for (const text of texts) yield { text, line, original: texts.length === 1 ? original : text };
  }
}

/** Reads an object such as `{"key":…,"value":…}`. */
export function exportedRow(object: FileObject, { wrapping, expiryColumn }: JsonOptions): Row {
  const key = keyOf(object, 'key', wrapping);
  return { line: object.line, key, ...readContent(object, expiryColumn) };
}

/** Applies `--map` and `--ignore` to an object, and removes the members that it has from `unused`. */
function reshape(
  { text, line }: SourceObject,
  { renames, ignored }: JsonOptions,
  unused: Set<string>,
): string {
  if (renames.size + ignored.length === 0) return text;
  const members = new Map<string, string>();
  for (const [name, json] of memberTexts(text)) {
    unused.delete(name);
    if (ignored.includes(name)) continue;
    const target = renames.get(name) ?? name;
    if (members.has(target)) throw new FileError(line, `two members are named "${target}"`);
    members.set(target, json);
  }
  return objectText(members);
}

function joinedKeyOf(
  object: FileObject,
  option: string,
  { wrapping, keySeparator }: JsonOptions,
): string {
  const members = keyColumns(option, (name) => jsonAt(object.text, name) !== undefined);
  const parts = members.map((member) => keyOf(object, member, wrapping));
  return joinKey(parts, keySeparator, object.line);
}

function keyOf(object: FileObject, member: string, wrapping: Wrapping | undefined): string {
  const json = jsonAt(object.text, member) ?? jsonAt(object.original, member) ?? '';
  if (/^["\d-]/.test(json)) return plainText(json);
  throw missingKey(object, member, wrapping);
}

export function missingKey(
  { text, line }: SourceObject,
  member: string,
  wrapping: Wrapping | undefined,
): FileError {
  return new FileError(
    line,
    `the object has no string or number "${member}" to use as the key: ${truncate(text, 60)}. ${keyAdvice(text, wrapping)}`,
  );
}

function keyAdvice(text: string, wrapping: Wrapping | undefined): string {
  if (text.startsWith('{"backup":{"format":'))
    return 'This file is a backup: use "quorate restore"';
  if (!wrapping && /"\$oid"\s*:/.test(text))
    return "For a MongoDB export, pass --unwrap mongodb --key _id, or --key '/_id/$oid' to keep the type wrappers";
  if (!wrapping && /\{\s*"[SN]"\s*:\s*"/.test(text))
    return 'For a DynamoDB export, pass --unwrap dynamodb and name the key attribute with --key';
  const values = [...memberTexts(text).values()];
  const isKeyed = values.length > 0 && values.every((json) => json.startsWith('{'));
  if (!wrapping && (isKeyed || documentPath.test(text)))
    return 'For a Firestore export or other documents by ID, pass --unwrap firestore. Otherwise pass --key with a JSON Pointer such as /user/id';
  const [table] = [...memberTexts(text)].find(([, json]) => /^\[\s*\{/.test(json)) ?? [];
  const tableAdvice =
    table === undefined
      ? ''
      : `. If the rows are inside a member, pass --table ${shellQuote(table)}`;
  return `Pass --key with the name of a member, or with a JSON Pointer such as /user/id${joinTableAdvice([...memberTexts(text).keys()])}${tableAdvice}`;
}

/** Reads the value or the siblings of `{"key":…,"value":…}`. */
function readContent(object: SourceObject, expiryMember = 'expiresAt'): Omit<Row, 'line' | 'key'> {
  const { text, line } = object;
  const spans = memberSpans(text, rootSource(text).span);
  const other = spans
    .keys()
    .find((member) => !standardMembers.has(member) && member !== expiryMember);
  if (other !== undefined)
    throw new FileError(
      line,
      `the object has a member "${other}", but only "value" is imported. Pass --key key to import the entire object`,
    );
  const expiry = expiryAt(object, expiryMember);
  const value = slice(text, spans.get('value'));
  const siblings = readSiblings(object, spans.get('siblings'), expiry.expiresAt);
  // A keyspace with a `resolve` rule returns one value for a key in conflict, but the siblings are the real data.
  const isInConflict = slice(text, spans.get('inConflict')) === 'true' && siblings.length > 0;
  if (value !== undefined && value !== 'null' && !isInConflict)
    return { versions: [value], ...expiry };
  const [first] = siblings;
  if (!first)
    throw new FileError(
      line,
      value === 'null' ? 'a value cannot be null. Remove the object' : 'the object has no "value"',
    );
  if (siblings.length === 1) return { versions: [first.json], expiresAt: first.expiresAt };
  const siblingExpiries = siblings.map(({ expiresAt }) => expiresAt);
  return { versions: siblings.map(({ json }) => json), expiresAt: undefined, siblingExpiries };
}

/** Reads the siblings of a row. A sibling without `expiresAt` inherits the key's expiry. */
function readSiblings(
  { text, line }: SourceObject,
  list: Span | undefined,
  keyExpiry: string | undefined,
): readonly { readonly json: string; readonly expiresAt: string | undefined }[] {
  return (list ? elementSpans(text, list) : []).flatMap((span) => {
    const sibling = { text: text.slice(span.start, span.end), line };
    const json = jsonAt(sibling.text, 'value');
    if (json === undefined)
      throw new FileError(line, 'each sibling must be an object with a "value"');
    const { expiresAt, isPermanent } = expiryAt(sibling, 'expiresAt');
    return json === 'null'
      ? []
      : [{ json, expiresAt: isPermanent ? undefined : (expiresAt ?? keyExpiry) }];
  });
}

function expiryAt(
  { text, line }: SourceObject,
  member: string | undefined,
): Pick<Row, 'expiresAt' | 'isPermanent'> {
  const json = member === undefined ? undefined : jsonAt(text, member);
  return json === undefined ? { expiresAt: undefined } : readExpiry(plainText(json), line);
}

/** Returns the JSON of the member with this name, or else of the value at this JSON Pointer (RFC 6901). */
export function jsonAt(text: string, member: string): string | undefined {
  const root = rootSource(text).span;
  const direct = memberSpans(text, root).get(member);
  if (direct || !member.startsWith('/')) return slice(text, direct);
  let span: Span | undefined = root;
  for (const token of namesIn(member)) {
    if (!span) break;
    const element: Span | undefined = /^(0|[1-9]\d*)$/.test(token)
      ? elementSpans(text, span)[Number(token)]
      : undefined;
    span = element ?? memberSpans(text, span).get(token);
  }
  return slice(text, span);
}

function slice(text: string, span: Span | undefined): string | undefined {
  return span && text.slice(span.start, span.end);
}

/** Returns the content of a JSON string, or any other JSON unchanged. */
function plainText(json: string): string {
  return json.startsWith('"') ? (JSON.parse(json) as string) : json;
}
