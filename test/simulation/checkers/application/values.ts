import { describeView, describeWrite, links, type Subject, type View } from './history.ts';
import type { Model } from './model.ts';
import { existence, slotsOf } from './slots.ts';

/** Finds records that do not fit their model, and values that no write gave them. */
export function checkValidity(model: Model): readonly string[] {
  const invented = eachSlot(model, (subject, view, slot, value) => {
    const writers = model.writers(subject, slot, view);
    if (writers.some((write) => model.valueOf(write, slot) === value)) return undefined;
    return `${describeView(subject, view)} ${describeSlot(slot, value)}, which no write set`;
  });
  const owners = model.subjects.flatMap((subject) =>
    subject.views.flatMap((view) =>
      view.record && view.record['ownerId'] !== subject.owner
        ? `${describeView(subject, view)} does not belong to ${subject.owner}, who created it`
        : [],
    ),
  );
  return [...invented, ...owners, ...model.history.misfits];
}

/** Finds values that an acknowledged write had replaced. That includes a lost element, increment, move or deletion. */
export function checkVisibility(model: Model): readonly string[] {
  return eachSlot(model, (subject, view, slot, value) => {
    const hasValue = (write) => model.valueOf(write, slot) === value;
    const candidates = model.candidates(subject, slot, view);
    // A value without any writer is reported as invalid.
    if (candidates.some(hasValue) || !model.writers(subject, slot, view).some(hasValue))
      return undefined;
    const missed = candidates.findLast((write) => model.mustSee(view, write))!;
    return `${describeView(subject, view)} ${describeSlot(slot, value)}, and misses ${describeWrite(missed)}`;
  });
}

/** Checks each slot of each view of a record. An empty reference that a cascade may clear is left to `checkCascades`. */
function eachSlot(
  model: Model,
  check: (subject: Subject, view: View, slot: string, value: unknown) => string | undefined,
): readonly string[] {
  return model.subjects.flatMap((subject) => {
    const link = links[subject.model];
    const written = model.slotNames(subject);
    return subject.views.flatMap((view) => {
      if (!view.record) return [];
      const slots = slotsOf(view.record);
      return [...written.union(slots)].flatMap((slot) => {
        const isCleared = link?.onDelete === 'SET_NULL' && slot === link.field && !slots.has(slot);
        return (isCleared ? undefined : check(subject, view, slot, slots.get(slot))) ?? [];
      });
    });
  });
}

function describeSlot(slot: string, value: unknown): string {
  if (slot === existence) return 'exists';
  return value === undefined ? `lacks ${slot}` : `has ${slot} = ${JSON.stringify(value)}`;
}
