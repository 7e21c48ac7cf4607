/** Applies the changes of single records to a summary. A value that would need the other records stays as it is. */
import { membersOf, type Field, type Model, type Values } from '../schema/catalog.ts';
import { isDecimalType, normalizeDecimal } from '../schema/decimal.ts';
import { compileOrder, fieldOf } from '../schema/filter.ts';
import { emptySummary, sizesField } from './summary-fields.ts';

/** A record before and after. It is null while it is not among the matches. */
export type Change = readonly [from: Values | null, to: Values | null];

export function withChanges(model: Model, summary: Values, all: readonly Change[]): Values {
  const changes = all.filter(([from, to]) => from !== to);
  if (changes.length === 0) return summary;
  return mapMembers(summary, (name, value) => {
    if (value === null) return value;
    if (name === 'totalCount') return (value as number) + growthOf(changes);
    if (name === 'aggregate') return changedAggregate(model, membersOf(value), changes);
    if (!name.startsWith('groups(')) return value;
    const args = JSON.parse(name.slice('groups('.length, -1)) as Values;
    return changedGroups(model, args, value as readonly Values[], changes);
  });
}

function growthOf(changes: readonly (readonly [unknown, unknown])[]): number {
  return changes.reduce((sum, [from, to]) => sum + Number(to !== null) - Number(from !== null), 0);
}

/** `count` is the number of records in a group, for which a gateway reports no sizes. */
function changedAggregate(
  model: Model,
  aggregate: Values,
  changes: readonly Change[],
  count?: unknown,
): Values {
  const { sum, [sizesField]: sizes } = aggregate;
  return mapMembers(aggregate, (operator, results) => {
    if (!results || typeof results !== 'object') return results;
    return mapMembers(membersOf(results), (name, result) => {
      const field = fieldOf(model, name);
      const steps = changes
        .map(([from, to]) => [from && from[name], to && to[name]] as const)
        .filter(([from, to]) => from !== to && from !== undefined && to !== undefined);
      if (!field || steps.length === 0) return result;
      const before = Number(membersOf(sizes)[name] ?? (field.isRequired ? count : NaN));
      const size = before + growthOf(steps);
      if (operator === sizesField) return size;
      if (size <= 0) return null;
      if (operator === 'sum') return changedSum(field, result, steps);
      if (operator !== 'avg') {
        const isReplaced = steps.filter(([from]) => from !== null).length === before;
        return extremeOf(model, name, operator, [
          isReplaced ? null : result,
          ...steps.map(([, to]) => to),
        ]);
      }
      if (isDecimalType(field.type) || Number.isNaN(size)) return result;
      const total = membersOf(sum)[name] ?? sumFrom(field, Number(result), before);
      return Number(changedSum(field, total, steps)) / size;
    });
  });
}

function sumFrom({ type }: Field, average: number, size: number): number {
  return 'name' in type && type.name === 'Int' ? Math.round(average * size) : average * size;
}

/** Skips a value of the wrong type, whose mutation a gateway will refuse. */
function changedSum(
  { type }: Field,
  sum: unknown,
  steps: readonly (readonly [unknown, unknown])[],
): unknown {
  const terms = [
    { sign: 1, value: sum },
    ...steps.flatMap(([from, to]) => [
      { sign: -1, value: from },
      { sign: 1, value: to },
    ]),
  ];
  if (!isDecimalType(type))
    return terms.reduce(
      (total, { sign, value }) => total + (typeof value === 'number' ? sign * value : 0),
      0,
    );
  const parsed = terms.map(({ sign, value }) => {
    const [, whole = '0', fraction = ''] = /^(-?\d+)(?:\.(\d+))?$/.exec(String(value)) ?? [];
    return { sign, whole, fraction };
  });
  const scale = Math.max(...parsed.map(({ fraction }) => fraction.length));
  const units = parsed.map(
    ({ sign, whole, fraction }) => BigInt(sign) * BigInt(whole + fraction.padEnd(scale, '0')),
  );
  return normalizeDecimal(`${units.reduce((a, b) => a + b)}e-${scale}`);
}

