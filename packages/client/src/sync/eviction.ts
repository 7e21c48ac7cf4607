import type { Demand } from './source.ts';
import type { Changes, SyncData } from './sync-data.ts';

/** Longer than any request, so that no response can arrive that an evicted record would have shown to be stale. */
const minIdleMs = 120_000;

/** Finds the records and lists that the application does not show and no recent response has mentioned. */
export function findUnused<Value>(data: SyncData<Value>, demand: Demand<Value>): Changes<Value> {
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
    // A window, such as the latest messages of a room, would otherwise keep every row that has passed through it.
    const last = list.isWindow && list.edge && data.confirmedRows(list).slice(list.minRows, -1)[0];
    if (last) {
      list.endAt(last);
      data.listChanged(list);
    }
    for (const record of data.candidatesOf(list)) {
      const position = records.has(record) && list.positionOf(record.value);
      if (position && list.contains(position)) records.delete(record);
      else if (position) list.hasEvictions = true;
    }
    const loaded = new Set(data.confirmedRows(list).map(({ id }) => id));
    for (const id of list.cursors.keys()) if (!loaded.has(id)) list.cursors.delete(id);
  }
  return { records, lists };
}
