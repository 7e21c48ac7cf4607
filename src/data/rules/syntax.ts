import type { ASTNode } from '@marcbachmann/cel-js';
import { overloads, timeAccessors } from './cel/functions.ts';
import { RuleError } from './rule-error.ts';
import { maxLookups } from './scope.ts';

/** The facts about a condition that follow from its syntax tree. */
export interface Analysis {
  /** The position of the first use of each variable. */
  readonly variables: ReadonlyMap<string, number>;
  /** The keyspace of each lookup. */
  readonly lookups: readonly string[];
  /** How many times loops can use, or copy, one input that was read once. */
  readonly amplification: number;
  /** The `pathOf` each member that is tested with `has`. */
  readonly testedPaths: ReadonlySet<string>;
}

/** A call such as `items.all(variable, …)`. Its body has one expression, or a test and a result for `map`. */
export interface Loop {
  readonly method: (typeof loopMethods)[number];
  readonly items: ASTNode;
  readonly variable: string;
  readonly body: readonly ASTNode[];
}

const loopMethods = ['all', 'exists', 'exists_one', 'filter', 'map'] as const;
const maxAmplification = 64;

/** Collects the facts about a condition. Throws `RuleError` if its cost cannot be bounded. */
export function analyze(root: ASTNode): Analysis {
  const variables = new Map<string, number>();
  const lookups: string[] = [];
  let amplification = 1;
  const visit = (node: ASTNode, loopVariable: string | undefined): void => {
    if (node.op === 'id' && node.args !== loopVariable && !variables.has(node.args))
      variables.set(node.args, node.start);
    const loop = loopOf(node);
    if (loop) {
      if (loopVariable !== undefined) throw new RuleError('Loops cannot be nested.', node.start);
      visitLoop(loop, node.start);
      return;
    }
    if (isLookup(node)) {
      if (loopVariable !== undefined)
        throw new RuleError('A loop cannot look up keys.', node.start);
      if (lookups.push(lookupKeyspace(node)) > maxLookups)
        throw new RuleError(`Too many lookups (limit ${maxLookups}).`, node.start);
    } else checkFunction(node);
    for (const child of childrenOf(node)) visit(child, loopVariable);
  };
  const visitLoop = ({ items, variable, body }: Loop, offset: number): void => {
    amplification *= Math.max(1, countUses(variable, body));
    if (amplification > maxAmplification)
      throw new RuleError(
        'The loops use their variables too often.',
        offset,
        'Split the condition into several rules.',
      );
    visit(items, undefined);
    for (const child of body) visit(child, variable);
  };
  visit(root, undefined);
  const tested = nodesOf(root).flatMap((node) =>
    calleeOf(node) === 'has' ? childrenOf(node) : [],
  );
  return { variables, lookups, amplification, testedPaths: new Set(tested.map(pathOf)) };
}

/** Names the member that a node selects, such as `value.address.city`. `value` and `newValue` have the same paths. */
export function pathOf(node: ASTNode): string {
  if (node.op === 'id') return node.args === 'newValue' ? 'value' : node.args;
  if (node.op === '.') return `${pathOf(node.args[0])}.${node.args[1]}`;
  if (node.op === '[]') return `${pathOf(node.args[0])}.${stringOf(node.args[1]) ?? ''}`;
  return isLookup(node) ? `get(${lookupKeyspace(node)})` : '';
}

function countUses(variable: string, body: readonly ASTNode[]): number {
  return body.flatMap(nodesOf).filter(({ op, args }) => op === 'id' && args === variable).length;
}

/** Returns the node and all its descendants. */
export function nodesOf(node: ASTNode): readonly ASTNode[] {
  return [node, ...childrenOf(node).flatMap(nodesOf)];
}

/** Returns undefined if the node is not a loop. Throws `RuleError` if it is a malformed one. */
export function loopOf(node: ASTNode): Loop | undefined {
  if (node.op !== 'rcall') return undefined;
  const [name, items, [variable, ...body]] = node.args;
  const method = loopMethods.find((candidate) => candidate === name);
  if (!method) return undefined;
  if (variable?.op === 'id' && (body.length === 1 || (method === 'map' && body.length === 2)))
    return { method, items, variable: variable.args, body };
  const message = `Write this loop as "items.${name}(item, expression)".`;
  throw new RuleError(message, (variable ?? node).start);
}

/** Returns the name of a node's operator or function, as `Overload` spells it. */
export function calleeOf(node: ASTNode): string {
  if (node.op === 'rcall') return `.${node.args[0]}`;
  return node.op === 'call' ? node.args[0] : node.op;
}

export function isLookup(node: ASTNode): boolean {
  return node.op === 'call' && (node.args[0] === 'get' || node.args[0] === 'exists');
}

function lookupKeyspace(call: ASTNode): string {
  const [first, ...others] = childrenOf(call);
  const keyspace = stringOf(first);
  if (keyspace !== undefined && others.length === 1) return keyspace;
  throw new RuleError(
    `Write this lookup as "${calleeOf(call)}('keyspace', key)", with the keyspace name in quotes.`,
    call.start,
  );
}

function checkFunction(node: ASTNode): void {
  if (node.op !== 'call' && node.op !== 'rcall') return;
  const [name] = node.args;
  if (name !== 'has' && !overloads.has(name) && !overloads.has(`.${name}`)) {
    const hint = name === 'matches' ? 'Use startsWith, endsWith or contains.' : undefined;
    throw new RuleError(`The function "${name}" is not available in rules.`, node.start, hint);
  }
  if (node.op === 'call') return;
  const count = node.args[2].length;
  if (['contains', 'indexOf', 'split'].includes(name) && count !== 1)
    throw new RuleError(`Call "${name}" with one argument.`, node.start);
  // Converting to a time zone costs a hundred times as much as any other call.
  if (name in timeAccessors && count > 0)
    throw new RuleError(`Call "${name}" without a time zone; rules use UTC.`, node.start);
}

/** Returns the text of a string literal, or undefined for any other node. */
export function stringOf(node: ASTNode | undefined): string | undefined {
  return node?.op === 'value' && typeof node.args === 'string' ? node.args : undefined;
}

export function childrenOf({ op, args }: ASTNode): readonly ASTNode[] {
  if (op === 'value' || op === 'id') return [];
  return [args].flat(3).filter((child) => typeof child !== 'string');
}

/**
 * Finds the captures that the condition requires to equal a claim, as in `auth.sub == user && …`, and returns each
 * claim's path. A scan can then skip all other values of these captures.
 */
export function pinnedCaptures(node: ASTNode): ReadonlyMap<string, readonly string[]> {
  if (node.op === '&&') return new Map(node.args.flatMap((side) => [...pinnedCaptures(side)]));
  if (node.op !== '==') return new Map();
  const [left, right] = node.args;
  const [capture, claim] = left.op === 'id' ? [left, right] : [right, left];
  const path = claimPath(claim);
  return new Map(capture.op === 'id' && path ? [[capture.args, path]] : []);
}

function claimPath(node: ASTNode): readonly string[] | undefined {
  if (node.op === 'id') return node.args === 'auth' ? [] : undefined;
  if (node.op !== '.' && node.op !== '[]') return undefined;
  const [parent, member] = node.args;
  const name = typeof member === 'string' ? member : member.op === 'value' && member.args;
  const path = claimPath(parent);
  return path && typeof name === 'string' ? [...path, name] : undefined;
}