function extremeOf(
  model: Model,
  name: string,
  operator: string,
  values: readonly unknown[],
): unknown {
  const { compare } = orderBy(model, [name]);
  const sorted = values
    .filter((value) => value !== null)
    .sort((a, b) => compare({ [name]: a }, { [name]: b }));
  return sorted.at(operator === 'min' ? 0 : -1) ?? null;
}

function changedGroups(
  model: Model,
  args: Values,
  groups: readonly Values[],
  changes: readonly Change[],
): readonly Values[] {
  const by = [args['by']].flat() as string[];
  const hasKey = (values: unknown) => by.every((name) => membersOf(values)[name] !== undefined);
  if (!groups.every(({ key }) => hasKey(key))) return groups;
  const { termOf, compare } = orderBy(model, by);
  const first = (args['first'] ?? Infinity) as number;
  const open = new Map(
    groups.map((group) => [termOf(group['key']), { group, own: [] as Change[] }]),
  );
  const keysOf = (record: Values | null) =>
    new Map(groupKeysOf(record, by).map((key) => [termOf(key), key]));
  for (const [from, to] of changes.filter((change) => change.every((one) => !one || hasKey(one)))) {
    const [before, after] = [keysOf(from), keysOf(to)];
    for (const [term, key] of new Map([...before, ...after])) {
      // A list that `first` has cut may lack a group that exists.
      if (!open.has(term) && groups.length < first)
        open.set(term, { group: emptyGroup(model, key), own: [] });
      open.get(term)?.own.push([before.has(term) ? from : null, after.has(term) ? to : null]);
    }
  }
  const changed = [...open.values()]
    .map(({ group, own }) =>
      mapMembers(group, (name, value) => {
        if (name === 'count') return (value as number) + growthOf(own);
        return name === 'aggregate' && value
          ? changedAggregate(model, membersOf(value), own, group['count'])
          : value;
      }),
    )
    .filter(({ count = 1 }) => (count as number) > 0);
  const order = [args['orderBy']].flat().map(membersOf);
  const [byCount, byKey] = [order[0]?.['count'], order.find(({ key }) => key)?.['key']];
  if (byCount && groups.some(({ count }) => count === undefined)) return groups;
  const signOf = (direction: unknown) => (direction === 'DESC' ? -1 : 1);
  changed.sort((a, b) => signOf(byKey) * compare(a['key'], b['key']));
  if (byCount) changed.sort((a, b) => signOf(byCount) * (Number(a['count']) - Number(b['count'])));
  return changed.slice(0, first);
}

/** A record is in the group of each element of a list. An empty list counts as a missing value. */
function groupKeysOf(record: Values | null, by: readonly string[]): Values[] {
  return by.reduce<Values[]>(
    (keys, name) => {
      const elements = [record?.[name]].flat();
      return keys.flatMap((key) =>
        (elements.length > 0 ? elements : [null]).map((one) => ({ ...key, [name]: one })),
      );
    },
    record ? [{}] : [],
  );
}

function emptyGroup(model: Model, key: Values): Values {
  const { aggregate } = emptySummary(model);
  const nulls = membersOf(membersOf(aggregate)['min']);
  return {
    __typename: `${model.name}Group`,
    key: { ...nulls, ...key, __typename: `${model.name}GroupKey` },
    count: 0,
    aggregate,
  };
}

/** Compares objects by these fields as a gateway does. Equal ones have the same term. */
function orderBy(model: Model, names: readonly string[]) {
  const order = compileOrder(
    model,
    names.map((name) => ({ [name]: 'ASC' })),
  );
  const locate = (values: unknown) => ({ term: '', ...order?.locate(membersOf(values)), key: '' });
  return {
    termOf: (values: unknown) => locate(values).term,
    compare: (a: unknown, b: unknown) => order?.compare(locate(a), locate(b)) ?? 0,
  };
}

function mapMembers(values: Values, map: (name: string, value: unknown) => unknown): Values {
  return Object.fromEntries(
    Object.entries(values).map(([name, value]) => [name, map(name, value)]),
  );
}
