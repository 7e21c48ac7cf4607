/** Combines consecutive updates of one record, as when a user types, into one request with the same effect. */
import { parse, print } from 'graphql';
import { randomId } from '../../random-id.ts';
import { sameJson } from '../../sync/json.ts';
import { membersOf, type Field, type Model, type Values } from '../schema/catalog.ts';
import { coerceElements } from '../schema/values.ts';
import { ownRequest } from './own-request.ts';
import { Bindings, inputOf, isBound, writtenFields, type Update } from './pending-mutation.ts';

/** Returns undefined unless the requests differ only in their inputs, and the document can take one input with the effect of both. */
export function combineUpdates(model: Model, first: Update, second: Update): Update | undefined {
  const [edit, next] = [first.edits[0], second.edits[0]];
  if (first.edits.length > 1 || second.edits.length > 1) return undefined;
  if (edit?.kind !== 'update' || next?.kind !== 'update') return undefined;
  if (edit.model !== next.model || edit.id !== next.id) return undefined;
  if ([edit, next].some(({ input }) => changesBoundedField(model, input))) return undefined;
  const input = combineInputs(model, edit.input, next.input);
  if (!input) return undefined;
  // The combination is another request than either update, so it has its own key.
  const key = randomId();
  const [a, b] = [first, second].map((update) => withInput(model, update, input, key));
  if (!a || !sameJson(a, b)) return undefined;
  if (!ownRequest({ query: parse(a.text), variables: a.variables }, first)) return undefined;
  return { ...a, edits: [{ ...next, input }] };
}

/** Such an update needs a majority, which others must not wait for, and a sum could pass where one step would not. */
function changesBoundedField({ shape }: Model, input: Values): boolean {
  return shape.fields.some(({ name, bounds, merge, check }) => {
    const limit = bounds ?? (merge && (check?.minItems ?? check?.maxItems));
    return limit !== undefined && Object.hasOwn(input, name);
  });
}

function withInput(model: Model, { text, variables }: Update, input: Values, key: string) {
  const query = parse(text, { noLocation: true });
  const [field] = writtenFields({ query, variables });
  // The application's own key and context each belong to one request.
  if (!field?.args['input'] || !isBound(field.node, 'idempotencyKey') || field.args['context'])
    return undefined;
  // The combined input comes from the edits, whose numbers are rounded.
  const exact = JSON.stringify(inputOf(field.node, variables));
  if (exact !== JSON.stringify(JSON.parse(exact))) return undefined;
  const bindings = new Bindings(variables);
  bindings.set(field.key, 'idempotencyKey', 'String', key);
  bindings.set(field.key, 'input', `Update${model.name}Input!`, input);
  return { text: print(bindings.applyTo(query)), variables: bindings.variables };
}

function combineInputs(model: Model, first: Values, second: Values): Values | undefined {
  const combined: Record<string, unknown> = { ...first, ...second };
  // A gateway refuses an input that has two names of one field.
  const given = model.shape.fields.filter(({ name }) => Object.hasOwn(combined, name));
  if (new Set(given.map(({ name, aliasOf }) => aliasOf ?? name)).size < given.length)
    return undefined;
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
  const removed = coerceElements(model, field.type, remove);
  const added = coerceElements(model, field.type, add);
  if (added.some((one) => removed.some((other) => sameJson(one, other)))) return undefined;
  return { ...(add.length > 0 && { add }), ...(remove.length > 0 && { remove }) };
}
