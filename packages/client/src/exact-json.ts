/** Converts between JSON text and values without rounding numbers. */

/** A number that a double would round, as `JSON.rawJSON` returns it. `JSON.stringify` prints its digits. */
export interface ExactNumber {
  readonly rawJSON: string;
}

// TypeScript does not declare these yet, and older browsers lack them.
const json = JSON as typeof JSON & {
  rawJSON?: (text: string) => ExactNumber;
  isRawJSON?: (value: unknown) => boolean;
};

/** A double holds any number with at most 15 digits and no exponent. */
const mayRound = /\d[\d.]{15}|\d[eE]/;

export function supportsExactNumbers(): boolean {
  return json.rawJSON !== undefined;
}

export function isExactNumber(value: unknown): value is ExactNumber {
  return json.isRawJSON?.(value) === true;
}

/** Returns a number that is printed as `text`, if the runtime allows. */
export function spelledNumber(text: string): ExactNumber | number {
  return json.rawJSON?.(text) ?? Number(text);
}

/** Parses JSON text. If the runtime allows, a number that a double would change becomes an `ExactNumber`. */
export function parseExact(text: string): unknown {
  if (!mayRound.test(text)) return JSON.parse(text);
  return JSON.parse(text, (_name, value: unknown, context?: { source?: string }) => {
    const source = context?.source;
    if (typeof value !== 'number' || source === undefined) return value;
    return digitsOf(source) === digitsOf(String(value)) ? value : (json.rawJSON?.(source) ?? value);
  });
}

/** Returns the significant digits of a number. A number and its nearest double are equal if these are. */
function digitsOf(number: string): string {
  return number.replace(/[eE].*|\D/g, '').replace(/^0+|0+$/g, '');
}

/**
 * Serializes a value like `JSON.stringify`, but keeps the digits of a `bigint`. Throws TypeError for data that
 * `JSON.stringify` would replace with null or an empty object.
 */
export function stringifyExact(value: unknown): string {
  const text = JSON.stringify(value, toStorable) as string | undefined;
  if (text === undefined) throw new TypeError(`JSON cannot represent ${typeof value}.`);
  return text;
}

function toStorable(name: string, value: unknown): unknown {
  if (typeof value === 'bigint' && json.rawJSON) return json.rawJSON(String(value));
  const kind = Object.prototype.toString.call(value).slice('[object '.length, -1);
  const isLost =
    typeof value === 'number' ? !Number.isFinite(value) : /^(Map|Set|Promise)$/.test(kind);
  if (!isLost) return value;
  const found = typeof value === 'number' ? String(value) : `a ${kind}`;
  const place = name === '' ? '' : ` in the member "${name}"`;
  throw new TypeError(`JSON cannot represent ${found}${place}.`);
}
