/** Finds when the passing of time changes a decision. See "Rules that read the time" in docs/internals/access-rules.md. */
import type { ASTNode } from '@marcbachmann/cel-js';
import { memoize } from '../../base/runtime/memoize.ts';
import { toProgram, type Program } from './cel/evaluate.ts';
import { timeAccessors } from './cel/functions.ts';
import { relations } from './cel/operators.ts';
import { nsPerMs, Timestamp } from './cel/time.ts';
import { compare, equals, isList, isMap, type Value } from './cel/values.ts';
import type { CompiledRule, RuleSet } from './compile.ts';
import { parseCondition } from './condition.ts';
import { decide, valuesOf, type Access } from './decide.ts';
import { matchPattern } from './pattern.ts';
import { maxLoopItems, Scope, type Requester, type Variables } from './scope.ts';
import { calleeOf, childrenOf, loopOf, nodesOf, type Loop } from './syntax.ts';

export interface TimedChange {
  /** The decision is the same at all earlier times. Infinity if it never changes. */
  readonly atMs: number;
  /** False if the search only stopped here. */
  readonly isCertain: boolean;
}

export interface TimedRequester extends Requester {
  /** Like `lookup`, but does not ask for a missing key to be read. */
  readonly peek: Requester['lookup'];
}

/** A rule with the variables that it was evaluated on. */
export type RuleUse = readonly [CompiledRule, Variables];

/** A state that never returns once it has ended, and a guess at how long it lasts. */
type Reading = readonly [state: Value, remainingMs: number];

/** One use of `now`. The time affects a condition only through the states of its probes. */
interface Probe {
  readonly read: Program<Reading>;
  /** Set inside a loop, where each item has its own state. */
  readonly items: Program | undefined;
  /** True if its state may change every second. */
  readonly isFast: boolean;
}

const never: TimedChange = { atMs: Infinity, isCertain: true };
/** About two years, which no subscription lasts. */
const horizonMs = 2 ** 36;
export const maxSteps = 8;

/** Returns the next time at which the access gets another verdict, if its other inputs stay the same. */
export function nextChange(rules: RuleSet, requester: TimedRequester, access: Access): TimedChange {
  const peeking = { ...requester, lookup: requester.peek };
  if (decide(rules, { ...peeking, nowMs: NaN }, access) !== 'UNDECIDED') return never;
  const verdictAt = (nowMs: number) => decide(rules, { ...requester, nowMs }, access);
  let atMs = Math.floor(requester.nowMs);
  const first = verdictAt(atMs);
  const endMs = atMs + horizonMs;
  const uses = usesOf(rules, access);
  for (let step = 0; step < maxSteps; step++) {
    const current = { ...peeking, nowMs: atMs };
    atMs = stableUntil(uses, current, endMs);
    if (atMs === endMs) return never;
    if (verdictAt(atMs) !== first) return { atMs, isCertain: true };
  }
  return { atMs, isCertain: false };
}

/** Returns true if the rule's verdict may change at too many moments to try them all. */
export function changesOften(rule: CompiledRule): boolean {
  return probesOf(rule).some(({ isFast }) => isFast);
}

function usesOf(rules: RuleSet, access: Access): readonly RuleUse[] {
  const { key, operation } = access;
  return rules.flatMap((rule) => {
    const captures = rule.allow.includes(operation) && matchPattern(rule.pattern, key);
    if (!captures) return [];
    return valuesOf(access).map((value): RuleUse => [
      rule,
      { key, captures, value, newValue: null },
    ]);
  });
}

/** Returns the first time at which a probe of a rule changes its state, or `endMs` if that is earlier. */
export function stableUntil(uses: readonly RuleUse[], requester: Requester, endMs: number): number {
  let untilMs = endMs;
  for (const [rule, variables] of uses) {
    const { condition } = rule;
    if (!condition) continue;
    const run = <Result>(program: Program<Result>, nowMs: number, item: Value) => {
      const scope = new Scope({ ...requester, nowMs });
      scope.enter(variables, condition);
      try {
        return program(scope, item);
      } catch {
        return undefined;
      }
    };
    for (const { read, items } of probesOf(rule))
      for (const item of items ? itemsIn(run(items, requester.nowMs, null)) : [null])
        untilMs = endOfState((ms) => run(read, ms, item) ?? [null, 1], requester.nowMs, untilMs);
  }
  return untilMs;
}

/** A longer loop fails at any time. */
function itemsIn(value: Value = null): readonly Value[] {
  const items = isMap(value) ? [...value.keys()] : value;
  return isList(items) && items.length <= maxLoopItems ? items : [];
}

