/** Keeps the IDs of queued creations acceptable to a gateway. */
import { CombinedGraphQLErrors } from '@apollo/client/errors';
import { parse, print } from 'graphql';
import { parseExact } from '../../exact-json.ts';
import type { RecordEdit } from '../data/edits.ts';
import { argumentsOf } from '../documents/selections.ts';
import { membersOf, type Model, type ModelCatalog, type Values } from '../schema/catalog.ts';
import { digestOf, generatedId, prefixOf } from './generated-id.ts';
import { asWritten, inputNodeOf } from './own-request.ts';
import {
  Bindings,
  isBound,
  transactionOf,
  writtenFields,
  type PendingMutation,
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
 * otherwise as `input.id`, with the prefix of its partition. A push or a parent's new ID can change that while the
 * creation waits. Returns undefined if the request fits.
 */
export function fitIds(catalog: ModelCatalog, user: string, update: Update): Fitted | undefined {
  const { variables, edits } = update;
  if (!edits.some(({ kind }) => kind === 'create')) return undefined;
  const query = parse(update.text, { noLocation: true });
  const transaction = transactionOf(query);
  const bindings = new Bindings(variables);
  const renamings: Renaming[] = [];
  for (const [index, { key, node, args }] of writtenFields({ query, variables }).entries()) {
    const edit = edits[index];
    if (edit?.kind !== 'create' || !isBound(node, 'input')) continue;
    const model = catalog.model(edit.model);
    if (!model) continue;
    const isGenerated = model.shape.isGenerated === true;
    // The input may name a record that an earlier field creates, and the hash must cover that record's final ID.
    const { id: _id, ...input } = renamed(membersOf(args['input']), renamings);
    const chosen = chosenId(model, edit.id, { input, user });
    if (isGenerated === isBound(node, 'expectedId') && chosen === edit.id) continue;
    const type = `Create${model.name}Input!`;
    bindings.set(key, 'input', type, isGenerated ? input : { ...input, id: edit.id });
    if (!isGenerated) {
      bindings.remove(key, 'expectedId');
      renamings.push({ model: model.name, from: edit.id, to: chosen });
      continue;
    }
    const idempotencyKey = String(argumentsOf(transaction ?? node, variables)['idempotencyKey']);
    const to = generatedId(model, {
      user,
      idempotencyKey,
      alias: transaction && key,
      input: asWritten(input, ownInput(update, index)),
    });
    bindings.set(key, 'expectedId', 'ID', to);
    renamings.push({ model: model.name, from: edit.id, to });
  }
  if (bindings.isEmpty) return undefined;
  const text = print(bindings.applyTo(query));
  return {
    request: { text, variables: bindings.variables },
    renamings: renamings.filter(({ from, to }) => from !== to),
  };
}

function ownInput({ text, source = text, variables }: Update, index: number) {
  return inputNodeOf(writtenFields({ query: parse(source), variables })[index]?.node);
}

/**
 * Returns the ID to send as `input.id`. A gateway may have corrected a prefix that comes from the user, so that stays.
 */
function chosenId(
  model: Model,
  id: string,
  { input, user }: { input: Values; user: string },
): string {
  if (model.shape.isGenerated) return id;
  return withPrefix(id, prefixOf(model, input, isUuid(id) ? user : ''));
}

/** The result has other last digits. If it contained the ID, `renamed` would add the prefix again each time. */
function withPrefix(id: string, prefix: string): string {
  if (id.startsWith(prefix)) return id;
  const rest = isUuid(id) ? id : id.replace(/^[\da-f]{8}-/, '');
  if (rest !== id) return prefix + rest;
  return prefix + rest.slice(0, -12) + digestOf(id).slice(0, 12);
}

function isUuid(id: unknown): boolean {
  return typeof id === 'string' && /^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/i.test(id);
}

/** Returns the `draftIds` of a mutation's context. Throws unless they are UUIDs, which `renamed` can replace safely. */
export function draftIdsOf({ draftIds = [] }: Values): readonly string[] {
  if (Array.isArray(draftIds) && draftIds.every(isUuid)) return draftIds as string[];
  throw new TypeError(
    `"context.draftIds" must be a list of UUIDs, such as [crypto.randomUUID()]; got ${JSON.stringify(draftIds)}.`,
  );
}

/** A gateway's correction of an ID that the client computed. */
export interface Correction extends Renaming {
  /** The user as the gateway hashed it. Undefined if it has corrected only a prefix. */
  readonly user?: string;
}

export function correctionOf(error: unknown, update: Update): Correction | undefined {
  const { field, value, generatedId: to, user, key, prefix } = extensionsOf(error);
  if (field === 'id' && typeof prefix === 'string') {
    const edit = ownCreation(update, key);
    return edit && { model: edit.model, from: edit.id, to: withPrefix(edit.id, prefix) };
  }
  if (field !== 'expectedId' || typeof to !== 'string' || typeof user !== 'string')
    return undefined;
  const edit = ownCreation(update, value);
  return edit && { model: edit.model, from: edit.id, to, user };
}

/**
 * Returns how many of the first edits an attempt may have applied. A gateway refuses a wrong prefix every time, and
 * then runs no later field.
 */
export function reachableEdits(
  { from, user }: Correction,
  { edits, isTransaction }: PendingMutation,
): number {
  if (user !== undefined) return Infinity;
  return isTransaction ? 0 : edits.findIndex(({ kind, id }) => kind === 'create' && id === from);
}

/** Returns whether a gateway refused an ID that the client chose, because a push has added `@generated`. */
export function refusesChosenId(error: unknown, update: Update): boolean {
  const { code, field, key } = extensionsOf(error);
  if (code !== 'FORBIDDEN' || field !== 'id') return false;
  return ownCreation(update, key) !== undefined;
}

function extensionsOf(error: unknown): Values {
  return membersOf(CombinedGraphQLErrors.is(error) && error.errors[0]?.extensions);
}

/** Finds the creation of a record, unless its ID is the application's own. */
function ownCreation({ text, variables, edits }: Update, id: unknown): RecordEdit | undefined {
  const index = edits.findIndex((edit) => edit.kind === 'create' && edit.id === id);
  const field = writtenFields({ query: parse(text), variables })[index];
  return field && isBound(field.node, 'input') ? edits[index] : undefined;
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
