import { StoreError } from '../../../base/errors.ts';
import { compileRules, lookupKeyspaces } from '../../rules/compile.ts';
import type { Rule } from '../../rules/rule.ts';
import { applyChanges } from '../../metadata/keyspaces/keyspace-record.ts';
import { toSettings, type KeyspaceSettings } from '../../metadata/keyspaces/keyspace.ts';
import { policies } from '../../metadata/policies.ts';
import { isSameJson, type KeyspaceTarget } from './model-state.ts';

/**
 * Returns the step that must come before `targets`, if any.
 *
 * One keyspace's rules change atomically, but several keyspaces' do not. If one looks up another, a mix of old and new
 * rules can allow what neither schema does: the new rules of Task may trust a field of Board that Board's old rules let
 * anyone write. Such keyspaces first get rules that allow only what both schemas allow. Every mix is then at least as
 * strict as one of the two.
 */
export function interimTargets(targets: readonly KeyspaceTarget[]): readonly KeyspaceTarget[] {
  const changed = targets.filter(
    ({ existing, settings }) => !isSameJson(existing?.rules, settings.rules),
  );
  const byName = new Map(targets.map((target) => [target.name, target]));
  // A set also visits the members that are added while it is iterated, so this follows lookups transitively.
  const reachableFrom = (start: KeyspaceTarget): ReadonlySet<KeyspaceTarget> => {
    const found = new Set([start]);
    for (const { existing, settings } of found)
      for (const name of [...(existing ? lookupsOf(existing) : []), ...lookupsOf(settings)])
        found.add(byName.get(name) ?? start);
    return found;
  };
  const involved = new Set(
    changed.flatMap((target) => {
      const group = [...reachableFrom(target)].filter((other) => changed.includes(other));
      return group.length > 1 ? group : [];
    }),
  );
  return [...involved].flatMap((target) => {
    const { existing } = target;
    if (!existing?.rules) return [];
    const rules = commonRules(existing, target.settings);
    const settings = applyChanges(toSettings(existing), { rules });
    return [{ ...target, settings, droppedIndexes: [], addedIndexes: [] }];
  });
}

export function lookupsOf({ rules = [], conflicts }: KeyspaceSettings): readonly string[] {
  return [...lookupKeyspaces(compileRules(rules, policies[conflicts]))];
}

/** Returns rules that allow at most what both keyspaces allow. If those exceed a limit, it allows nothing. */
function commonRules(before: KeyspaceSettings, after: KeyspaceSettings): readonly Rule[] {
  const rules = (before.rules ?? []).flatMap((old) =>
    (after.rules ?? []).flatMap((next) => {
      const allow = old.allow.filter((operation) => next.allow.includes(operation));
      if (old.keys !== next.keys || allow.length === 0) return [];
      const conditions = [...new Set([old.when, next.when])].filter((when) => when !== undefined);
      // The line break ends a comment.
      const when = conditions.map((condition) => `(${condition}\n)`).join(' && ');
      return [{ keys: old.keys, allow, ...(when !== '' && { when }) }];
    }),
  );
  try {
    compileRules(rules, policies[before.conflicts]);
    return rules;
  } catch (error) {
    if (error instanceof StoreError) return [];
    throw error;
  }
}
