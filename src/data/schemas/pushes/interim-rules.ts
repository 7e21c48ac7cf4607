import { StoreError } from '../../../base/errors.ts';
import { compileRules, lookupKeyspaces } from '../../rules/compile.ts';
import { operations, type Rule } from '../../rules/rule.ts';
import { applyChanges, hasSameRules } from '../../metadata/keyspaces/keyspace-record.ts';
import { toSettings, type KeyspaceSettings } from '../../metadata/keyspaces/keyspace.ts';
import { policies } from '../../metadata/policies.ts';
import type { KeyspaceTarget } from './model-state.ts';
import { maxPrivateFields, privateFieldsOf } from '../../models/field-rules.ts';
import { allFieldsOf, readingOf } from '../../models/stored-forms.ts';
import { exactScalarOf } from '../../models/exact-scalars.ts';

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
    ({ existing, settings }) =>
      !hasSameRules(existing, settings) || formerNumbers(existing) !== formerNumbers(settings),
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
    const settings = commonSettings(toSettings(existing), target.settings);
    return [{ ...target, settings, droppedIndexes: [], addedIndexes: [] }];
  });
}

/** Names the String fields that have been numbers. A rule that was written for one type finds the other unequal. */
function formerNumbers(settings: KeyspaceSettings | undefined): string {
  const fields = settings?.model ? allFieldsOf(settings.model) : [];
  return fields
    .flatMap(({ name, type }) => (readingOf(type) && !exactScalarOf(type) ? name : []))
    .join();
}

export function lookupsOf({ rules = [], model, conflicts }: KeyspaceSettings): readonly string[] {
  const lists = [rules, model?.fieldRules ?? []];
  return [...lookupKeyspaces(lists.flatMap((list) => compileRules(list, policies[conflicts])))];
}

/** Returns `before` with rules that allow at most what both keyspaces allow. If those exceed a limit, it allows nothing. */
function commonSettings(before: KeyspaceSettings, after: KeyspaceSettings): KeyspaceSettings {
  const { model, conflicts } = before;
  const rules = commonRules(before.rules ?? [], after.rules ?? []);
  const fieldRules = (model?.fields ?? []).flatMap(({ name: field }) =>
    commonRules(completeRulesOf(before, field), completeRulesOf(after, field)).flatMap((rule) =>
      rule.when === undefined ? [] : { field, ...rule },
    ),
  );
  const shape = model && fieldRules.length > 0 ? { ...model, fieldRules } : undefined;
  const fits =
    privateFieldsOf(shape).length <= maxPrivateFields &&
    [rules, fieldRules].every((list) => compiles(list, conflicts));
  if (!fits) return applyChanges(before, { rules: [] });
  return { ...applyChanges(before, { rules }), ...(shape && { model: shape }) };
}

/** Returns a field's rules, and one without a condition for the operations that they do not restrict. */
function completeRulesOf({ model }: KeyspaceSettings, name: string): readonly Rule[] {
  const rules = model?.fieldRules?.filter(({ field }) => field === name) ?? [];
  const open = operations.filter((one) => !rules.some(({ allow }) => allow.includes(one)));
  return [...rules, { keys: '**', allow: open }];
}

function commonRules(before: readonly Rule[], after: readonly Rule[]): readonly Rule[] {
  return before.flatMap((old) =>
    after.flatMap((next) => {
      const allow = old.allow.filter((operation) => next.allow.includes(operation));
      if (old.keys !== next.keys || allow.length === 0) return [];
      const conditions = [...new Set([old.when, next.when])].filter((when) => when !== undefined);
      // The line break ends a comment.
      const when = conditions.map((condition) => `(${condition}\n)`).join(' && ');
      return [{ keys: old.keys, allow, ...(when !== '' && { when }) }];
    }),
  );
}

function compiles(rules: readonly Rule[], conflicts: KeyspaceSettings['conflicts']): boolean {
  try {
    compileRules(rules, policies[conflicts]);
    return true;
  } catch (error) {
    if (error instanceof StoreError) return false;
    throw error;
  }
}
