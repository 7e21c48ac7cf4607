import {
  describeView,
  describeWrite,
  nameOf,
  server,
  type Subject,
  type View,
  type Write,
} from './history.ts';
import type { Model } from './model.ts';
import { slotsOf } from './slots.ts';

/** Requires that no response or event shows what the rules hid when it was written, and that no denied write succeeds. */
export function checkSecrecy(model: Model): readonly string[] {
  return model.subjects.flatMap((subject) => [
    ...subject.views.flatMap((view) =>
      view.user === server
        ? []
        : [...findLeak(model, subject, view), ...findRemovedFields(model, subject, view)],
    ),
    ...subject.writes.flatMap((write) => findIntrusion(model, subject, write)),
  ]);
}

/** Finds a value for which the user was no member at any time between its write and the view. */
function findLeak(model: Model, subject: Subject, view: View): readonly string[] {
  const { user, record, end } = view;
  if (!record || user === subject.owner) return [];
  const isHidden = ({ start }: Write): boolean =>
    !model.mayBeMember(user, subject, { start, end, level: 'QUORUM' });
  for (const [slot, value] of slotsOf(record)) {
    // The earliest write of a value is the one that the user had the longest time to see.
    const source = model
      .writers(subject, slot, view)
      .find((write) => model.valueOf(write, slot) === value);
    if (source && source.user !== user && isHidden(source))
      return [
        `${describeView(subject, view)} reveals ${describeWrite(source)}, which began when that user was no member`,
      ];
  }
  return [];
}

function findRemovedFields({ history }: Model, subject: Subject, view: View): readonly string[] {
  return [...history.removedFields].flatMap(([field, since]) =>
    view.start > since && view.record && field in view.record
      ? `${describeView(subject, view)} reveals the removed field ${field}`
      : [],
  );
}

function findIntrusion(model: Model, subject: Subject, write: Write): readonly string[] {
  const { user, start, acknowledged } = write;
  if (!acknowledged || user === server || user === subject.owner) return [];
  if (model.mayBeMember(user, subject, { start, end: acknowledged.end, level: 'QUORUM' }))
    return [];
  return [`${nameOf(subject)} accepted ${describeWrite(write)}, although that user was no member`];
}
