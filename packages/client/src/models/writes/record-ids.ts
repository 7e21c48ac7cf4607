/** Keeps the IDs of queued creations acceptable to a gateway. */
import { CombinedGraphQLErrors } from '@apollo/client/errors';
import { parse, print, type FieldNode } from 'graphql';
import { parseExact } from '../../exact-json.ts';
import type { RecordEdit } from '../data/edits.ts';
import { argumentsOf } from '../documents/selections.ts';
import { membersOf, type ModelCatalog, type Values } from '../schema/catalog.ts';
import { generatedId } from './generated-id.ts';
import {
  Bindings,
  isBound,
  transactionOf,
  writtenFields,
  type Update,
} from './pending-mutation.ts';

/** The replacement of a new record's ID. */
export interface Renaming {
  readonly model: string;
  readonly from: string;
  readonly to: string;
}

/** A request, and the renamings that must be applied to it and to those that name its records. */
export interface Fitted {
  readonly request: Pick<Update, 'text' | 'variables'>;
  readonly renamings: readonly Renaming[];
}

/**
 * Makes each creation whose ID the client chose send it as its model requires: as `expectedId` with `@generated`, and
 * otherwise as `input.id`. A push can change that while the creation waits. Returns undefined if the request fits.
 */
export function fitIds(catalog: ModelCatalog, user: string, update: Update): Fitted | undefined {
  if (!update.edits.some(({ kind }) => kind === 'create')) return undefined;
  const { variables, edits } = update;
  const query = parse(update.text, { noLocation: true });
  const transaction = transactionOf(query);
  const bindings = new Bindings(variables);
  const renamings: Renaming[] = [];
  for (const [index, { key, node, args }] of writtenFields({ query, variables }).entries()) {
    const edit = edits[index];
    const model = edit && catalog.model(edit.model);
    if (edit?.kind !== 'create' || !model || !isBound(node, 'input')) continue;
    const isGenerated = model.shape.isGenerated === true;
    if (isGenerated === isBound(node, 'expectedId')) continue;
    // The input may name a record that an earlier field creates, and the hash must cover that record's final ID.
    const { id: _id, ...input } = renamed(membersOf(args['input']), renamings);
    const type = `Create${model.name}Input!`;
    bindings.set(key, 'input', type, isGenerated ? input : { ...input, id: edit.id });
    if (!isGenerated) {
      bindings.remove(key, 'expectedId');
      continue;
    }
    const idempotencyKey = String(argumentsOf(transaction ?? node, variables)['idempotencyKey']);
    const to = generatedId(model, { user, idempotencyKey, alias: transaction && key, input });
    bindings.set(key, 'expectedId', 'ID', to);
    renamings.push({ model: model.name, from: edit.id, to });
  }
  if (bindings.isEmpty) return undefined;
  const text = print(bindings.applyTo(query));
  return { request: { text, variables: bindings.variables }, renamings };
}

/** Returns the `draftIds` of a mutation's context. Throws unless they are UUIDs, which `renamed` can replace safely. */
export function draftIdsOf({ draftIds = [] }: Values): readonly string[] {
  const isUuid = (id: unknown): id is string =>
    typeof id === 'string' && /^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/i.test(id);
  if (Array.isArray(draftIds) && draftIds.every(isUuid)) return draftIds;
  throw new TypeError(
    `"context.draftIds" must be a list of UUIDs, such as [crypto.randomUUID()]; got ${JSON.stringify(draftIds)}.`,
  );
}

/** A gateway's correction of an ID that the client computed. */
export interface Correction extends Renaming {
  /** The user as the gateway hashed it. */
  readonly user: string;
}

export function correctionOf(error: unknown, update: Update): Correction | undefined {
  const { field, value, generatedId: to, user } = extensionsOf(error);
  if (field !== 'expectedId' || typeof to !== 'string' || typeof user !== 'string')
    return undefined;
  const edit = ownCreation(update, value, (node) => isBound(node, 'expectedId'));
  return edit && { model: edit.model, from: edit.id, to, user };
}

/** Returns whether a gateway refused an ID that the client chose, because a push has added `@generated`. */
export function refusesChosenId(error: unknown, update: Update): boolean {
  const { code, field, key } = extensionsOf(error);
  if (code !== 'FORBIDDEN' || field !== 'id') return false;
  return ownCreation(update, key, (node) => isBound(node, 'input')) !== undefined;
}

function extensionsOf(error: unknown): Values {
  return membersOf(CombinedGraphQLErrors.is(error) && error.errors[0]?.extensions);
}

/** Finds the creation of a record, unless its ID is the application's own. */
function ownCreation(
  { text, variables, edits }: Update,
  id: unknown,
  isOwn: (node: FieldNode) => boolean,
): RecordEdit | undefined {
  const index = edits.findIndex((edit) => edit.kind === 'create' && edit.id === id);
  const field = writtenFields({ query: parse(text), variables })[index];
  return field && isOwn(field.node) ? edits[index] : undefined;
}

/**
 * Replaces IDs throughout plain data, such as a stored mutation. It returns the same object if that names none. The IDs
 * are long and random, so other text cannot contain one by chance.
 */
export function renamed<Data>(data: Data, renamings: readonly Renaming[]): Data {
  if (renamings.length === 0) return data;
  const before = JSON.stringify(data);
  const after = renamings.reduce((text, { from, to }) => text.replaceAll(from, to), before);
  return after === before ? data : (parseExact(after) as Data);
}
