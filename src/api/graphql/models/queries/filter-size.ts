import { badInput, type StoreError } from '../../../../base/errors.ts';
import type { Model } from '../../../../data/models/model.ts';
import type { Filter } from '../../../../data/queries/query.ts';
import { isToMany } from './fields.ts';
import { apiShapeOf } from '../../../../data/models/aliases.ts';

export const queryLimits = {
  /** Levels of objects in one `where`. `{ title: { eq: "a" } }` has two. */
  depth: 16,
  /** Objects in one `where`. */
  objects: 200,
  /** The elements of all `in` and `notIn` lists in one `where`. */
  values: 1_000,
  /** All strings in one `where`, in code units. A request of the default size exceeds it only by repeating a variable. */
  textCharacters: 5_242_880,
  /** Those that are compared without case, in UTF-8. Folding them cannot pause, and can take 80 times their size. */
  foldedBytes: 1_048_576,
  /** The operand of one `matches`. */
  searchCharacters: 1_000,
  /** All searches in one `where`, in UTF-8. Splitting them into words costs far more than comparing. */
  searchBytes: 16_384,
  /** The elements of `orderBy`, and of a grouping's `by`. */
  fields: 8,
} as const;

export function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !(value instanceof Date);
}

/** Throws BAD_USER_INPUT for a filter that exceeds a limit. It takes any value, and stops at the first excess. */
export function checkFilterSize(where: unknown, argument: string): void {
  let objects = 0;
  let values = 0;
  let characters = 0;
  let searchBytes = 0;
  const tooLarge = (problem: string, limit: number, advice: string): StoreError =>
    badInput(`Argument "${argument}" ${problem} (limit ${limit}). ${advice}`, argument, { limit });
  const visitText = (text: string, operator?: string): void => {
    const { searchCharacters, textCharacters } = queryLimits;
    if (operator === 'matches' && isLongerThan(text, searchCharacters))
      throw tooLarge(
        'has too many characters in "matches"',
        searchCharacters,
        'Search for fewer words.',
      );
    if (operator === 'matches') searchBytes += Buffer.byteLength(text);
    if (searchBytes > queryLimits.searchBytes)
      throw tooLarge(
        'has too many bytes in its searches',
        queryLimits.searchBytes,
        'Search for fewer words.',
      );
    characters += text.length;
    if (characters > textCharacters)
      throw tooLarge('has too many characters of text', textCharacters, 'Split the query.');
  };
  const visit = (value: unknown, depth: number): void => {
    if (!isObject(value)) return;
    if (depth > queryLimits.depth)
      throw tooLarge(
        'is nested too deeply',
        queryLimits.depth,
        'Flatten its "and" and "or" lists.',
      );
    if (++objects > queryLimits.objects)
      throw tooLarge('has too many conditions', queryLimits.objects, 'Use "in" for alternatives.');
    for (const [name, member] of Object.entries(value)) {
      if (typeof member === 'string') visitText(member, name);
      else if (!Array.isArray(member)) visit(member, depth + 1);
      else for (const item of member) visitItem(item, depth + 1);
    }
  };
  const visitItem = (item: unknown, depth: number): void => {
    if (typeof item === 'string') visitText(item);
    if (isObject(item)) visit(item, depth);
    else if (++values > queryLimits.values)
      throw tooLarge('lists too many values', queryLimits.values, 'Split the query.');
  };
  visit(where, 1);
}

/** Throws BAD_USER_INPUT if the filter has too much text to fold. */
export function checkFoldedSize(filter: Filter, argument: string): void {
  const [value, limit] = [foldedBytesOf(filter), queryLimits.foldedBytes];
  if (value <= limit) return;
  const message = `Argument "${argument}" has too much text in conditions that ignore case: ${value} bytes (limit ${limit}). Split the query.`;
  throw badInput(message, argument, { limit, value });
}

function foldedBytesOf(filter: Filter): number {
  if ('filters' in filter) return filter.filters.reduce((sum, one) => sum + foldedBytesOf(one), 0);
  if ('filter' in filter) return foldedBytesOf(filter.filter);
  if (filter.kind === 'isNull' || !filter.ignoreCase) return 0;
  return Buffer.byteLength(filter.kind === 'in' ? filter.values.join('') : String(filter.value));
}

/** A character has one or two code units. */
function isLongerThan(text: string, characters: number): boolean {
  return (
    text.length > characters && Array.from(text.slice(0, 2 * characters + 1)).length > characters
  );
}

export interface RelationCount {
  /** The longest chain of relations. */
  readonly depth: number;
  readonly count: number;
}

/** Measures the relations in a filter that has passed `checkFilterSize`, but may be invalid otherwise. */
export function countRelations(
  model: Model,
  where: unknown,
  models: ReadonlyMap<string, Model>,
): RelationCount {
  let depth = 0;
  let count = 0;
  for (const [name, value] of isObject(where) ? Object.entries(where) : []) {
    if (!isObject(value) || apiShapeOf(model).fields.some((field) => field.name === name)) continue;
    const relation = model.relations.find((candidate) => candidate.name === name);
    const target = relation && models.get(relation.model);
    // Without a target, the member is an operator such as `not`, or an element of its list.
    const parts = target && isToMany(model, relation) ? Object.values(value) : [value];
    for (const part of parts) {
      const inner = countRelations(target ?? model, part, models);
      depth = Math.max(depth, inner.depth + (target ? 1 : 0));
      count += inner.count + (target ? 1 : 0);
    }
  }
  return { depth, count };
}
