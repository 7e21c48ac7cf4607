/** Reads the JSON of Firestore's REST API and SDKs, and of the common export tools. */
import { elementTexts, memberTexts, rootSource } from '../../../../base/json/source.ts';
import { objectText } from '../../../../base/json/tree.ts';
import type { RecordShape } from '../../../../data/models/model.ts';
import { FileError } from '../decode.ts';
import type { Notify } from '../notices.ts';
import { excerpt } from '../row.ts';
import { TableChoice } from '../tables.ts';
import { matchFields } from '../typed/field-names.ts';
import { jsonObjects, type SourceObject } from './object-splitter.ts';
import { selectTable } from './select-table.ts';
import { numberAt } from './unwrap.ts';

export const documentPath = /"projects\/[^/"]+\/databases\//;
const restMembers = ['name', 'fields', 'createTime', 'updateTime'];

export interface FirestoreOptions {
  readonly table?: string | undefined;
  readonly shape?: RecordShape | undefined;
  readonly notify: Notify;
}

/** Yields the documents of one collection. `start` is a sample of the file, which shows how they are nested. */
export function firestoreDocuments(
  start: string,
  chunks: AsyncIterable<string>,
  { table, shape, notify }: FirestoreOptions,
): AsyncIterable<SourceObject> {
  const [, first = '', bracket, inner] =
    /^\s*\{\s*"((?:[^"\\]|\\.)*)"\s*:\s*([[{])(\s*"[^"]*"\s*:\s*\{)?/.exec(start) ?? [];
  const inside = (name: string): AsyncIterable<string> =>
    selectTable(
      chunks,
      new TableChoice(name, undefined, (other, line) => {
        if (other === 'nextPageToken')
          notify(
            'incomplete scans',
            line,
            'this is one page of a collection, which may have more documents.',
          );
      }),
    );
  const choice = new TableChoice(table, shape?.name);
  if (first === '__collections__') return jsonObjects(selectTable(inside(first), choice), true);
  if (first === 'documents' && bracket === '[') return jsonObjects(inside(first));
  if (first === 'meta' && /\}\s*,\s*"data"\s*:/.test(start)) {
    const hasCollections = /"data"\s*:\s*\{\s*"__collections__"/.test(start);
    const collections = selectTable(inside('data'), new TableChoice('__collections__', undefined));
    return jsonObjects(hasCollections ? selectTable(collections, choice) : inside('data'), true);
  }
  if (table !== undefined || choice.matches(first))
    return jsonObjects(selectTable(chunks, choice), true);
  return splitByShape(chunks, { first, inner, choice }, shape, notify);
}

/** Distinguishes a sequence of documents, documents by ID, and collections by name from their first member names. */
function splitByShape(
  chunks: AsyncIterable<string>,
  { first, inner, choice }: { first: string; inner: string | undefined; choice: TableChoice },
  shape: RecordShape | undefined,
  notify: Notify,
): AsyncIterable<SourceObject> {
  const isField = (name = ''): boolean => matchFields(shape?.fields ?? [], name).length > 0;
  if (first === '' || isField(first)) return jsonObjects(chunks);
  const innerName = inner?.split('"')[1];
  if (innerName === undefined || innerName === '__collections__' || isField(innerName))
    return jsonObjects(chunks, true);
  if (shape) return jsonObjects(selectTable(chunks, choice), true);
  notify(
    'unusual keys',
    1,
    `${excerpt(first)} is read as a document's ID. Pass --table if it is a collection.`,
  );
  return jsonObjects(chunks, true);
}

