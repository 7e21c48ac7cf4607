/** Reads the limits on a field's value: `@check`, and the bounds of `@counter`. */
import { print } from 'graphql';
import { compareExact, exactScalarOf, exactScalars } from '../../data/models/exact-scalars.ts';
import { namedTypeOf } from '../../data/models/field-types.ts';
import type { Bounds, ExactScalarName, Field, FieldCheck } from '../../data/models/model.ts';
import { checkBounds } from '../../data/models/validation/field-errors.ts';
import { intRange } from '../../data/models/validation/misfit.ts';
import {
  compilePattern,
  countFoldedChars,
  patternLimits,
} from '../../data/models/validation/pattern.ts';
import { parseExactLiteral } from './exact-scalars.ts';
import type { Steps } from '../../base/runtime/time-slices.ts';
import type { Declarations, FieldDeclaration } from './declarations.ts';
import { findDirective, stringArgument, type Directive } from './directives.ts';
import { schemaLimits } from './limits.ts';
import { TooManyProblems, type Problems } from './problems.ts';

const numberArguments = ['min', 'max'];
const textArguments = ['minLength', 'maxLength', 'pattern'];
const listArguments = ['minItems', 'maxItems'];

/** The arguments of `@check` that apply to each scalar, and to the elements of its lists. */
const argumentsByType = new Map([
  ['Int', numberArguments],
  ['Float', numberArguments],
  ['String', textArguments],
  ['ID', textArguments],
]);

/** Returns a field's `@check`, if it has a valid one. */
export function readCheck(
  field: Field,
  { directives, node }: FieldDeclaration,
  problems: Problems,
): Pick<Field, 'check'> | undefined {
  const directive = findDirective(directives, 'check');
  if (!directive) return undefined;
  const named = namedTypeOf(field.type);
  const isList = field.type.kind === 'list';
  const allowed = [
    ...((exactScalarOf(named) ? numberArguments : argumentsByType.get(named.name)) ?? []),
    ...(isList ? listArguments : []),
  ];
  if (field.merge === 'counter') {
    const message = '@check cannot limit a counter, because concurrent increments add up.';
    problems.add(directive.node, message, 'Use @counter(min, max) instead.');
    return undefined;
  }
  if (allowed.length === 0) {
    const hint =
      named.kind === 'object'
        ? `Move it to the fields of ${named.name}.`
        : 'Remove it. It applies to String, ID, Int and Float, to Decimal, BigInt and Date, and to lists.';
    problems.add(directive.node, `@check cannot be used on the type ${print(node.type)}.`, hint);
    return undefined;
  }
  const before = problems.count;
  if ((directive.node.arguments ?? []).every(({ name }) => name.value === 'message'))
    problems.add(directive.node, '@check has nothing to check.', `Add ${alternatives(allowed)}.`);
  for (const [name, argument] of directive.args) {
    if (name === 'message' || allowed.includes(name)) continue;
    const message = `"${name}" does not apply to the type ${print(node.type)}.`;
    problems.add(argument.node, message, `Use ${alternatives(allowed)}.${noteOn(name, isList)}`);
  }
  if (problems.count > before) return undefined;
  const limits = readLimits(directive, field, problems);
  checkLengths(directive, ['minLength', 'maxLength'], problems);
  checkLengths(directive, ['minItems', 'maxItems'], problems);
  checkPattern(directive, problems);
  checkMessage(directive, problems);
  if (problems.count > before) return undefined;
  return {
    check: { ...limits, ...valuesOf(directive, [...textArguments, ...listArguments, 'message']) },
  };
}

function noteOn(argument: string, isList: boolean): string {
  if (isList) return ` "${argument}" tests each element, and not the list's length.`;
  return listArguments.includes(argument) ? ` "${argument}" counts the elements of a list.` : '';
}

function readLimits(directive: Directive, field: Field, problems: Problems): FieldCheck {
  const exact = exactScalarOf(field.type);
  if (exact) return { exact: readExactLimits(directive, exact, problems) };
  checkNumbers(directive, field, problems);
  return valuesOf(directive, numberArguments);
}

/** Returns the bounds of a counter, if it has valid ones. */
export function readBounds(
  field: Field,
  { directives }: FieldDeclaration,
  problems: Problems,
): Pick<Field, 'bounds'> | undefined {
  const directive = findDirective(directives, 'counter');
  if (!directive || field.merge !== 'counter' || directive.args.size === 0) return undefined;
  const before = problems.count;
  checkNumbers(directive, field, problems);
  if (problems.count > before) return undefined;
  const bounds: Bounds = valuesOf(directive, numberArguments);
  if (checkBounds(bounds, 0) === undefined) return { bounds };
  const excluding = directive.args.get((bounds.min ?? 0) > 0 ? 'min' : 'max')?.node;
  const hint = 'Include 0, and count from there. For a number that is only set, use @check.';
  problems.add(excluding ?? directive.node, 'A counter starts at 0, outside these bounds.', hint);
  return undefined;
}

function alternatives(names: readonly string[]): string {
  return `${names.slice(0, -1).join(', ')} or ${names.at(-1) ?? ''}`;
}

/** The order is that of `names`, so that reordering the arguments does not count as a change. */
function valuesOf({ args }: Directive, names: readonly string[]): FieldCheck {
  const given = names.filter((name) => args.has(name));
  return Object.fromEntries(given.map((name) => [name, args.get(name)?.value]));
}