/** Bisects, unless the guess is right. */
function endOfState(readAt: (ms: number) => Reading, fromMs: number, endMs: number): number {
  const [state, remainingMs] = readAt(fromMs);
  let [low, high] = [fromMs, endMs];
  const test = (ms: number): void => {
    if (!(ms > low && ms < high)) return;
    if (equals(state, readAt(ms)[0])) low = ms;
    else high = ms;
  };
  const guessMs = fromMs + Math.max(1, Math.ceil(remainingMs));
  for (const ms of [endMs - 1, guessMs, guessMs - 1]) test(ms);
  while (high - low > 1) test(Math.floor((low + high) / 2));
  return high;
}

const probesOf = memoize(({ when = 'true' }: CompiledRule) => probesIn(parseCondition(when)));

const isNow = ({ op, args }: ASTNode): boolean => op === 'id' && args === 'now';
const readsNow = (node: ASTNode): boolean => nodesOf(node).some(isNow);

function probesIn(node: ASTNode, loop?: Loop): readonly Probe[] {
  const inner = loopOf(node);
  if (inner)
    return [...probesIn(inner.items), ...inner.body.flatMap((one) => probesIn(one, inner))];
  const children = childrenOf(node);
  const isComparison = node.op in relations || node.op === '==' || node.op === '!=';
  if (!(isComparison ? hasMonotonicOperand(node) : isMonotonic(node)))
    return children.flatMap((child) => probesIn(child, loop));
  const compile = (one: ASTNode): Program => toProgram(one, loop?.variable);
  // A field of a date wraps around, so the search for the outer state must end where that field next changes.
  const fields = nodesOf(node).filter((one) => isAccessor(one) && readsNow(one));
  const reads = [
    ...fields.reverse().map((one) => periodOf(calleeOf(one), childrenOf(one).map(compile))),
    isComparison ? orderOf(children.map(compile)) : resultOf(compile(node)),
  ];
  const fine = fields.filter((one) => (periodsMs[calleeOf(one)] ?? dayMs) <= 1_000);
  const isFast = isComparison ? !fine.every(isOfDuration) : fine.length > 0 || fields.length === 0;
  return reads.map((read) => ({ read, items: loop && toProgram(loop.items), isFast }));
}

/** Recognizes a field of the difference of two times, which does not wrap around. */
function isOfDuration(field: ASTNode): boolean {
  const hasDuration = nodesOf(field).some((one) => calleeOf(one) === 'duration');
  return childrenOf(field)[0]?.op === '-' && !hasDuration;
}

const monotonicCalls = new Set(['+', '-', '*', '-_', 'int', 'double', 'timestamp']);
const isAccessor = (node: ASTNode): boolean => node.op === 'rcall' && node.args[0] in timeAccessors;

/** Returns true if the expression only rises, or only falls, with the time. The text of a time does so by seconds. */
function isMonotonic(node: ASTNode): boolean {
  const [name, [first]] = [calleeOf(node), childrenOf(node)];
  if (!first || name === 'string') return isNow(first ?? node);
  const keepsOrder = name === '/' ? readsNow(first) : monotonicCalls.has(name) || isAccessor(node);
  return keepsOrder && hasMonotonicOperand(node);
}

function hasMonotonicOperand(node: ASTNode): boolean {
  const timed = childrenOf(node).filter(readsNow);
  return timed.length === 1 && timed.every(isMonotonic);
}

function resultOf(program: Program): Probe['read'] {
  return (scope, item) => [program(scope, item), 1];
}

/** For times and durations, `compare` returns their difference in nanoseconds. */
function orderOf(operands: readonly Program[]): Probe['read'] {
  return (scope, item) => {
    const [left = null, right = null] = operands.map((operand) => operand(scope, item));
    const order = compare(left, right) ?? NaN;
    return [String(Math.sign(order)), Math.abs(order) / 1e6];
  };
}

const dayMs = 86_400_000;
const periodsMs: Readonly<Record<string, number>> = {
  '.getHours': 3_600_000,
  '.getMinutes': 60_000,
  '.getSeconds': 1_000,
  '.getMilliseconds': 1,
};

function periodOf(accessor: string, [operand]: readonly Program[]): Probe['read'] {
  const periodMs = periodsMs[accessor] ?? dayMs;
  return (scope, item) => {
    const time = operand?.(scope, item);
    const ms = time instanceof Timestamp ? Number(time.floor(nsPerMs)) : 0;
    return [Math.floor(ms / periodMs), periodMs - (ms % periodMs)];
  };
}
