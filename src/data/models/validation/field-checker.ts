import { memoize } from '../../../base/runtime/memoize.ts';
import { compareExact, exactScalarOf, isStoredForm } from '../exact-scalars.ts';
import type { Bounds, Field, FieldCheck, FieldType, RecordShape } from '../model.ts';
import { checkBounds, type FieldError } from './field-errors.ts';
import { isMembers, memberOf, memberPath } from './misfit.ts';
import { compilePattern, patternLimits } from './pattern.ts';
import { checkWords } from './word-limits.ts';
import { convert } from '../../../base/json/conversions.ts';
import { readingOf } from '../stored-forms.ts';

/** Beyond this many errors, only the first of each further field is listed. A list can have any number. */
const maxErrors = 100;

export const hasChecks = memoize(({ fields, objects }: RecordShape): boolean =>
  [fields, ...Object.values(objects)]
    .flat()
    .some((one) => one.check ?? one.bounds ?? one.isSearchable),
);

/** Returns the values of a whole record that fail a `@check`, a counter's bound or a limit on words. */
export function findFieldErrors(shape: RecordShape, record: unknown): readonly FieldError[] {
  if (!hasChecks(shape)) return [];
  const checker = new FieldChecker(shape.objects);
  checker.checkMembers(shape.fields, '', record);
  return checker.errors;
}

/** Collects the failed checks of one write. It skips a value of the wrong type, which is a misfit. */
export class FieldChecker {
  readonly errors: FieldError[] = [];
  readonly #objects: RecordShape['objects'];
  readonly #failed = new Set<Field>();
  #stepsLeft: number = patternLimits.steps;

  constructor(objects: RecordShape['objects']) {
    this.#objects = objects;
  }

  checkMembers(fields: readonly Field[], path: string, value: unknown): void {
    if (!isMembers(value)) return;
    for (const field of fields) {
      const { name, type, merge } = field;
      // A set's implied default is the only one that can fail its check.
      const member = memberOf(value, name) ?? (merge === 'set' ? [] : undefined);
      this.checkValue(field, { type, path: memberPath(path, name) }, member);
    }
  }

  /** Checks the value of a field, or one element of it. */
  checkValue(field: Field, slot: { type: FieldType; path: string }, value: unknown): void {
    const { type, path } = slot;
    if (type.kind === 'object') this.checkMembers(this.#objects[type.name] ?? [], path, value);
    else if (type.kind !== 'list') this.#checkLeaf(field, path, convert(readingOf(type), value));
    else if (Array.isArray(value)) {
      if (type === field.type && this.#isListed(field))
        this.#report(field, path, checkItems(field, countItems(field, value)));
      for (const [index, item] of value.entries())
        this.checkValue(field, { type: type.item, path: `${path}[${index}]` }, item);
    }
  }

  #checkLeaf(field: Field, path: string, value: unknown): void {
    const check: FieldCheck | undefined = field.check ?? field.bounds;
    if (!this.#isListed(field)) return;
    const problem = check && this.#findProblem(field, check, value);
    const isSearched = field.isSearchable && typeof value === 'string';
    this.#report(field, path, problem ?? (isSearched ? checkWords(value) : undefined));
  }

  #isListed(field: Field): boolean {
    return this.errors.length < maxErrors || !this.#failed.has(field);
  }

  #report(field: Field, path: string, message: string | undefined): void {
    if (message === undefined) return;
    this.#failed.add(field);
    // The elements that an update adds to one list have the same path.
    const last = this.errors.at(-1);
    if (last?.path !== path || last.message !== message) this.errors.push({ path, message });
  }

  /** No message quotes the value, which can be a secret. */
  #findProblem(field: Field, check: FieldCheck, value: unknown): string | undefined {
    const { pattern: source, message } = check;
    if (typeof value !== 'number' && typeof value !== 'string') return undefined;
    const problem =
      typeof value === 'number'
        ? checkBounds(check, value)
        : check.exact
          ? checkExactBounds(field, check.exact, value)
          : checkLength(check, value);
    if (problem !== undefined) return message ?? problem;
    if (source === undefined || typeof value !== 'string') return undefined;
    const result = compilePattern(source);
    if (!('pattern' in result)) throw new Error(`a stored pattern does not compile: ${source}`);
    const { size, test } = result.pattern;
    const maxLength = Math.floor(this.#stepsLeft / size) - 1;
    if (value.length > maxLength)
      return `Is too long to match against its pattern (limit ${Math.max(0, maxLength)} characters in this write).`;
    this.#stepsLeft -= (value.length + 1) * size;
    return test(value) ? undefined : (message ?? `Must match the pattern ${source}.`);
  }
}

/** A set can be given repeated elements, or hold them from when it was a list. */
export function countItems({ merge }: Field, list: readonly unknown[]): number {
  return merge === 'set' ? new Set(list).size : list.length;
}

/** Returns the message for a list whose length fails the field's `@check`. */
export function checkItems({ check = {} }: Field, count: number): string | undefined {
  const { minItems = 0, maxItems = Infinity, message } = check;
  if (count > maxItems) return message ?? `Must have at most ${items(maxItems)}.`;
  return count < minItems ? (message ?? `Must have at least ${items(minItems)}.`) : undefined;
}

export function items(count: number): string {
  return count === 1 ? '1 item' : `${count} items`;
}

function checkExactBounds(
  { type }: Field,
  { min, max }: Bounds<string>,
  value: string,
): string | undefined {
  const scalar = exactScalarOf(type);
  if (!scalar || !isStoredForm(scalar, value)) return undefined;
  if (min && compareExact(scalar, value, min) < 0) return `Must be at least ${min}.`;
  return max && compareExact(scalar, value, max) > 0 ? `Must be at most ${max}.` : undefined;
}

function checkLength({ minLength, maxLength }: FieldCheck, text: string): string | undefined {
  if (minLength === undefined && maxLength === undefined) return undefined;
  const length = countCodePoints(text);
  if (minLength !== undefined && length < minLength)
    return minLength === 1 ? 'Must not be empty.' : `Must have at least ${characters(minLength)}.`;
  if (maxLength === undefined || length <= maxLength) return undefined;
  return `Must have at most ${characters(maxLength)}.`;
}

export function characters(count: number): string {
  return count === 1 ? '1 character' : `${count} characters`;
}

function countCodePoints(text: string): number {
  let count = 0;
  for (let at = 0; at < text.length; count++) at += (text.codePointAt(at) ?? 0) > 0xffff ? 2 : 1;
  return count;
}
