/** Chooses the feeds of some parts. Each feed selects exactly the records that one of its parts does. */
import { stringifyResult } from '../../../base/json/raw.ts';
import { apiShapeOf } from '../../../data/models/aliases.ts';
import { nameBeside } from '../../../data/models/names.ts';
import type { RequestContext } from '../request-context.ts';
import { indexedOf, type Located, type Target } from './locate.ts';
import type { Values } from './part.ts';
import { isRecord } from './requests.ts';

export interface PartFeed {
  readonly target: Target;
  readonly parts: readonly Located[];
}

/** The feeds that are equal except for the value that each requires of `field`. */
interface Family {
  readonly field: string;
  readonly isList: boolean;
  readonly rest: readonly Values[];
  readonly members: Map<PartFeed, unknown>;
}

/** A shared feed of lists may have to examine every change of its model, so a few lists keep their own. */
const maxUnshared = 8;
/** These two keep a shared filter within the limits of a query. */
const maxValues = 100;
const maxElements = 25;
/** Bounds the work for one filter. */
const maxEqualities = 4;

export const hasRecords = ({ parts }: PartFeed): boolean =>
  parts.some(({ part }) => part.kind !== 'summary');

/** Returns the matches that a feed must track, if its pages are from one end of one list. Any order suits a count. */
export function windowOf({ target, parts }: PartFeed): RequestContext['liveWindow'] {
  const sizes = parts.map(({ part }) => part.window ?? 0);
  const orders = parts
    .filter(({ part }) => part.kind !== 'summary')
    .map(({ part, orderBy }) => ({
      orderBy: orderBy ?? undefined,
      isBackward: part.page?.last !== undefined,
    }));
  const isSingle = target === parts[0] && new Set(orders.map(stringifyResult)).size <= 1;
  return isSingle && !sizes.includes(0) ? { ...orders[0], size: Math.max(...sizes) } : undefined;
}

/** The parts must have one model and one level. */
export function feedsOf(parts: readonly Located[], sharesAll: boolean): PartFeed[] {
  const equal = Map.groupBy(parts, (one) => stringifyResult([one.index?.name, one.own, one.where]));
  const feeds = new Set<PartFeed>(
    equal.values().map((same) => ({ target: same[0] as Located, parts: same })),
  );
  for (const family of familiesOf(feeds).sort((a, b) => b.members.size - a.members.size)) {
    const open = [...family.members.keys()].filter((feed) => feeds.has(feed));
    if (open.length <= (sharesAll || family.field === 'id' ? 1 : maxUnshared)) continue;
    for (const feed of open) feeds.delete(feed);
    while (open.length > 0)
      feeds.add(share(family, open.splice(0, family.isList ? maxElements : maxValues)));
  }
  return [...feeds];
}

function share({ field, isList, rest, members }: Family, feeds: readonly PartFeed[]): PartFeed {
  const { model } = (feeds[0] as PartFeed).target;
  const names = [...apiShapeOf(model).fields, ...model.relations];
  const values = feeds.map((feed) => members.get(feed));
  const anyOf = isList
    ? { [nameBeside(names, 'or')]: values.map((has) => ({ [field]: { has } })) }
    : { [field]: { in: values } };
  const where = rest.length > 0 ? { [nameBeside(names, 'and')]: [anyOf, ...rest] } : anyOf;
  return { target: { model, own: {}, where }, parts: feeds.flatMap(({ parts }) => parts) };
}

function familiesOf(feeds: Iterable<PartFeed>): Family[] {
  const families = new Map<string, Family>();
  for (const feed of feeds) {
    const conditions = conditionsOf(feed.target) ?? [];
    const equalities = conditions.flatMap((condition) => {
      const [[field, operators] = ['']] = Object.entries(condition);
      const [[operator, value] = [], other] = Object.entries((operators ?? {}) as Values);
      const isListable = typeof value === 'string' || typeof value === 'number';
      const isEquality = (operator === 'eq' || operator === 'has') && isListable && !other;
      return isEquality ? { condition, field, value, isList: operator === 'has' } : [];
    });
    for (const { condition, field, value, isList } of equalities.slice(0, maxEqualities)) {
      const rest = conditions.filter((other) => other !== condition);
      const key = stringifyResult([field, rest, hasRecords(feed)]);
      const family = families.get(key) ?? { field, isList, rest, members: new Map() };
      families.set(key, family);
      family.members.set(feed, value);
    }
  }
  return [...families.values()];
}

const rangeOperators: Values = { eq: 'eq', from: 'gte', to: 'lt', prefix: 'startsWith' };

/** Returns a target as filters of one member each, or undefined if no filter has the same meaning. */
function conditionsOf(target: Target): Values[] | undefined {
  const { model, index, own, where } = target;
  if (isRecord(target)) return [{ id: { eq: own['id'] } }];
  const conditions: Values[] =
    !index && own['prefix'] ? [{ id: { startsWith: own['prefix'] } }] : [];
  for (const { name, isRange } of indexedOf(target)) {
    const value = own[name];
    const field = apiShapeOf(model).fields.find((one) => one.name === name);
    const isList = field?.type.kind === 'list';
    if (isList && (isRange || (value ?? null) === null)) return undefined;
    if (value === undefined) continue;
    const operands = Object.entries(isRange ? ((value ?? {}) as Values) : { eq: value });
    for (const [key, operand] of operands.filter(([one, given]) => one === 'eq' || given !== null))
      conditions.push({ [name]: { [isList ? 'has' : String(rangeOperators[key])]: operand } });
  }
  return [
    ...conditions,
    ...Object.entries({ ...where }).map(([name, operand]) => ({ [name]: operand })),
  ];
}
