import type { GraphQLNamedType } from 'graphql';
import type { FieldPlan, ObjectPlan, Printer, PrintScope, ValuePlan } from './plan.ts';
import { stringifyLeaf } from '../../../base/json/raw.ts';
import { inputsOf } from './resolver-inputs.ts';

/** Types that occur hundreds of times in a response. Their resolvers must be pure and synchronous. */
const printableTypes = new Set([
  'Entry',
  'EntryEdge',
  'PageInfo',
  'Revision',
  'Sibling',
  'Receipt',
  'ReplicaOutcome',
]);

const printableModels = new WeakSet<GraphQLNamedType>();

/** Marks a tenant's type as printable. Its fields without a resolver must be plain properties. */
export function markPrintable(type: GraphQLNamedType): void {
  printableModels.add(type);
}

/** The overhead of a list item: its comma, and the memory for joining it to the others. */
export const itemChars = 8;
/** The approximate length of an error's text, without its path. */
export const errorChars = 500;

const noArgs = Object.freeze({});

/** Returns undefined if any selected field needs the general executor. */
export function printerOf({ type, fields }: ObjectPlan): Printer | undefined {
  if (!printableTypes.has(type.name) && !printableModels.has(type)) return undefined;
  const members = fields.flatMap((field, index) => {
    const [read, print] = [readerOf(field), valuePrinter(field.value)];
    return read && print ? { prefix: `${index === 0 ? '{' : ','}${field.label}`, read, print } : [];
  });
  if (members.length < fields.length) return undefined;
  const length = members.reduce((sum, { prefix }) => sum + prefix.length, 1);
  return (source, scope) => {
    scope.count(length);
    let text = '';
    for (const { prefix, read, print } of members)
      text += prefix + print(read(source, scope), scope);
    return `${text}}`;
  };
}

type Reader = (source: unknown, scope: PrintScope) => unknown;

function readerOf(plan: FieldPlan): Reader | undefined {
  const { field, resolve, read, value } = plan;
  const { name } = field;
  if (value.kind === 'typeName') return () => value.name;
  if (plan.resolveAll)
    return (source, { batches }) => {
      const loaded = batches?.get(plan, source);
      if (loaded === undefined) throw new Error('a batched field was not loaded');
      return loaded;
    };
  if (field.args.length > 0) return undefined;
  if (read) return read;
  if (!resolve) return (source) => (source as Record<string, unknown>)[name];
  if (inputsOf(resolve) === 'all') return undefined;
  const withoutInfo = resolve as (source: unknown, args: object, context: unknown) => unknown;
  return (source, { context }) => withoutInfo(source, noArgs, context);
}

function valuePrinter(plan: ValuePlan): Printer | undefined {
  const isNullable = plan.kind !== 'nonNull';
  const print = nonNullPrinter(plan);
  if (!print) return undefined;
  return (value, scope) => {
    if (typeof value === 'object' && value instanceof Error) throw value;
    if (value !== null && value !== undefined) return print(value, scope);
    if (isNullable) return 'null';
    throw new Error('null value in a non-null field');
  };
}

function nonNullPrinter(plan: ValuePlan): Printer | undefined {
  switch (plan.kind) {
    case 'nonNull':
      return nonNullPrinter(plan.of);
    case 'typeName':
      return stringifyLeaf;
    case 'leaf':
      return (value, scope) => {
        const text = stringifyLeaf(plan.type.serialize(value));
        scope.count(text.length);
        return text;
      };
    case 'object':
      return plan.print;
    case 'list': {
      const print = valuePrinter(plan.of);
      if (!print) return undefined;
      return (items, scope) => {
        if (!Array.isArray(items)) throw new Error('a list field did not resolve to an array');
        scope.count(itemChars * items.length);
        if (items.length > itemsPerChunk)
          return `[${joinInChunks(items, (item) => print(item, scope))}]`;
        let text = '';
        for (const item of items)
          text += text === '' ? print(item, scope) : `,${print(item, scope)}`;
        return `[${text}]`;
      };
    }
  }
}

const itemsPerChunk = 1_024;

/** A concatenation keeps all its parts for the garbage collector to trace, and `join` copies them into one string. */
function joinInChunks(items: readonly unknown[], print: (item: unknown) => string): string {
  const chunks: string[] = [];
  for (let at = 0; at < items.length; at += itemsPerChunk)
    chunks.push(
      items
        .slice(at, at + itemsPerChunk)
        .map(print)
        .join(','),
    );
  return chunks.join(',');
}