function readExactLimits(
  { args }: Directive,
  scalar: ExactScalarName,
  problems: Problems,
): Bounds<string> {
  const [min, max] = numberArguments.map((name) => {
    const node = args.get(name)?.node;
    const limit = node && parseExactLiteral(scalar, node);
    if (!node || limit) return limit;
    const message = `Invalid value for "${name}": expected ${scalar}, as the field is; got ${print(node)}.`;
    problems.add(node, message, `Write ${exactScalars[scalar].expected}.`);
    return undefined;
  });
  if (min && max && compareExact(scalar, min, max) > 0) reportOrder(args, 'min', 'max', problems);
  return { ...(min && { min }), ...(max && { max }) };
}

function checkNumbers(directive: Directive, { type }: Field, problems: Problems): void {
  const isInt = namedTypeOf(type).name === 'Int';
  for (const name of numberArguments) {
    const { value, node } = directive.args.get(name) ?? {};
    if (!node) continue;
    if (typeof value !== 'number') {
      const message = `Invalid value for "${name}": expected Float; got ${print(node)}.`;
      problems.add(node, message, 'Write a number without quotes.');
      continue;
    }
    if (isInt ? (value | 0) === value : Number.isFinite(value)) continue;
    const message = `Invalid value for "${name}": expected ${isInt ? 'Int' : 'Float'}, as the field is; got ${print(node)}.`;
    const hint = isInt
      ? `Write an integer from ${intRange.min} to ${intRange.max}, or make the field a Float.`
      : 'Write a finite number, or remove it.';
    problems.add(node, message, hint);
  }
  checkOrder(directive, 'min', 'max', problems);
}

function checkLengths(directive: Directive, names: [string, string], problems: Problems): void {
  for (const name of names) {
    const { value, node } = directive.args.get(name) ?? {};
    if (node && Number(value) < 0)
      problems.add(node, `"${name}" cannot be negative; got ${print(node)}.`, 'Write 0 or more.');
  }
  checkOrder(directive, ...names, problems);
}

function checkOrder({ args }: Directive, low: string, high: string, problems: Problems): void {
  if (Number(args.get(low)?.value) > Number(args.get(high)?.value))
    reportOrder(args, low, high, problems);
}

function reportOrder(args: Directive['args'], low: string, high: string, problems: Problems): void {
  const [min, max] = [args.get(low), args.get(high)];
  if (!min || !max) return;
  const message = `No value can pass: ${low} ${print(min.node)} is above ${high} ${print(max.node)}.`;
  problems.add(min.node, message, 'Swap them, or remove one.');
}

function checkPattern(directive: Directive, problems: Problems): void {
  const argument = stringArgument(directive, 'pattern');
  if (!argument) return;
  const { value, node } = argument;
  if (value === '') {
    problems.add(node, 'The pattern is empty.', 'Write one, such as "^[a-z]+$", or remove it.');
  } else if (value.length > patternLimits.length) {
    const message = `The pattern is too long: ${value.length} characters (limit ${patternLimits.length}).`;
    problems.add(node, message, 'Shorten it, or use an enum for a list of values.');
  } else if (/^\/\^|[^\\]\$\/[a-z]*$/.test(value)) {
    const hint = 'Remove the slashes around it. To ignore case, start it with (?i).';
    problems.add(node, 'The pattern is written as a JavaScript literal.', hint);
  } else if (countFoldedChars(value) > patternLimits.foldedChars) {
    const message = `The pattern ignores case in too many wide ranges (limit ${patternLimits.foldedChars} characters in all).`;
    problems.add(node, message, String.raw`Remove (?i), or use a class such as \\pL.`);
  } else {
    const result = compilePattern(value);
    if ('syntaxError' in result) {
      const hint = String.raw`Use RE2 syntax, which has no lookaround or backreferences. Write a code point as \\x{e9}.`;
      problems.add(node, `Invalid pattern: ${result.syntaxError}.`, hint);
    } else if ('excessiveSize' in result) {
      const message = `The pattern is too complex: ${result.excessiveSize} instructions (limit ${patternLimits.size}).`;
      problems.add(node, message, 'Replace counts such as {1,900} with + and maxLength.');
      // Finding this out is slow, so one file must not cause it repeatedly.
      throw new TooManyProblems();
    }
  }
}

function checkMessage(directive: Directive, problems: Problems): void {
  const { value = '', node } = stringArgument(directive, 'message') ?? {};
  if (!node) return;
  if (value.trim() === '')
    problems.add(node, 'The message is empty.', 'Write one, or remove it to use the default.');
  else if (value.length > schemaLimits.messageLength) {
    const message = `The message is too long: ${value.length} characters (limit ${schemaLimits.messageLength}).`;
    problems.add(node, message, 'Shorten it.');
  }
}

/** Fills the cache of patterns ahead of `checkPattern`, which cannot pause. */
export function* compilePatterns({ objects }: Declarations): Steps<void> {
  for (const { fields } of objects.values())
    for (const { directives } of fields.values()) {
      const { value = '' } = stringArgument(findDirective(directives, 'check'), 'pattern') ?? {};
      if (value === '' || value.length > patternLimits.length) continue;
      if (countFoldedChars(value) > patternLimits.foldedChars) continue;
      if ('excessiveSize' in compilePattern(value)) return;
      yield;
    }
}

/** Warns of patterns without an anchor, whose authors usually expect them to describe the whole value. */
export function warnOfPatterns({ objects }: Declarations, warnings: Problems): void {
  for (const { directives } of [...objects.values()].flatMap(({ stored }) => [
    ...stored.values(),
  ])) {
    const pattern = stringArgument(findDirective(directives, 'check'), 'pattern');
    if (!pattern || /(?<!\[)\^|\$|\\[Az]|^\.\*/.test(pattern.value)) continue;
    if (warnings.count === schemaLimits.problems) return;
    const hint =
      'Put it between ^ and $ to match the whole value, or start it with .* to keep this.';
    warnings.add(pattern.node, 'The pattern accepts any value that contains a match.', hint);
  }
}
