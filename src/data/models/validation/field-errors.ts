import {
  joinPhrases,
  marked,
  phrase,
  StoreError,
  textOf,
  type Phrase,
} from '../../../base/errors.ts';
import type { Bounds, RecordShape } from '../model.ts';

/** A value that fails a `@check` or a counter's bound. A form can show `message` beside the field at `path`. */
export interface FieldError {
  readonly path: string;
  readonly message: string;
}

/** Returns the message for a number outside its bounds, or undefined if it is within them. */
export function checkBounds({ min, max }: Bounds, value: number): string | undefined {
  if (min !== undefined && value < min) return `Must be at least ${min}.`;
  return max !== undefined && value > max ? `Must be at most ${max}.` : undefined;
}

const maxDescribed = 10;

/** The message describes the first fields, and `details.fields` has all. */
export function invalidFieldsError(
  { name }: RecordShape,
  fields: readonly FieldError[],
  key?: string,
): StoreError {
  const details = { field: fields[0]?.path, fields, keyspace: name, ...(key && { key }) };
  return new StoreError('BAD_USER_INPUT', describeFields(name, fields, maxDescribed), details);
}

/** Returns an error's message with every failing field, for a reader who does not get `details`. */
export function fullMessageOf({ message, details }: StoreError): string {
  const { fields = [] } = details as { readonly fields?: readonly FieldError[] };
  // Only `invalidFieldsError` lists this many.
  if (fields.length <= maxDescribed) return message;
  return textOf(describeFields(String(details['keyspace']), fields, Infinity));
}

function describeFields(model: string, fields: readonly FieldError[], limit: number): Phrase {
  const problems = fields
    .slice(0, limit)
    .map(({ path, message }) => phrase`Field "${marked('field', path)}": ${punctuate(message)}`);
  if (fields.length > limit) problems.push(`And ${fields.length - limit} more.`);
  return phrase`The write does not fit model ${model}. ${joinPhrases(problems, ' ')}`;
}

/** The text may come from a `@check`, whose author can end it in any way. */
function punctuate(text: string): string {
  return text.replace(/[^.!?]$/, '$&.');
}
