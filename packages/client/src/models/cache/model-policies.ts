import type { FieldPolicy, InMemoryCache, Reference, TypePolicy } from '@apollo/client';
import { canonicalStringify } from '@apollo/client/utilities';
import { computedMember } from '../data/computed-values.ts';
import { noGroupsField, storeNameOf, upToOf } from '../data/summary-fields.ts';
import { lacksOperand, unsuppliedIn } from '../documents/selections.ts';
import {
  computedFieldOf,
  keyspaceOf,
  generatedName,
  listFieldOf,
  membersOf,
  modelType,
  recordKey,
  type ModelCatalog,
  type Model,
  type Values,
} from '../schema/catalog.ts';
import { relatedListOf, rootListOf, summarySpecOf, type ListSpec } from '../schema/list-spec.ts';

/** The field of a record's cache entry that says whether it exists, and of a list's entry that holds its connection. */
export const stateField = 'quorateState';

type ReadOptions = Parameters<NonNullable<FieldPolicy['read']>>[1];

/** The signed-in user's models. Apollo reads the cache before it watches a query, so drafts are resolved here. */
export interface PolicySource {
  readonly catalog: ModelCatalog;
  /** Returns the connection of an unread list if it belongs to a record whose creation is queued. */
  draftList(spec: ListSpec): unknown;
  /** Returns whether to show an unread record as null, because a record whose creation is queued refers to it. */
  isDraftRelation(from: { model: string; id: unknown }, model: string, id: string): boolean;
}

/**
 * Makes typed fields read the entries that `CacheWriter` maintains, and keeps Apollo from writing responses to them.
 * Policies cannot be removed, so each one looks up its field in the signed-in user's catalog.
 */
export function addModelPolicies(
  cache: InMemoryCache,
  { models }: ModelCatalog,
  current: () => PolicySource | undefined,
): void {
  for (const model of models) {
    const { name, names, indexes } = model;
    const type = (suffix: string): string => modelType(model, suffix);
    const roots = [undefined, ...indexes].map((index) => listFieldOf(model, index));
    const lookups = Object.values(model.queryNames?.lookups ?? {});
    // The least ID and a group's ID do not identify an entity.
    const summaries = [`${name}Extremes`, `${name}GroupKey`].filter(
      (summary) => !models.some((other) => other.name === summary),
    );
    const fields = (list: readonly string[], policy: FieldPolicy) =>
      Object.fromEntries(list.map((field) => [field, policy]));
    const feeds = [names.one, ...roots].map((field) => `${field}Changed`);
    cache.policies.addTypePolicies({
      Query: { fields: fields([names.one, ...roots, ...lookups], rootPolicy(current)) },
      Subscription: { fields: fields(feeds, { merge: false }) },
      [name]: recordPolicy(model, current),
      [type('Connection')]: { fields: { groups: groupsPolicy, totalCount: countPolicy } },
      // A payload has its record's `id`, but is not an entity.
      [type('Payload')]: { keyFields: false },
      ...(model.writeNames && { [model.writeNames.result]: { keyFields: false } }),
      [type('Left')]: { keyFields: false },
      ...Object.fromEntries(summaries.map((summary) => [summary, { keyFields: false }])),
    });
    // A relation leads to the current model, also below a fragment on an earlier name.
    const renamed =
      model.aliasOf && models.find((one) => !one.aliasOf && keyspaceOf(one) === keyspaceOf(model));
    if (renamed)
      for (const suffix of ['', 'Connection', 'Edge', 'Meta', 'Version'])
        cache.policies.addPossibleTypes({
          [suffix ? type(suffix) : name]: [suffix ? modelType(renamed, suffix) : renamed.name],
        });
    cache.policies.addPossibleTypes({
      [type('Event')]: [
        type('Changed'),
        type('Left'),
        ...['FeedBookmark', 'FeedGap'].map((one) => generatedName(model, one)),
      ],
    });
  }
}

const groupsPolicy: FieldPolicy = {
  read: (existing: unknown, { readField }): unknown => existing ?? readField(noGroupsField),
};

/** Applies `upTo` to the exact count. An invalid one is left to the gateway, which refuses it. */
const countPolicy: FieldPolicy = {
  read(existing: unknown, { args, readField }): unknown {
    if (existing !== undefined || !args) return existing;
    const [count, upTo] = [readField('totalCount'), upToOf(args)];
    if (count === null) return null;
    return typeof count === 'number' && upTo ? Math.min(count, upTo) : undefined;
  },
};

