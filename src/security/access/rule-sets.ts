import { LRUCache } from 'lru-cache';
import { compileRules, lookupKeyspaces, type RuleSet } from '../../data/rules/compile.ts';
import type { Operation, Rule } from '../../data/rules/rule.ts';
import { memoize } from '../../base/runtime/memoize.ts';
import type { Keyspace } from '../../data/metadata/keyspaces/keyspace.ts';
import { rulesOfField } from '../../data/models/field-rules.ts';

const maxCachedChars = 1_000_000;

/** Equal rules share one `RuleSet`, so subscriptions can detect a change by identity. */
const compiled = new LRUCache<string, RuleSet>({
  maxSize: maxCachedChars,
  sizeCalculation: (_rules, text) => text.length,
});

export const ruleSetOf = memoize(({ name, rules = [] }: Keyspace) => compileStored(name, rules));

const fieldRuleSets = memoize<Keyspace, Map<string, RuleSet>>(() => new Map());

/** Returns the compiled `rulesOfField`. */
export function fieldRuleSetOf(keyspace: Keyspace, field: string, operation: Operation): RuleSet {
  const [known, id] = [fieldRuleSets(keyspace), `${operation} ${field}`];
  const ruleSet =
    known.get(id) ??
    compileStored(
      keyspace.name,
      rulesOfField(keyspace.model, field, operation).map(({ keys, allow, when }) => ({
        keys,
        allow,
        when,
      })),
    );
  known.set(id, ruleSet);
  return ruleSet;
}

/** Returns the keyspaces that the rules of a keyspace and of its fields look up. */
export const lookedUpBy = memoize((keyspace: Keyspace) =>
  lookupKeyspaces([
    ...ruleSetOf(keyspace),
    ...compileStored(keyspace.name, keyspace.model?.fieldRules ?? []),
  ]),
);

/** The rules were validated before they were stored, so an error here is a bug. */
function compileStored(name: string, rules: readonly Rule[]): RuleSet {
  const text = JSON.stringify(rules);
  const ruleSet = compiled.get(text) ?? tryCompile(rules);
  // Not the `StoreError`, whose message would show the rule to the user.
  if (typeof ruleSet === 'string')
    throw new Error(`the stored rules of keyspace "${name}" do not compile: ${ruleSet}`);
  compiled.set(text, ruleSet);
  return ruleSet;
}

function tryCompile(rules: readonly Rule[]): RuleSet | string {
  try {
    return compileRules(rules, { isLww: false });
  } catch (error) {
    return String(error);
  }
}

/** Identifies the model that a keyspace's rules read their values with. The same rules can decide otherwise under another. */
export const shapeTextOf = memoize(({ model }: Keyspace): string => JSON.stringify(model ?? null));
