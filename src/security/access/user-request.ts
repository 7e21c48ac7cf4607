import type { StoreError } from '../../base/errors.ts';
import { recordTypeOf } from '../../data/models/record-type.ts';
import type { Type } from '../../data/rules/cel/static-type.ts';
import type { RuleSet } from '../../data/rules/compile.ts';
import { decide, type Access, type RuleVerdict } from '../../data/rules/decide.ts';
import { JsonInput } from '../../data/rules/json-input.ts';
import type { Claims, Operation } from '../../data/rules/rule.ts';
import type { LookupResult, Requester } from '../../data/rules/scope.ts';
import { keyspaceNotFound } from '../../data/metadata/keyspaces/keyspace-errors.ts';
import type { Keyspace } from '../../data/metadata/keyspaces/keyspace.ts';
import { hiddenBytesOf } from '../../data/service/records/shown-size.ts';
import type { Call, Caller, Entry, ReadHorizon } from '../../data/service/store.ts';
import type { AccessDeps } from './access-deps.ts';
import { denialError, type Denied } from './denial.ts';
import { LookupLimitError, LookupMemory } from './lookups/lookup-memory.ts';
import { Lookups, type LookupOptions } from './lookups/lookups.ts';
import { inputOfVersion } from './lookups/lookup-reader.ts';
import type { EarlierWrites } from './lookups/write-results.ts';
import { ruleSetOf } from './rule-sets.ts';
import type { TimeLimit } from './time-limit.ts';
import { policies } from '../../data/metadata/policies.ts';

const visitorClaims: Claims = {};
/** Bounds the JSON whose parsed form a request keeps, which can be 70 times as large. */
const maxKeptChars = 131_072;
/** Bounds the lookups that one batch of a scan leaves to the next. */
const maxKeptLookupBytes = 65_536;

interface RequestOptions extends LookupOptions {
  /** Without a limit, each read has the default timeout. */
  readonly limit?: TimeLimit;
  /** Pays for the lookups until the request ends. Without it, they are charged only while they are read. */
  readonly memory?: LookupMemory;
  /** If true, no decision rests on a cached lookup. */
  readonly refusesStale?: boolean | undefined;
}

/** Throws KEYSPACE_NOT_FOUND, or the directory's error if the rules cannot be read. */
export function startUserRequest(
  deps: AccessDeps,
  caller: Caller,
  name: string,
  options: RequestOptions = {},
): UserRequest | Promise<UserRequest> {
  const found = deps.directory.findRecent(caller.tenant, name);
  if (!(found instanceof Promise)) return new UserRequest(deps, caller, found, options);
  return (options.limit?.wait(found) ?? found).then((keyspace) => {
    if (!keyspace) throw keyspaceNotFound(name.slice(0, 64));
    return new UserRequest(deps, caller, keyspace, options);
  });
}

/** Applies one keyspace's rules for one user, during a request or a subscription. */
export class UserRequest implements Requester {
  readonly deps: AccessDeps;
  readonly caller: Caller;
  readonly keyspace: Keyspace;
  readonly rules: RuleSet;
  readonly recordType: Type | undefined;
  readonly claims: Claims;
  readonly lookups: Lookups;
  readonly #options: RequestOptions;
  #lastInput: JsonInput | undefined;
  #keptChars = 0;
  #horizon: ReadHorizon | undefined;

  constructor(deps: AccessDeps, caller: Caller, keyspace: Keyspace, options: RequestOptions = {}) {
    this.#options = options;
    this.deps = deps;
    this.caller = caller;
    this.keyspace = keyspace;
    this.rules = ruleSetOf(keyspace);
    this.recordType = keyspace.model && recordTypeOf(keyspace.model);
    this.claims = caller.claims ?? visitorClaims;
    this.lookups = new Lookups(deps.lookupReader, caller.tenant, options);
  }

  get nowMs(): number {
    return this.deps.coordinator.clock.nowMs();
  }

