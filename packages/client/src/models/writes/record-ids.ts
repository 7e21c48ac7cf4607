/** Keeps the IDs of queued creations acceptable to a gateway. */
import { CombinedGraphQLErrors } from '@apollo/client/errors';
import { Kind, parse, print } from 'graphql';
import { parseExact } from '../../exact-json.ts';
import type { RecordEdit } from '../data/edits.ts';
import { argumentsOf } from '../documents/selections.ts';
import { membersOf, type Model, type ModelCatalog, type Values } from '../schema/catalog.ts';
import { digestOf, generatedId, prefixOf } from './generated-id.ts';
import { asWritten, inputNodeOf } from './own-request.ts';
import {
  Bindings,
  editedFields,
  exactArguments,
  isBatch,
  isBound,
  itemsOf,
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
 * creation waits. An upsert and a batch always send expected IDs, and their edits get their model here. Returns undefined if the request fits.
 */
export function fitIds(catalog: ModelCatalog, user: string, update: Update): Fitted | undefined {
  const { variables, edits } = update;
  const lacksModel = edits.some(({ model }) => !model);
  if (!lacksModel && !edits.some(({ kind }) => kind === 'create')) return undefined;
  const query = parse(update.text, { noLocation: true });
  const transaction = transactionOf(query);
  const bindings = new Bindings(variables);
  const renamings: Renaming[] = [];
  for (const [index, field] of editedFields(update, query).entries()) {
    const { key, name, node } = field;
    const model = catalog.root('mutation', name)?.model;
    if (!model) continue;
    for (const edit of field.edits) edit.model = model.name;
    const inputs = inputsOf(exactArguments(node, variables));
    const written = ownInputs(update, index);
    const idempotencyKey = String(argumentsOf(transaction ?? node, variables)['idempotencyKey']);
    for (const [at, { id: from }] of ownEdits(field)) {
      // The input may name a record that an earlier field creates, and the hash must cover that record's final ID.
      const { id: _id, ...input } = renamed(membersOf(inputs[at]), renamings);
      const alias = [transaction ? key : [], isBatch(node) ? at : []].flat().join('.') || undefined;
      const hash = () =>
        generatedId(model, { user, idempotencyKey, alias, input: asWritten(input, written[at]) });
      const to = fitId(field, from, { model, input, user, hash, bindings });
      if (to !== from) renamings.push({ model: model.name, from, to });
    }
  }
  if (bindings.isEmpty && !lacksModel) return undefined;
  const text = print(bindings.applyTo(query));
  return { request: { text, variables: bindings.variables }, renamings };
}

const inputsOf = ({ input, inputs }: Values) => itemsOf(inputs ?? input);

type EditedField = ReturnType<typeof editedFields>[number];

/** Returns the edits of a field whose IDs are the client's and not the application's, with their positions. */
function ownEdits({ node, args, edits }: EditedField): [number, RecordEdit][] {
  return [...edits.entries()].filter(([at, { kind }]) => {
    if (isBatch(node)) return isBound(node, 'expectedIds') && membersOf(args['expectedIds'])[at];
    return isBound(node, kind === 'create' ? 'input' : 'expectedId');
  });
}

interface Fitting {
  readonly model: Model;
  readonly input: Values;
  readonly user: string;
  readonly hash: () => string;
  readonly bindings: Bindings;
}

/** Returns the ID that a record must have, and binds it to the argument that its model takes. */
function fitId({ key, node }: EditedField, id: string, fitting: Fitting): string {
  const { model, input, hash, bindings } = fitting;
  if (!isBound(node, 'input')) return isUuid(id) ? hash() : id;
  const isGenerated = model.shape.isGenerated === true;
  const chosen = chosenId(model, id, fitting);
  if (isGenerated === isBound(node, 'expectedId') && chosen === id) return id;
  bindings.set(key, 'input', `Create${model.name}Input!`, isGenerated ? input : { ...input, id });
  if (isGenerated) bindings.set(key, 'expectedId', 'ID', id);
  else bindings.remove(key, 'expectedId');
  return isGenerated ? hash() : chosen;
}

function ownInputs({ text, source = text, variables }: Update, index: number) {
  const node = inputNodeOf(writtenFields({ query: parse(source), variables })[index]?.node);
  return node?.kind === Kind.LIST ? node.values : [node];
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

/** A gateway's correction of the IDs that the client computed for one field. */
export interface Correction {
  readonly renamings: readonly Renaming[];
  /** The user as the gateway hashed it. Undefined if it has corrected only a prefix. */
  readonly user?: string;
}

export function correctionOf(error: unknown, update: Update): Correction | undefined {
  const {
    field,
    value,
    generatedId: single,
    generatedIds = [single],
    user,
    key,
    prefix,
  } = extensionsOf(error);
  const isPrefix = field === 'id' && typeof prefix === 'string';
  if (!isPrefix && typeof user !== 'string') return undefined;
  const renamings = ownCreations(update, isPrefix ? key : value)
    .flatMap(([at, { model, id: from, isSettled }]) => {
      const to = isPrefix ? withPrefix(from, prefix) : membersOf(generatedIds)[at];
      return typeof to === 'string' && !isSettled ? { model, from, to } : [];
    })
    .filter(({ from, to }) => from !== to);
  return renamings.length > 0
    ? { renamings, ...(typeof user === 'string' && { user }) }
    : undefined;
}

/**
 * Returns how many of the first edits an attempt may have applied. A gateway refuses a wrong prefix every time, and
 * then runs no later field.
 */
export function reachableEdits(
  { renamings, user }: Correction,
  { edits, isTransaction }: PendingMutation,
): number {
  if (user !== undefined) return Infinity;
  return isTransaction
    ? 0
    : edits.findIndex(({ kind, id }) => kind === 'create' && id === renamings[0]?.from);
}

/** Returns whether a gateway refused an ID that the client chose, because a push has added `@generated`. */
export function refusesChosenId(error: unknown, update: Update): boolean {
  const { code, field, key } = extensionsOf(error);
  if (code !== 'FORBIDDEN' || field !== 'id') return false;
  return ownCreations(update, key).length > 0;
}

function extensionsOf(error: unknown): Values {
  return membersOf(CombinedGraphQLErrors.is(error) && error.errors[0]?.extensions);
}

/** Returns the `ownEdits` of the field that creates a record. */
function ownCreations(update: Update, id: unknown): [number, RecordEdit][] {
  return (
    editedFields(update)
      .map(ownEdits)
      .find((own) => own.some(([, edit]) => edit.id === id)) ?? []
  );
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
