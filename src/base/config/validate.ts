import type { z } from 'zod';
import { coerceValue, formatPath } from './coerce.ts';
import { suggestSetting } from './suggest.ts';
import type { AlternativeValues } from './yaml.ts';

export interface Problem {
  readonly path: readonly PropertyKey[];
  readonly message: string;
}

/**
 * Validates parsed YAML or JSON. A value of the wrong type is replaced by its entry in `alternatives` if that has the
 * right type.
 */
export function validate<Schema extends z.ZodType>(
  schema: Schema,
  input: unknown,
  alternatives?: AlternativeValues,
): { readonly data: z.output<Schema> } | { readonly problems: readonly Problem[] } {
  const result = schema.safeParse(input, { error: describeIssue });
  if (result.success) return { data: result.data };
  const { issues } = result.error;
  const coerced = issues.reduce((value, issue) => coerceValue(value, issue, alternatives), input);
  if (coerced !== input) return validate(schema, coerced, alternatives);
  return { problems: issues.flatMap((issue) => toProblems(issue, schema)) };
}

/** Formats a problem as `source: path: message`. */
export function formatProblem(source: string, { path, message }: Problem): string {
  return [source, formatPath(path), message].filter((part) => part !== '').join(': ');
}

/** Describes a validation issue without quoting strings, which may be secrets. */
function describeIssue(issue: z.core.$ZodRawIssue): string | undefined {
  switch (issue.code) {
    case 'invalid_type':
      if (issue.input === undefined) return 'is required';
      if (issue.expected === 'int' || Number.isNaN(issue.input)) return 'must be a whole number';
      return `must be ${typeNames[issue.expected] ?? issue.expected}; got ${describeType(issue.input)}`;
    case 'too_small':
      return describeBound(issue, issue.inclusive ? 'at least' : 'more than', issue.minimum);
    case 'too_big':
      return describeBound(issue, 'at most', issue.maximum);
    case 'invalid_value':
      return `must be one of ${issue.values.map(String).join(', ')}`;
    default:
      return undefined;
  }
}

function describeBound(
  { origin, input }: { readonly origin: string; readonly input?: unknown },
  relation: string,
  bound: number | bigint,
): string {
  const unit = { array: 'item', string: 'character' }[origin];
  if (unit === undefined) return `must be ${relation} ${bound}; got ${String(input)}`;
  return `must have ${relation} ${bound} ${unit}${bound === 1 ? '' : 's'}`;
}

function toProblems(issue: z.core.$ZodIssue, schema: z.ZodType): readonly Problem[] {
  if (issue.code !== 'unrecognized_keys') return [{ path: issue.path, message: issue.message }];
  return issue.keys.map((key) => {
    const path = [...issue.path, key];
    const suggestion = suggestSetting(schema, path);
    const hint = suggestion === undefined ? '' : `; did you mean ${suggestion}?`;
    return { path, message: `unknown setting${hint}` };
  });
}

const typeNames: Readonly<Record<string, string>> = {
  array: 'a list',
  object: 'a map',
  string: 'a string',
  number: 'a number',
  boolean: 'true or false',
};

function describeType(value: unknown): string {
  if (value === null) return 'an empty value';
  return typeNames[Array.isArray(value) ? 'array' : typeof value] ?? typeof value;
}
