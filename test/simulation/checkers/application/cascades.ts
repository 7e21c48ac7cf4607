import {
  describeView,
  describeWrite,
  links,
  nameOf,
  server,
  type Audit,
  type Subject,
  type View,
  type Write,
} from './history.ts';
import type { Model } from './model.ts';

/** Requires that a child is deleted, or loses its reference, exactly if its parent was deleted. */
export function checkCascades(model: Model): readonly string[] {
  return [
    ...model.history.audits.flatMap((audit) => [
      ...findOrphans(audit),
      ...findLostChildren(model, audit),
    ]),
    ...model.subjects.flatMap((subject) =>
      subject.views.flatMap((view) => findHarm(model, subject, view) ?? []),
    ),
  ];
}

/** Finds the children that still refer to an absent parent. */
export function findOrphans({ name, records }: Audit): readonly string[] {
  const absent = [...records].flatMap(([subject, record]) => (record ? [] : [subject]));
  const byId = new Map<unknown, Subject>(absent.map((subject) => [subject.id, subject]));
  return [...records].flatMap(([child, record]) => {
    const id = record?.[links[child.model]?.field ?? ''];
    const parent = id ? byId.get(id) : undefined;
    return parent ? `${nameOf(child)} outlives ${nameOf(parent)} in the ${name}` : [];
  });
}

/**
 * Finds a child that is gone although nobody deleted it, and every parent that it ever had exists. This holds even if
 * the outcome of a parent's move is unknown: either the move saved both, or neither.
 */
function findLostChildren(model: Model, { name, records }: Audit): readonly string[] {
  const ever = { start: 0, end: Infinity, level: 'ONE' } as const;
  const has = ({ writes }: Subject, action: string): boolean =>
    writes.some((write) => write.action === action && write.possibleAttempts > 0);
  return [...records].flatMap(([child, record]) => {
    if (record || !child.writes[0]!.acknowledged || has(child, 'delete')) return [];
    const parents = model.parents(child, ever);
    const wasNeverAbsent = (parent: Subject) => records.get(parent) && !has(parent, 'import');
    if (parents.length === 0 || !parents.every(wasNeverAbsent)) return [];
    return `${nameOf(child)} is gone in the ${name}, although ${nameOf(parents[0]!)} survives`;
  });
}

/** Finds an absence or an empty reference that no deletion explains, such as that of a child that was moved in time. */
function findHarm(model: Model, subject: Subject, view: View): string | undefined {
  const link = links[subject.model];
  if (view.record) {
    if (link?.onDelete !== 'SET_NULL' || view.record[link.field]) return undefined;
    const clears = (write: Write): boolean => !model.valueOf(write, link.field);
    if (model.candidates(subject, link.field, view).some(clears)) return undefined;
    if (model.mayBeOrphaned(subject, view)) return undefined;
  } else {
    // For anyone else, the record may only be hidden.
    if (view.user !== server && view.user !== subject.owner) return undefined;
    if (!model.mustSee(view, subject.writes[0]!) || model.mayBeDeleted(subject, view))
      return undefined;
  }
  const harm = view.record ? 'has lost its reference' : 'is missing';
  const placed = link && model.candidates(subject, link.field, view).at(-1);
  const cause = placed ? ` nor the parent from ${describeWrite(placed)}` : ' nor a parent';
  return `${describeView(subject, view)} ${harm}, although neither it${cause} was deleted`;
}
