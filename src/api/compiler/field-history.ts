/** Carries the stored form and the first default of each field from one schema to the next. */
import { elementTexts, memberTexts } from '../../base/json/source.ts';
import { byName, objectText } from '../../base/json/tree.ts';
import { apiShapeOf, mapFields, memberName, toStoredShape } from '../../data/models/aliases.ts';
import { namedTypeOf, withNamedType } from '../../data/models/field-types.ts';
import type {
  CompiledSchema,
  Field,
  FieldType,
  Model,
  RecordShape,
} from '../../data/models/model.ts';
import { fieldKey } from '../../data/models/rule-fields.ts';
import {
  creationDefault,
  hasHistory,
  opposites,
  readingOf,
  spellings,
  storedValuesOf,
  toCurrentLeaf,
  toStoredForm,
  toStoredLeaf,
} from '../../data/models/stored-forms.ts';
import { declaredValue } from '../../data/models/declared-members.ts';
import { findFieldErrors } from '../../data/models/validation/field-checker.ts';
import { findValueMisfit, mustBeStored } from '../../data/models/validation/misfit.ts';
import type { Declarations, DeclaredModel } from './declarations.ts';
import type { Problems } from './problems.ts';
import { pairTypes } from './rename-changes.ts';

interface Deps {
  readonly declarations: Declarations;
  readonly previous: CompiledSchema | undefined;
  readonly problems: Problems;
}

const copyHint =
  'Add a field with another name and the new type, copy the values to it, and then remove this one.';

/** Sets `formerTypes` and `newDefault`, and gives each default its stored form. The model must have its stored names. */
export function withFieldHistory({ model, declaration }: DeclaredModel, deps: Deps): Model {
  const earlierOf = earlierFields(model, deps.previous);
  const typed = mapFields(apiShapeOf(model), (fields, owner) =>
    fields.map((field) => {
      const earlier = earlierOf(owner, field);
      const next = { ...field, type: withFormerTypes(field.type, earlier[0]?.type) };
      const problem =
        earlier.map((old) => findLoss(old.type, next.type)).find(Boolean) ??
        (owner === model.name ? findUseInIds(model, next) : undefined);
      const holder = owner === model.name ? declaration : deps.declarations.objects.get(owner);
      const node = holder?.fields.get(field.name)?.node.type;
      if (problem && node)
        deps.problems.add(node, `${holder.name}.${field.name} ${problem[0]}.`, problem[1]);
      return next;
    }),
  );
  const stored = toStoredShape(typed);
  const defaulted = mapFields(typed, (fields, owner) =>
    fields.map((field) => {
      const { type, defaultValue } = field;
      const next = defaultValue
        ? {
            ...field,
            defaultValue: mapObjects(
              typed,
              type,
              toStoredForm(typed, defaultValue, type),
              withStoredKeys,
            ),
          }
        : field;
      // A new record with a derived ID stores no defaults, so nothing distinguishes it from an older one.
      const [old] = owner === model.name && typed.derivedFrom ? [] : earlierOf(owner, field);
      return old ? withFirstDefault(stored, next, old) : next;
    }),
  );
  const shape = mapFields(defaulted, (fields) =>
    fields.map((field) => {
      const given = creationDefault(field);
      const newDefault = given && mapObjects(defaulted, field.type, given, withNewDefaults);
      return newDefault && newDefault !== given ? { ...field, newDefault } : field;
    }),
  );
  return { ...model, shape: toStoredShape(shape), ...(model.apiShape && { apiShape: shape }) };
}

/** Returns a function that finds the last definitions of a field. It has several if its type replaces several. */
function earlierFields({ name, shape }: Model, previous: CompiledSchema | undefined) {
  const before = previous?.models.find((one) => one.name === name);
  const pairs = Map.groupBy(before ? pairTypes(before.shape, shape, name) : [], ({ now }) => now);
  const removed = before || previous?.removedNames?.includes(name) ? previous?.removedFields : {};
  return (owner: string, field: Field): readonly Field[] => {
    const member = memberName(field);
    return (pairs.get(owner) ?? [{ was: owner, from: [] }]).flatMap(
      ({ was, from }) =>
        from.find((one) => one.name === member) ?? removed?.[fieldKey(name, was, member)] ?? [],
    );
  };
}

export function removedFieldsAfter(
  previous: CompiledSchema | undefined,
  models: readonly Model[],
): Pick<CompiledSchema, 'removedFields'> {
  const entriesOf = ({ name, shape }: Model) =>
    Object.entries({ ...shape.objects, [name]: shape.fields }).flatMap(([owner, fields]) =>
      fields.map((field) => [fieldKey(name, owner, field.name), field] as const),
    );
  const kept = new Map(models.flatMap(entriesOf));
  const removed = [
    ...Object.entries(previous?.removedFields ?? {}),
    ...(previous?.models ?? []).flatMap(entriesOf),
  ].filter(([key, field]) => hasHistory(field) && !kept.has(key));
  return removed.length > 0 ? { removedFields: Object.fromEntries(removed) } : {};
}

