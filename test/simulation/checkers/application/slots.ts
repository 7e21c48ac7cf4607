/**
 * Splits records and writes into slots, so that one rule checks every kind of field. A slot is a register: a plain
 * field, the presence of one element in a set, the number of times that one increment counts, or the record's existence.
 */
import type { Fields, Write } from './history.ts';

/** A slot without an entry is empty. */
export type Slots = ReadonlyMap<string, unknown>;

export const existence = 'existence';

/** The nth increment of a record adds `incrementBase ** n`, so each digit of the sum counts one of them. */
export const incrementBase = 4;
/** More would not fit in an `Int`. */
export const maxIncrements = 15;

const plainFields = ['title', 'note', 'boardId', 'taskId'];
const setFields = ['members', 'labels'];
const counterField = 'votes';

export function elementSlot(field: string, element: string): string {
  return `${field}[${element}]`;
}

export function slotsOf(record: Fields): Slots {
  return new Map<string, unknown>([
    [existence, true],
    ...plainFields.flatMap((field) => (record[field] ? [[field, record[field]] as const] : [])),
    ...setFields.flatMap((field) => elementSlots(field, record[field], true)),
    ...digitSlots(record[counterField]),
  ]);
}

/** What a write does to the slots. If it `isWhole`, it also empties all others. */
export interface Effect {
  readonly slots: Slots;
  readonly isWhole: boolean;
}

export function effectOf({ action, input }: Write): Effect {
  if (action === 'delete') return { slots: new Map([[existence, undefined]]), isWhole: false };
  if (action !== 'update') return { slots: slotsOf(input), isWhole: true };
  const slots = Object.entries(input).flatMap(([field, change]) => {
    if (field === counterField) return digitSlots(change.increment);
    if (!setFields.includes(field)) return [[field, change ?? undefined] as const];
    const { add, remove } = change;
    return [...elementSlots(field, remove, undefined), ...elementSlots(field, add, true)];
  });
  return { slots: new Map(slots), isWhole: false };
}

function elementSlots(field: string, elements: unknown, value: true | undefined) {
  const all = Array.isArray(elements) ? elements : [];
  return all.map((element) => [elementSlot(field, element), value] as const);
}

function digitSlots(sum: unknown) {
  const digits = [...Number(sum ?? 0).toString(incrementBase)].toReversed();
  return digits.flatMap((digit, place) =>
    digit === '0' ? [] : [[`${counterField}[+${incrementBase ** place}]`, Number(digit)] as const],
  );
}
