import type { Document, Row, Scalar } from './filter.ts';
import type { IndexHistory, Interval } from './history.ts';
import { KeyModel, WriteLog, type State } from './key-model.ts';

/** The member has one of the values or, if negated, none of them. */
export interface Condition {
  readonly member: string;
  readonly values: readonly Scalar[];
  readonly isNegated: boolean;
}

/** A typed query at QUORUM that succeeded. It may have taken many reads. */
export interface Count extends Interval {
  /** All must hold. */
  readonly conditions: readonly Condition[];
  /** The fields of the indexes that it read. */
  readonly indexed: readonly string[];
  readonly count: number;
  /** The matches, if it listed them instead of counting. */
  readonly keys?: readonly string[] | undefined;
}

/** Checks that each count lies between the keys that certainly matched and those that may have. */
export function checkCounts(history: IndexHistory, counts: readonly Count[]): readonly string[] {
  const log = new WriteLog(history);
  return counts.flatMap((count) => {
    const members = [...count.conditions.map(({ member }) => `/${member}`), ...count.indexed];
    const covered = { name: 'count', fields: [...new Set(members)] };
    const states = [...log.byKey.keys()].map(
      (key) => [key, new KeyModel(log, key, count).states(covered)] as const,
    );
    return check(history, count, boundsOf(count, states));
  });
}

/** Checks a count of a keyspace at rest, whose keys have the values in `rows`. */
export function checkCountAtRest(history: IndexHistory, count: Count, rows: readonly Row[]) {
  const states = rows.map(({ key, values }) => [key, [values]] as const);
  const violations = check(history, count, boundsOf(count, states));
  return violations.map((violation) => `after the faults ended, ${violation}`);
}

interface Bounds {
  readonly certain: readonly string[];
  readonly possible: readonly string[];
}

/** A query sees one of a key's siblings. */
function boundsOf(
  { conditions }: Count,
  keys: readonly (readonly [string, readonly State[] | undefined])[],
): Bounds {
  const matches = (document: Document): boolean =>
    conditions.every(
      ({ member, values, isNegated }) => values.includes(document[member] as Scalar) !== isNegated,
    );
  const isCertain = (states: readonly State[]): boolean =>
    states.every((state) => state.length > 0 && state.every(matches));
  return {
    certain: keys.flatMap(([key, states]) => (states && isCertain(states) ? key : [])),
    possible: keys.flatMap(([key, states]) => ((states?.flat().some(matches) ?? true) ? key : [])),
  };
}

function check(
  { keyspace }: IndexHistory,
  { conditions, start, count, keys }: Count,
  { certain, possible }: Bounds,
): readonly string[] {
  const problems = keys
    ? [
        ...certain.filter((key) => !keys.includes(key)).map((key) => `missed ${key}`),
        ...keys.filter((key) => !possible.includes(key)).map((key) => `wrongly listed ${key}`),
        ...(new Set(keys).size < keys.length ? ['listed a key twice'] : []),
      ]
    : [
        ...(count < certain.length ? [`is ${count}, although ${certain.join()} matched`] : []),
        ...(count > possible.length
          ? [`is ${count}, but only [${possible.join()}] could match`]
          : []),
      ];
  const subject = `${keys ? 'filter' : 'count'} of ${keyspace} ${JSON.stringify(conditions)}`;
  return problems.map((problem) => `${subject} (at ${(start / 1e6).toFixed(1)} ms) ${problem}`);
}
