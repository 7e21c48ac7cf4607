import { systemRandom } from '../runtime/random.ts';

/**
 * A JSON value as verbatim text. It passes through GraphQL unparsed, and `stringifyResult` splices it into the output.
 *
 * A `JSON.parse` round trip would change numbers and drop duplicate keys, and `JSON.rawJSON` accepts only scalars.
 */
export class RawJson {
  readonly text: string;

  /** An own property, so that it survives plugins that copy results with the spread syntax. */
  readonly toJSON = toJson;

  constructor(text: string) {
    this.text = text;
  }
}

/**
 * Returns a placeholder when `stringifyResult` calls it through `JSON.stringify`. Other callers of `JSON.stringify`,
 * such as plugins, get the value with exact numbers. graphql-js calls it without an argument to format error messages,
 * and gets a truncated preview.
 */
function toJson(this: { readonly text: string }, member?: string): unknown {
  if (member === undefined) return truncate(this.text);
  if (pendingTexts === undefined) return JSON.parse(this.text, keepNumber);
  pendingTexts.push(this.text);
  return placeholder;
}

function keepNumber(_member: string, value: unknown, context?: { source?: string }): unknown {
  const { rawJSON } = JSON as unknown as { rawJSON: (text: string | undefined) => unknown };
  return typeof value === 'number' ? rawJSON(context?.source) : value;
}

const maxPreviewLength = 64;

function truncate(text: string): string {
  return text.length > maxPreviewLength ? `${text.slice(0, maxPreviewLength)}…` : text;
}

// 128 random bits that never leave the process, so client data cannot collide with the placeholder.
const placeholder = systemRandom.hex(16);
const quotedPlaceholder = JSON.stringify(placeholder);
let pendingTexts: string[] | undefined;

/** Serializes a result as JSON, emitting each `RawJson` verbatim. */
export function stringifyResult(result: unknown): string {
  const collected: string[] = [];
  pendingTexts = collected;
  let printed: string;
  try {
    printed = JSON.stringify(result);
  } finally {
    pendingTexts = undefined;
  }
  if (collected.length === 0) return printed;
  // `JSON.stringify` calls `toJSON` in output order, so the nth placeholder matches the nth text.
  const parts = printed.split(quotedPlaceholder);
  if (parts.length !== collected.length + 1)
    throw new Error('a RawJson placeholder is missing from the serialized result');
  return parts.map((part, index) => part + (collected[index] ?? '')).join('');
}

/** Returns the JSON text of a serialized scalar. */
export function stringifyLeaf(value: unknown): string {
  if (value instanceof RawJson) return value.text;
  return typeof value === 'object' ? stringifyResult(value) : JSON.stringify(value);
}
