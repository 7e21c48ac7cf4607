import { skipValue } from '../../json/source.ts';
import { RawJson } from '../../json/raw.ts';

const valueMember = '"value":';

/**
 * Parses a response, keeping each `value` member as raw JSON text. `JSON.parse` alone would round numbers and drop
 * duplicate members.
 *
 * Values are extracted before the rest is parsed. A plain search for `"value":` is safe, because quotes inside strings
 * are escaped.
 */
export function parseWithRawValues(response: string): unknown {
  const values: RawJson[] = [];
  const rest: string[] = [];
  let offset = 0;
  for (;;) {
    const index = response.indexOf(valueMember, offset);
    if (index < 0) break;
    const start = index + valueMember.length;
    const end = skipValue(response, start);
    rest.push(response.slice(offset, start), String(values.length));
    values.push(new RawJson(response.slice(start, end)));
    offset = end;
  }
  rest.push(response.slice(offset));
  return JSON.parse(rest.join(''), (name, value: unknown) => {
    if (name !== 'value') return value;
    const exact = values[value as number];
    return exact?.text === 'null' ? null : exact;
  });
}