function rootPolicy(current: () => PolicySource | undefined): FieldPolicy {
  const rootOf = (field: string) => current()?.catalog.root('query', field);
  return {
    keyArgs(args, { fieldName }) {
      const isShared = rootOf(fieldName) && !args?.['consistency'];
      // This is Apollo's default key, on which a query that was read before this policy existed still depends.
      return isShared ? false : `${fieldName}(${canonicalStringify(args ?? {})})`;
    },
    merge: (_existing, incoming: unknown, { fieldName }) => (rootOf(fieldName) ? true : incoming),
    read(existing: unknown, options) {
      const root = rootOf(options.fieldName);
      if (!root) return existing;
      const args = membersOf(options.args);
      if (root.kind !== 'get') return readList(rootListOf(root, args), options, current());
      // A get that names a level must not be served by what another query read at a weaker one.
      if (args['consistency'] && existing === undefined) return undefined;
      return readRecord(root.model.name, String(args['id']), options);
    },
  };
}

function recordPolicy(
  { name, relations, computedFields = [] }: Model,
  current: () => PolicySource | undefined,
): TypePolicy {
  const relationPolicy: FieldPolicy = {
    read(existing: unknown, options) {
      const source = current();
      const catalog = source?.catalog;
      const { fieldName, readField, args } = options;
      const relation = catalog?.model(name)?.relations.find((one) => one.name === fieldName);
      // A record inside a payload or an event keeps the relations that it came with.
      if (!catalog || !relation || !readField(stateField)) return existing;
      if (relation.kind === 'hasMany')
        return readList(
          relatedListOf(catalog, relation, readField('id'), args ?? {}),
          options,
          source,
        );
      const from = { model: name, id: readField('id') };
      // Only the field of a list can be null in a required relation.
      const ids = readField(relation.field);
      return readRelated(ids === null && relation.isRequired ? [] : ids, (id) => {
        const record = readRecord(relation.model, id, options);
        return record === undefined && source.isDraftRelation(from, relation.model, id)
          ? null
          : record;
      });
    },
  };
  const computedPolicy: FieldPolicy = {
    read(existing: unknown, { fieldName, readField, args }) {
      const field = computedFieldOf(current()?.catalog.model(name), fieldName);
      if (!field || !readField(stateField)) return existing;
      const values = membersOf(readField(computedMember));
      const stored = storeNameOf({ name: fieldName, args: args ?? {} });
      const isDraft = membersOf(readField('_meta'))['revision'] === '';
      return isDraft ? (field.empty ?? null) : values[stored];
    },
  };
  return {
    keyFields({ id }, { selectionSet }) {
      // Only a write has a selection set. `cache.identify` and `useFragment` still find the record.
      if (selectionSet && current()?.catalog.model(name)) return false;
      return typeof id === 'string' ? recordKey(name, id) : false;
    },
    merge: false,
    fields: {
      ...Object.fromEntries(relations.map((relation) => [relation.name, relationPolicy])),
      ...Object.fromEntries(computedFields.map((field) => [field.name, computedPolicy])),
    },
  };
}

function readRelated(ids: unknown, read: (id: string) => unknown): unknown {
  if (typeof ids === 'string') return read(ids);
  if (!Array.isArray(ids)) return null;
  const records = ids.map((id) => readRelated(id, read));
  return records.includes(undefined) ? undefined : records;
}

function readRecord(model: string, id: string, { readField }: ReadOptions) {
  const reference: Reference = { __ref: recordKey(model, id) };
  const exists = readField<boolean>(stateField, reference);
  if (exists === undefined) return undefined;
  return exists ? reference : null;
}

function readList(
  spec: ListSpec | undefined,
  { readField, field, variables }: ReadOptions,
  source: PolicySource | undefined,
): unknown {
  if (!spec || lacksOperand(spec, unsuppliedIn(field, variables))) return undefined;
  const read = (one: ListSpec) =>
    (readField(stateField, { __ref: one.key }) ?? source?.draftList(one)) as Values | undefined;
  const page = read(spec);
  if (spec.isLookup) return page && ((page['nodes'] as unknown[])[0] ?? null);
  const summary = read(summarySpecOf(spec));
  return summary ? { ...summary, ...page } : page;
}
