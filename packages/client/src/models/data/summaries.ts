/**
 * Holds the `totalCount`, `aggregate` and `groups` of selections. Each selection's are the `extras` of a list without
 * rows. See "Counts" in docs/internals/client.md.
 */
import { quorumCovering } from '../../links/named-level.ts';
import { sameJson } from '../../sync/json.ts';
import type { RecordState } from '../../sync/record-state.ts';
import type { Origin, SyncData } from '../../sync/sync-data.ts';
import type { Selected } from '../documents/selections.ts';
import { keyspaceOf, membersOf, type ModelCatalog, type Values } from '../schema/catalog.ts';
import { fieldOf } from '../schema/filter.ts';
import { specOf, type ModelList } from '../schema/list-spec.ts';
import type { PendingEdits } from './edits.ts';
import { growthOf, withChanges, type Change } from './summary-changes.ts';
import { emptySummary, limitedCount, merge, leavesOf, upToOf, without } from './summary-fields.ts';
import type { SummaryResponse } from './summary-response.ts';

type ModelRecord = RecordState<Values>;
/** A record's values if it matches, null if it does not, and undefined if the client cannot decide. */
type Match = Values | null | undefined;

export interface SummariesDeps {
  readonly data: SyncData<Values>;
  readonly edits: PendingEdits;
  readonly catalog: ModelCatalog;
  levelsOf(list: ModelList): unknown[];
  schedule(): void;
}

export interface SummaryRead extends SummaryResponse, Origin {
  /** The level that an application's query has named. */
  readonly level: unknown;
  /** Set if the caller can send the request again, should an unnamed write have overlapped it. */
  readonly onOverlap?: (() => void) | undefined;
}

class State {
  /** The fields that the watched queries select. */
  fields: readonly Selected[] = [];
  /** The start and the end of the read that `extras` come from. */
  readAt = 0;
  receivedAt = 0;
  /** See `strengthOf`. */
  strength = Infinity;
  /** The state in which `extras` include each edited record and each loaded row, as far as that is known. */
  readonly basis = new Map<ModelRecord, Values | null>();
  /** The rows that have been loaded since the read. */
  readonly rows = new Set<ModelRecord>();
  /** The records that a gateway has counted in another state than the client knows. */
  readonly disputed = new Set<ModelRecord>();
  /** Whether the count includes changes whose events have yet to arrive. */
  isAhead = false;
  /** Whether the application has read a count that older rows contradict. */
  overrulesRows = false;
  isPublished = false;
}

/** A gateway's limit for each keyspace. */
const maxNamed = 100;
/** How long a new row waits for its counts. */
const maxWaitMs = 1_000;

export class Summaries {
  /** The lists with a row that could not be read. A count includes it. */
  readonly partialLists = new WeakSet<ModelList>();
  readonly #deps: SummariesDeps;
  readonly #states = new WeakMap<ModelList, State>();
  #wait: { timer: ReturnType<typeof setTimeout>; isOver: boolean } | undefined;

  constructor(deps: SummariesDeps) {
    this.#deps = deps;
  }

