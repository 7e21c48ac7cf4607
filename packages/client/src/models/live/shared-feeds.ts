/** Lets selections that differ in the value of one field share a subscription, as the counts of a page's rows do. */
import { canonicalStringify } from '@apollo/client/utilities';
import { membersOf, type Values } from '../schema/catalog.ts';
import { fieldOf } from '../schema/filter.ts';
import { selectionOf, type ListSelection } from '../schema/list-spec.ts';

/** The selections that are equal except for the value that each requires of `field`. */
interface Family {
  readonly field: string;
  readonly rest: readonly Values[];
  readonly members: Map<ListSelection, unknown>;
}

/** Keeps a shared filter within a gateway's limits. */
const maxValues = 100;
const maxElements = 25;

/** Returns a wider selection for each of `selections` that can share one. */
export function shareFeeds(
  selections: readonly ListSelection[],
): Map<ListSelection, ListSelection> {
  const shared = new Map<ListSelection, ListSelection>();
  const largestFirst = familiesOf(selections).sort((a, b) => b.members.size - a.members.size);
  for (const { field, rest, members } of largestFirst) {
    const open = [...members].filter(([selection]) => !shared.has(selection));
    const values = [...new Set(open.map(([, value]) => value))].sort();
    const model = open[0]?.[0].model;
    if (!model || values.length < 2) continue;
    const isList = fieldOf(model, field)?.type.kind === 'list';
    while (values.length > 0) {
      const some = values.splice(0, isList ? maxElements : maxValues);
      const anyOf = isList
        ? { or: some.map((has) => ({ [field]: { has } })) }
        : { [field]: { in: some } };
      const where = rest.length > 0 ? { and: [anyOf, ...rest] } : anyOf;
      const wider = selectionOf(model, undefined, { where });
      for (const [selection, value] of open) if (some.includes(value)) shared.set(selection, wider);
    }
  }
  return shared;
}

function familiesOf(selections: readonly ListSelection[]): Family[] {
  const families = new Map<string, Family>();
  for (const selection of selections) {
    const conditions = conditionsOf(selection);
    for (const condition of conditions) {
      const [[field, operators] = ['']] = Object.entries(condition);
      const [[operator, value] = [], ...others] = Object.entries(membersOf(operators));
      const isEquality = (operator === 'eq' || operator === 'has') && typeof value !== 'object';
      const type = fieldOf(selection.model, field)?.type;
      if (!isEquality || others.length > 0 || !type || type.kind === 'object') continue;
      const rest = conditions.filter((other) => other !== condition);
      const key = canonicalStringify([selection.collection, field, rest]);
      const family = families.get(key) ?? { field, rest, members: new Map() };
      families.set(key, family);
      family.members.set(selection, value);
    }
  }
  return [...families.values()];
}

/** Returns filters of one member each, which all of a selection's records match. It leaves out ranges and prefixes. */
function conditionsOf({ model, index, filter, where }: ListSelection): Values[] {
  const equalities = (index?.fields ?? [])
    .filter((name) => filter[name] !== undefined && typeof filter[name] !== 'object')
    .map((name) => {
      const operator = fieldOf(model, name)?.type.kind === 'list' ? 'has' : 'eq';
      return { [name]: { [operator]: filter[name] } };
    });
  const members = Object.entries(where ?? {}).map(([name, operand]) => ({ [name]: operand }));
  return [...equalities, ...members];
}
