/** Tracks the data that removed models and fields leave behind. See docs/internals/schema-pushes.md. */
import { apiShapeOf, memberName } from '../../data/models/aliases.ts';
import { namedTypeOf } from '../../data/models/field-types.ts';
import type { CompiledSchema, Field, Model } from '../../data/models/model.ts';
import { typeNameOf } from '../../data/models/names.ts';
import { pairTypes } from './rename-changes.ts';
import { constrainsIds } from '../../data/models/protected-fields.ts';

type Earlier = Pick<CompiledSchema, 'models' | 'storedNames' | 'removedNames'>;

/** A model or a field that a push removes, or whose name or data it brings back. */
export interface Removal {
  readonly kind: 'removed' | 'empty' | 'restored';
  readonly keyspace: string;
  /** The names in the schema file. */
  readonly type: string;
  readonly field?: string;
  readonly stored: string;
  /** Set for a model with `partitionBy` or derived IDs, which cannot take over the keyspace that it left. */
  readonly isPartitioned?: boolean;
}

/** Returns the `removedNames` of a schema with these models, which follows `earlier`. */
export function removedNamesAfter(earlier: Earlier, models: readonly Model[]): readonly string[] {
  const { removedNames = [] } = earlier;
  const removed = new Set([...removedNames, ...earlier.models.map(({ name }) => name)]);
  for (const { was, now, from } of typePairs(earlier.models, models))
    for (const member of [...membersIn(removedNames, was), ...from.map(memberName)])
      removed.add(`${now}.${member}`);
  for (const { name, shape } of models) {
    removed.delete(name);
    for (const [type, fields] of [[name, shape.fields] as const, ...Object.entries(shape.objects)])
      for (const field of fields) removed.delete(`${type}.${field.name}`);
  }
  return [...removed];
}

/** Returns the removed members of a keyspace or an embedded type. */
export function membersIn(removedNames: readonly string[], owner: string): readonly string[] {
  const prefix = `${owner}.`;
  return removedNames.flatMap((name) => (name.startsWith(prefix) ? name.slice(prefix.length) : []));
}

/** Returns the names that a push removes or brings back, except a removed model, which is a separate step. */
export function findRemovals(earlier: Earlier, models: readonly Model[]): readonly Removal[] {
  const { removedNames = [], storedNames = {} } = earlier;
  const returnOf = (prefix: string, name: string, stored: string): Removal['kind'] | undefined => {
    if (removedNames.includes(prefix + stored)) return 'restored';
    const lastStored = Object.hasOwn(storedNames, prefix + name)
      ? storedNames[prefix + name]
      : name;
    return removedNames.includes(prefix + String(lastStored)) ? 'empty' : undefined;
  };
  const removals: Removal[] = [];
  for (const model of models) {
    const [type, keyspace] = [typeNameOf(model), model.name];
    const isNew = !earlier.models.some(({ name }) => name === keyspace);
    const kind = isNew && returnOf('', type, keyspace);
    const isPartitioned = constrainsIds(model.shape);
    if (kind) removals.push({ kind, keyspace, type, stored: keyspace, isPartitioned });
  }
  for (const { keyspace, type, was, from, to } of typePairs(earlier.models, models)) {
    const add = (kind: Removal['kind'] | undefined, field: Field): void => {
      if (kind)
        removals.push({ kind, keyspace, type, field: field.name, stored: memberName(field) });
    };
    for (const field of onlyIn(from, to)) add('removed', field);
    for (const field of onlyIn(to, from))
      add(returnOf(`${was}.`, field.name, memberName(field)), field);
  }
  return removals;
}

/** Returns the fields that stop being objects, and so stop hiding a removed member, which `removed` names. */
export function findUncovered(earlier: Earlier, models: readonly Model[]) {
  const { removedNames = [] } = earlier;
  return typePairs(earlier.models, models).flatMap(({ keyspace, type, from, to }) =>
    to.flatMap((field) => {
      const old = from.find((one) => memberName(one) === memberName(field));
      const { objects = {} } = earlier.models.find(({ name }) => name === keyspace)?.shape ?? {};
      if (!old || namedTypeOf(field.type).name !== 'JSON') return [];
      const inner = new Set([namedTypeOf(old.type).name]);
      for (const name of inner)
        for (const one of objects[name] ?? []) inner.add(namedTypeOf(one.type).name);
      const removed = removedNames.find((name) => inner.has(name.split('.')[0] ?? ''));
      return removed === undefined ? [] : { type, field: field.name, removed };
    }),
  );
}

export function describeRemoval({ kind, type, field, stored, isPartitioned }: Removal): string {
  const label = field === undefined ? type : `${type}.${field}`;
  if (kind === 'removed')
    return `Remove ${label}. Its values stay in the records, where users cannot read them.`;
  if (kind === 'restored') return `${label} gets back the data that it had when it was removed.`;
  const remedy = isPartitioned
    ? `copy the records from its old keyspace, as in "quorate export ${type}" and "quorate import"`
    : `add @renamed(from: "${field ?? type}") before this push, or return to a version that had it with "quorate push --version"`;
  return `${label} starts empty, and is stored as "${stored}". To give it the data that it had when it was removed, ${remedy}.`;
}

function onlyIn(fields: readonly Field[], others: readonly Field[]): readonly Field[] {
  const members = new Set(others.map(memberName));
  return fields.filter((field) => field.aliasOf === undefined && !members.has(memberName(field)));
}

function typePairs(before: readonly Model[], after: readonly Model[]) {
  return after.flatMap((model) => {
    const old = before.find(({ name }) => name === model.name);
    const pairs = old ? [...pairTypes(apiShapeOf(old), apiShapeOf(model), typeNameOf(model))] : [];
    return pairs.map((pair) => ({ ...pair, keyspace: model.name }));
  });
}