/** Converts a document to plain JSON. In a model, a reference becomes the ID of its document instead of its path. */
export function fromFirestore(
  { text, line, id }: SourceObject,
  { shape, notify }: FirestoreOptions,
): SourceObject {
  const context = {
    line,
    toReference: (path: string) => (shape ? JSON.stringify(lastSegment(path)) : path),
  };
  const result = memberTexts(text);
  const members = new Map(
    memberTexts(
      (result.has('readTime') && documentPath.test(text) && id === undefined
        ? result.get('document')
        : text) ?? text,
    ),
  );
  const name = members.get('name') ?? '';
  if (documentPath.test(name) && members.keys().every((one) => restMembers.includes(one)))
    return { line, id: lastSegment(name), text: fromFields(members.get('fields'), context) };
  for (const holder of ['__collections__', 'subCollection']) {
    if (!members.get(holder)?.startsWith('{')) continue;
    for (const child of memberTexts(members.get(holder) ?? '{}').keys())
      notify(
        'subcollections',
        line,
        `leaving out the subcollection ${excerpt(child)}. Export it to a separate file.`,
      );
    members.delete(holder);
  }
  const ownId = members.get('__id__');
  for (const metadata of ['__id__', '__path__', '__exportPath__']) members.delete(metadata);
  return {
    line,
    id: ownId === undefined ? id : lastSegment(ownId),
    text: mapMembers(members, (json) => fromExported(json, context)),
  };
}

interface Context {
  readonly line: number;
  /** Takes and returns JSON. */
  readonly toReference: (path: string) => string;
}

function lastSegment(json: string): string {
  return String(JSON.parse(json)).split('/').at(-1) ?? '';
}

function mapMembers(
  members: ReadonlyMap<string, string>,
  convert: (json: string) => string,
): string {
  return objectText([...members].map(([name, json]) => [name, convert(json)]));
}

function fromFields(fields: string | undefined, context: Context): string {
  return mapMembers(memberTexts(fields ?? '{}'), (json) => fromTyped(json, context));
}

/** Converts a `Value` of the REST API. */
function fromTyped(text: string, context: Context): string {
  const [[type, json] = ['', '']] = memberTexts(text);
  if (/^(?:string|boolean|timestamp|bytes)Value$/.test(type)) return json;
  // The JSON of protocol buffers leaves out a zero.
  if (type === 'geoPointValue')
    return objectText(new Map([['latitude', '0'], ['longitude', '0'], ...memberTexts(json)]));
  if (/^(?:integer|double)Value$/.test(type)) return numberAt(json, rootSource(json).span) ?? json;
  if (type === 'nullValue') return 'null';
  if (type === 'referenceValue') return context.toReference(json);
  if (type === 'mapValue') return fromFields(memberTexts(json).get('fields'), context);
  if (type === 'arrayValue')
    return `[${elementTexts(memberTexts(json).get('values') ?? '[]')
      .map((item) => fromTyped(item, context))
      .join(',')}]`;
  throw new FileError(
    context.line,
    `--unwrap firestore expects a typed value such as {"stringValue":"text"}; got ${excerpt(text)}`,
  );
}

/** Recognizes a time, a location or a reference by the exact names of its members. Any other object stays as it is. */
function fromExported(json: string, context: Context): string {
  const convert = (inner: string): string => fromExported(inner, context);
  if (json.startsWith('[')) return `[${elementTexts(json).map(convert).join(',')}]`;
  if (!json.startsWith('{')) return json;
  const members = memberTexts(json);
  const names = [...members.keys()]
    .filter((name) => name !== 'type' || !members.get(name)?.startsWith('"firestore/'))
    .sort();
  const [first = '', second = ''] = names.map((name) => members.get(name));
  const kind = names.join();
  if (/^_?nanoseconds,_?seconds$/.test(kind)) return toTime(second, first) ?? json;
  if (/^(?:_latitude,_longitude|__lat__,__lon__)$/.test(kind))
    return `{"latitude":${first},"longitude":${second}}`;
  if (kind === '__time__') return first;
  if (kind === '__ref__') return context.toReference(first);
  if (kind !== '__datatype__,value') return mapMembers(members, convert);
  return first === '"documentReference"' ? context.toReference(second) : convert(second);
}

/** Keeps the digits beyond milliseconds, unless they are zero. */
function toTime(seconds: string, nanoseconds: string): string | undefined {
  if (!/^-?\d{1,12}$/.test(seconds) || !/^\d{1,9}$/.test(nanoseconds)) return undefined;
  const fraction = nanoseconds.padStart(9, '0').replace(/(?:000){1,2}$/, '');
  return `"${new Date(1_000 * Number(seconds)).toISOString().slice(0, -4)}${fraction}Z"`;
}