  /** Returns a request with the same rules and deadline, and its own lookups. */
  fork(earlier?: EarlierWrites): UserRequest {
    return new UserRequest(this.deps, this.caller, this.keyspace, { ...this.#options, earlier });
  }

  /** Returns the call with the time that the rules have left. */
  remaining(call: Call): Call {
    return this.#options.limit?.apply(call) ?? call;
  }

  /** Charges the members of removed fields, which stay in memory with a row. If it returns false, the page must end. */
  holdHidden(entry: Entry): boolean {
    return this.#options.memory?.holdHidden(2 * hiddenBytesOf(entry)) ?? true;
  }

  /** Lets the polls of the query that this read belongs to confirm its lookups too. */
  sharePolls({ horizon }: Call): void {
    this.#horizon = horizon;
  }

  loadLookups(refusesStale = this.#options.refusesStale): Promise<void> {
    const memory = this.#options.memory ?? new LookupMemory(this.deps.openWorkspace, this);
    const loading = this.lookups.load({ refusesStale, horizon: this.#horizon, memory });
    const release = (): void => memory.release();
    if (!this.#options.memory) loading.then(release, release);
    return this.#options.limit?.wait(loading) ?? loading;
  }

  lookup(keyspace: string, key: string): LookupResult | undefined {
    return this.lookups.get(keyspace, key);
  }

  /** Uses only the lookups that have been read. Call it inside `settle`. */
  decide(access: Access): RuleVerdict {
    return decide(this.rules, this, access);
  }

  /** Like `decide`, for an entry. An absent key is allowed only if the rules do not need its value. */
  allows(operation: Operation, entry: Entry, newValue?: JsonInput): boolean {
    const values = this.valuesOf(entry);
    return this.decide({ operation, key: entry.key, values, newValue }) === 'ALLOW';
  }

  /** Like `allows`, for an entry that a read has returned. */
  mayRead(entry: Entry): boolean {
    const values = this.storedValuesOf(entry);
    return this.decide({ operation: 'READ', key: entry.key, values }) === 'ALLOW';
  }

  /** Like `valuesOf`, and keeps the parsed values with their versions. The cache counts them, and a feed would not. */
  storedValuesOf(entry: Entry): readonly JsonInput[] {
    return checkedVersions(entry).map((version) => {
      const input = inputOfVersion(version);
      if (input.isParsed) return input;
      this.#keptChars += input.text.length;
      return this.#keptChars <= maxKeptChars ? input : this.inputOf(input.text);
    });
  }

  /** Returns what rules see as `value`. */
  valuesOf(entry: Entry): readonly JsonInput[] {
    return checkedVersions(entry).map(({ value }) => this.inputOf(value ?? 'null'));
  }

  /** Reuses the last input, because a write checks the same value several times in a row. */
  inputOf(text: string): JsonInput {
    if (this.#lastInput?.text !== text) this.#lastInput = new JsonInput(text);
    return this.#lastInput;
  }

  /** Removes a merged document's losing variants, which `allows` does not check, unless the key alone allows them. */
  visiblePart(entry: Entry): Entry {
    const { key, live } = entry;
    const checked = checkedVersions(entry);
    const isWhole =
      checked.length === live.length || this.decide({ operation: 'READ', key }) === 'ALLOW';
    return isWhole ? entry : { ...entry, live: checked };
  }

  /**
   * Repeats `evaluate` until all of its lookups have been read. A denial never rests on a cached lookup, so a user who
   * has just joined a team is let in immediately. If rereading changes no lookup, the result stands.
   */
  settle<T>(
    evaluate: () => T,
    isDenial: (result: T) => boolean,
    refusesStale = this.#options.refusesStale === true,
  ): T | Promise<T> {
    const result = evaluate();
    const { lookups } = this;
    const needsReread = lookups.hasCached && (refusesStale || isDenial(result));
    if (!lookups.hasMissing && !needsReread) return result;
    const { version, hasMissing } = lookups;
    return this.loadLookups(refusesStale).then(() =>
      !hasMissing && lookups.version === version
        ? result
        : this.settle(evaluate, isDenial, refusesStale),
    );
  }

  /**
   * Like `settle`, for a decision that reveals what the store has just returned. Its lookups are at least as recent as
   * that data, so a write that follows a user's removal is never shown under the earlier membership.
   */
  confirm<T>(evaluate: () => T): T | Promise<T> {
    this.lookups.expire();
    return this.settle(evaluate, () => true, true);
  }

  /** Confirms a read that `isAllowed` let pass without a filter. If that no longer holds, returns `readAgain()`. */
  confirmRead<Result>(
    reading: Promise<Result>,
    isAllowed: () => boolean,
    readAgain: () => Promise<Result>,
  ): Promise<Result> {
    if (this.lookups.size === 0) return reading;
    return reading.then(async (result) => ((await this.confirm(isAllowed)) ? result : readAgain()));
  }

  /**
   * Confirms whether each entry passes `isAllowed`. Their lookups are read together, or in parts if they exceed the
   * request's memory, so that other users' rows cannot make it fail.
   */
  checkEach(
    entries: readonly Entry[],
    isAllowed: (entry: Entry) => boolean,
  ): readonly boolean[] | Promise<readonly boolean[]> {
    return this.checkTogether(entries, (some) => some.map(isAllowed));
  }

  /** Like `checkEach`, for a function that returns a result for each of several entries. */
  checkTogether<T>(
    entries: readonly Entry[],
    evaluate: (some: readonly Entry[]) => readonly T[],
  ): readonly T[] | Promise<readonly T[]> {
    if (this.lookups.bytes > maxKeptLookupBytes) this.releaseLookups();
    const checking = this.confirm(() => evaluate(entries));
    if (!(checking instanceof Promise) || entries.length < 2) return checking;
    return checking.catch(async (error: unknown) => {
      if (!(error instanceof LookupLimitError)) throw error;
      this.releaseLookups();
      const half = entries.length >> 1;
      const first = await this.checkTogether(entries.slice(0, half), evaluate);
      return [...first, ...(await this.checkTogether(entries.slice(half), evaluate))];
    });
  }

  releaseLookups(): void {
    this.lookups.release(this.#options.memory);
  }

  denial(denied: Denied): StoreError {
    const rules = this.deps.explainsDenials ? this.rules : undefined;
    return denialError({ caller: this.caller, keyspace: this.keyspace.name, rules }, denied);
  }
}

/** A MERGE document is followed by the variants that lost. They are not the key's value, so they decide nothing. */
function checkedVersions({ keyspace, live }: Entry): Entry['live'] {
  return policies[keyspace.conflicts].merges ? live.slice(0, 1) : live;
}
