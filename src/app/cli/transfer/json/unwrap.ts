import { elementSpans, memberSpans, rootSource, type Span } from '../../../../base/json/source.ts';
import { objectText } from '../../../../base/json/tree.ts';
import { FileError } from '../decode.ts';
import type { Notify } from '../notices.ts';
import { excerpt } from '../row.ts';
import type { SourceObject } from './object-splitter.ts';

/** The databases whose typed JSON `--unwrap` converts. */
export type Wrapping = 'dynamodb' | 'mongodb' | 'firestore';

const jsonNumber = /^-?(?:0|[1-9]\d*)(?:\.\d+)?(?:e[+-]?\d+)?$/i;

/** Converts one object of an export to plain JSON objects without losing precision. `source` must be valid JSON. */
export function unwrap(
  source: SourceObject,
  wrapping: Exclude<Wrapping, 'firestore'>,
  notify: Notify,
): readonly string[] {
  const { span } = rootSource(source.text);
  if (wrapping === 'mongodb') return [fromMongo(source.text, span)];
  return dynamoItems(source, span, notify).map((item) => fromDynamoItem(source, item));
}

/** An export to S3 has `{"Item":…}` on each line; `aws dynamodb scan` prints one object with `Items`. */
function dynamoItems({ text, line }: SourceObject, span: Span, notify: Notify): readonly Span[] {
  const outer = memberSpans(text, span);
  const [item, items] = [outer.get('Item'), outer.get('Items')];
  if (item && outer.size === 1) return [item];
  if (!items || text[items.start] !== '[') return [span];
  if (outer.has('LastEvaluatedKey') || outer.has('NextToken'))
    notify(
      'incomplete scans',
      line,
      'this is one page of a DynamoDB scan; the table may have more items.',
    );
  return elementSpans(text, items);
}

function fromDynamoItem(source: SourceObject, span: Span): string {
  const attributes = [...memberSpans(source.text, span)];
  return objectText(attributes.map(([name, value]) => [name, fromDynamoValue(source, value)]));
}

/** Source: the Amazon DynamoDB API reference, "AttributeValue". */
function fromDynamoValue(source: SourceObject, span: Span): string {
  const { text, line } = source;
  const wrapper = memberSpans(text, span);
  const [[type, inner] = ['', span]] = wrapper.size === 1 ? wrapper : [];
  const json = text.slice(inner.start, inner.end);
  const list = (convert: (element: Span) => string): string =>
    `[${elementSpans(text, inner).map(convert).join(',')}]`;
  const fail = (): never => {
    throw new FileError(
      line,
      `--unwrap dynamodb expects a typed value such as {"S":"text"}; got ${excerpt(text.slice(span.start, span.end))}`,
    );
  };
  const number = (element: Span): string => numberAt(text, element) ?? fail();
  if (['S', 'B', 'BOOL', 'SS', 'BS'].includes(type)) return json;
  if (type === 'NULL') return 'null';
  if (type === 'N') return number(inner);
  if (type === 'M' && json.startsWith('{')) return fromDynamoItem(source, inner);
  if (type === 'NS' && json.startsWith('[')) return list(number);
  if (type === 'L' && json.startsWith('['))
    return list((element) => fromDynamoValue(source, element));
  return fail();
}

/** Source: MongoDB Extended JSON v2. Types that plain JSON cannot express, such as NaN, keep their wrapper. */
function fromMongo(text: string, span: Span): string {
  if (text[span.start] === '[')
    return `[${elementSpans(text, span)
      .map((element) => fromMongo(text, element))
      .join(',')}]`;
  if (text[span.start] !== '{') return text.slice(span.start, span.end);
  const fields = [...memberSpans(text, span)];
  const [only] = fields;
  const plain = only && fields.length === 1 ? fromMongoWrapper(text, ...only) : undefined;
  return plain ?? objectText(fields.map(([name, value]) => [name, fromMongo(text, value)]));
}

function fromMongoWrapper(text: string, type: string, inner: Span): string | undefined {
  if (/^\$number(Int|Long|Double|Decimal)$/.test(type)) return numberAt(text, inner);
  if (!['$oid', '$uuid', '$symbol', '$date'].includes(type)) return undefined;
  if (text[inner.start] === '"') return text.slice(inner.start, inner.end);
  if (type !== '$date') return undefined;
  const milliseconds = numberAt(text, memberSpans(text, inner).get('$numberLong') ?? inner);
  const date = new Date(Number(milliseconds));
  return Number.isNaN(date.getTime()) ? undefined : `"${date.toISOString()}"`;
}

/** Returns the JSON number that is written at `span`, with or without quotation marks. */
export function numberAt(text: string, { start, end }: Span): string | undefined {
  const digits = text[start] === '"' ? text.slice(start + 1, end - 1) : text.slice(start, end);
  return jsonNumber.test(digits) ? digits : undefined;
}
