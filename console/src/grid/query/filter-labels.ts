import { elementTexts } from '../../../../src/base/json/source.ts';
import { plainText } from '../../data/drafts.ts';
import { indexLabel, shortTime, type Column } from '../columns.ts';
import { isJsonList, takesList, type Filter, type Operator } from './grid-query.ts';

type Labels = Readonly<Partial<Record<Operator, string>>>;

const labels: Required<Labels> = {
  eq: 'equals',
  ne: 'does not equal',
  in: 'is one of',
  notIn: 'is none of',
  contains: 'contains',
  matches: 'has the words',
  starts: 'starts with',
  gt: 'is greater than',
  from: 'is at least',
  to: 'is less than',
  lte: 'is at most',
};
const listLabels: Labels = { eq: 'contains', ne: 'does not contain' };
const timeLabels: Labels = {
  gt: 'is after',
  from: 'is at or after',
  to: 'is before',
  lte: 'is at or before',
};
export const nullLabels = { eq: 'is null or missing', ne: 'has a value' } as const;

export function operatorLabel(
  operator: Operator,
  { isList, isTime }: Readonly<Record<'isList' | 'isTime', boolean>>,
): string {
  if (isList) return listLabels[operator] ?? `has an item that ${labels[operator]}`;
  return (isTime ? timeLabels[operator] : undefined) ?? labels[operator];
}

export function describeFilter(filter: Filter, columns: readonly Column[]): string {
  const { path, operator, text, ignoresCase } = filter;
  const label = indexLabel(columns, path);
  if (text === 'null' && (operator === 'eq' || operator === 'ne'))
    return `${label} ${nullLabels[operator]}`;
  const column = columns.find(({ indexPath }) => indexPath === path);
  const timeOf = (value: string) => column && shortTime(column, JSON.stringify(value));
  const isSeveral = takesList(operator) && isJsonList(text);
  const values = isSeveral ? elementTexts(text.trim()).map(plainText) : [text];
  const verb = operatorLabel(operator, { isList: path.endsWith('/*'), isTime: !!timeOf(text) });
  const operand = values.map((value) => timeOf(value) ?? value).join(', ');
  return `${label} ${verb} ${operand}${ignoresCase ? ', ignoring case' : ''}`;
}
