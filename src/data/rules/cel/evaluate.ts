import type { ASTNode } from '@marcbachmann/cel-js';
import type { Scope } from '../scope.ts';
import { calleeOf, childrenOf, isLookup, loopOf, pathOf, type Loop } from '../syntax.ts';
import { constants, literalOf } from './constants.ts';
import { overloads } from './functions.ts';
import { createMap, select, selectOrNull } from './members.ts';
import { relations } from './operators.ts';
import { accepts, describeCall, type Overload } from './overload.ts';
import {
  compare,
  DateTime,
  equals,
  isList,
  isMap,
  kindOf,
  PartialRecord,
  RecordMap,
  toInt,
  type List,
  type Value,
} from './values.ts';

/** Evaluates an expression, and throws if its result is an error. `item` is the value of the loop variable. */
export type Program<Result = Value> = (scope: Scope, item: Value) => Result;

/** Turns a syntax tree into closures. Loops cannot be nested, so at most one loop `variable` is in scope. */
export function toProgram(node: ASTNode, variable?: string): Program {
  const literal = literalOf(node);
  if (literal !== undefined)
    return typeof literal === 'bigint' ? () => toInt(literal) : () => literal;
  const loop = loopOf(node);
  if (loop) return loopProgram(loop);
  const compile = (child: ASTNode): Program => toProgram(child, variable);
  switch (node.op) {
    case 'id':
      return node.args === variable ? (_scope, item) => item : variableProgram(node.args);
    case '.':
    case '[]':
      return selection(node, variable, select);
    case '&&':
    case '||':
      return logical(node.op === '||', compile(node.args[0]), compile(node.args[1]));
    case '==':
    case '!=':
      return equality(node.op === '==', node.args, variable);
    case '?:': {
      const [test, then, otherwise] = node.args.map(compile) as [Program, Program, Program];
      return (scope, item) => (toBool(test(scope, item)) ? then : otherwise)(scope, item);
    }
    case 'list': {
      const items = node.args.map(compile);
      return (scope, item) => items.map((program) => program(scope, item));
    }
    case 'map': {
      const entries = node.args.map(([key, member]) => [compile(key), compile(member)] as const);
      return (scope, item) =>
        createMap(entries.map(([key, member]) => [key(scope, item), member(scope, item)]));
    }
    default:
      return callProgram(node, variable);
  }
}

function variableProgram(name: string): Program {
  const constant = constants.get(name);
  return constant === undefined ? (scope) => scope.variable(name) : () => constant;
}

function selection(
  node: ASTNode & { op: '.' | '[]' },
  variable: string | undefined,
  read: typeof select,
): Program {
  const [parent, member] = [toProgram(node.args[0], variable), node.args[1]];
  const readMember = withDefaults(node.args[0], read);
  if (typeof member === 'string')
    return (scope, item) => readMember(scope, parent(scope, item), member);
  const key = toProgram(member, variable);
  return (scope, item) => readMember(scope, parent(scope, item), key(scope, item));
}

/** Makes `read` return a field's default where queries do. `parentNode` is the expression whose member is read. */
function withDefaults(parentNode: ASTNode, read: typeof select) {
  const path = pathOf(parentNode);
  return (scope: Scope, parent: Value, key: Value): Value => {
    const fallback = scope.defaultIn(parent, key, path);
    return fallback === undefined ? read(parent, key) : fallback;
  };
}

/** Evaluates `element in parent.member`, which can be true although only part of the list is known. */
function membership(
  element: ASTNode,
  { args }: ASTNode & { op: '.' },
  variable: string | undefined,
): Program {
  const [left, parent, member] = [
    toProgram(element, variable),
    toProgram(args[0], variable),
    args[1],
  ];
  const call = dispatch('in');
  const readMember = withDefaults(args[0], select);
  return (scope, item) => {
    const value = left(scope, item);
    const record = parent(scope, item);
    if (record instanceof PartialRecord && record.isKnownItem(member, value)) return true;
    return call(scope, [value, readMember(scope, record, member)]);
  };
}

function equality(
  expected: boolean,
  operands: readonly ASTNode[],
  variable: string | undefined,
): Program {
  const hasNull = operands.some((node) => literalOf(node) === null);
  const [left, right] = operands.map((node) =>
    hasNull && (node.op === '.' || node.op === '[]')
      ? selection(node, variable, selectOrNull)
      : toProgram(node, variable),
  ) as [Program, Program];
  return (scope, item) => equals(left(scope, item), right(scope, item)) === expected;
}

function toBool(value: Value): boolean {
  if (typeof value !== 'boolean') throw new Error(`Expected true or false; got ${kindOf(value)}.`);
  return value;
}

/** An operand that is `decisive` determines the result, even if the other one is an error. */
function logical(decisive: boolean, left: Program, right: Program): Program {
  return (scope, item) => {
    const first = attempt(left, scope, item);
    if (first === decisive || toBool(right(scope, item)) === decisive) return decisive;
    if (first instanceof Error) throw first;
    return !decisive;
  };
}

