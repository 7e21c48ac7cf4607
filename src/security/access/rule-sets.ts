import { LRUCache } from 'lru-cache';
import { compileRules, type RuleSet } from '../../data/rules/compile.ts';
import type { Rule } from '../../data/rules/rule.ts';
import { memoize } from '../../base/runtime/memoize.ts';
import type { Keyspace } from '../../data/metadata/keyspaces/keyspace.ts';

const maxCachedChars = 1_000_000;

/** Equal rules share one `RuleSet`, so subscriptions can detect a change by identity. */
const compiled = new LRUCache<string, RuleSet>({
  maxSize: maxCachedChars,
  sizeCalculation: (_rules, text) => text.length,
});

/** Returns the keyspace's compiled rules. The directory has validated them, so an error here is a bug. */
export const ruleSetOf = memoize(({ name, rules = [] }: Keyspace): RuleSet => {
  const text = JSON.stringify(rules);
  const ruleSet = compiled.get(text) ?? tryCompile(rules);
  // Not the `StoreError`, whose message would show the rule to the user.
  if (typeof ruleSet === 'string')
    throw new Error(`the stored rules of keyspace "${name}" do not compile: ${ruleSet}`);
  compiled.set(text, ruleSet);
  return ruleSet;
});

function tryCompile(rules: readonly Rule[]): RuleSet | string {
  try {
    return compileRules(rules, { isLww: false });
  } catch (error) {
    return String(error);
  }
}

/** Identifies the model that a keyspace's rules read their values with. The same rules can decide otherwise under another. */
export const shapeTextOf = memoize(({ model }: Keyspace): string => JSON.stringify(model ?? null));
