import type { ConsistencyLevel } from '../api/operations.generated.ts';
import { equalInput, withoutTrailingBlanks, type Conditions } from '../data/conditions.ts';
import { levelNames } from '../write/levels.ts';

/** An index query as it is typed and kept in the URL. */
export interface IndexQuery extends Conditions {
  readonly index: string;
  readonly isDescending: boolean;
  readonly level: ConsistencyLevel | undefined;
}

const maxFields = 8;

/** Returns undefined if the URL names no index. */
export function fromSearch(search: Readonly<Record<string, string>>): IndexQuery | undefined {
  const { index, from = '', to = '', prefix = '', order, level } = search;
  if (!index) return undefined;
  const equal = Array.from({ length: maxFields }, (_, at) => search[equalInput(at)] ?? '');
  return {
    index,
    equal: withoutTrailingBlanks(equal),
    from,
    to,
    prefix,
    isDescending: order === 'desc',
    level: levelNames.find((name) => name === level),
  };
}

export function toSearch(query: IndexQuery): Readonly<Record<string, string | undefined>> {
  const { index, equal, from, to, prefix, isDescending, level } = query;
  const values = Object.fromEntries(equal.map((text, position) => [equalInput(position), text]));
  return { index, ...values, from, to, prefix, order: isDescending ? 'desc' : undefined, level };
}
