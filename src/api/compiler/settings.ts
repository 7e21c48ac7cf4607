import { StoreError } from '../../base/errors.ts';
import type { ModelIndex, ModelSettings } from '../../data/models/model.ts';
import {
  checkSettings,
  settingsWithDefaults,
} from '../../data/metadata/keyspaces/keyspace-record.ts';
import type { ObjectDeclaration } from './declarations.ts';
import type { Position, Problems } from './problems.ts';
import { protectionDirectives } from './protection.ts';
import { mergeDirectives } from './stored-fields.ts';

/** Returns the keyspace settings that a model names or implies, and reports those that a keyspace would refuse. */
export function readSettings(
  object: ObjectDeclaration,
  indexes: readonly ModelIndex[],
  problems: Problems,
): ModelSettings {
  const given = [...(object.model?.args ?? [])].filter(
    ([name]) => name !== 'plural' && name !== 'partitionBy',
  );
  const settings: Record<string, ModelSettings[string]> = {
    conflicts: 'MERGE',
    ...(object.model?.args.has('partitionBy') && { partitioner: 'RANGE' }),
    ...Object.fromEntries(given.map(([name, { value }]) => [name, value])),
  };
  const positionOf = (name: string): Position =>
    object.model?.args.get(name)?.node ??
    object.model?.args.get('conflicts')?.node ??
    object.node.name;
  const isUnique = indexes.some((index) => index.isUnique);
  if (isUnique || settings['replication'] === 'LEADER') {
    const cause = isUnique ? 'A unique index' : 'replication: LEADER';
    const level = settings['minimumWriteLevel'] ?? 'LINEARIZABLE';
    if (level !== 'LINEARIZABLE') {
      const message = `${cause} requires minimumWriteLevel LINEARIZABLE; got ${String(level)}.`;
      problems.add(positionOf('minimumWriteLevel'), message, 'Remove minimumWriteLevel.');
    }
    if (settings['conflicts'] === 'LAST_WRITE_WINS') {
      const message = `${cause} cannot be combined with conflicts: LAST_WRITE_WINS.`;
      problems.add(positionOf('conflicts'), message, 'Use MERGE or SIBLINGS.');
    }
    settings['minimumWriteLevel'] = 'LINEARIZABLE';
    if (settings['conflicts'] === 'LAST_WRITE_WINS') return settings;
  }
  checkMerges(object, String(settings['conflicts']), problems);
  if (settings['conflicts'] === 'LAST_WRITE_WINS') checkUnprotected(object, problems);
  for (const { field, message } of findRefusals(settings))
    problems.add(
      positionOf(field),
      `Invalid settings for ${object.name}: ${message}`,
      hintFor(field),
    );
  return settings;
}

function hintFor(field: string): string {
  if (field === 'resolve') return 'Add conflicts: SIBLINGS, or remove resolve.';
  return 'Change the setting, or remove it to use its default.';
}

function checkMerges(object: ObjectDeclaration, conflicts: string, problems: Problems): void {
  if (conflicts === 'MERGE') return;
  for (const { name, node } of [...object.fields.values()].flatMap(mergeDirectives)) {
    const message = `@${name} requires conflicts: MERGE; ${object.name} has ${conflicts}.`;
    problems.add(node, message, `Remove "conflicts" from @model, or remove @${name}.`);
  }
}

/** A last-write-wins replica replaces a record without comparing it with the stored one. */
function checkUnprotected({ name: model, fields }: ObjectDeclaration, problems: Problems): void {
  for (const { name, node } of [...fields.values()].flatMap(({ directives }) => directives)) {
    if (!protectionDirectives.includes(name)) continue;
    const message = `@${name} cannot be enforced with conflicts: LAST_WRITE_WINS, which ${model} has.`;
    problems.add(node, message, `Remove "conflicts" from @model, or remove @${name}.`);
  }
}

/** `checkSettings` stops at the first refusal, so this removes the refused setting and checks again. */
function findRefusals(settings: ModelSettings): readonly { field: string; message: string }[] {
  const without = (field: string): ModelSettings =>
    Object.fromEntries(
      Object.entries(settings).filter(([name]) => name !== field),
    ) as ModelSettings;
  // Only a push knows how many replicas there are, and in which regions.
  const field = 'replicationFactor';
  if ('regions' in settings) return findRefusals(without('regions'));
  const factor = Number(settings[field] ?? 1);
  if (factor < 1) {
    const message = `${field} must be at least 1; got ${factor}.`;
    return [{ field, message }, ...findRefusals(without(field))];
  }
  try {
    checkSettings('model', settingsWithDefaults(settings, factor), factor);
    return [];
  } catch (error) {
    if (!(error instanceof StoreError)) throw error;
    const refused = String(error.details['field']);
    const { problem: message = error.message } = error.details as { readonly problem?: string };
    return [
      { field: refused, message },
      ...(refused in settings ? findRefusals(without(refused)) : []),
    ];
  }
}
