import { namesIn } from '../../../json/pointer.ts';
import { elementSpans, memberSpans, rootSource, type Span } from '../../../json/source.ts';
import { truncate } from '../../output/printable.ts';
import { FileError } from '../decode.ts';
import { readExpiry } from '../expiry.ts';
import type { Notify } from '../notices.ts';
import { checkDepth, type Row } from '../row.ts';
import { jsonObjects, type SourceObject } from './object-splitter.ts';
import { oneLine } from './one-line.ts';
import { unwrap, type Wrapping } from './unwrap.ts';

/** Options for reading a JSON file. Members are identified by name or by JSON Pointer. */
export interface JsonOptions {
  /** The member that holds the key. If it is set, the whole object becomes the value. */
  readonly keyMember: string | undefined;
  readonly expiryMember: string | undefined;
  readonly wrapping: Wrapping | undefined;
  readonly notify: Notify;
}

/** Members that `quorate range` and `quorate export` print. Import can ignore those it does not use. */
const standardMembers = new Set(
  'key value expiresAt siblings keyspace exists inConflict context updatedAt'.split(' '),
);

/** Bounds the recursion of `unwrap`. Wrappers double the depth of a value. */
const maxWrappedDepth = 1_000;

/** Yields a row for each `{"key":…,"value":…}` object, or for each entire object if `keyMember` is set. */
export async function* jsonRows(
  chunks: AsyncIterable<string>,
  options: JsonOptions,
): AsyncGenerator<Row, void, void> {
  const { keyMember, expiryMember, wrapping, notify } = options;
  let [hasWarned, hasExpiry, firstLine] = [false, false, 0];
  for await (const object of readObjects(chunks, options)) {
    const { line, text } = object;
    const key = keyOf(object, keyMember ?? 'key', wrapping);
    const row =
      keyMember === undefined
        ? { line, key, ...readContent(object, expiryMember) }
        : { line, key, versions: [text], ...expiryAt(object, expiryMember) };
    firstLine ||= line;
    hasExpiry ||= row.expiresAt !== undefined || row.isPermanent === true;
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
  if (expiryMember !== undefined && !hasExpiry && firstLine > 0)
    throw new FileError(firstLine, `no object has the --expires member "${expiryMember}"`);
}

/** A valid JSON object on one line. `original` is its text before `--unwrap`. */
interface FileObject extends SourceObject {
  readonly original: string;
}

async function* readObjects(
  chunks: AsyncIterable<string>,
  { wrapping, notify }: JsonOptions,
): AsyncGenerator<FileObject, void, void> {
  for await (const { text: source, line } of jsonObjects(chunks)) {
    try {
      JSON.parse(source);
    } catch (error) {
      throw new FileError(line, `invalid JSON: ${(error as Error).message}`);
    }
    const original = oneLine(source);
    if (wrapping) checkDepth(original, line, maxWrappedDepth);
    const texts = wrapping ? unwrap({ text: original, line }, wrapping, notify) : [original];
    // A pointer into the original cannot identify one of several items.
    for (const text of texts) yield { text, line, original: texts.length === 1 ? original : text };
  }
}

function keyOf(
  { text, original, line }: FileObject,
  member: string,
  wrapping: Wrapping | undefined,
): string {
  const json = jsonAt(text, member) ?? jsonAt(original, member) ?? '';
  if (/^["\d-]/.test(json)) return plainText(json);
  throw new FileError(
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
  return 'Pass --key with the name of a member, or with a JSON Pointer such as /user/id';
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
function jsonAt(text: string, member: string): string | undefined {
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
