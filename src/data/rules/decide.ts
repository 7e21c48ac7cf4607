import type { CompiledRule, RuleSet } from './compile.ts';
import type { JsonInput } from './json-input.ts';
import { matchPattern } from './pattern.ts';
import type { Operation } from './rule.ts';
import { Scope, type Requester, type Variables } from './scope.ts';

/** UNDECIDED means that the result depends on a value or a lookup that is not known. It never grants access. */
export type RuleVerdict = 'ALLOW' | 'DENY' | 'UNDECIDED';

/** One operation on one key. */
export interface Access {
  readonly operation: Operation;
  readonly key: string;
  /** The live versions. If there are none, or they have not been read, `value` is unknown; in CREATE it is null. */
  readonly values?: readonly JsonInput[] | undefined;
  /** The value after a CREATE or UPDATE, or undefined if it is not known yet. */
  readonly newValue?: JsonInput | null | undefined;
  /** If set, the verdict holds whatever the other fields of `values` and `newValue` are. */
  readonly knownFields?: readonly string[] | undefined;
}

export interface RuleResult {
  readonly verdict: RuleVerdict;
  readonly error?: string;
}

/** Allows the operation if, for every live version, some rule allows it. */
export function decide(rules: RuleSet, requester: Requester, access: Access): RuleVerdict {
  const scope = new Scope(requester);
  let verdict: RuleVerdict = 'ALLOW';
  for (const value of valuesOf(access)) {
    const forVersion = decideVersion(rules, scope, { access, value });
    if (forVersion === 'DENY') return 'DENY';
    if (forVersion === 'UNDECIDED') verdict = 'UNDECIDED';
  }
  return verdict;
}

/** Returns what `value` is in each evaluation of a condition. */
export function valuesOf({ operation, values }: Access): readonly Variables['value'][] {
  if (operation === 'CREATE') return [null];
  return values === undefined || values.length === 0 ? [undefined] : values;
}

interface Version {
  readonly access: Access;
  readonly value: Variables['value'];
}

function decideVersion(rules: RuleSet, scope: Scope, version: Version): RuleVerdict {
  let verdict: RuleVerdict = 'DENY';
  for (const rule of rules) {
    const result = applyRule(rule, scope, version)?.verdict;
    if (result === 'ALLOW') return 'ALLOW';
    if (result === 'UNDECIDED') verdict = 'UNDECIDED';
  }
  return verdict;
}

/** Returns undefined if the rule does not cover the operation and the key. */
export function applyRule(
  rule: CompiledRule,
  scope: Scope,
  { access, value }: Version,
): RuleResult | undefined {
  const { operation, key, knownFields } = access;
  const captures = rule.allow.includes(operation) ? matchPattern(rule.pattern, key) : undefined;
  if (!captures) return undefined;
  const newValue = operation === 'CREATE' || operation === 'UPDATE' ? access.newValue : null;
  return evaluateRule(rule, scope, { key, captures, value, newValue, knownFields });
}

/** An error denies, unless an unknown input may have caused it. */
export function evaluateRule(
  { condition }: CompiledRule,
  scope: Scope,
  variables: Variables,
): RuleResult {
  if (!condition) return { verdict: 'ALLOW' };
  scope.enter(variables, condition);
  const result = condition.evaluate(scope);
  if (typeof result === 'boolean') return { verdict: result ? 'ALLOW' : 'DENY' };
  return scope.isIncomplete ? { verdict: 'UNDECIDED' } : { verdict: 'DENY', error: result };
}
