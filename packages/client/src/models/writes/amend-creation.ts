/** Saves a queued creation that fails a check, if the user has corrected the record since. */
import { CombinedGraphQLErrors } from '@apollo/client/errors';
import { parse, print } from 'graphql';
import type { RecordEdit } from '../data/edits.ts';
import { membersOf, type ModelCatalog, type Values } from '../schema/catalog.ts';
import {
  Bindings,
  inputOf,
  isBound,
  writtenFields,
  type PendingMutation,
  type Update,
} from './pending-mutation.ts';

/**
 * Returns the separate updates of the record that `creation` creates, oldest first. It leaves out transactions, which
 * must not be applied in part.
 */
export function updatesOf(creation: PendingMutation, later: readonly PendingMutation[]): Update[] {
  const [created, ...others] = creation.edits;
  if (created?.kind !== 'create' || others.length > 0 || creation.hasBatch) return [];
  const isOwn = ({ kind, model, id }: RecordEdit): boolean =>
    kind === 'update' && model === created.model && id === created.id;
  return later
    .flatMap((mutation): readonly Update[] =>
      mutation.isTransaction || mutation.hasBatch ? [] : (mutation.parts ?? [mutation]),
    )
    .filter(({ edits }) => edits.length === 1 && edits.every(isOwn));
}

/**
 * Returns the creation with the values that `update` gives to the fields in `error`, or undefined if it gives none. The
 * update stays queued, and is sent as usual.
 */
export function amendCreation(
  catalog: ModelCatalog,
  creation: Update,
  update: Update,
  error: unknown,
): Update | undefined {
  const [edit, later] = [creation.edits[0], update.edits[0]];
  if (!edit || !later) return undefined;
  const fields = catalog.model(edit.model)?.shape.fields ?? [];
  const names = failedFields(error).filter(
    (name) => name in later.input && fields.some((field) => field.name === name && !field.merge),
  );
  if (names.length === 0) return undefined;
  const query = parse(creation.text, { noLocation: true });
  const [created] = writtenFields({ query, variables: creation.variables });
  const [updated] = writtenFields({ query: parse(update.text), variables: update.variables });
  if (!created || !updated) return undefined;
  const { key, node } = created;
  const pick = (input: Values) => Object.fromEntries(names.map((name) => [name, input[name]]));
  // The requests have every digit of a number, and the edits do not.
  const input = {
    ...inputOf(node, creation.variables),
    ...pick(inputOf(updated.node, update.variables)),
  };
  // A bound input would let the client replace an ID that the application has chosen.
  const bindings = new Bindings(creation.variables, isBound(node, 'input') ? undefined : 'amended');
  bindings.set(key, 'input', `Create${edit.model}Input!`, input);
  // A `@generated` ID depends on the input, so `fitIds` computes it again.
  if (isBound(node, 'expectedId')) bindings.remove(key, 'expectedId');
  return {
    text: print(bindings.applyTo(query)),
    variables: bindings.variables,
    edits: [{ ...edit, input: { ...edit.input, ...pick(later.input) } }],
  };
}

/** Returns the fields of the input that an error blames, without the paths inside them. */
function failedFields(error: unknown): string[] {
  const errors = CombinedGraphQLErrors.is(error) ? error.errors : [];
  const fields = errors.flatMap(({ extensions }): unknown => extensions?.['fields'] ?? []);
  return fields.map((field) => String(membersOf(field)['path']).replace(/[.[].*/, ''));
}
