/** The formats of `quorate export --columns`, in which a row shows a record as the typed API reads it. */
import { memberTexts } from '../../../../base/json/source.ts';
import { objectText } from '../../../../base/json/tree.ts';
import type { Field, RecordShape } from '../../../../data/models/model.ts';
import { toCurrentForm } from '../../../../data/models/stored-forms.ts';
import { exactExpiry, exportedExpiry } from '../columns.ts';
import { fitsCsv, toTextCell } from '../csv/cells.ts';
import { oneLine } from '../json/one-line.ts';
import { excerpt } from '../row.ts';
import type { StoredVersion } from '../stored-keys.ts';
import { csvLine, newestVersion, spreadsheetLines, type Format } from './formats.ts';
import { memberName } from '../../../../data/models/aliases.ts';
import { currentName, valueWithCurrentNames } from '../../../../data/models/current-names.ts';

const numberTypes = ['Int', 'Float', 'Decimal', 'BigInt'];

export function jsonColumnsFormat(shape: RecordShape): Format {
  const { fields } = shape;
  return {
    header: '',
    row({ key, current }) {
      const version = newestVersion(current);
      const valueOf = readFields(shape, version);
      const members = new Map([['id', JSON.stringify(key)]]);
      for (const field of fields) members.set(currentName(field), valueOf(field));
      if (version.expiresAt) members.set(exportedExpiry, JSON.stringify(version.expiresAt));
      return `${objectText(members)}\n`;
    },
    losesConflicts: true,
  };
}

export function csvColumnsFormat(shape: RecordShape, delimiter: string): Format {
  const { fields } = shape;
  const names = ['id', ...fields.map(currentName), exportedExpiry];
  const { header, line } = spreadsheetLines(names, delimiter);
  return {
    header,
    row({ key, current }) {
      const version = newestVersion(current);
      const valueOf = readFields(shape, version);
      const cells = fields.map((field) => toCell(field, valueOf(field), delimiter));
      return line([toTextCell(key), ...cells, version.expiresAt ?? undefined]);
    },
    losesConflicts: true,
  };
}

/** For databases: no escapes, no byte-order mark and no decimal comma. A row throws for text that CSV cannot hold. */
export function exactColumnsFormat(shape: RecordShape, delimiter: string): Format {
  const { fields } = shape;
  const names = ['id', ...fields.map(currentName), exactExpiry];
  return {
    header: csvLine(names, delimiter),
    row({ key, current }) {
      const version = newestVersion(current);
      const valueOf = readFields(shape, version);
      const cells = [key, ...fields.map((field) => toText(field, valueOf(field)))];
      const index = cells.findIndex((cell = '') => !fitsCsv(cell));
      if (index < 0) return csvLine([...cells, version.expiresAt ?? undefined], delimiter);
      throw new Error(
        `Cannot write field "${names[index]}" of ${excerpt(key)} as exact CSV: it has a NUL character or a lone surrogate. Omit --exact, or pass --format json.`,
      );
    },
    losesConflicts: true,
  };
}

/** Returns a function that gives the JSON of each field, with its default in place of a missing member. */
function readFields(shape: RecordShape, { value }: StoredVersion): (field: Field) => string {
  const members = memberTexts(oneLine(value?.text ?? '{}'));
  return (field) =>
    valueWithCurrentNames(
      shape,
      field.type,
      toCurrentForm(
        shape,
        members.get(memberName(field)) ?? field.defaultValue ?? 'null',
        field.type,
      ),
    );
}

function toText({ type }: Field, json: string): string | undefined {
  if (json === 'null') return undefined;
  const isJsonField = type.kind === 'scalar' && type.name === 'JSON';
  return json.startsWith('"') && !isJsonField ? (JSON.parse(json) as string) : json;
}

function toCell(field: Field, json: string, delimiter: string): string | undefined {
  const text = toText(field, json);
  if (text === undefined) return undefined;
  const isNumber = field.type.kind === 'scalar' && numberTypes.includes(field.type.name);
  if (!isNumber || !/^-?\d[\d.e+-]*$/i.test(text)) return toTextCell(text);
  return delimiter === ';' ? text.replace('.', ',') : text;
}
