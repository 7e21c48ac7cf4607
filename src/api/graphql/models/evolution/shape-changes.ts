import { isDeepStrictEqual } from 'node:util';
import { namedTypeOf, printFieldType } from '../../../../data/models/field-types.ts';
import {
  exactScalarNames,
  type Field,
  type FieldType,
  type RecordShape,
} from '../../../../data/models/model.ts';
import type { StoredPath } from './push-plan.ts';

export interface ShapeChanges {
  /** Changes after which a stored record may not fit. */
  readonly reasons: readonly string[];
  readonly storedPaths: readonly StoredPath[];
}

/** Compares two shapes by structure, so renaming an enum or an embedded type needs no check. */
export function compareShapes(before: RecordShape, after: RecordShape): ShapeChanges {
  const reasons = new Set<string>();
  const changedDefaults = new Map<string, StoredPath>();
  const compared = new Set<string>();
  const compareFields = (old: readonly Field[], fields: readonly Field[], owner: string): void => {
    const oldFields = new Map(old.map((field) => [field.name, field]));
    for (const field of fields) {
      const label = `${owner}.${field.name}`;
      const previous = oldFields.get(field.name);
      const reason =
        findMisfit(previous, field, { before, after }) ?? findNewLimit(previous, field);
      if (reason !== undefined) reasons.add(`${label} ${reason}.`);
      if (!previous) continue;
      if (previous.defaultValue !== field.defaultValue && !isAlwaysStored(previous))
        changedDefaults.set(label, changedDefault(owner, previous, field));
      const [from, to] = [namedTypeOf(previous.type), namedTypeOf(field.type)];
      const pair = `${from.name} ${to.name}`;
      if (from.kind !== 'object' || to.kind !== 'object' || compared.has(pair)) continue;
      compared.add(pair);
      compareFields(before.objects[from.name] ?? [], after.objects[to.name] ?? [], to.name);
    }
  };
  compareFields(before.fields, after.fields, after.name);
  return { reasons: [...reasons], storedPaths: [...changedDefaults.values()] };
}

function isAlwaysStored({ isRequired, defaultValue }: Field): boolean {
  return isRequired && defaultValue === undefined;
}

function changedDefault(owner: string, previous: Field, field: Field): StoredPath {
  const [from, to] = [previous.defaultValue ?? 'none', field.defaultValue ?? 'none'];
  return {
    type: owner,
    field: field.name,
    reason: `The default of ${owner}.${field.name} changes from ${from} to ${to}, which would change the records that do not store it.`,
    hint: `Write "${field.name}" to those records first, and push again.`,
  };
}

interface Shapes {
  readonly before: RecordShape;
  readonly after: RecordShape;
}

function findMisfit(previous: Field | undefined, field: Field, shapes: Shapes): string | undefined {
  if (!previous)
    return isAlwaysStored(field) ? 'is new and required, and has no default' : undefined;
  const [from, to] = [namedTypeOf(previous.type), namedTypeOf(field.type)];
  if ((field.isRequired && !previous.isRequired) || !fits(previous.type, field.type))
    return `changes from ${printFieldType(previous)} to ${printFieldType(field)}`;
  if (field.merge && field.merge !== previous.merge) return `becomes a ${field.merge}`;
  if (from.kind !== 'enum' || to.kind !== 'enum') return undefined;
  const kept = new Set(shapes.after.enums[to.name]);
  const removed = shapes.before.enums[from.name]?.filter((value) => !kept.has(value)) ?? [];
  if (removed.length === 0) return undefined;
  return `no longer allows ${removed.slice(0, 5).join(', ')}${removed.length > 5 ? ' and others' : ''}`;
}

/** A new field counts too, because records keep the values of a removed field of the same name. */
function findNewLimit(previous: Field | undefined, field: Field): string | undefined {
  const { check, bounds, isSearchable } = field;
  if (isSearchable && !previous?.isSearchable) return 'becomes searchable';
  if (check && !isDeepStrictEqual(check, previous?.check)) return 'has a new @check';
  return bounds && !isDeepStrictEqual(bounds, previous?.bounds) ? 'has new bounds' : undefined;
}

const widenings = ['Int Float', 'BigInt Decimal'];

/** Returns whether every value of one type is a value of the other. The caller compares the members of named types. */
function fits(from: FieldType, to: FieldType): boolean {
  if (from.kind === 'list' && to.kind === 'list')
    return (from.isItemRequired || !to.isItemRequired) && fits(from.item, to.item);
  if (to.kind !== 'scalar') return from.kind === to.kind;
  if (from.kind === 'list' || from.kind === 'object') return false;
  if (from.name === 'Int' && to.formerTypes) return true;
  if (to.name === 'String')
    return (
      from.kind === 'enum' || ['ID', 'String', 'DateTime', ...exactScalarNames].includes(from.name)
    );
  // An enum can have the name of an exact scalar.
  if (from.kind === 'enum') return false;
  return from.name === to.name || widenings.includes(`${from.name} ${to.name}`);
}
