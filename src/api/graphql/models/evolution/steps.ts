import { foldingNote } from '../../../../replication/indexing/definition.ts';
import { isDeepStrictEqual } from 'node:util';
import { keyspaceFor, type KeyspaceIndex } from '../../../../data/models/model-keyspace.ts';
import type { Cascade, Model } from '../../../../data/models/model.ts';
import { describeFieldChanges, describeRuleChanges } from './describe-changes.ts';
import type { PushAction, PushStep } from './push-plan.ts';
import { findSettingChanges } from './setting-changes.ts';
import { constrainsIds } from '../../../../data/models/protected-fields.ts';

/**
 * Keyspaces come first, because rules look them up. A unique index must be dropped before its write level is lowered,
 * and can be created only after that level is raised.
 */
const order: readonly PushAction['kind'][] = [
  'CREATE_KEYSPACE',
  'DROP_INDEX',
  'UPDATE_SETTINGS',
  'UPDATE_SHAPE',
  'UPDATE_RULES',
  'CREATE_INDEX',
  'UPDATE_ON_DELETE',
  'RELEASE_KEYSPACE',
];

const describers: Partial<Record<PushAction['kind'], typeof describeFieldChanges>> = {
  UPDATE_SHAPE: describeFieldChanges,
  UPDATE_RULES: describeRuleChanges,
};

export function planSteps(
  previous: ReadonlyMap<string, Model>,
  models: readonly Model[],
): readonly PushStep[] {
  const kept = new Set(models.map(({ name }) => name));
  const removed = [...previous].filter(([name]) => !kept.has(name));
  return [
    ...models.flatMap((model) => {
      const before = previous.get(model.name);
      return actionsFor(before, model).map((action) => {
        const details = before && describers[action.kind]?.(before, model);
        return { ...toStep(model.name, action), ...(details && { details }) };
      });
    }),
    ...removed.map(([name, { shape }]) =>
      toStep(name, {
        kind: 'RELEASE_KEYSPACE',
        ...(constrainsIds(shape) && { isPartitioned: true }),
      }),
    ),
  ].sort((a, b) => order.indexOf(a.kind) - order.indexOf(b.kind));
}

function actionsFor(before: Model | undefined, after: Model): readonly PushAction[] {
  const oldIndexes = before ? keyspaceFor(before).indexes : [];
  const { indexes, rules } = keyspaceFor(after);
  const actions: PushAction[] = [];
  for (const { name } of without(oldIndexes, indexes))
    actions.push({ kind: 'DROP_INDEX', index: name });
  for (const index of without(indexes, oldIndexes)) actions.push({ kind: 'CREATE_INDEX', index });
  actions.push(...cascadeChanges(before?.shape.cascades ?? [], after.shape.cascades ?? []));
  if (!before) return [{ kind: 'CREATE_KEYSPACE' }, ...actions];
  const changes = findSettingChanges(before, after);
  if (Object.keys(changes).length > 0) actions.push({ kind: 'UPDATE_SETTINGS', changes });
  // A change of `queriedDefaults` is part of the step for its index or rule.
  const fieldsOf = ({ shape }: Model) => ({
    ...shape,
    queriedDefaults: undefined,
    impliesDefaults: undefined,
    showsDefaults: undefined,
    cascades: undefined,
    isParent: undefined,
    fieldRules: undefined,
  });
  if (!isSame(fieldsOf(before), fieldsOf(after)))
    actions.push({ kind: 'UPDATE_SHAPE', shape: after.shape });
  if (!isSame([before.rules, before.shape.fieldRules], [rules, after.shape.fieldRules]))
    actions.push({ kind: 'UPDATE_RULES', rules });
  return actions;
}

function cascadeChanges(before: readonly Cascade[], after: readonly Cascade[]): PushAction[] {
  const kind = 'UPDATE_ON_DELETE';
  const removed = before.filter(({ field }) => !after.some((other) => other.field === field));
  const added = after.filter(
    (one) => !before.some((old) => isSame({ ...old, index: one.index }, one)),
  );
  return [
    ...removed.map(({ field, parent }): PushAction => ({ kind, field, parent, action: undefined })),
    ...added.map(({ field, parent, action }): PushAction => ({ kind, field, parent, action })),
  ];
}

/** Compares as JSON, because one side may have been stored and parsed. */
function isSame(a: unknown, b: unknown): boolean {
  return isDeepStrictEqual(JSON.parse(JSON.stringify(a)), JSON.parse(JSON.stringify(b)));
}

function without(all: readonly KeyspaceIndex[], others: readonly KeyspaceIndex[]): KeyspaceIndex[] {
  return all.filter((index) => !others.some((other) => isDeepStrictEqual(index, other)));
}

function toStep(model: string, action: PushAction): PushStep {
  return { ...action, model, description: describe(model, action) };
}

function describe(model: string, action: PushAction): string {
  switch (action.kind) {
    case 'CREATE_KEYSPACE':
      return `Create model ${model}.`;
    case 'DROP_INDEX':
      return `Drop index ${action.index} of ${model}.`;
    case 'UPDATE_SETTINGS': {
      const changes = Object.entries(action.changes).map(
        ([name, value]) => `${name}: ${String(value ?? 'none')}`,
      );
      return `Change the settings of ${model} (${changes.join(', ')}).`;
    }
    case 'UPDATE_SHAPE':
      return `Change the fields of ${model}.`;
    case 'UPDATE_RULES':
      return `Change the access rules of ${model}.`;
    case 'CREATE_INDEX': {
      const { name, unique } = action.index;
      const note = foldingNote(action.index);
      return `Create ${unique ? 'unique ' : ''}index ${name} of ${model}${note}.`;
    }
    case 'UPDATE_ON_DELETE': {
      const { field, parent } = action;
      if (!action.action) return `Stop applying deletions of ${parent} to ${model}.${field}.`;
      const effect =
        action.action === 'CASCADE'
          ? `deletes each ${model} whose ${field} refers to it`
          : `sets ${model}.${field} to null where it refers to it`;
      return `From now on, deleting a record of ${parent} ${effect}, whatever the access rules of ${model} allow.`;
    }
    case 'RELEASE_KEYSPACE':
      return `Remove model ${model}. Its keyspace and data are kept${action.isPartitioned ? ', but a push cannot make it a model with partitionBy or derived IDs again' : ''}.`;
  }
}
