/** Decides which private fields of a record one user may read. */
import { memoize } from '../../base/runtime/memoize.ts';
import type { Keyspace } from '../../data/metadata/keyspaces/keyspace.ts';
import { privateFieldsOf } from '../../data/models/field-rules.ts';
import { impliedFilters } from '../../data/queries/implied-filter.ts';
import type { Filter } from '../../data/queries/query.ts';
import type { Claims } from '../../data/rules/rule.ts';
import { isMap } from '../../data/rules/cel/values.ts';
import type { RuleSet } from '../../data/rules/compile.ts';
import { decide } from '../../data/rules/decide.ts';
import type { JsonInput } from '../../data/rules/json-input.ts';
import { omittedValue } from '../../data/service/entry.ts';
import type { Entry } from '../../data/service/store.ts';
import { fieldRuleSetOf, ruleSetOf } from './rule-sets.ts';
import { allowsEveryKey, planScan } from './scan-plan.ts';
import type { UserRequest } from './user-request.ts';

/** Has one bit for each of `privateFieldsOf`. */
export type FieldMask = number;

/** Private fields that have the same rules for READ, and so need one decision. */
interface FieldGroup {
  readonly rules: RuleSet;
  readonly mask: FieldMask;
}

export const fieldGroupsOf = memoize((keyspace: Keyspace): readonly FieldGroup[] => {
  const masks = new Map<RuleSet, FieldMask>();
  for (const [at, name] of privateFieldsOf(keyspace.model).entries()) {
    const rules = fieldRuleSetOf(keyspace, name, 'READ');
    masks.set(rules, (masks.get(rules) ?? 0) | (1 << at));
  }
  return [...masks].map(([rules, mask]) => ({ rules, mask }));
});

export function hasPrivateFields({ keyspace }: UserRequest): boolean {
  return privateFieldsOf(keyspace.model).length > 0;
}

/** Returns the rules whose inputs can change what a user reads. Together they decide nothing. */
export const readingRulesOf = memoize((keyspace: Keyspace): RuleSet => {
  const ofFields = fieldGroupsOf(keyspace).flatMap(({ rules }) => rules);
  return ofFields.length > 0 ? [...ruleSetOf(keyspace), ...ofFields] : ruleSetOf(keyspace);
});

/** Returns the fields that the user may read in every live version. Call it inside `settle`. */
export function readableFields(request: UserRequest, entry: Entry): FieldMask {
  let readable = 0;
  for (const { rules, mask } of fieldGroupsOf(request.keyspace))
    if (hasValues(entry) && allows(request, rules, entry, request.valuesOf(entry)))
      readable |= mask;
  return readable;
}

/** Like `readableFields`, for the many entries of a read. Most rules need no evaluation for most of them. */
export function readableFieldsOfEach(
  request: UserRequest,
  entries: readonly Entry[],
): readonly FieldMask[] {
  const readable = entries.map(() => 0);
  for (const group of fieldGroupsOf(request.keyspace)) {
    const { rules, mask } = group;
    const candidates = planScan(rules, request, { operation: 'READ', bounds: {} });
    const isOpen = allowsEveryKey(candidates);
    if (candidates.length === 0) continue;
    const isExcluded =
      isOpen || entries.length < minFilteredEntries ? undefined : exclusionOf(request, group);
    entries.forEach((entry, at) => {
      if (!hasValues(entry) || isExcluded?.(entry)) return;
      if (isOpen || allows(request, rules, entry, request.storedValuesOf(entry)))
        readable[at] = (readable[at] ?? 0) | mask;
    });
  }
  return readable;
}

/** Fewer entries are evaluated sooner than a filter is derived. */
const minFilteredEntries = 8;

const lastImplied = memoize<FieldGroup, { claims?: Claims; filter?: Filter }>(() => ({}));

/** Returns a quick test for the entries that a rule such as `id == auth.sub` denies. It never grants access. */
function exclusionOf(
  request: UserRequest,
  group: FieldGroup,
): ((entry: Entry) => boolean) | undefined {
  const { keyspace, claims, recordType } = request;
  const { model } = keyspace;
  const last = lastImplied(group);
  if (last.claims !== claims)
    Object.assign(last, {
      claims,
      filter: model && impliedFilters(group.rules, model, claims)?.filter,
    });
  const { filter } = last;
  if (filter?.kind !== 'in' || !recordType) return undefined;
  const [[name = ''], values] = [filter.path, new Set(filter.values)];
  if (name === 'id') return ({ key }) => !values.has(key);
  return (entry) => {
    const record = request.storedValuesOf(entry)[0]?.asRecord(recordType) ?? null;
    const member = isMap(record) ? record.get(name) : undefined;
    return typeof member === 'string' && !values.has(member);
  };
}

function allows(
  request: UserRequest,
  rules: RuleSet,
  { key }: Entry,
  values: readonly JsonInput[],
): boolean {
  return decide(rules, request, { operation: 'READ', key, values }) === 'ALLOW';
}

export function hasValues({ live }: Entry): boolean {
  return (live[0]?.value ?? omittedValue) !== omittedValue;
}
