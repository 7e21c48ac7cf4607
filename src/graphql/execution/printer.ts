import type { GraphQLNamedType } from 'graphql';
import type { FieldPlan, ObjectPlan, Printer, ValuePlan } from './plan.ts';
import { stringifyLeaf } from '../../json/raw.ts';
import { inputsOf } from './resolver-inputs.ts';

/** Types that occur hundreds of times in a response. Their resolvers must be pure and synchronous. */
const printableTypes = new Set([
  'Entry',
  'EntryEdge',
  'Revision',
  'Sibling',
  'Receipt',
  'ReplicaOutcome',
]);

const printableModels = new WeakSet<GraphQLNamedType>();

/** Marks a tenant's type as printable. Its fields without arguments must have pure and synchronous resolvers. */
export function markPrintable(type: GraphQLNamedType): void {
  printableModels.add(type);
}

const noArgs = Object.freeze({});

/** Returns undefined if any selected field needs the general executor. */
export function printerOf({ type, fields }: ObjectPlan): Printer | undefined {
  if (!printableTypes.has(type.name) && !printableModels.has(type)) return undefined;
  const members = fields.flatMap((field, index) => {
    const [read, print] = [readerOf(field), valuePrinter(field.value)];
    return read && print ? { prefix: `${index === 0 ? '{' : ','}${field.label}`, read, print } : [];
  });
  if (members.length < fields.length) return undefined;
  return (source, context) => {
    let text = '';
    for (const { prefix, read, print } of members)
      text += prefix + print(read(source, noArgs, context), context);
    return `${text}}`;
  };
}

type Reader = (source: unknown, args: object, context: unknown) => unknown;

function readerOf({ field: { name, args }, resolve, value }: FieldPlan): Reader | undefined {
  if (value.kind === 'typeName') return () => value.name;
  if (args.length > 0) return undefined;
  if (!resolve) return (source) => (source as Record<string, unknown>)[name];
  return inputsOf(resolve) === 'all' ? undefined : (resolve as Reader);
}

function valuePrinter(plan: ValuePlan): Printer | undefined {
  const isNullable = plan.kind !== 'nonNull';
  const print = nonNullPrinter(plan);
  if (!print) return undefined;
  return (value, context) => {
    if (value !== null && value !== undefined) return print(value, context);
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
      return (value) => stringifyLeaf(plan.type.serialize(value));
    case 'object':
      return plan.print;
    case 'list': {
      const print = valuePrinter(plan.of);
      if (!print) return undefined;
      return (items, context) =>
        `[${(items as readonly unknown[]).map((item) => print(item, context)).join(',')}]`;
    }
  }
}