function withFormerTypes(type: FieldType, old: FieldType | undefined): FieldType {
  const [from, to] = [old && namedTypeOf(old), namedTypeOf(type)];
  if (from?.kind !== 'scalar' || to.kind !== 'scalar') return type;
  const [was, own] = [spellings[from.name], spellings[to.name]];
  if (!own || (was !== own && was !== opposites[own])) return type;
  const formerTypes = [...(from.formerTypes ?? []), from.name].filter((name) => name !== to.name);
  return formerTypes.length > 0 ? withNamedType(type, { ...to, formerTypes }) : type;
}

type Problem = readonly [predicate: string, hint: string];

/** Finds a change after which the stored values would still fit, but would read differently. */
function findLoss(old: FieldType, type: FieldType): Problem | undefined {
  const [from, to] = [namedTypeOf(old), namedTypeOf(type)];
  const names = Object.keys(storedValuesOf(from) ?? {});
  const declared = to.kind === 'scalar' ? { kind: to.kind, name: to.name } : to;
  if (readingOf(withFormerTypes(declared, old)) !== readingOf(type))
    return ['would hold values in two stored forms', 'Keep the embedded types separate.'];
  if (to.kind === 'enum') {
    const lost =
      from.name !== to.name &&
      names.find(
        (name) =>
          toCurrentLeaf(from, toStoredLeaf(from, name)) === name &&
          toStoredLeaf(from, name) !== toStoredLeaf(to, name),
      );
    if (!lost) return undefined;
    const stored = JSON.stringify(toStoredLeaf(from, lost));
    return [
      `stores ${lost} as ${stored}`,
      `Write ${lost} @renamed(from: ${stored}) in ${to.name}.`,
    ];
  }
  const isKept = to.kind !== 'scalar' || to.formerTypes !== undefined;
  if (isKept || (names.length === 0 && !readingOf(from))) return undefined;
  return [
    `cannot become ${to.name}, because its values are stored as an earlier schema wrote them`,
    copyHint,
  ];
}

/** IDs are computed from stored values, or compared with them, without regard to a type. */
function findUseInIds({ shape, relations }: Model, field: Field): Problem | undefined {
  const member = memberName(field);
  const to = namedTypeOf(field.type);
  const isUsed =
    field.setTo !== undefined ||
    [shape.partitionBy, ...(shape.derivedFrom ?? [])].includes(member) ||
    relations.some((one) => one.kind === 'belongsTo' && one.field === member);
  if (!isUsed || !readingOf(to)) return undefined;
  return [`cannot both change its type to ${to.name} and hold an ID or a part of one`, copyHint];
}

/**
 * Keeps the value that a record without the member has read as. If the field no longer allows that value, the push
 * checks instead that every record has the member.
 */
function withFirstDefault(shape: RecordShape, field: Field, old: Field): Field {
  const { defaultValue: newDefault = 'null', ...rest } = field;
  const first = old.defaultValue ?? 'null';
  if (first === newDefault || [old, field].some(mustBeStored) || (field.merge ?? field.setTo))
    return field;
  const value: unknown = JSON.parse(declaredValue(shape, field.type, first));
  const isAllowed =
    !findValueMisfit(shape, { ...field, path: '' }, value) &&
    findFieldErrors({ ...shape, fields: [field] }, { [field.name]: value }).length === 0;
  if (!isAllowed) return field;
  return { ...rest, ...(old.defaultValue && { defaultValue: first }), newDefault };
}

type Members = ReadonlyMap<string, string>;

/** Replaces the members of each embedded object in a default, outermost first. `map` returns them by stored name. */
function mapObjects(
  shape: RecordShape,
  type: FieldType,
  json: string,
  map: (members: Members, fields: readonly Field[]) => Members,
): string {
  if (namedTypeOf(type).kind !== 'object' || json === 'null') return json;
  if (type.kind === 'list')
    return `[${elementTexts(json)
      .map((item) => mapObjects(shape, type.item, item, map))
      .join(',')}]`;
  const fields = shape.objects[type.name] ?? [];
  const members = [...map(memberTexts(json), fields)].map(([name, text]) => {
    const field = fields.find((one) => memberName(one) === name);
    return [name, field ? mapObjects(shape, field.type, text, map) : text] as const;
  });
  return objectText(members.sort(byName));
}

function withStoredKeys(members: Members, fields: readonly Field[]): Members {
  const storedOf = (name: string) => fields.find((one) => one.name === name)?.storedAs ?? name;
  return new Map([...members].map(([name, text]) => [storedOf(name), text]));
}

/** A missing member would read as the first default of its field. */
function withNewDefaults(members: Members, fields: readonly Field[]): Members {
  const added = fields.flatMap((one) =>
    one.newDefault ? [[memberName(one), one.newDefault] as const] : [],
  );
  return new Map([...added, ...members]);
}
