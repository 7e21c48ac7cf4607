import { apiShapeOf, memberName, withAliasModels } from '../../data/models/aliases.ts';
import { namedTypeOf, printFieldType } from '../../data/models/field-types.ts';
import type { Field, Model, RecordShape } from '../../data/models/model.ts';
import { typeNameOf } from '../../data/models/names.ts';
import { storedValuesOf, toCurrentLeaf } from '../../data/models/stored-forms.ts';

export interface RenameChanges {
  /** The renames, by the keyspace of their model. */
  readonly steps: readonly { readonly model: string; readonly description: string }[];
  /** Names that get other data, and removals that look like renames. */
  readonly breaks: readonly string[];
}

/** A model or a field. `likeness` is equal for two that may be the same one under another name. */
interface Named {
  readonly name: string;
  readonly stored: string;
  readonly isAlias: boolean;
  readonly likeness: string;
}

/** Compares the names of two schemas by the data that they stand for. */
export function findRenameChanges(
  before: readonly Model[],
  after: readonly Model[],
): RenameChanges {
  const steps: RenameChanges['steps'][number][] = [];
  const breaks = new Set<string>();
  const compare = (old: readonly Named[], next: readonly Named[], owner?: Owner): void => {
    const label = (name: string): string => (owner ? `${owner.type}.${name}` : name);
    const removed = old.filter((one) => !next.some(({ stored }) => stored === one.stored));
    for (const { name, stored, isAlias, likeness } of next) {
      const namesake = old.find((one) => one.name === name);
      const source = old.find((one) => one.stored === stored && !one.isAlias);
      const similar = removed.find((one) => one.likeness === likeness && !one.isAlias);
      if (namesake && namesake.stored !== stored)
        breaks.add(
          `${label(name)} no longer has the data that is stored as "${namesake.stored}". To keep it, write @renamed(from: "${namesake.stored}") on a name for that data.`,
        );
      else if (isAlias) continue;
      else if (source && source.name !== name) {
        const description = `Rename ${label(source.name)} to ${name}. Its data stays stored as "${stored}".`;
        steps.push({ model: owner?.keyspace ?? stored, description });
      } else if (!source && similar)
        breaks.add(
          `${label(name)} does not get the data of ${similar.name}. If this is a rename, add @renamed(from: "${similar.name}").`,
        );
    }
  };
  compare(withAliasModels(before).map(namedModel), withAliasModels(after).map(namedModel));
  for (const model of after) {
    const old = before.find(({ name }) => name === model.name);
    if (!old) continue;
    for (const { type, from, to } of pairTypes(
      apiShapeOf(old),
      apiShapeOf(model),
      typeNameOf(model),
    )) {
      compare(from.map(namedField), to.map(namedField), { type, keyspace: model.name });
      for (const field of to.filter(({ aliasOf }) => !aliasOf)) {
        const earlier = from.find((one) => memberName(one) === memberName(field)) ?? field;
        for (const text of describeValues(earlier, field)) breaks.add(text);
        if (field.newDefault !== undefined && field.newDefault !== earlier.newDefault)
          steps.push({ model: model.name, description: describeDefault(type, field) });
      }
    }
  }
  return { steps, breaks: [...breaks] };
}

/** Unlike a field's alias, that of an enum value works only in inputs. */
function describeValues(old: Field, { type }: Field): readonly string[] {
  return Object.values(storedValuesOf(type) ?? {}).flatMap((stored) => {
    const [from, to] = [old.type, type].map((one) => toCurrentLeaf(one, stored)) as [
      string,
      string,
    ];
    return from === to
      ? []
      : `Responses have ${to} instead of ${namedTypeOf(type).name}.${from}. It stays stored as "${stored}".`;
  });
}

function describeDefault(
  owner: string,
  { name, newDefault = '', defaultValue = 'null' }: Field,
): string {
  return `Change the default of ${owner}.${name} to ${newDefault}. A record that does not store the field still reads as ${defaultValue}, also if the generic API writes it later.`;
}

interface Owner {
  readonly type: string;
  readonly keyspace: string;
}

const namedModel = (model: Model): Named => ({
  name: typeNameOf(model),
  stored: model.name,
  isAlias: model.aliasOf !== undefined,
  likeness: apiShapeOf(model)
    .fields.flatMap((one) => (one.aliasOf ? [] : one.name))
    .sort()
    .join(),
});

const namedField = (field: Field): Named => ({
  name: field.name,
  stored: memberName(field),
  isAlias: field.aliasOf !== undefined,
  likeness: printFieldType(field).replaceAll('!', ''),
});

/**
 * Pairs embedded types by the member that holds them, because their names can change freely. `was` and `now` are the
 * names of the embedded types, or of the keyspace for a model's own fields.
 */
export function pairTypes(before: RecordShape, after: RecordShape, type: string) {
  const own = { type, was: before.name, now: after.name, from: before.fields, to: after.fields };
  const pairs = new Map([['', own]]);
  for (const { from, to } of pairs.values())
    for (const field of to) {
      const old = from.find((one) => memberName(one) === memberName(field));
      const [a, b] = [old && namedTypeOf(old.type), namedTypeOf(field.type)];
      if (a?.kind !== 'object' || b.kind !== 'object') continue;
      const fields = { from: before.objects[a.name] ?? [], to: after.objects[b.name] ?? [] };
      pairs.set(`${a.name} ${b.name}`, { type: b.name, was: a.name, now: b.name, ...fields });
    }
  return pairs.values();
}