  /** Sets the fields that are watched. An earlier read may have left an old value in one that is added. */
  select(list: ModelList, fields: readonly Selected[]): void {
    const state = this.#stateOf(list);
    const watched = leavesOf(state.fields);
    if (watched.length > 0 && leavesOf(fields).some((leaf) => !watched.includes(leaf)))
      this.#reread(list);
    state.fields = fields;
    if (state.strength < this.#requiredStrength(list))
      list.neededAt = Math.max(list.neededAt, state.receivedAt);
    this.#track(list);
  }

  /** Returns the IDs that a request names, by keyspace. `lists` are those that it reads again. */
  pending(lists: readonly ModelList[] = []): Record<string, string[]> {
    const { catalog, edits } = this.#deps;
    const summaries = lists.filter(({ spec }) => spec.isSummary);
    const changed = summaries.flatMap((list) =>
      [...this.#stateOf(list).basis].flatMap(([record, from]) =>
        sameJson(from, matchOr(confirmedIn(list, record), from)) ? [] : record,
      ),
    );
    const paged = summaries
      .flatMap((list) => this.#listsBeside(list))
      .filter((list) => !list.isComplete);
    const ids = new Map<string, Set<string>>();
    for (const { collection, id } of [
      ...edits.records(),
      ...changed,
      ...paged.flatMap((list) => this.#rowsOf(list)),
    ]) {
      const model = catalog.model(collection);
      const keyspace = model ? keyspaceOf(model) : collection;
      const named = ids.get(keyspace) ?? new Set();
      if (named.size < maxNamed) ids.set(keyspace, named.add(id));
    }
    return Object.fromEntries([...ids].map(([keyspace, named]) => [keyspace, [...named]]));
  }

  /** Takes in a summary. Returns false if it has called `onOverlap` instead. */
  accept(list: ModelList, read: SummaryRead): boolean {
    const overlaps = this.#overlapsWrite(list, read);
    if (overlaps && read.onOverlap) {
      read.onOverlap();
      return false;
    }
    this.#track(list);
    this.#takeIn(list, read, overlaps);
    return true;
  }

  #takeIn(list: ModelList, read: SummaryRead, overlaps: boolean): void {
    const isKnown = this.#isKnown(list);
    const previous = this.confirmed(list);
    const values = this.#atConfirmedRecords(list, read, previous['totalCount']);
    const required = this.#requiredStrength(list);
    const strength = Math.max(strengthOf(list, read.level), read.kind === 'quorum' ? required : 0);
    const isOutranked = read.startedAt < this.#stateOf(list).readAt || strength < required;
    const isDropped = isKnown && (overlaps || isOutranked);
    if (!isDropped) this.#replace(list, { ...read, strength }, previous, values);
    else if (!isUnread(list)) list.extras = membersOf(merge(values, list.extras));
    // A count has no revision, so a quorum decides between two that differ.
    const isDisputable = isDropped || (read.kind !== 'quorum' && list.liveAt < Infinity);
    const differs = !sameJson(merge(previous, values), merge(values, previous));
    if (overlaps || (isKnown && isDisputable && differs)) this.#reread(list, isDropped);
  }

  /** Returns the fields to show, with pending edits. */
  shown(list: ModelList): Values {
    const { data } = this.#deps;
    const state = this.#stateOf(list);
    state.isPublished = true;
    this.#track(list);
    const confirmed = this.#changed(list, (record) => confirmedIn(list, record));
    // Not every change comes with an event, and the basis may have been a stale row.
    if (!sameJson(confirmed, baseOf(list))) list.staleAt = Math.max(list.staleAt, state.receivedAt);
    const values = this.#changed(list, (record) =>
      data.hasEdits(record) ? matchIn(list, data.view(record)) : confirmedIn(list, record),
    );
    return this.#agreeWithRows(list, values, (one) => data.rowCount(one));
  }

  /** Returns the fields without pending edits, as a stored cache holds them. */
  confirmed(list: ModelList): Values {
    if (isUnread(list)) return {};
    const values = this.#changed(list, (record) => confirmedIn(list, record));
    return this.#agreeWithRows(list, values, (one) => this.#deps.data.confirmedRows(one).length);
  }

  /** Returns whether to delay showing changes, because a new row would have 0 in place of an unread count. */
  mustWait(watched: Iterable<ModelList>): boolean {
    const isLoading = [...watched].some(
      (list) =>
        list.isProvisional &&
        !list.edge &&
        !list.error &&
        !this.#stateOf(list).isPublished &&
        !this.#deps.edits.belongsToDraft(specOf(list).selection),
    );
    if (!isLoading || this.#wait?.isOver) {
      clearTimeout(this.#wait?.timer);
      this.#wait = undefined;
      return false;
    }
    const end = (): void => {
      if (this.#wait) this.#wait.isOver = true;
      this.#deps.schedule();
    };
    this.#wait ??= { timer: setTimeout(end, maxWaitMs), isOver: false };
    return true;
  }

  /** Returns whether a summary may or may not include a write of this client that would change it. */
  #overlapsWrite(list: ModelList, { named, fields, startedAt }: SummaryRead): boolean {
    const { model } = specOf(list).selection;
    return this.#deps.edits
      .attemptsSince(list.collection, startedAt)
      .some(({ id, before, after }) => {
        if (named.has(id)) return false;
        const [from, to] = [matchIn(list, before), matchIn(list, after)];
        if (from === undefined || to === undefined) return before === undefined;
        return fields.some(
          ({ values }) => !sameJson(withChanges(model, values, [[from, to]]), values),
        );
      });
  }

  /** Returns what the gateway would have computed, had it seen each named record in its confirmed state. */
  #atConfirmedRecords(list: ModelList, read: SummaryRead, expectedCount: unknown): Values {
    const { data } = this.#deps;
    const { model } = specOf(list).selection;
    const { basis, disputed } = this.#stateOf(list);
    const records = [...read.named].flatMap((id) => data.peek(list.collection, id) ?? []);
    let all: Values = {};
    for (const { values, included } of read.fields) {
      const changeOf = (record: ModelRecord): Change => {
        const from = included.get(record.id) ?? null;
        return [from, matchOr(this.#basisOf(list, record), from)];
      };
      all = membersOf(merge(all, withChanges(model, values, records.map(changeOf))));
      for (const record of records)
        if (
          !data.hasEdits(record) &&
          !sameJson(withChanges(model, values, [changeOf(record)]), values)
        )
          disputed.add(record);
    }
    // Others have changed these rows during the read, which must not set the count back.
    for (const [record, from] of basis) {
      if (read.named.has(record.id) || changedAtIn(list, record) < read.startedAt) continue;
      const changes = [[from, matchOr(confirmedIn(list, record), from)] as const];
      if (growthOf(changes) * (Number(expectedCount) - Number(all['totalCount'])) > 0) {
        all = withChanges(model, all, changes);
        this.#reread(list);
      }
    }
    return all;
  }

  #replace(
    list: ModelList,
    read: SummaryRead & { strength: number },
    previous: Values,
    values: Values,
  ): void {
    const { data, edits } = this.#deps;
    const state = this.#stateOf(list);
    const count = values['totalCount'];
    const surprise = Math.abs(Number(count) - Number(previous['totalCount']));
    const isUnplaced = (record: ModelRecord) =>
      !state.basis.has(record) &&
      Math.max(record.reportedAt, list.departures.get(record.id) ?? 0) > state.readAt;
    state.isAhead =
      surprise > 0 && surprise > data.records(list.collection).filter(isUnplaced).length;
    list.extras = withOneCount(
      membersOf(merge(previous, values)),
      count !== undefined,
      state.fields,
    );
    [state.readAt, state.receivedAt, state.strength] = [read.startedAt, data.tick(), read.strength];
    state.basis.clear();
    state.rows.clear();
    for (const id of read.named) {
      const record = data.record(list.collection, id);
      const reports = read.fields
        .map(({ included }) => included.get(id))
        .filter((one) => one !== undefined);
      const reported = reports[0] ? reports.reduce((a, b) => ({ ...a, ...b })) : null;
      state.basis.set(record, matchOr(this.#basisOf(list, record), reported));
    }
    for (const record of edits.records(list.collection)) this.#trackEdited(list, record);
    this.#track(list);
    const behind = this.#listsBeside(list).filter(
      (one) =>
        count !== undefined && this.#hasAllRows(one) && data.confirmedRows(one).length !== count,
    );
    state.overrulesRows = behind.length > 0 && read.kind === 'read';
    // A count that an event has overtaken is read again anyway.
    if (list.outdatedAt < read.startedAt) for (const one of behind) this.#reread(one);
  }

  /** Adds new edits and rows to the basis, before they change. */
  #track(summary: ModelList): void {
    const { edits } = this.#deps;
    const { basis, rows, isAhead, readAt, receivedAt } = this.#stateOf(summary);
    this.#dropRefused(summary);
    this.#settleDisputes(summary);
    // A write from a stored outbox may have been applied before the read.
    for (const record of edits.records(summary.collection))
      if (this.#trackEdited(summary, record) && edits.isSent(record) && summary.edge)
        this.#reread(summary);
    for (const list of this.#listsBeside(summary))
      for (const record of this.#rowsOf(list).filter((one) => !rows.has(one))) {
        rows.add(record);
        const { reportedAt, confirmedAt } = record;
        const match = confirmedIn(summary, record);
        if (basis.has(record) || !match) continue;
        if (reportedAt <= readAt && (!isAhead || confirmedAt >= readAt)) basis.set(record, match);
        else if (
          !isAhead &&
          reportedAt > Math.max(receivedAt, confirmedAt) &&
          admitsOnlyNewMatches(list)
        )
          basis.set(record, null);
      }
  }

  /** An event brings a live row up to date. Any other record needs a read that does not name it. */
  #settleDisputes(summary: ModelList): void {
    const { disputed } = this.#stateOf(summary);
    if (disputed.size === 0) return;
    const rows = this.#listsBeside(summary).flatMap((list) => this.#rowsOf(list));
    for (const record of disputed)
      if (!rows.includes(record) && disputed.delete(record)) this.#reread(summary);
  }

  /** A creation may have been refused because its record exists, which the count must then include. */
  #dropRefused(summary: ModelList): void {
    const { basis } = this.#stateOf(summary);
    for (const record of basis.keys())
      if (record.value === undefined && !this.#deps.edits.hasEdits(record) && basis.delete(record))
        this.#reread(summary);
  }

  /** Returns whether it has added the record. An update or a deletion does not say what an unread record was. */
  #trackEdited(list: ModelList, record: ModelRecord): boolean {
    const { basis } = this.#stateOf(list);
    const from = basis.has(record) ? undefined : this.#basisOf(list, record);
    if (from !== undefined) basis.set(record, from);
    return from !== undefined;
  }

  /** Like `confirmedIn`, but a draft is absent, so that a stored count and a stored outbox do not both add it. */
  #basisOf(list: ModelList, record: ModelRecord): Match {
    return this.#deps.edits.isDraft(record.collection, record.id)
      ? null
      : confirmedIn(list, record);
  }

  #changed(list: ModelList, matchOf: (record: ModelRecord) => Match): Values {
    const changes = [...this.#stateOf(list).basis].map(([record, from]): Change => [
      from,
      matchOr(matchOf(record), from),
    ]);
    return withChanges(specOf(list).selection.model, baseOf(list), changes);
  }

  /** A live list of the same selection sets the count if it has all rows, and otherwise its minimum. */
  #agreeWithRows(summary: ModelList, values: Values, sizeOf: (list: ModelList) => number): Values {
    const { overrulesRows, readAt } = this.#stateOf(summary);
    const count = values['totalCount'];
    if (typeof count !== 'number') return values;
    const lists = this.#listsBeside(summary).filter(
      (list) => !overrulesRows || list.readAt >= readAt,
    );
    const complete = lists.find((list) => this.#hasAllRows(list));
    return {
      ...values,
      totalCount: complete ? sizeOf(complete) : Math.max(0, count, ...lists.map(sizeOf)),
    };
  }

  /** Returns the live lists that have loaded rows of a live summary's selection, at its level. */
  #listsBeside(summary: ModelList): ModelList[] {
    const levelOf = (list: ModelList) => specOf(list).args['consistency'];
    return this.#deps.data
      .listsOf(summary.spec.selection.key)
      .filter(
        ({ spec, edge, deniedAt, isLive }) => !spec.isSummary && edge && deniedAt === 0 && isLive,
      )
      .filter(
        (list) => summary.isLive && levelOf(list) === levelOf(summary) && !specOf(list).isLookup,
      );
  }

  /** Returns whether a summary has been read, or is shown as empty. */
  #isKnown(list: ModelList): boolean {
    return list.edge ? list.deniedAt === 0 : list.isProvisional && this.#stateOf(list).isPublished;
  }

  #hasAllRows(list: ModelList): boolean {
    return list.isComplete && !this.partialLists.has(list);
  }

  #rowsOf(list: ModelList): ModelRecord[] {
    const { data } = this.#deps;
    return data.confirmedRows(list).map(({ id }) => data.record(list.collection, id));
  }

  #requiredStrength(list: ModelList): number {
    return Math.max(0, ...this.#deps.levelsOf(list).map((level) => strengthOf(list, level)));
  }

  /** Has a list read again while it has a feed, or even without one if that `isNeeded`. */
  #reread(list: ModelList, isNeeded = false): void {
    list[isNeeded ? 'neededAt' : 'staleAt'] = this.#deps.data.tick();
  }

  #stateOf(list: ModelList): State {
    const state = this.#states.get(list) ?? new State();
    this.#states.set(list, state);
    return state;
  }
}

