import { LRUCache } from 'lru-cache';
import { memberTexts } from '../../../../base/json/source.ts';
import { findRecordMisfit } from '../../../../data/models/validation/check-record.ts';
import { isNamed, looseName } from '../columns.ts';
import type { FileError } from '../decode.ts';
import { documentPath } from '../json/firestore.ts';
import {
  exportedRow,
  jsonAt,
  missingKey,
  type FileObject,
  type JsonOptions,
} from '../json/rows.ts';
import { checkDepth, excerpt, maxDepth, type Row } from '../row.ts';
import { matchFields, matchPaths } from './field-names.ts';
import {
  ModelTable,
  fillsField,
  findKeyColumns,
  replacesIds,
  type ModelOptions,
} from './model-table.ts';
import { withoutStrayMembers, type StrayMember } from './stray-members.ts';
import { currentName } from '../../../../data/models/current-names.ts';

/** Objects that omit their nulls have many sets of members, and each set needs a table. */
const maxTables = 1_000;

/** Returns true if a file starts like `{"artists":[{`, and that member cannot belong to a record. */
export function startsWithTable(start: string, options: ModelOptions): boolean {
  const [, name] = /^\s*\{\s*"([^"]*)"\s*:\s*\[\s*[{\]]/.exec(start) ?? [];
  const { shape, renames, ignored } = options;
  if (name === 'documents' && documentPath.test(start)) return false;
  if (name === undefined || ['siblings', ...renames.keys(), ...ignored].includes(name))
    return false;
  return matchFields(shape.fields, name).length === 0;
}

/** Yields a record for each object. An object with a `key` and no ID is a line of `quorate export`. */
export async function* modelJsonRows(
  objects: AsyncIterable<FileObject>,
  options: ModelOptions & JsonOptions,
): AsyncGenerator<Row, void, void> {
  const { keyColumn, expiryColumn, renames } = options;
  const pointers = [...(keyColumn?.split(',') ?? []), expiryColumn ?? '', ...renames.keys()].filter(
    (name) => name.startsWith('/'),
  );
  const tableFor = cacheByNames((names) => {
    const keyIndexes = findKeyColumns(names, options);
    const isNoRecord =
      keyIndexes.length === 0 &&
      names.length > 0 &&
      !names.some((name) => fillsField(name, options));
    return isNoRecord || keyIndexes.includes(-1)
      ? false
      : new ModelTable(names, keyIndexes, options);
  });
  const documentTableFor = cacheByNames((names) => new ModelTable(names, [], options));
  const fitExportedRow = createExportFitter(options);

  for await (const object of objects) {
    const { text, original, line } = object;
    checkDepth(text, line, maxDepth + 3);
    const members = new Map(memberTexts(text));
    for (const pointer of pointers) {
      const json = jsonAt(text, pointer) ?? jsonAt(original, pointer);
      if (json !== undefined) members.set(pointer, json);
    }
    const id = keyColumn === undefined ? object.id : undefined;
    const table = (id === undefined ? tableFor : documentTableFor)([...members.keys()]);
    if (!table && (keyColumn !== undefined || !members.has('key')))
      throw missingKey(object, keyColumn ?? 'id', options.wrapping);
    yield table
      ? table.toRow(toInputs(members), line, id)
      : fitExportedRow(exportedRow(object, options));
  }
}

/**
 * Returns a function that reads the `value` of a row by the model's types. A value that already fits stays exactly as
 * it is. So does one that cannot be read, because the keyspace may hold it from before a schema change.
 */
export function createExportFitter(options: ModelOptions): (row: Row) => Row {
  const { shape, renames, ignored } = options;
  const tableFor = cacheByNames(
    (names) => new ModelTable(names, [], { ...options, expiryColumn: undefined }),
  );
  const isReshaped = renames.size + ignored.length > 0;
  // A value has stored names, and another field may have taken one of them since a rename.
  const columnOf = (member: string): string => {
    const field = shape.fields.find(({ name }) => name === member);
    return field && matchFields(shape.fields, member)[0] !== field ? currentName(field) : member;
  };
  const prune = createPruner(options);
  return (row) => {
    const problems: FileError[] = [];
    let { key } = row;
    const versions = row.versions.map((original) => {
      if (!original.startsWith('{')) return original;
      checkDepth(original, row.line, maxDepth);
      if (!isReshaped && !findRecordMisfit(shape, original)) return original;
      const json = prune(original, row.line);
      if (!isReshaped && !findRecordMisfit(shape, json)) return json;
      const members = memberTexts(json);
      const fitted = tableFor([...members.keys()].map(columnOf)).toRow(
        toInputs(members),
        row.line,
        row.key,
      );
      problems.push(...(fitted.problems ?? []));
      if (replacesIds(options)) ({ key } = fitted);
      return fitted.versions[0] ?? json;
    });
    return { ...row, key, versions, ...(problems.length > 0 && { problems }) };
  };
}

/** Returns a function that leaves the values of removed fields out of a record, with one notice for each field. */
function createPruner(options: ModelOptions): (json: string, line: number) => string {
  const { shape, renames, ignored, notify } = options;
  const reported = new Set<string>();
  const isRead = ({ name, path, fields, members }: StrayMember): boolean =>
    looseName(path) === 'id' ||
    [...renames.keys(), ...ignored].some((column) => isNamed(path, column)) ||
    matchPaths({ ...shape, fields }, name).some(([field]) => field && !members.has(field.name));
  return (json, line) =>
    withoutStrayMembers(shape, json, (stray) => {
      if (isRead(stray)) return true;
      const message = `leaving out the member ${excerpt(stray.path)} here and below, because ${shape.name} has no such field.`;
      if (!reported.has(stray.path)) notify('members without a field', line, message);
      reported.add(stray.path);
      return false;
    });
}

function toInputs(members: ReadonlyMap<string, string>): readonly { readonly json: string }[] {
  return Array.from(members.values(), (json) => ({ json }));
}

function cacheByNames<T extends ModelTable | false>(
  create: (names: readonly string[]) => T,
): (names: readonly string[]) => T {
  const tables = new LRUCache<string, T>({
    max: maxTables,
    memoMethod: (names) => create(JSON.parse(names) as string[]),
  });
  return (names) => tables.memo(JSON.stringify(names));
}
