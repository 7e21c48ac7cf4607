/** Combines consecutive updates of one record, as when a user types, into one request with the same effect. */
import { getMainDefinition } from '@apollo/client/utilities';
import { Kind, parse, print, type OperationDefinitionNode } from 'graphql';
import { randomId } from '../../random-id.ts';
import { sameJson } from '../../sync/json.ts';
import { membersOf, type Field, type Model, type Values } from '../schema/catalog.ts';
import { coerce } from '../schema/values.ts';
import { Bindings, writtenFields, type Update } from './pending-mutation.ts';

/** Returns undefined unless the requests differ only in their inputs, and one input can have the effect of both. */
export function combineUpdates(model: Model, first: Update, second: Update): Update | undefined {
  const [edit, next] = [first.edits[0], second.edits[0]];
  if (first.edits.length > 1 || second.edits.length > 1) return undefined;
  if (edit?.kind !== 'update' || next?.kind !== 'update') return undefined;
  if (edit.model !== next.model || edit.id !== next.id) return undefined;
  const input = combineInputs(model, edit.input, next.input);
  if (!input) return undefined;
  // The combination is another request than either update, so it has its own key.
  const key = randomId();
  const [a, b] = [first, second].map((update) => withInput(model, update, input, key));
  if (!a || !sameJson(a, b)) return undefined;
  return { ...a, edits: [{ kind: 'update', model: edit.model, id: edit.id, input }] };
}

function withInput(model: Model, { text, variables }: Update, input: Values, key: string) {
  const query = parse(text, { noLocation: true });
  const [field] = writtenFields({ query, variables });
  const keyNode = field?.node.arguments?.find(({ name }) => name.value === 'idempotencyKey')?.value;
  const hasGeneratedKey = keyNode?.kind === Kind.VARIABLE && /^quorate\d/.test(keyNode.name.value);
  // The application's own key and context each belong to one request.
  if (!field?.args['input'] || !hasGeneratedKey || field.args['context']) return undefined;
  const bindings = new Bindings(variables);
  bindings.set(field.key, 'idempotencyKey', 'String', key);
  bindings.set(field.key, 'input', `Update${model.name}Input!`, input);
  const document = bindings.applyTo(query);
  const { variableDefinitions = [] } = getMainDefinition(document) as OperationDefinitionNode;
  const used = variableDefinitions.map(({ variable }) => variable.name.value);
  const entries = Object.entries(bindings.variables).filter(([name]) => used.includes(name));
  return { text: print(document), variables: Object.fromEntries(entries) };
}

function combineInputs(model: Model, first: Values, second: Values): Values | undefined {
  const combined: Record<string, unknown> = { ...first, ...second };
  for (const field of model.shape.fields) {
    const { name, merge } = field;
    if (!merge || !Object.hasOwn(first, name) || !Object.hasOwn(second, name)) continue;
    const [a, b] = [first[name], second[name]];
    combined[name] = merge === 'counter' ? sumOf(a, b) : unionOf(model, field, a, b);
    if (combined[name] === undefined) return undefined;
  }
  return combined;
}

/** Adds only integers, because a sum of fractions could round differently. */
function sumOf(first: unknown, second: unknown): Values | undefined {
  const [a, b] = [first, second].map((input) => membersOf(input)['increment']) as [number, number];
  return [a, b, a + b].every(Number.isSafeInteger) ? { increment: a + b } : undefined;
}

/** Gives up if an element is both added and removed, because the order then matters. */
function unionOf(model: Model, field: Field, first: unknown, second: unknown): Values | undefined {
  if (!first || !second) return undefined;
  const [add = [], remove = []] = ['add', 'remove'].map((name) => [
    ...new Set([first, second].flatMap((input): unknown => membersOf(input)[name] ?? [])),
  ]);
  const removed = coerce(model, field.type, remove) as unknown[];
  const added = coerce(model, field.type, add) as unknown[];
  if (added.some((one) => removed.some((other) => sameJson(one, other)))) return undefined;
  return { ...(add.length > 0 && { add }), ...(remove.length > 0 && { remove }) };
}
