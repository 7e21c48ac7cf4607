import { pastOf, visibleVersions } from '../../../replication/causality/cell.ts';
import { formatDot } from '../../../replication/causality/dot.ts';
import {
  currentVersion,
  isInConflict,
  omittedValue,
  revisionOf,
} from '../../../data/service/entry.ts';
import type { Page } from '../../../data/service/store.ts';
import { entryId } from './global-id.ts';
import { RawJson } from '../../../base/json/raw.ts';
import { sourceOnly, withoutInfo } from '../execution/resolver-inputs.ts';
import type { Resolvers } from '../resolver-types.generated.ts';
import { formatOptionalTime, formatTime, updatedAtOf } from './timestamps.ts';
import { withPauses } from '../../../base/runtime/pauses.ts';

export const entryResolvers: Pick<
  Resolvers,
  | 'Entry'
  | 'Revision'
  | 'Sibling'
  | 'Receipt'
  | 'ReplicaOutcome'
  | 'KeyCopy'
  | 'PastVersion'
  | 'EntryEdge'
  | 'EntryConnection'
  | 'PutResult'
  | 'CompareAndSetPayload'
> = {
  Entry: {
    id: sourceOnly(({ keyspace, key }) => entryId(keyspace.name, key)),
    keyspace: sourceOnly(({ keyspace }) => keyspace.name),
    current: sourceOnly((entry) => entry),
  },
  Revision: {
    revision: sourceOnly(({ cell }) => revisionOf(cell)),
    exists: sourceOnly(({ live }) => live.length > 0),
    value: sourceOnly((entry) => rawValue(currentVersion(entry)?.value)),
    inConflict: sourceOnly(isInConflict),
    siblings: sourceOnly(({ live }) => live),
    // Computed on demand, because signing is expensive.
    context: withoutInfo((entry, _args, { store, principal, clock }) =>
      withPauses(clock, () => store.contextOf(entry, principal)),
    ),
    updatedAt: sourceOnly(({ cell }) => updatedAtOf(cell)),
    expiresAt: sourceOnly((entry) => formatOptionalTime(currentVersion(entry)?.expiresAtMs)),
  },
  Sibling: {
    value: sourceOnly(({ value }) => rawValue(value)),
    deleted: sourceOnly(({ value }) => value === null),
    dot: sourceOnly(({ dot }) => formatDot(dot)),
    writtenAt: sourceOnly(({ writtenAtUs }) => formatTime(writtenAtUs / 1000)),
    expiresAt: sourceOnly(({ expiresAtMs }) => formatOptionalTime(expiresAtMs)),
  },
  Receipt: {
    level: sourceOnly(({ level }) => level ?? null),
    region: sourceOnly(({ region }) => region ?? null),
    leader: sourceOnly(({ leader }) => leader ?? null),
    term: sourceOnly(({ term }) => term ?? null),
    validated: sourceOnly(({ validated }) => validated ?? false),
    stalenessMs: sourceOnly(({ stalenessMs }) => stalenessMs ?? null),
  },
  ReplicaOutcome: {
    region: sourceOnly(({ region }) => region ?? null),
    zone: sourceOnly(({ zone }) => zone ?? null),
    elapsedMs: sourceOnly(({ elapsedMs }) => elapsedMs ?? null),
    reason: sourceOnly(({ reason }) => reason ?? null),
  },
  KeyCopy: {
    region: sourceOnly(({ region }) => region ?? null),
    zone: sourceOnly(({ zone }) => zone ?? null),
    elapsedMs: sourceOnly(({ elapsedMs }) => elapsedMs ?? null),
    reason: sourceOnly(({ reason }) => reason ?? null),
    versions: sourceOnly(({ cell }) => (cell ? visibleVersions(cell) : null)),
    seen: sourceOnly(({ cell }) =>
      cell ? [...pastOf(cell)].map(([actor, counter]) => ({ actor, counter })) : null,
    ),
  },
  PastVersion: {
    replacedAt: sourceOnly(({ replacedAtUs }) =>
      replacedAtUs === undefined ? null : formatTime(replacedAtUs / 1000),
    ),
    transactionId: sourceOnly(({ transaction }) => transaction ?? null),
  },
  EntryEdge: {
    node: sourceOnly(({ entry }) => entry),
  },
  EntryConnection: {
    nodes: sourceOnly(({ edges }) => edges.map(({ entry }) => entry)),
    pageInfo: sourceOnly(pageInfoOf),
  },
  PutResult: {
    entry: sourceOnly((item) => ('result' in item ? item.result.entry : null)),
    writeId: sourceOnly((item) =>
      'result' in item ? item.result.writeId : (item.writeId ?? null),
    ),
    overwritten: sourceOnly((item) => ('result' in item ? item.result.overwritten : null)),
    receipt: sourceOnly((item) => ('result' in item ? item.result.receipt : null)),
    error: sourceOnly((item) => ('error' in item ? item.error : null)),
  },
  CompareAndSetPayload: {
    writeId: sourceOnly(({ writeId }) => writeId ?? null),
  },
};

export function pageInfoOf(page: Page): PageInfo {
  return new PageInfo(page);
}

/** Signs only the cursors that the operation selects. */
class PageInfo {
  readonly hasNextPage: boolean;
  readonly hasPreviousPage: boolean;
  readonly #page: Page;

  constructor(page: Page) {
    this.hasNextPage = page.hasNextPage;
    this.hasPreviousPage = page.hasPreviousPage;
    this.#page = page;
  }

  get startCursor(): string | null {
    return this.#page.startCursor ?? this.#page.edges[0]?.cursor ?? null;
  }

  get endCursor(): string | null {
    return this.#page.endCursor ?? this.#page.edges.at(-1)?.cursor ?? null;
  }
}

function rawValue(text: string | null | undefined): RawJson | null {
  if (text === omittedValue) throw new Error('the response selects a value that was not fetched');
  return text === null || text === undefined ? null : new RawJson(text);
}
