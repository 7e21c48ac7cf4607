import type { ASTNode } from '@marcbachmann/cel-js';
import { calleeOf, childrenOf, isLookup, loopOf, stringOf, type Loop } from '../syntax.ts';
import { constants, literalOf } from './constants.ts';
import { plainFormOf } from './decimal.ts';
import { overloads } from './functions.ts';
import { numberKinds, relations } from './operators.ts';
import { accepts, describeCall, type Overload } from './overload.ts';
import { parseDate, parseTimestamp } from './time.ts';
import { dyn, isDate, isDateTime, type Type } from './static-type.ts';
import { kindOf } from './values.ts';

/** A part of a condition that is always an error, or a test that no value can pass. */
export interface TypeProblem {
  /** In UTF-16 code units. */
  readonly offset: number;
  readonly message: string;
  readonly hint: string;
  /** Set if the condition reads a Date, Decimal or BigInt. No earlier release accepted it, so a push can refuse it. */
  readonly isFatal?: true;
}

export interface Declarations {
  readonly variables: ReadonlyMap<string, Type>;
  /** The types of the records that `get` returns, by model. Undefined for the rules of a plain keyspace. */
  readonly models?: ReadonlyMap<string, Type>;
  /** Returns a hint for a name that is not among the candidates. */
  readonly suggest: (name: string, candidates: Iterable<string>) => string;
}

/** Returns the problems of a condition, innermost first. It reports nothing about values of unknown type. */
export function checkTypes(root: ASTNode, declarations: Declarations): readonly TypeProblem[] {
  const checker = new Checker(declarations);
  checker.expectBool(root, 'The condition');
  const { problems, readsExact } = checker;
  return readsExact ? problems.map((problem) => ({ ...problem, isFatal: true })) : problems;
}

const bool: Type = { kind: 'bool' };
/** Sign-in accepts only a string as the subject. The other claims can be anything. */
const subject: Type = { kind: 'string', presence: 'required' };
export const claims: Type = { kind: 'map' };

const testRole = 'The test before "?"';

const nameOf = ({ name, kind }: Type): string => name ?? kind;
const isNumber = ({ kind }: Type): boolean => numberKinds.some((number) => number === kind);

const isExact = (type: Type): boolean =>
  type.item ? isExact(type.item) : type.kind === 'decimal' || isDate(type);

/** An expression with its type. */
type Typed = readonly [node: ASTNode, type: Type];

class Checker {
  readonly problems: TypeProblem[] = [];
  readsExact = false;
  readonly #declarations: Declarations;
  #loop: { readonly variable: string; readonly type: Type } | undefined;

  constructor(declarations: Declarations) {
    this.#declarations = declarations;
  }

  expectBool(node: ASTNode, role: string): void {
    if (node.op === '?:') {
      for (const part of node.args) this.expectBool(part, part === node.args[0] ? testRole : role);
      return;
    }
    const type = this.#visit(node);
    if (type.kind === 'bool' || type.kind === 'dyn') return;
    const message = `${role} must be true or false, but its type is ${nameOf(type)}.`;
    this.#report(node.start, message, 'Compare it with a value, or test a field with has().');
  }

