/**
 * Holds the `totalCount`, `aggregate` and `groups` of selections. Each selection's are the `extras` of a list without
 * rows. See "Counts" in docs/internals/client.md.
 */
import { quorumCovering } from '../../links/named-level.ts';
import { sameJson } from '../../sync/json.ts';
import type { Row } from '../../sync/list-spec.ts';
import { statusOf, type LiveStatus } from '../../sync/live-status.ts';
import type { RecordState } from '../../sync/record-state.ts';
import type { Origin, SyncData } from '../../sync/sync-data.ts';
import type { Selected } from '../documents/selections.ts';
import { keyspaceOf, membersOf, type ModelCatalog, type Values } from '../schema/catalog.ts';
import { specOf, type ModelList } from '../schema/list-spec.ts';
import type { PendingEdits } from './edits.ts';
import { withChanges, type Change } from './summary-changes.ts';
import {
  emptySummary,
  limitedCount,
  merge,
  leavesOf,
  unreadSummary,
  upToOf,
  without,
} from './summary-fields.ts';
import type { SummaryResponse } from './summary-response.ts';

type ModelRecord = RecordState<Values>;
/** A record's values if it matches, null if it does not, and undefined if the client cannot decide. */
type Match = Values | null | undefined;
type MatchOf = (record: ModelRecord) => Match;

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
  /** The records that a read after the summary has found as the client held them before it. */
  readonly unchanged?: ReadonlySet<ModelRecord> | undefined;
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
  basis = new Map<ModelRecord, Values | null>();
  /** The states in which the gateway has counted the named records. */
  reports = new Map<ModelRecord, Values | null>();
  /** The records of `basis` that the read may have seen in a state that this client does not know. */
  assumed = new Set<ModelRecord>();
  unchanged: SummaryRead['unchanged'];
  /** When the last read arrived that may or may not include a write of this client. */
  overlappedAt = 0;
  /** The records that have had pending edits since the read. Only their changes are applied to `extras`. */
  readonly edited = new Set<ModelRecord>();
  /** All matches, as a complete list last had them while it was current. */
  allRows: readonly Row[] | undefined;
  /** The same for the longest incomplete list. It is the count's minimum. */
  someRows: readonly Row[] = [];
  isPublished = false;
  /** Whether it counts as empty until it is read, because this client's own edit shows it. */
  startsEmpty = false;

  get isCountOnly(): boolean {
    return this.fields.every(({ name }) => name === 'totalCount');
  }
}

