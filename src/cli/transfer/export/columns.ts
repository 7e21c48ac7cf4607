/** The formats of `quorate export --columns`, in which a row shows a record as the typed API reads it. */
import { memberTexts } from '../../../json/source.ts';
import { objectText } from '../../../json/tree.ts';
import type { Field, RecordShape } from '../../../models/model.ts';
import { exportedExpiry } from '../columns.ts';
import { toTextCell } from '../csv/cells.ts';
import { oneLine } from '../json/one-line.ts';
import type { StoredVersion } from '../stored-keys.ts';
import { csvHeader, csvLine, newestVersion, type Format } from './formats.ts';
import { memberName } from '../../../models/aliases.ts';
import { currentName, valueWithCurrentNames } from '../../../models/current-names.ts';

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
  return {
    header: csvHeader(['id', ...fields.map(currentName), exportedExpiry], delimiter),
    row({ key, current }) {
      const version = newestVersion(current);
      const valueOf = readFields(shape, version);
      const cells = fields.map((field) => toCell(field, valueOf(field), delimiter));
      return csvLine([toTextCell(key), ...cells, version.expiresAt ?? undefined], delimiter);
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
      members.get(memberName(field)) ?? field.defaultValue ?? 'null',
    );
}

function toCell({ type }: Field, json: string, delimiter: string): string | undefined {
  if (json === 'null') return undefined;
  const scalar = type.kind === 'scalar' ? type.name : '';
  const text = json.startsWith('"') && scalar !== 'JSON' ? (JSON.parse(json) as string) : json;
  if (!numberTypes.includes(scalar) || !/^-?\d[\d.e+-]*$/i.test(text)) return toTextCell(text);
  return delimiter === ';' ? text.replace('.', ',') : text;
}