  /** Returns `dyn`, so that one mistake causes one problem. */
  #report(offset: number, message: string, hint: string): Type {
    this.problems.push({ offset, message, hint });
    return dyn;
  }

  #visit(node: ASTNode): Type {
    const literal = literalOf(node);
    if (literal !== undefined) return { kind: kindOf(literal) };
    const loop = loopOf(node);
    if (loop) return this.#visitLoop(loop);
    switch (node.op) {
      case 'id':
        return this.#variable(node.args, node.start);
      case '.':
        return this.#member(
          this.#visit(node.args[0]),
          node.args[1],
          node.end - node.args[1].length,
        );
      case '[]':
        return this.#element(this.#visit(node.args[0]), node.args[1]);
      case '&&':
      case '||':
        for (const side of node.args) this.expectBool(side, `An operand of ${node.op}`);
        return bool;
      case '?:':
        this.expectBool(node.args[0], testRole);
        return commonType([this.#visit(node.args[1]), this.#visit(node.args[2])]);
      case 'list':
        return { kind: 'list', item: commonType(node.args.map((item) => this.#visit(item))) };
      case 'map':
        for (const child of childrenOf(node)) this.#visit(child);
        return { kind: 'map' };
      default:
        return this.#call(node);
    }
  }

  #variable(name: string, offset: number): Type {
    if (name === this.#loop?.variable) return this.#loop.type;
    const { variables, suggest } = this.#declarations;
    const constant = constants.get(name);
    if (constant !== undefined) return { kind: kindOf(constant) };
    return (
      variables.get(name) ??
      this.#report(offset, `Unknown variable: ${name}.`, suggest(name, variables.keys()))
    );
  }

  #member(parent: Type, name: string, offset: number): Type {
    if (parent === claims && name === 'sub') return subject;
    const { kind, fields } = parent;
    if (!fields && (kind === 'dyn' || kind === 'map')) return dyn;
    const field = fields?.get(name);
    if (field && isExact(field)) this.readsExact = true;
    if (field) return field;
    const hint = fields ? this.#declarations.suggest(name, fields.keys()) : 'Remove it.';
    return this.#report(offset, `${nameOf(parent)} has no field "${name}".`, hint);
  }

  #element(parent: Type, index: ASTNode): Type {
    const [type, name] = [this.#visit(index), stringOf(index)];
    if (name !== undefined) return this.#member(parent, name, index.start);
    if (parent.kind === 'dyn' || parent.kind === 'map') return dyn;
    if (parent.kind === 'list' && (type.kind === 'dyn' || isNumber(type)))
      return parent.item ?? dyn;
    const message = `Cannot index ${nameOf(parent)} with ${nameOf(type)}.`;
    return this.#report(index.start, message, 'A list takes a number, and a map takes a key.');
  }

  #visitLoop({ method, items, variable, body }: Loop): Type {
    const range = this.#visit(items);
    if (!['list', 'map', 'dyn'].includes(range.kind))
      this.#report(items.start, `Cannot loop over ${nameOf(range)}.`, 'Use a list or a map.');
    let item = range.item ?? dyn;
    this.#loop = { variable, type: item };
    for (const node of body) {
      if (method === 'map' && node === body.at(-1)) item = this.#visit(node);
      else this.expectBool(node, `The test of "${method}"`);
    }
    this.#loop = undefined;
    return method === 'map' || method === 'filter' ? { kind: 'list', item } : bool;
  }

  #call(node: ASTNode): Type {
    const name = calleeOf(node);
    const operands = childrenOf(node).map((child): Typed => [child, this.#visit(child)]);
    const [first, second] = operands;
    if (name === 'has') {
      if (first?.[0].op === '.' && !second) return bool;
      const hint = "Write has(value.name), or 'name' in value.";
      return this.#report(node.start, 'The argument of "has" must end with a field.', hint);
    }
    if (first && second) {
      if (isLookup(node)) return this.#lookup(name, first, second);
      if (name === '==' || name === '!=') this.#compare(name, first, second);
      if (name === 'in') this.#membership(first, second);
      if (name in relations) {
        this.#orderWithText(first[1], second[0]);
        this.#orderWithText(second[1], first[0]);
      }
    }
    return this.#resolve(node, operands);
  }

  #lookup(name: string, [keyspace]: Typed, [key, type]: Typed): Type {
    if (type.kind !== 'string' && type.kind !== 'dyn' && !isDateTime(type)) {
      const message = `The key of a lookup must be a string, but its type is ${nameOf(type)}.`;
      this.#report(key.start, message, 'Convert it with string().');
    }
    return name === 'get'
      ? (this.#declarations.models?.get(stringOf(keyspace) ?? '') ?? dyn)
      : bool;
  }

  /** Picks overloads as the evaluator does. */
  #resolve(node: ASTNode, operands: readonly Typed[]): Type {
    const name = calleeOf(node);
    const types = operands.map(([, type]) => type);
    const matching = (kinds: readonly Type['kind'][]): readonly Overload[] =>
      (overloads.get(name) ?? [])
        // An unknown operand is rarely a decimal, and that overload would make most results unknown.
        .filter(({ parameters }) => kinds.includes('decimal') || !parameters.includes('decimal'))
        .filter((candidate) => accepts(candidate, kinds));
    const exact = matching(types.map(({ kind }) => kind));
    const isSettled = exact.length > 0 && !types.some(({ kind }) => kind === 'dyn');
    const others =
      this.#declarations.models && !isSettled ? matching(types.map(alternativeOf)) : [];
    const [found] = exact;
    if (found && node.op === 'call') this.#tryConstant(found, operands[0]?.[0]);
    const results = [...exact, ...others].map(({ result }): Type => ({ kind: result }));
    if (results.length > 0) return commonType(results);
    const message = `No such overload: ${describeCall(name, types.map(nameOf))}.`;
    return this.#report(node.start, message, adviceFor(name, types));
  }

  /** Finds conversions of a literal that always fail, such as `duration('7d')`. */
  #tryConstant({ apply }: Overload, argument: ASTNode | undefined): void {
    const literal = argument && literalOf(argument);
    if (!argument || literal === undefined) return;
    try {
      apply(literal);
    } catch (error) {
      this.#report(argument.start, (error as Error).message, 'Correct the value.');
    }
  }

  #membership(needle: Typed, [node, { item, fields, ...container }]: Typed): void {
    const name = stringOf(needle[0]);
    if (fields && name !== undefined) this.#member({ ...container, fields }, name, needle[0].start);
    if (node.op !== 'list') return item && this.#compare('in', needle, [node, item]);
    for (const element of node.args) {
      const literal = literalOf(element);
      if (literal !== undefined && literal !== null)
        this.#compare('in', needle, [element, { kind: kindOf(literal) }]);
    }
  }

  #compare(operator: string, left: Typed, right: Typed): void {
    const [a, b] = [left[1], right[1]];
    if (a.kind === 'dyn' || b.kind === 'dyn') return;
    if (a.kind === 'null' || b.kind === 'null')
      return this.#compareWithNull(operator, a.kind === 'null' ? right : left);
    this.#compareWithText(a, right[0]);
    this.#compareWithText(b, left[0]);
    if (canBeEqual(a, b)) return;
    const offset = operator === 'in' ? right[0].start : left[0].start;
    const message = `A value of type ${nameOf(a)} never equals one of type ${nameOf(b)}.`;
    this.#report(offset, message, adviceFor(operator, [a, b]));
  }

  #compareWithNull(operator: string, [node, type]: Typed): void {
    const { kind, presence } = type;
    // `auth.sub != null` is a working test for sign-in, because a missing claim is an error.
    if (kind === 'null' || presence === 'optional' || (presence && operator === '!=')) return;
    const hint =
      type === claims || type === subject
        ? 'To require sign-in, write has(auth.sub).'
        : 'Remove the comparison, or make the field optional.';
    this.#report(node.start, `This value of type ${nameOf(type)} is never null.`, hint);
  }

  /** The start of a time, such as '2027-01', is a meaningful bound. Other text has the same result for every time. */
  #orderWithText(type: Type, other: ASTNode): void {
    const text = stringOf(other);
    if (isExact(type)) return this.#compareWithText(type, other);
    if (text === undefined || !isDateTime(type) || /^\d{4}(-|$)/.test(text)) return;
    const message = `"${text}" is not a time, so it is compared with the DateTime as text.`;
    this.#report(other.start, message, "Write now, or a time such as '2026-01-31T12:00:00Z'.");
  }

  #compareWithText(type: Type, other: ASTNode): void {
    const text = stringOf(other);
    if (text === undefined) return;
    if (type.values && !type.values.includes(text)) {
      const hint = this.#declarations.suggest(text, type.values);
      this.#report(other.start, `${nameOf(type)} has no value "${text}".`, hint);
    }
    if (type.kind === 'decimal' && plainFormOf(text) === undefined)
      this.#report(other.start, `"${text}" is not a number.`, "Write one such as 9.5 or '9.50'.");
    if (isDate(type)) {
      if ((parseDate(text) ?? parseTimestamp(text)) === undefined)
        this.#report(other.start, `"${text}" is not a date.`, "Write one such as '2026-01-31'.");
    } else if (isDateTime(type) && parseTimestamp(text) === undefined) {
      const hint = "Write a complete time, such as '2026-01-31T12:00:00Z'.";
      this.#report(other.start, `A DateTime never equals "${text}".`, hint);
    }
  }
}

