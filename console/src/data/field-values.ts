import { elementTexts, memberTexts } from '../../../src/base/json/source.ts';
import { namesIn } from '../../../src/base/json/pointer.ts';

const maxChars = 120;

/**
 * Returns the JSON text of a field in a value, with exact numbers and truncated for display. A field with `*` gives a
 * list. Returns undefined if the field is missing.
 */
export function fieldValue(json: string, path: string): string | undefined {
  const found = textAt(json.trim(), namesIn(path));
  if (found === undefined || found.length <= maxChars) return found;
  return `${found.slice(0, maxChars).toWellFormed()}…`;
}

function textAt(json: string, [name, ...rest]: readonly string[]): string | undefined {
  const isList = json.startsWith('[');
  if (name === undefined || (name === '*' && !isList)) return json;
  if (name === '*')
    return `[${elementTexts(json)
      .map((each) => textAt(each, rest) ?? 'null')
      .join(', ')}]`;
  const child = isList
    ? elementTexts(json).find((_, position) => String(position) === name)
    : memberTexts(json).get(name);
  return child && textAt(child, rest);
}
