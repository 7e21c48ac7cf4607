/** Decides whether two states of a looked-up key are the same to one user, without knowing the rows that refer to it. */
import type { ASTNode } from '@marcbachmann/cel-js';
import { memoize } from '../../base/runtime/memoize.ts';
import { constants } from './cel/constants.ts';
import { toProgram, type Program } from './cel/evaluate.ts';
import { equals, type Value } from './cel/values.ts';
import type { RuleSet } from './compile.ts';
import { parseCondition, type Condition } from './condition.ts';
import { Scope, type LookupResult, type Requester } from './scope.ts';
import { analyze, childrenOf, isLookup, nodesOf } from './syntax.ts';

/**
 * The largest expression around a lookup that depends on nothing but its result and the user, such as
 * `auth.sub in get('Board', …).members`. A lookup affects a decision only through its term.
 */
interface Term {
  readonly keyspace: string;
  readonly program: Program;
  readonly condition: Condition;
  /** True if only `&&` and `||` lie between it and the whole condition. An error then denies exactly as false does. */
  readonly isPositive: boolean;
}

const termsOf = memoize((rules: RuleSet): readonly Term[] =>
  rules.flatMap(({ allow, when, condition }) =>
    allow.includes('READ') && when !== undefined && condition
      ? termsIn(parseCondition(when), condition, true)
      : [],
  ),
);

/** Returns the keyspaces that the rules for READ look up. */
export function keyspacesDecidingReads(rules: RuleSet): ReadonlySet<string> {
  return new Set(termsOf(rules).map(({ keyspace }) => keyspace));
}

/** Returns true only if the user may read the same entries, whichever of the states a key of `keyspace` has. */
export function hasSameEffect(
  rules: RuleSet,
  requester: Requester,
  keyspace: string,
  states: readonly [LookupResult, LookupResult],
): boolean {
  return termsOf(rules).every((term) => {
    if (term.keyspace !== keyspace) return true;
    const [one, other] = states.map((state) => evaluate(term, requester, state));
    if (term.isPositive) return (one === true) === (other === true);
    return one === undefined || other === undefined ? one === other : equals(one, other);
  });
}

const noVariables = { key: undefined, captures: new Map(), value: undefined, newValue: undefined };

/** Returns undefined for an error. */
function evaluate(
  { program, condition }: Term,
  { claims, nowMs, recordType }: Requester,
  state: LookupResult,
): Value | undefined {
  const scope = new Scope({ claims, nowMs, recordType, lookup: () => state });
  scope.enter(noVariables, condition);
  try {
    return program(scope, null);
  } catch {
    return undefined;
  }
}

function termsIn(node: ASTNode, condition: Condition, isPositive: boolean): readonly Term[] {
  const lookup = nodesOf(node).find(isLookup);
  if (!lookup) return [];
  const inner = (parent: ASTNode): readonly Term[] =>
    childrenOf(parent).flatMap((child) =>
      termsIn(child, condition, isPositive && (parent.op === '&&' || parent.op === '||')),
    );
  const keyless = withoutKeys(node);
  const { variables, lookups } = analyze(keyless);
  const [keyspace = '', ...others] = lookups;
  const usesOnlyUser = variables.keys().every((name) => name === 'auth' || constants.has(name));
  if (others.length > 0 || !usesOnlyUser) return inner(node);
  return [{ keyspace, program: toProgram(keyless), condition, isPositive }, ...inner(lookup)];
}

/** Returns a copy in which each lookup has a constant key, namely the name of its keyspace. */
function withoutKeys(node: ASTNode): ASTNode {
  if (!nodesOf(node).some(isLookup)) return node;
  const copy = (part: unknown): unknown => {
    if (Array.isArray(part)) return part.map(copy);
    return typeof part === 'string' ? part : withoutKeys(part as ASTNode);
  };
  const [keyspace] = childrenOf(node);
  const args =
    node.op === 'call' && isLookup(node) ? [node.args[0], [keyspace, keyspace]] : copy(node.args);
  return { op: node.op, args, start: node.start } as ASTNode;
}