function isUnread({ edge, deniedAt, extras }: ModelList): boolean {
  return !edge || deniedAt > 0 || Object.keys(extras).length === 0;
}

function baseOf(list: ModelList): Values {
  return isUnread(list) ? emptySummary(specOf(list).selection.model) : list.extras;
}

function matchIn(list: ModelList, value: Values | null | undefined): Match {
  if (!value) return value;
  const position = list.positionOf(value);
  if (!position) return null;
  return position.isTentative ? undefined : value;
}

function confirmedIn(list: ModelList, record: ModelRecord): Match {
  return list.contradiction(record) === undefined ? matchIn(list, record.value) : null;
}

function changedAtIn(list: ModelList, record: ModelRecord): number {
  return list.contradiction(record) ?? record.changedAt;
}

function matchOr(match: Match, otherwise: Values | null): Values | null {
  if (match === undefined) return otherwise;
  return match;
}

/** Returns whether a row that an event adds cannot have moved there from the part that is not loaded. */
function admitsOnlyNewMatches(list: ModelList): boolean {
  const { selection, offset } = specOf(list);
  const { model, index, filter, orderBy } = selection;
  const ordered = [orderBy ?? []].flat().flatMap((one) => Object.keys(membersOf(one)));
  const free = index?.fields.filter((name) => typeof (filter[name] ?? {}) === 'object') ?? [];
  const isFixed = (name: string): boolean => {
    const { isImmutable, setTo } = fieldOf(model, name) ?? {};
    return name === 'id' || isImmutable === true || setTo === 'createdAt';
  };
  return list.isComplete || (!offset && (ordered.length > 0 ? ordered : free).every(isFixed));
}

/** Ranks a level by the writes that it sees. Undefined stands for the model's default. */
function strengthOf(list: ModelList, level: unknown): number {
  const { defaultReadLevel = 'QUORUM' } = specOf(list).selection.model.settings ?? {};
  return [undefined, 'LOCAL_QUORUM', 'QUORUM', 'EACH_QUORUM'].indexOf(
    quorumCovering([level ?? defaultReadLevel]),
  );
}

/** Keeps either the exact count or those that have reached their `upTo`, if the watched fields renew only these. */
function withOneCount(values: Values, isExact: boolean, watched: readonly Selected[]): Values {
  if (isExact) return without(values, limitedCount);
  const limits = watched.flatMap(({ name, args }) =>
    name === 'totalCount' ? (upToOf(args) ?? []) : [],
  );
  const areReached = limits.every((upTo) => `totalCount({"upTo":${upTo}})` in values);
  return limits.length > 0 && areReached ? without(values, /^totalCount$/) : values;
}
