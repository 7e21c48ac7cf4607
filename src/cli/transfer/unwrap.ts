import { elements, members, wholeText, type Span } from '../../graphql/execution/json-source.ts';
import { objectText } from '../../merging/json-tree.ts';
import { FileFault } from './decode.ts';
import type { Found } from './json-values.ts';
import type { Notify } from './notices.ts';
import { excerpt } from './row.ts';

/** The databases whose typed JSON `--unwrap` converts. */
export type Wrapping = 'dynamodb' | 'mongodb';

const jsonNumber = /^-?(?:0|[1-9]\d*)(?:\.\d+)?(?:e[+-]?\d+)?$/i;

/** Converts one object of an export to plain JSON objects, keeping every digit. `found` must be valid JSON. */
export function unwrap(found: Found, wrapping: Wrapping, notify: Notify): readonly string[] {
  const { span } = wholeText(found.text);
  if (wrapping === 'mongodb') return [fromMongo(found.text, span)];
  return dynamoItems(found, span, notify).map((item) => fromDynamoItem(found, item));
}

/** An export to S3 has `{"Item":…}` on each line; `aws dynamodb scan` prints one object with `Items`. */
function dynamoItems({ text, line }: Found, span: Span, notify: Notify): readonly Span[] {
  const outer = members(text, span);
  const [item, items] = [outer.get('Item'), outer.get('Items')];
  if (item && outer.size === 1) return [item];
  if (!items || text[items.start] !== '[') return [span];
  if (outer.has('LastEvaluatedKey') || outer.has('NextToken'))
    notify(
      'incomplete scans',
      line,
      'this is one page of a DynamoDB scan; the table may have more items.',
    );
  return elements(text, items);
}

function fromDynamoItem(found: Found, span: Span): string {
  const attributes = [...members(found.text, span)];
  return objectText(attributes.map(([name, value]) => [name, fromDynamoValue(found, value)]));
}

/** Source: the Amazon DynamoDB API reference, "AttributeValue". */
function fromDynamoValue(found: Found, span: Span): string {
  const { text, line } = found;
  const wrapper = members(text, span);
  const [[type, inner] = ['', span]] = wrapper.size === 1 ? wrapper : [];
  const json = text.slice(inner.start, inner.end);
  const list = (convert: (element: Span) => string): string =>
    `[${elements(text, inner).map(convert).join(',')}]`;
  const fail = (): never => {
    throw new FileFault(
      line,
      `--unwrap dynamodb expects a typed value such as {"S":"text"}; got ${excerpt(text.slice(span.start, span.end))}`,
    );
  };
  const number = (element: Span): string => numberIn(text, element) ?? fail();
  if (['S', 'B', 'BOOL', 'SS', 'BS'].includes(type)) return json;
  if (type === 'NULL') return 'null';
  if (type === 'N') return number(inner);
  if (type === 'M' && json.startsWith('{')) return fromDynamoItem(found, inner);
  if (type === 'NS' && json.startsWith('[')) return list(number);
  if (type === 'L' && json.startsWith('['))
    return list((element) => fromDynamoValue(found, element));
  return fail();
}

/** Source: MongoDB Extended JSON v2. Types that plain JSON cannot express, such as NaN, keep their wrapper. */
function fromMongo(text: string, span: Span): string {
  if (text[span.start] === '[')
    return `[${elements(text, span)
      .map((element) => fromMongo(text, element))
      .join(',')}]`;
  if (text[span.start] !== '{') return text.slice(span.start, span.end);
  const fields = [...members(text, span)];
  const [only] = fields;
  const plain = only && fields.length === 1 ? fromMongoWrapper(text, ...only) : undefined;
  return plain ?? objectText(fields.map(([name, value]) => [name, fromMongo(text, value)]));
}

function fromMongoWrapper(text: string, type: string, inner: Span): string | undefined {
  if (/^\$number(Int|Long|Double|Decimal)$/.test(type)) return numberIn(text, inner);
  if (!['$oid', '$uuid', '$symbol', '$date'].includes(type)) return undefined;
  if (text[inner.start] === '"') return text.slice(inner.start, inner.end);
  if (type !== '$date') return undefined;
  const milliseconds = numberIn(text, members(text, inner).get('$numberLong') ?? inner);
  const date = new Date(Number(milliseconds));
  return Number.isNaN(date.getTime()) ? undefined : `"${date.toISOString()}"`;
}

/** Returns the JSON number that is written at `span`, with or without quotation marks. */
function numberIn(text: string, { start, end }: Span): string | undefined {
  const digits = text[start] === '"' ? text.slice(start + 1, end - 1) : text.slice(start, end);
  return jsonNumber.test(digits) ? digits : undefined;
}
