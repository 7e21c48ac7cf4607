import { checkCascades } from './cascades.ts';
import { server, type ApplicationHistory } from './history.ts';
import { Model } from './model.ts';
import { checkPages } from './pages.ts';
import { checkSecrecy } from './secrecy.ts';
import { checkValidity, checkVisibility } from './values.ts';
import { checkTallies } from './tallies.ts';
import { checkMarks } from './marks.ts';

/** The checkers that the simulator and the soak test both run, by the promise that each one checks. */
export const applicationCheckers: Readonly<Record<string, (model: Model) => readonly string[]>> = {
  'records are valid': checkValidity,
  'acknowledged writes are visible': checkVisibility,
  'children follow their parents': checkCascades,
  'nothing hidden is shown': checkSecrecy,
  'open pages stay live': checkPages,
  'queries take each match once': checkTallies,
  'a derived ID has one record, with every acknowledged write': checkMarks,
};

export function checkApplication(history: ApplicationHistory): readonly string[] {
  const model = new Model(history);
  return Object.values(applicationCheckers).flatMap((check) => check(model));
}

/** Counts what a run did, by description. A run in which one of these never happened proves little. */
export function activityOf({ subjects }: ApplicationHistory): ReadonlyMap<string, number> {
  const all = [...subjects.values()];
  const writes = all.flatMap((subject) => subject.writes).filter((write) => write.acknowledged);
  const views = all.flatMap(({ views, owner }) =>
    views.filter(({ user, record }) => record && user !== owner && user !== server),
  );
  const counts = {
    updates: writes.filter(({ action }) => action === 'update'),
    deletions: writes.filter(({ action }) => action === 'delete'),
    'repeated writes': writes.filter(({ possibleAttempts }) => possibleAttempts > 1),
    "views of others' records": views,
  };
  return new Map(Object.entries(counts).map(([name, { length }]) => [name, length]));
}
