import type { Row } from '../data/paged-list.ts';
import { versionsOf } from '../data/versions.ts';
import { UserText } from '../ui/user-text.tsx';
import {
  appliesTo,
  cellOf,
  inCurrentForm,
  shortTime,
  unquoteDecimal,
  type Column,
} from './columns.ts';
import { plainText } from '../data/drafts.ts';

/** A cell shows less than this, and a value can be a megabyte long. */
const maxChars = 200;
/** A narrow column can cut off a longer text. */
const maxUncutChars = 16;

/** Shows JSON text on one line. A string has quotes only if it could otherwise be taken for another value. */
export function JsonValue({ json }: { readonly json: string | undefined }) {
  if (json === undefined) return <span class="json-missing">missing</span>;
  const isString = json.startsWith('"');
  const text = isString ? plainText(json) : json.replace(/\s*\n\s*/g, ' ');
  const shown = text.length > maxChars ? `${text.slice(0, maxChars).toWellFormed()}…` : text;
  const type = isString ? 'string' : json === 'null' ? 'null' : 'literal';
  return (
    <span class={`json-${type}`} title={shown.length > maxUncutChars ? shown : undefined}>
      <UserText>{shown}</UserText>
    </span>
  );
}

/** Shows a field of a row, with each distinct value if the row is in conflict. */
export function CellValue({ row, column }: { readonly row: Row; readonly column: Column }) {
  const versions = versionsOf(row.current).filter((json) => appliesTo(column, json));
  const values = [...new Set(versions.map((json) => cellOf(column, json)))];
  const fallback = inCurrentForm(column, column.field?.defaultValue);
  return (
    <>
      {values.map((json, position) => (
        <span key={position} class={values.length > 1 ? 'version' : undefined}>
          {position > 0 && <span class="json-missing"> or </span>}
          {shortTime(column, json ?? fallback) ?? (
            <JsonValue json={unquoteDecimal(column, json ?? fallback)} />
          )}
          {json === undefined && fallback !== undefined && (
            <span class="json-missing"> (default)</span>
          )}
        </span>
      ))}
    </>
  );
}