function canBeEqual(a: Type, b: Type): boolean {
  if (a.values && b.values) {
    const values = new Set(a.values);
    return b.values.some((value) => values.has(value));
  }
  if (isNumber(a) && isNumber(b)) return true;
  if (a.kind === 'decimal' || b.kind === 'decimal')
    return [a, b].every((type) => isNumber(type) || ['decimal', 'string'].includes(type.kind));
  return a.kind === b.kind || [a, b].every((type) => type.kind === 'string' || isDateTime(type));
}

/** Mirrors the evaluator's function of the same name. */
function alternativeOf(type: Type): Type['kind'] {
  if (isDateTime(type)) return 'string';
  return type.kind === 'double' ? 'int' : type.kind;
}

/** Returns a type that describes a value of any of the given types. */
function commonType(types: readonly Type[]): Type {
  const [first = dyn] = types;
  const isSame = types.every(({ kind, name }) => kind === first.kind && name === first.name);
  if (!isSame) return dyn;
  if (types.length === 1) return first;
  // Only a name says that two lists have the same items.
  return { ...(first.name === undefined ? { kind: first.kind } : first), presence: 'optional' };
}

function adviceFor(name: string, types: readonly Type[]): string {
  const [first, second] = types.map(({ kind }) => kind);
  if (name === '.contains' && first === 'list') return 'Write "item in list".';
  if (name === 'in' && second === 'string') return 'Write "text.contains(part)".';
  if (name === '==' && (first === 'list') !== (second === 'list')) return 'Write "item in list".';
  if (name === '/' && (first === 'decimal' || second === 'decimal'))
    return 'Multiply the other side instead, or convert the value with double().';
  if (first !== 'timestamp' && second !== 'timestamp')
    return 'Check the types, or convert a value with int(), double() or string().';
  return name in relations || name === '==' || name === '!='
    ? 'Compare a time with now, a DateTime field or timestamp().'
    : "Move a time with a duration, as in now - duration('24h').";
}
