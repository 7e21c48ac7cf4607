import { elementSpans, memberSpans, rootSource, type Span } from '../../../src/json/source.ts';
import { namesIn } from '../../../src/json/pointer.ts';

const maxChars = 120;

/**
 * Returns the JSON text of a field in a value, with exact numbers and truncated for display. A field with `*` gives a
 * list. Returns undefined if the field is missing.
 */
export function fieldValue(json: string, path: string): string | undefined {
  const { text, span } = rootSource(json);
  const found = textAt(text, span, namesIn(path));
  if (found === undefined || found.length <= maxChars) return found;
  return `${found.slice(0, maxChars).toWellFormed()}…`;
}

function textAt(text: string, span: Span, [name, ...rest]: readonly string[]): string | undefined {
  if (name === undefined) return text.slice(span.start, span.end);
  const isList = text[span.start] === '[';
  if (name === '*') {
    if (!isList) return textAt(text, span, []);
    const elements = elementSpans(text, span).map((each) => textAt(text, each, rest) ?? 'null');
    return `[${elements.join(', ')}]`;
  }
  const child = isList
    ? elementSpans(text, span).find((_, position) => String(position) === name)
    : memberSpans(text, span).get(name);
  return child && textAt(text, child, rest);
}
