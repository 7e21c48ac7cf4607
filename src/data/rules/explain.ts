import type { CompiledRule, RuleSet } from './compile.ts';
import { applyRule, decide, valuesOf, type Access } from './decide.ts';
import type { Rule } from './rule.ts';
import { Scope, type Requester } from './scope.ts';

export interface AccessExplanation {
  readonly allowed: boolean;
  /** The rules that cover the operation and the key, in order. */
  readonly rules: readonly RuleExplanation[];
}

export interface RuleExplanation {
  readonly index: number;
  readonly rule: Rule;
  readonly allowed: boolean;
  readonly error: string | undefined;
  readonly lookups: readonly LookupExplanation[];
}

export interface LookupExplanation {
  readonly keyspace: string;
  readonly key: string;
  readonly exists: boolean;
}

/**
 * Returns the decision of `decide` with each rule's part in it. The request is complete: a key without `values` does
 * not exist.
 */
export function explainAccess(rules: RuleSet, request: Requester & Access): AccessExplanation {
  const results = rules.flatMap((rule) => explainRule(rule, request) ?? []);
  if (request.operation !== 'CREATE' || !request.values?.length)
    return { allowed: decide(rules, request, request) === 'ALLOW', rules: results };
  const error = 'The key exists, so a write to it is an UPDATE.';
  return { allowed: false, rules: results.map((result) => ({ ...result, allowed: false, error })) };
}

function explainRule(rule: CompiledRule, request: Requester & Access): RuleExplanation | undefined {
  const lookups = new Map<string, LookupExplanation>();
  const lookup: Requester['lookup'] = (keyspace, key) => {
    const found = request.lookup(keyspace, key);
    const exists = found !== undefined && 'exists' in found && found.exists;
    lookups.set(`${keyspace}/${key}`, { keyspace, key, exists });
    return found;
  };
  const scope = new Scope({ ...request, lookup });
  const results = valuesOf(request).flatMap(
    (value) => applyRule(rule, scope, { access: request, value }) ?? [],
  );
  if (results.length === 0) return undefined;
  const denial = results.find(({ verdict }) => verdict !== 'ALLOW');
  const { index, keys, allow, when } = rule;
  return {
    index,
    rule: { keys, allow, when },
    allowed: denial === undefined,
    error: denial?.verdict === 'UNDECIDED' ? describeMissingInput(rule, request) : denial?.error,
    lookups: [...lookups.values()],
  };
}

function describeMissingInput(
  { condition }: CompiledRule,
  { operation, newValue }: Access,
): string {
  const isWrite = operation === 'CREATE' || operation === 'UPDATE';
  return isWrite && newValue === undefined && condition?.variables.has('newValue')
    ? 'The condition reads "newValue", but no new value was given.'
    : 'The condition reads "value", but the key does not exist.';
}
