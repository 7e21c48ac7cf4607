import { badInput } from '../../../../base/errors.ts';
import type { Conditions } from '../../../../replication/indexing/selection.ts';
import { stringifyLeaf } from '../../../../base/json/raw.ts';
import { checkSupplied, type FieldCall } from '../../supplied-variables.ts';

export type Arguments = Readonly<Record<string, unknown>>;

export interface IndexArgument {
  readonly name: string;
  readonly aliases?: readonly string[];
  readonly isRange: boolean;
}

/**
 * Converts a field's arguments to the conditions of an index query. An explicit null selects the records that have no
 * value. The DateTime scalar has already normalized its arguments to the stored form.
 */
export function toConditions(fields: readonly IndexArgument[], args: Arguments): Conditions {
  const equal: string[] = [];
  let omitted: string | undefined;
  for (const field of fields) {
    const { name, isRange } = field;
    const value = argumentOf(field, args);
    if (value === undefined || (isRange && value === null)) {
      omitted ??= name;
      continue;
    }
    if (omitted !== undefined)
      throw badInput(
        `Argument "${name}" also needs "${omitted}", which comes before it in the index. Pass both, or declare an index without "${omitted}".`,
        name,
      );
    if (isRange) return withRange(equal, name, value as Arguments);
    equal.push(stringifyLeaf(value));
  }
  return { equal };
}

/** Throws BAD_USER_INPUT if an argument of the index uses a variable that was not supplied. */
export function checkIndexVariables(
  fields: readonly Omit<IndexArgument, 'isRange'>[],
  call: FieldCall,
): void {
  const names = fields.flatMap(({ name, aliases = [] }) => [name, ...aliases]);
  checkSupplied(call, names, 'remove it from the document. For an optional condition, use "where"');
}

/** Returns the value that a field has under any of its names. Throws BAD_USER_INPUT if it has two. */
export function argumentOf({ name, aliases = [] }: IndexArgument, args: Arguments): unknown {
  const [given, other] = [name, ...aliases].filter(
    (one) => Object.hasOwn(args, one) && args[one] !== undefined,
  );
  if (other === undefined) return given === undefined ? undefined : args[given];
  throw badInput(
    `Argument "${other}" is an earlier name of "${name}". Give only one of them.`,
    other,
  );
}

function withRange(equal: readonly string[], name: string, range: Arguments): Conditions {
  const [from, to] = [boundOf(range['from']), boundOf(range['to'])];
  const prefix = (range['prefix'] ?? undefined) as string | undefined;
  const { eq } = range;
  if ([eq, prefix, from ?? to].filter((condition) => condition !== undefined).length > 1)
    throw badInput(`Argument "${name}" takes only one of "eq", "prefix" and "from"/"to".`, name);
  if (eq !== undefined) return { equal: [...equal, stringifyLeaf(eq)] };
  // Null sorts first and false second. A record without a value is not "before" anything.
  return { equal, prefix, to, from: from ?? (to === undefined ? undefined : 'false') };
}

function boundOf(value: unknown): string | undefined {
  return value === undefined || value === null ? undefined : stringifyLeaf(value);
}
