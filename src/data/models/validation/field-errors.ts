import { StoreError } from '../../../base/errors.ts';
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
  const problems = fields.slice(0, maxDescribed).map(describe);
  if (fields.length > maxDescribed) problems.push(`And ${fields.length - maxDescribed} more.`);
  const details = { field: fields[0]?.path, fields, keyspace: name, ...(key && { key }) };
  return new StoreError(
    'BAD_USER_INPUT',
    `The write does not fit model ${name}. ${problems.join(' ')}`,
    details,
  );
}

/** Returns an error's message with every failing field, for a reader who does not get `details`. */
export function fullMessageOf({ message, details }: StoreError): string {
  const rest = (details['fields'] as readonly FieldError[] | undefined)?.slice(maxDescribed) ?? [];
  if (rest.length === 0) return message;
  return message.replace(/And \d+ more\.$/, () => rest.map(describe).join(' '));
}

function describe({ path, message }: FieldError): string {
  return `Field "${path}": ${message.replace(/[^.!?]$/, '$&.')}`;
}
