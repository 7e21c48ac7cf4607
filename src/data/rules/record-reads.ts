/** Predicts from a condition's syntax what `decide` does when it knows only part of a record. */
import type { ASTNode } from '@marcbachmann/cel-js';
import { childrenOf, nodesOf, stringOf } from './syntax.ts';

/** The known part of `value` or `newValue`. A list names the known fields of a record that exists. */
export type Known = 'null' | 'everything' | 'nothing' | readonly string[];

export type KnownRecords = Readonly<Record<'value' | 'newValue', Known>>;

/** Stands for a use of the record itself, such as `size(value)`. */
export const wholeRecord = '';

export interface RecordReads {
  /** The unknown fields that the condition can read. */
  readonly fields: readonly string[];
  /** True if the condition can hold without reading any of them. */
  readonly canAllow: boolean;
}

export function recordReadsOf(condition: ASTNode, known: KnownRecords): RecordReads {
  return {
    fields: [...new Set(unknownReads(condition, known))],
    canAllow: canHold(condition, known, (test) => unknownReads(test, known).length === 0),
  };
}

/** Returns false if the condition tests a claim whenever it holds. A visitor has no claims. */
export function mayAllowVisitor(condition: ASTNode, known: KnownRecords): boolean {
  const usesClaim = (test: ASTNode): boolean =>
    nodesOf(test).some(({ op, args }) => op === 'id' && args === 'auth');
  return canHold(condition, known, (test) => test.op === '!_' || !usesClaim(test));
}

/** Returns whether the condition can be true by those of its tests that are usable. */
function canHold(
  node: ASTNode,
  known: KnownRecords,
  isUsable: (test: ASTNode) => boolean,
): boolean {
  const constant = constantOf(node, known);
  if (constant !== undefined) return constant;
  const holds = (part: ASTNode): boolean => canHold(part, known, isUsable);
  if (node.op === '||') return node.args.some(holds);
  if (node.op === '&&') return node.args.every(holds);
  if (node.op !== '?:') return isUsable(node);
  const [test] = node.args;
  return (
    (constantOf(test, known) !== undefined || isUsable(test)) && branchesOf(node, known).some(holds)
  );
}

/** `member` is set if only that member of the node's value is used. */
function unknownReads(node: ASTNode, known: KnownRecords, member = wholeRecord): readonly string[] {
  if (constantOf(node, known) !== undefined) return [];
  const record = knownOf(node, known);
  if (record !== undefined) {
    const isKnown = typeof record === 'string' ? record !== 'nothing' : record.includes(member);
    return isKnown ? [] : [member];
  }
  if (node.op === '?:')
    return [
      ...unknownReads(node.args[0], known),
      ...branchesOf(node, known).flatMap((branch) => unknownReads(branch, known, member)),
    ];
  const [parent, name] = accessOf(node) ?? [];
  if (parent && name !== undefined) return unknownReads(parent, known, name);
  return childrenOf(node).flatMap((child) => unknownReads(child, known));
}

function accessOf(node: ASTNode): readonly [ASTNode, string | undefined] | undefined {
  if (node.op === '.') return node.args;
  if (node.op === '[]') return [node.args[0], stringOf(node.args[1])];
  return node.op === 'in' ? [node.args[1], stringOf(node.args[0])] : undefined;
}

function branchesOf({ args }: ASTNode & { op: '?:' }, known: KnownRecords): readonly ASTNode[] {
  const [test, ifTrue, ifFalse] = args;
  const constant = constantOf(test, known);
  return constant === undefined ? [ifTrue, ifFalse] : [constant ? ifTrue : ifFalse];
}

function knownOf({ op, args }: ASTNode, known: KnownRecords): Known | undefined {
  return op === 'id' && (args === 'value' || args === 'newValue') ? known[args] : undefined;
}

/** Returns the result of a test that depends only on the operation, such as `newValue == null`. */
function constantOf(node: ASTNode, known: KnownRecords): boolean | undefined {
  if (node.op === 'value') return typeof node.args === 'boolean' ? node.args : undefined;
  if (node.op === '!_') {
    const operand = constantOf(node.args, known);
    return operand === undefined ? undefined : !operand;
  }
  if (node.op === '||' || node.op === '&&') {
    const decisive = node.op === '||';
    const operands = node.args.map((operand) => constantOf(operand, known));
    if (operands.includes(decisive)) return decisive;
    return operands.includes(undefined) ? undefined : !decisive;
  }
  if (node.op !== '==' && node.op !== '!=') return undefined;
  if (!node.args.some(({ op, args }) => op === 'value' && args === null)) return undefined;
  const [record = 'nothing'] = node.args.map((side) => knownOf(side, known)).filter(Boolean);
  return record === 'nothing' ? undefined : (record === 'null') === (node.op === '==');
}