function attempt(program: Program, scope: Scope, item: Value): boolean | Error {
  try {
    return toBool(program(scope, item));
  } catch (error) {
    return error as Error;
  }
}

function loopProgram({ method, items, variable, body }: Loop): Program {
  const range = toProgram(items);
  const [first, second] = body.map((node) => toProgram(node, variable)) as [Program, Program?];
  const matching = (list: List, scope: Scope): List =>
    list.filter((item) => toBool(first(scope, item)));
  const run = {
    all: (list: List, scope: Scope) => quantify(false, first, list, scope),
    exists: (list: List, scope: Scope) => quantify(true, first, list, scope),
    exists_one: (list: List, scope: Scope) => matching(list, scope).length === 1,
    filter: matching,
    map: (list: List, scope: Scope) =>
      (second ? matching(list, scope) : list).map((item) => (second ?? first)(scope, item)),
  }[method];
  return (scope) => {
    const value = range(scope, null);
    const list = isMap(value) ? [...value.keys()] : value;
    if (!isList(list)) throw new Error(`Cannot loop over a value of type ${kindOf(list)}.`);
    scope.startLoop(list.length);
    return run(list, scope);
  };
}

/** Combines the results for all items, as `logical` does for two. */
function quantify(decisive: boolean, test: Program, list: List, scope: Scope): boolean {
  let error: Error | undefined;
  for (const item of list) {
    const result = attempt(test, scope, item);
    if (result === decisive) return decisive;
    if (result instanceof Error) error ??= result;
  }
  if (error) throw error;
  return !decisive;
}

/** Like `toProgram`, but returns undefined if the path leads through a member that a model's record lacks. */
function optionalPath(node: ASTNode, variable: string | undefined): Program<Value | undefined> {
  if (node.op !== '.' && node.op !== '[]') return toProgram(node, variable);
  const [parent, member] = [optionalPath(node.args[0], variable), node.args[1]];
  const keyOf = typeof member === 'string' ? () => member : toProgram(member, variable);
  return (scope, item) => {
    const [value, key] = [parent(scope, item), keyOf(scope, item)];
    if (value === undefined) return undefined;
    return value instanceof RecordMap && typeof key === 'string'
      ? value.get(key)
      : select(value, key);
  };
}

function callProgram(node: ASTNode, variable: string | undefined): Program {
  if (node.op === 'in' && node.args[1].op === '.')
    return membership(node.args[0], node.args[1], variable);
  const name = calleeOf(node);
  const children = childrenOf(node);
  const [first] = children;
  if (name === 'has' && first?.op === '.') {
    const [parent, member] = [optionalPath(first.args[0], variable), first.args[1]];
    return (scope, item) => {
      const value = parent(scope, item);
      return isMap(value) && value.has(member);
    };
  }
  const operands = children.map((child) => toProgram(child, variable));
  const call = isLookup(node) ? lookup(name) : dispatch(name);
  const program: Program = (scope, item) =>
    call(
      scope,
      operands.map((operand) => operand(scope, item)),
    );
  if (name !== 'timestamp' && name !== 'duration') return program;
  let constant: Value | undefined;
  return first?.op === 'value' ? (scope) => (constant ??= program(scope, null)) : program;
}

type Call = (scope: Scope, args: List) => Value;

function lookup(name: string): Call {
  return (scope, args) => {
    const [keyspace, key] = args.map(alternativeOf);
    if (typeof keyspace !== 'string' || typeof key !== 'string') throw noOverload(name, args);
    return name === 'get' ? scope.get(keyspace, key) : scope.exists(keyspace, key);
  };
}

function dispatch(name: string): Call {
  const holds = relations[name];
  if (holds)
    return (_scope, args) => {
      const order = compare(args[0] ?? null, args[1] ?? null);
      if (order === undefined) throw noOverload(name, args);
      return holds(order);
    };
  const candidates = overloads.get(name) ?? [];
  const find = (args: List): Overload | undefined => {
    const kinds = args.map(kindOf);
    return candidates.find((candidate) => accepts(candidate, kinds));
  };
  return (scope, given) => {
    const exact = find(given);
    const args = exact || !scope.isModel ? given : given.map(alternativeOf);
    const found = exact ?? find(args);
    if (!found) throw noOverload(name, given);
    if (found.cost) scope.charge(found.cost(...args));
    return found.apply(...args);
  };
}

/** In a model's rules, a DateTime also serves as its text, and a whole number as an int, as in `value.count % 2`. */
function alternativeOf(value: Value): Value {
  if (value instanceof DateTime) return value.text;
  return typeof value === 'number' && Number.isSafeInteger(value) ? BigInt(value) : value;
}

function noOverload(name: string, args: List): Error {
  return new Error(`No such overload: ${describeCall(name, args.map(kindOf))}`);
}