/** A gateway's limit for each keyspace. */
const maxNamed = 100;
/** How long other changes wait for a new row's counts, so that they appear together. */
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
    const isWritten = this.#estimated(list).some((record) => !this.#deps.data.hasEdits(record));
    if (isWritten && list.neededAt <= list.readAt) this.#reread(list, true);
  }

  /** Shows an unread summary as empty, so that it does not hold back a row that this client has edited. */
  startEmpty(list: ModelList): void {
    const state = this.#stateOf(list);
    if (state.startsEmpty || !isUnread(list)) return;
    this.#deps.data.listChanged(list);
    state.startsEmpty = true;
  }

  /** Returns `live` only if each summary is a gateway's result with exactly this client's own writes. */
  statusOf(watched: Iterable<ModelList>): LiveStatus {
    const inexact = [...watched].filter((list) => list.deniedAt === 0 && !this.#isExact(list));
    return statusOf(inexact.find(({ error }) => error)?.error, inexact.length > 0);
  }

  #isExact(list: ModelList): boolean {
    if (!list.edge) return !this.#isLoading(list);
    const { readAt, overlappedAt } = this.#stateOf(list);
    const isBehind = readAt < overlappedAt && list.readAt < list.neededAt;
    return !isBehind && this.#estimated(list).length === 0;
  }

  /** Returns the edited records whose effect on a summary only another read can establish. */
  #estimated(list: ModelList): ModelRecord[] {
    const { edited, assumed, basis, reports, readAt, allRows, isCountOnly } = this.#stateOf(list);
    if (isUnread(list) || (allRows && isCountOnly)) return [];
    return [...edited].filter((record) => {
      const from = (reports.has(record) ? reports : basis).get(record);
      if (from === undefined)
        return list.isLive && (this.#deps.data.hasEdits(record) || record.changedAt > readAt);
      return (
        assumed.has(record) &&
        alters(list, list.extras, [from, matchOr(this.#shownIn(list, record), from)])
      );
    });
  }

  /** Returns the IDs that a request names, by keyspace. `lists` are those that it reads again. */
  pending(lists: readonly ModelList[] = []): Record<string, string[]> {
    const { catalog, edits } = this.#deps;
    const summaries = lists.filter(({ spec }) => spec.isSummary);
    const written = summaries.flatMap((list) => this.#written(list));
    const beside = summaries.flatMap((summary) =>
      this.#listsBeside(summary).filter(
        (list) => !this.#hasAllRows(list) || !this.#stateOf(summary).isCountOnly,
      ),
    );
    const ids = new Map<string, Set<string>>();
    for (const { collection, id } of [
      ...edits.records(),
      ...written,
      ...beside.flatMap((list) => this.#rowsOf(list)),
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
    const state = this.#stateOf(list);
    const isKnown = this.#isKnown(list);
    const previous = this.confirmed(list);
    const { values, basis, disputed } = this.#withOwnWrites(list, read);
    const { strength, isOutranked } = this.#rank(list, read);
    const isDropped = isKnown && (overlaps || (isOutranked && !isUnread(list)));
    if (!isDropped) this.#replace(list, { ...read, strength, basis }, previous, values);
    else if (!isUnread(list)) list.extras = membersOf(merge(values, list.extras));
    if (disputed.length > 0) this.#reread(list);
    if (overlaps || disputed.some(([record]) => state.assumed.has(record)))
      state.overlappedAt = list.neededAt = this.#deps.data.tick();
    // A count has no revision, so a quorum decides between two that differ.
    const isDisputable = isDropped || (read.kind !== 'quorum' && list.liveAt < Infinity);
    const differs = !sameJson(merge(previous, values), merge(values, previous));
    if (isKnown && isDisputable && differs) this.#reread(list, isDropped);
  }

  #rank(list: ModelList, { level, kind, startedAt }: SummaryRead) {
    const required = this.#requiredStrength(list);
    const strength = Math.max(strengthOf(list, level), kind === 'quorum' ? required : 0);
    return { strength, isOutranked: startedAt < this.#stateOf(list).readAt || strength < required };
  }

  /** Returns the fields to show, with pending edits. */
  shown(list: ModelList): Values {
    const state = this.#stateOf(list);
    state.isPublished = true;
    state.startsEmpty ||= this.#deps.edits.belongsToDraft(specOf(list).selection);
    this.#track(list);
    if (isUnread(list) && list.deniedAt === 0 && !state.startsEmpty) return unreadSummary;
    // Not every change comes with an event, and the basis may have been a stale row.
    const later = [...state.basis.keys()].filter(
      (one) => changedAtIn(list, one) > state.receivedAt,
    );
    const confirmed = this.#changed(list, later, (record) => confirmedIn(list, record));
    if (!sameJson(confirmed, baseOf(list))) list.staleAt = Math.max(list.staleAt, state.receivedAt);
    return this.#withEdits(list, (record) => this.#shownIn(list, record));
  }

  #shownIn(list: ModelList, record: ModelRecord): Match {
    const { data } = this.#deps;
    const { reports, readAt } = this.#stateOf(list);
    if (data.hasEdits(record)) return matchIn(list, data.view(record));
    // After a refused edit, the gateway's report may be newer than the record.
    const isReportNewer = reports.has(record) && changedAtIn(list, record) < readAt;
    return isReportNewer ? reports.get(record) : confirmedIn(list, record);
  }

  /** Returns the fields without pending edits, as a stored cache holds them. */
  confirmed(list: ModelList): Values {
    return isUnread(list) ? {} : this.#withEdits(list, (record) => confirmedIn(list, record));
  }

  /** Returns whether to delay showing changes, because a new row would be left out until its count is read. */
  mustWait(watched: Iterable<ModelList>): boolean {
    const isLoading = [...watched].some(
      (list) => this.#isLoading(list) && !list.error && !this.#stateOf(list).isPublished,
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

  #isLoading(list: ModelList): boolean {
    return (
      list.isProvisional && !list.edge && !this.#deps.edits.belongsToDraft(specOf(list).selection)
    );
  }

  /** Returns whether a summary may or may not include a write of this client that would change it. */
  #overlapsWrite(list: ModelList, { named, fields, startedAt }: SummaryRead): boolean {
    return this.#deps.edits
      .attemptsSince(list.collection, startedAt)
      .some(({ id, before, after }) => {
        if (named.has(id)) return false;
        const [from, to] = [matchIn(list, before), matchIn(list, after)];
        if (from === undefined || to === undefined) return before === undefined;
        return fields.some(({ values }) => alters(list, values, [from, to]));
      });
  }

  /** Returns the edited records whose confirmed state has changed since the read. */
  #written(list: ModelList): ModelRecord[] {
    const { basis, edited, readAt } = this.#stateOf(list);
    return [...edited].filter(
      (one) =>
        changedAtIn(list, one) > readAt && !sameJson(basis.get(one), this.#basisOf(list, one)),
    );
  }

  /**
   * Returns what the gateway would have computed, had it seen the records that this client writes in their confirmed
   * states. If it has seen another state of one that has no edits left, another user may have changed that.
   */
  #withOwnWrites(list: ModelList, { named, fields, startedAt }: SummaryRead) {
    const { data, edits } = this.#deps;
    const { collection } = list;
    const { model } = specOf(list).selection;
    // A refused write has left its record as it was.
    const sent = edits
      .attemptsSince(collection, startedAt)
      .filter(({ id }) => data.record(collection, id).changedAt > startedAt);
    const own = new Set(
      [...sent, ...edits.records(collection), ...this.#written(list)].map(({ id }) => id),
    );
    const basis: State['basis'] = new Map();
    for (const id of new Set([...named, ...own])) {
      const record = data.record(collection, id);
      const isPlaced = named.has(id) || this.#stateOf(list).basis.has(record);
      const known = own.has(id) && isPlaced ? this.#basisOf(list, record) : undefined;
      const from = named.has(id) ? matchOr(known, reportOn(id, fields)) : known;
      if (from !== undefined) basis.set(record, from);
    }
    const reported = [...basis].filter(([{ id }]) => named.has(id) && own.has(id));
    const valuesWith = (states: typeof reported) =>
      fields.reduce<Values>((all, { values, included }) => {
        const changes = states.map(([{ id }, to]): Change => [included.get(id) ?? null, to]);
        return membersOf(merge(all, withChanges(model, values, changes)));
      }, {});
    const disputed = reported.filter(
      (state) => !data.hasEdits(state[0]) && !sameJson(valuesWith([state]), valuesWith([])),
    );
    return { values: valuesWith(reported), basis, disputed };
  }

  #replace(
    list: ModelList,
    read: SummaryRead & Pick<State, 'strength' | 'basis'>,
    previous: Values,
    values: Values,
  ): void {
    const { data } = this.#deps;
    const state = this.#stateOf(list);
    const count = values['totalCount'];
    list.extras = withOneCount(
      membersOf(merge(previous, values)),
      count !== undefined,
      state.fields,
    );
    [state.readAt, state.receivedAt, state.strength] = [read.startedAt, data.tick(), read.strength];
    [state.basis, state.unchanged] = [read.basis, read.unchanged];
    const named = [...read.basis.keys()].filter(({ id }) => read.named.has(id));
    state.reports = new Map(named.map((record) => [record, reportOn(record.id, read.fields)]));
    state.assumed = new Set([...read.basis.keys()].filter((one) => !this.#isProven(list, one)));
    state.edited.clear();
    state.startsEmpty = false;
    [state.allRows, state.someRows] = [undefined, []];
    // A count that an event has overtaken is read again anyway.
    if (count !== undefined && list.outdatedAt < read.startedAt)
      for (const one of this.#listsBeside(list))
        if (this.#hasAllRows(one) && data.confirmedRows(one).length !== count) this.#reread(one);
    this.#track(list);
  }

  /** Adds new edits and rows to the basis, before they change. */
  #track(summary: ModelList): void {
    const { data, edits } = this.#deps;
    const state = this.#stateOf(summary);
    this.#dropRefused(summary);
    for (const record of edits.records(summary.collection)) {
      // A write from a stored outbox may have been applied before the read.
      if (this.#addToBasis(summary, record) && edits.isSent(record) && summary.edge)
        this.#reread(summary);
      state.edited.add(record);
    }
    const sizeOf = (list: ModelList) => data.confirmedRows(list).length;
    for (const list of this.#listsBeside(summary).sort((a, b) => sizeOf(a) - sizeOf(b))) {
      for (const record of this.#rowsOf(list)) this.#addToBasis(summary, record);
      if (list.readAt < Math.max(list.liveAt, list.staleAt)) continue;
      if (this.#hasAllRows(list)) state.allRows = data.confirmedRows(list);
      // Between gaps, records enter one at a time, so the count has passed through the number of these rows.
      else if (summary.readAt >= summary.liveAt) state.someRows = data.confirmedRows(list);
    }
  }

  /** A creation may have been refused because its record exists, which the count must then include. */
  #dropRefused(summary: ModelList): void {
    const { basis } = this.#stateOf(summary);
    for (const record of basis.keys())
      if (record.value === undefined && !this.#deps.edits.hasEdits(record) && basis.delete(record))
        this.#reread(summary);
  }

  /** Returns whether it has added the record. An update or a deletion does not say what an unread record was. */
  #addToBasis(list: ModelList, record: ModelRecord): boolean {
    const { basis, assumed, edited, readAt } = this.#stateOf(list);
    if (basis.has(record)) return false;
    const from = this.#isUncounted(list, record) ? null : this.#basisOf(list, record);
    // An event does not say whether the read has seen its change.
    const reportedAt = from ? record.reportedAt : (list.departures.get(record.id) ?? 0);
    if ((list.isLive || edited.has(record)) && list.edge && reportedAt > readAt) return false;
    if (from === undefined) return false;
    basis.set(record, from);
    if (!this.#isProven(list, record)) assumed.add(record);
    return true;
  }

  /** An upsert shows a record that may exist already. A summary cannot include it if all of its records are known. */
  #isUncounted(list: ModelList, record: ModelRecord): boolean {
    if (record.value !== undefined || !this.#deps.data.view(record)) return false;
    return this.#stateOf(list).allRows !== undefined || baseOf(list)['totalCount'] === 0;
  }

  /** Returns whether the last read has seen a record in a state that this client knows. */
  #isProven(list: ModelList, record: ModelRecord): boolean {
    const { edits } = this.#deps;
    const { readAt, reports, unchanged } = this.#stateOf(list);
    if (edits.isDraft(record.collection, record.id) && !edits.hasEdits(record, 'upsert'))
      return true;
    const report = reports.get(record);
    if (report !== undefined) {
      const sent = edits
        .attemptsSince(list.collection, readAt)
        .filter(({ id }) => id === record.id);
      return [record.value, ...sent.flatMap(({ before, after }) => [before, after])].some(
        (known) => !alters(list, list.extras, [report, matchOr(matchIn(list, known), report)]),
      );
    }
    return unchanged?.has(record) === true && changedAtIn(list, record) < readAt;
  }

  /** Like `confirmedIn`, but a draft is absent, so that a stored count and a stored outbox do not both add it. */
  #basisOf(list: ModelList, record: ModelRecord): Match {
    return this.#deps.edits.isDraft(record.collection, record.id)
      ? null
      : confirmedIn(list, record);
  }

  #changed(list: ModelList, records: Iterable<ModelRecord>, matchOf: MatchOf): Values {
    const { basis } = this.#stateOf(list);
    const changes = [...records].flatMap((record): Change[] => {
      const from = basis.get(record);
      return from === undefined ? [] : [[from, matchOr(matchOf(record), from)]];
    });
    return withChanges(specOf(list).selection.model, baseOf(list), changes);
  }

  /** Other users' changes wait for a read. Applying only those of the loaded rows would give a result that was never true. */
  #withEdits(list: ModelList, matchOf: MatchOf): Values {
    const { edited, allRows, someRows } = this.#stateOf(list);
    const values = this.#changed(list, edited, matchOf);
    const count = values['totalCount'];
    if (typeof count !== 'number') return values;
    if (list.deniedAt > 0) return { ...values, totalCount: Math.max(0, count) };
    const ids = new Set((allRows ?? someRows).map(({ id }) => id));
    for (const record of edited) {
      const match = matchOf(record);
      if (match) ids.add(record.id);
      else if (match === null) ids.delete(record.id);
    }
    return { ...values, totalCount: allRows ? ids.size : Math.max(count, ids.size) };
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

  /** Returns whether a summary has been read, or has a placeholder. */
  #isKnown(list: ModelList): boolean {
    return list.edge ? list.deniedAt === 0 : list.isProvisional;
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

function alters(list: ModelList, summary: Values, change: Change): boolean {
  return !sameJson(withChanges(specOf(list).selection.model, summary, [change]), summary);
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

/** Returns the values with which a gateway has counted a named record, or null if it has not. */
function reportOn(id: string, fields: SummaryResponse['fields']): Values | null {
  const reports = fields.map(({ included }) => included.get(id)).filter((one) => !!one);
  return reports[0] ? reports.reduce((a, b) => ({ ...a, ...b })) : null;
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
