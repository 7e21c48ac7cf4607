/** Keeps results from a gateway's memory from undoing what a live list has learned from its feed. */
import { directiveOf } from '../../links/named-level.ts';
import type { RecordState } from '../../sync/record-state.ts';
import type { SyncData } from '../../sync/sync-data.ts';
import type { Values } from '../schema/catalog.ts';
import { specOf, type ModelList } from '../schema/list-spec.ts';
import { selectedFields, type Request, type Selected } from '../documents/selections.ts';

export interface ReadResult {
  readonly startedAt: number;
  readonly records: ReadonlySet<RecordState<Values>>;
  /** The lists that received a page. */
  readonly lists: ReadonlySet<ModelList>;
}

/** Marks the lists that a read with a staleness bound has filled or changed. Such a read may predate their feeds. */
export function markStaleLists(data: SyncData<Values>, request: Request, result: ReadResult): void {
  const hasBound =
    Boolean(directiveOf(request)['maxStalenessMs']) || namesBound(selectedFields(request));
  const changed = [...result.records].filter(({ changedAt }) => changedAt > result.startedAt);
  for (const list of data.lists.values()) {
    const { name, settings } = specOf(list).selection.model;
    if (!hasBound && !settings?.defaultMaxStalenessMs) continue;
    const isChanged = changed.some(
      ({ collection, value }) => collection === name && (!value || list.positionOf(value)),
    );
    if (isChanged || result.lists.has(list)) list.staleAt = data.tick();
  }
}

function namesBound(fields: readonly Selected[]): boolean {
  return fields.some((field) => Boolean(field.args['maxStalenessMs']) || namesBound(field.fields));
}
