import { memberTexts } from '../../base/json/source.ts';
import { objectText } from '../../base/json/tree.ts';
import type { RecordShape } from './model.ts';

/** Adds the defaults that every write must store, which a record from before their field existed lacks. */
export function withQueriedDefaults(
  { fields, queriedDefaults = [] }: RecordShape,
  json: string,
): string {
  if (queriedDefaults.length === 0 || !json.startsWith('{')) return json;
  const members = memberTexts(json);
  const missing = fields.flatMap(({ name, defaultValue }) =>
    defaultValue !== undefined && queriedDefaults.includes(name) && !members.has(name)
      ? [[name, defaultValue] as const]
      : [],
  );
  return missing.length === 0 ? json : objectText([...members, ...missing]);
}
