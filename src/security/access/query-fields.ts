import {
  collationAt,
  defaultAt,
  wildcard,
  type FieldDefault,
} from '../../replication/indexing/definition.ts';
import { namesIn } from '../../base/json/pointer.ts';
import type { Type } from '../../data/rules/cel/static-type.ts';
import { DateTime, isList, isMap, type Value } from '../../data/rules/cel/values.ts';
import type { RuleVerdict } from '../../data/rules/decide.ts';
import { JsonInput } from '../../data/rules/json-input.ts';
import type { FindArguments } from '../../data/service/indexes/index-api.ts';
import { findIndex } from '../../data/service/indexes/index-lookup.ts';
import type { Entry } from '../../data/service/store.ts';
import { allowsEveryKey, planScan, type Planner } from './scan-plan.ts';
import type { UserRequest } from './user-request.ts';

type Scalar = string | number | boolean | null;

/** A field that has this value in every match of a query or, if it is a list, contains it. */
interface QueryField {
  readonly name: string;
  readonly value: Scalar;
  readonly isList: boolean;
}

/** The fields that an index query fixes with `equal`, as far as rules cannot distinguish its matches by them. */
export class QueryFields {
  readonly #request: UserRequest;
  readonly #planner: Planner;
  readonly #index: string;
  readonly #fields: readonly QueryField[];
  /** The fields whose value is the index's default, so that a match can also lack them. */
  readonly #implied = new Set<QueryField>();

  constructor(
    request: UserRequest,
    { index, equal = [] }: FindArguments,
    planner: Planner = request,
  ) {
    const definition = findIndex(request.keyspace, index);
    const fields = equal.flatMap((text, at) => {
      // Rules compare the stored spelling, which any other collation leaves open.
      if (!definition || collationAt(definition, at) !== 'exact') return [];
      const field = toField(definition.fields[at], text, request.recordType);
      if (field && isDefault(field, defaultAt(definition, at))) this.#implied.add(field);
      return field ?? [];
    });
    this.#request = request;
    this.#planner = planner;
    this.#index = index;
    // A value that is not an object matches null in every field.
    this.#fields = fields.some(({ value }) => value !== null) ? fields : [];
  }

  /** Returns the verdict on reading any version that matches the query. Call it inside `settle`. */
  decide(): RuleVerdict {
    return this.#decideBy(this.#fields);
  }

  #decideBy(fixed: readonly QueryField[]): RuleVerdict {
    if (fixed.length === 0) return 'UNDECIDED';
    // `has` distinguishes a stored default from a missing member, so every combination must give the same verdict.
    let variants = [fixed];
    for (const field of this.#implied)
      variants = variants.flatMap((stored) => [stored, stored.filter((other) => other !== field)]);
    const [first = 'UNDECIDED', ...others] = variants.map((stored) =>
      this.#decideWith(fixed, stored),
    );
    return others.every((verdict) => verdict === first) ? first : 'UNDECIDED';
  }

  /** Like `decide`, for matches that the rules will not check again. A model's index also lists a misplaced object under null. */
  decideUnchecked(): RuleVerdict {
    return this.#decideBy(this.#fields.filter(({ value }) => value !== null));
  }

  #decideWith(fixed: readonly QueryField[], stored: readonly QueryField[]): RuleVerdict {
    const { rules } = this.#request;
    const members = stored.map(({ name, value, isList }) => [name, isList ? [value] : value]);
    const namesOf = (ofLists: boolean): readonly string[] =>
      fixed.filter(({ isList }) => isList === ofLists).map(({ name }) => name);
    const known = {
      value: new JsonInput(JSON.stringify(Object.fromEntries(members))),
      knownFields: namesOf(false),
      partialLists: namesOf(true),
    };
    const candidates = planScan(rules, this.#planner, { operation: 'READ', bounds: {}, known });
    if (allowsEveryKey(candidates)) return 'ALLOW';
    return candidates.length === 0 ? 'DENY' : 'UNDECIDED';
  }

  /** Returns whether the entry exists, and each version that rules check has the fixed values. */
  areIn(entry: Entry): boolean {
    const { recordType } = this.#request;
    const values = this.#request.storedValuesOf(entry);
    for (const input of values) {
      const record = recordType ? input.asRecord(recordType) : input.parsed;
      if (!isMap(record)) return false;
      for (const field of this.#fields) if (!holds(field, record.get(field.name))) return false;
    }
    return values.length > 0;
  }

  /** Returns false if the store found the entry in another index, which has replaced the one of this name. */
  isSameIndex({ keyspace }: Entry): boolean {
    const planned = this.#request.keyspace;
    const index = findIndex(keyspace, this.#index);
    return (
      keyspace.storageName === planned.storageName &&
      index?.id === findIndex(planned, this.#index)?.id &&
      !index?.failure
    );
  }
}

/** Returns undefined if a rule could distinguish two values that both match `text`. */
function toField(path = '', text: string, recordType: Type | undefined): QueryField | undefined {
  const [name, ...rest] = namesIn(path);
  const isList = rest.length === 1 && rest[0] === wildcard;
  // A number also names an item of a list, and a rule reads that differently.
  if (name === undefined || name === wildcard || /^\d+$/.test(name)) return undefined;
  if (rest.length > 0 && !isList) return undefined;
  const value: unknown = JSON.parse(text);
  if (value !== null) return isDistinct(value) ? { name, value, isList } : undefined;
  // Null also matches a missing field or an empty list.
  return !isList && isNullIfMissing(recordType, name) ? { name, value, isList } : undefined;
}

function isDefault({ value }: QueryField, fallback: FieldDefault | undefined): boolean {
  return fallback !== undefined && [JSON.parse(fallback.value) as unknown].flat().includes(value);
}

function isNullIfMissing(recordType: Type | undefined, name: string): boolean {
  const type = recordType?.fields?.get(name);
  return type?.presence === 'optional' && type.defaultValue === undefined;
}

/** All spellings of a number give the same double, except that 0 also matches -0. JSON cannot hold Infinity. */
function isDistinct(value: unknown): value is Scalar {
  if (typeof value === 'number') return value !== 0 && Number.isFinite(value);
  return typeof value === 'string' || typeof value === 'boolean';
}

function holds({ value, isList: isListField }: QueryField, member: Value = null): boolean {
  const isSame = (one: Value): boolean => (one instanceof DateTime ? one.text : one) === value;
  return isListField ? isList(member) && member.some(isSame) : isSame(member);
}
