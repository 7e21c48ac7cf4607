import type { Changes, ModelData } from './sync-data.ts';
import type { Demand } from '../models/live/demand.ts';

/** Longer than any request, so that no response can arrive that an evicted record would have shown to be stale. */
const minIdleMs = 120_000;

/** Finds the records and lists that no watched query shows and no recent response has mentioned. */
export function findUnused(data: ModelData, demand: Demand): Changes {
  const isIdle = ({ touchedAtMs }: { touchedAtMs: number }) => Date.now() - touchedAtMs > minIdleMs;
  const all = [...data.lists.values()];
  const lists = new Set(all.filter((list) => !demand.lists.has(list) && isIdle(list)));
  const records = new Set(
    data
      .records()
      .filter((record) => !demand.records.has(record) && !data.hasEdits(record) && isIdle(record)),
  );
  for (const list of all) {
    if (lists.has(list)) continue;
    const { name } = list.spec.selection.model;
    for (const record of data.records(name)) {
      const position = records.has(record) && list.positionOf(record.value);
      if (position && list.contains(position)) records.delete(record);
      else if (position) list.hasEvictions = true;
    }
    const shown = new Set(data.rows(list).map(({ id }) => id));
    for (const id of list.cursors?.keys() ?? []) if (!shown.has(id)) list.cursors?.delete(id);
  }
  return { records, lists };
}
