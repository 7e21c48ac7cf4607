import { memoize } from '../../base/runtime/memoize.ts';
import { defaultedField } from './cel/members.ts';
import { nsPerMs, Timestamp } from './cel/time.ts';
import { dyn, type Type } from './cel/static-type.ts';
import { isMap, PartialRecord, RecordMap, type Value } from './cel/values.ts';
import { defaultOf, toCelValue, type JsonInput } from './json-input.ts';
import type { Captures } from './pattern.ts';
import type { Claims } from './rule.ts';

/** The state of a key that a condition looked up. */
export type LookupResult =
  /** `value` is null if the key is absent, and undefined if it has an unresolved conflict. */
  | {
      readonly exists: boolean;
      readonly value: JsonInput | null | undefined;
      /** Set if the key belongs to a model. */
      readonly recordType?: Type | undefined;
    }
  | { readonly error: string };

/** The inputs that all conditions of a request share. */
export interface Requester {
  readonly claims: Claims;
  /** NaN makes the time an unknown input. */
  readonly nowMs: number;
  /** Set if the rules are those of a model. */
  readonly recordType?: Type | undefined;
  /** Returns undefined if the key has not been read yet. The caller can then read it and evaluate again. */
  readonly lookup: (keyspace: string, key: string) => LookupResult | undefined;
}

/** The inputs that depend on the key. An undefined variable, or a missing capture, is not known yet. */
export interface Variables {
  readonly key: string | undefined;
  readonly captures: Captures;
  readonly value: JsonInput | null | undefined;
  readonly newValue: JsonInput | null | undefined;
  /** If set, the other fields of `value` and `newValue` are unknown. */
  readonly knownFields?: readonly string[] | undefined;
  /** With `knownFields`, the lists that contain at least their given items. */
  readonly partialLists?: readonly string[] | undefined;
}

/** See `Analysis`. */
interface ConditionFacts {
  readonly amplification: number;
  readonly testedPaths: ReadonlySet<string>;
}

export const maxLookups = 10;
export const maxLoopItems = 1_000;

/**
 * The budget charges for the size of each input every time it is read, which bounds the work that a loop can repeat.
 * The unit is one character of JSON.
 */
const maxCost = 16_000_000;
const claimsCost = 4_096;
const keyCost = 1_024;
const loopItemCost = 1_000;

/** Allocated once, because an undecided condition is routine and a stack trace would cost more than the condition. */
const unknownInput = new Error('The condition needs an input that is not known.');

const noCondition: ConditionFacts = { amplification: 1, testedPaths: new Set() };

const authOf = memoize((claims: Claims) => toCelValue(claims));

/**
 * Supplies the inputs of the conditions that decide one operation on one key, within one budget.
 *
 * Reading an unknown input throws. CEL's `&&`, `||`, `all` and `exists` absorb an error if the other operands determine
 * the result, so a boolean result holds whatever the unknown input turns out to be.
 */
export class Scope {
  /** Whether the last condition tried to read an unknown input. */
  isIncomplete = false;
  readonly #requester: Requester;
  #variables: Variables | undefined;
  #lookups: Set<string> | undefined;
  #cost = 0;
  #condition = noCondition;

  constructor(requester: Requester) {
    this.#requester = requester;
  }

  /** Prepares for the next condition. */
  enter(variables: Variables, condition: ConditionFacts): void {
    this.#condition = condition;
    this.#variables = variables;
    this.isIncomplete = false;
  }

  get isModel(): boolean {
    return this.#requester.recordType !== undefined;
  }

  variable(name: string): Value {
    if (name === 'value' || name === 'newValue') return this.#record(this.#variables?.[name]);
    if (name === 'now') {
      const ms = Math.floor(this.#requester.nowMs);
      return Number.isNaN(ms) ? this.#unknown() : new Timestamp(BigInt(ms) * nsPerMs);
    }
    if (name === 'auth') {
      this.charge(claimsCost);
      return authOf(this.#requester.claims);
    }
    this.charge(keyCost);
    const text = name === 'key' ? this.#variables?.key : this.#variables?.captures.get(name);
    return text ?? this.#unknown();
  }

  exists(keyspace: string, key: string): boolean {
    return this.#lookup(keyspace, key).exists;
  }

  get(keyspace: string, key: string): Value {
    const { value, recordType } = this.#lookup(keyspace, key);
    if (value === undefined) throw new Error(`The key in keyspace "${keyspace}" is in conflict.`);
    return this.#read(value, recordType);
  }

  /**
   * Returns the default that stands for a member of the value at `parentPath`, or undefined if none does. A condition
   * that tests the member with `has` handles its absence itself, and could allow more if it saw the default.
   */
  defaultIn(parent: Value, key: Value, parentPath: string): Value | undefined {
    if (!(parent instanceof RecordMap) || typeof key !== 'string') return undefined;
    const field = defaultedField(parent, key);
    if (!field || this.#condition.testedPaths.has(`${parentPath}.${key}`)) return undefined;
    return defaultOf(field);
  }

  startLoop(items: number): void {
    if (items > maxLoopItems)
      throw new Error(`Cannot loop over ${items} items (limit ${maxLoopItems}).`);
    this.charge(items * loopItemCost);
  }

  /** Throws once the budget is spent. */
  charge(cost: number): void {
    this.#cost += cost;
    if (this.#cost > maxCost) throw new Error('The rules are too costly for a value of this size.');
  }

  #lookup(keyspace: string, key: string): Exclude<LookupResult, { error: string }> {
    const id = `${keyspace}/${key}`;
    this.#lookups ??= new Set();
    if (this.#lookups.size === maxLookups && !this.#lookups.has(id))
      throw new Error(`The rules need too many lookups for this key (limit ${maxLookups}).`);
    this.#lookups.add(id);
    const result = this.#requester.lookup(keyspace, key) ?? this.#unknown();
    if ('error' in result) throw new Error(result.error);
    return result;
  }

  #record(input: JsonInput | null | undefined): Value {
    const value = this.#read(input, this.#requester.recordType);
    const { knownFields, partialLists = [] } = this.#variables ?? {};
    if (!knownFields || value === null) return value;
    if (!isMap(value)) return this.#unknown();
    return new PartialRecord(value, { knownFields, partialLists }, () => this.#unknown());
  }

  #read(input: JsonInput | null | undefined, type: Type | undefined): Value {
    if (input === undefined) return this.#unknown();
    if (input === null) return null;
    this.charge(input.text.length * this.#condition.amplification);
    if (this.isModel) return input.asRecord(type ?? dyn);
    return type ? input.asLookedUp(type) : input.parsed;
  }

  #unknown(): never {
    this.isIncomplete = true;
    throw unknownInput;
  }
}
