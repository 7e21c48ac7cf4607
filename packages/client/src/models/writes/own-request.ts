/**
 * Sends a queued mutation as the application's own document, which can be a trusted one. The outbox stores a document
 * with the IDs and keys as arguments, because tabs and gateways of earlier releases understand only that.
 */
import { Kind, parse, print, type DirectiveNode, type FieldNode, type ValueNode } from 'graphql';
import { spelledNumber } from '../../exact-json.ts';
import { isUntrusted, refusesExtension } from '../../links/extension.ts';
import { sameJson } from '../../sync/json.ts';
import type { Response } from '../data/response-reader.ts';
import type { Request } from '../documents/selections.ts';
import { membersOf, type Values } from '../schema/catalog.ts';
import {
  Bindings,
  exactArguments,
  idSeedOf,
  isBound,
  transactionKey,
  transactionOf,
  writtenFields,
  type PendingMutation,
} from './pending-mutation.ts';

type Owner = FieldNode | DirectiveNode;
type Members = Record<string, unknown>;

/** The arguments that the extension can supply. */
const addable = ['idempotencyKey', 'expectedId', 'expectedIds'];

/**
 * Returns the request that has the effect of `stored`. Returns undefined if the document has no variable for a value that
 * the client has changed.
 */
export function ownRequest(
  stored: Request,
  { id = '', source, original }: Partial<PendingMutation>,
): Request | undefined {
  const query = parse(source ?? original?.text ?? guessSource(stored), { noLocation: true });
  const variables: Members = { ...stored.variables };
  const owners = ownersOf({ query, variables });
  const inputs = [...owners.values()].map(inputVariableOf);
  const writes: Members = {};
  for (const [key, node] of ownersOf(stored)) {
    const own = owners.get(key);
    if (!own) return undefined;
    const sharesInput = inputs.filter((name) => name && name === inputVariableOf(own)).length > 1;
    const added = express(wantedArguments(node, stored.variables), own, { variables, sharesInput });
    if (!added) return undefined;
    writes[key] = { ...added, ...('id' in added && { idSeed: idSeedOf(id, key) }) };
  }
  // Applying no bindings drops the variables that only the stored document has.
  const used = new Bindings(variables);
  used.applyTo(query);
  return { query, variables: used.variables, extension: { writes } };
}

/** After a push has removed `@generated`, the extension still takes such an ID as `expectedId`, so a retry is unchanged. */
function wantedArguments(node: Owner, variables: Values): Values {
  const args = exactArguments(node, variables);
  const { id, ...input } = membersOf(args['input']);
  const wasGenerated =
    isBound(node, 'input') && !('id' in args) && /-[\da-f]{32}$/.test(String(id));
  return wasGenerated ? { ...args, input, expectedId: id } : args;
}

/** Sets the variables that give `node` the wanted arguments, and returns what is left for the extension. */
function express(
  wanted: Values,
  node: Owner,
  { variables, sharesInput }: { variables: Members; sharesInput: boolean },
): Values | undefined {
  const { id, ...input } = membersOf(wanted['input']);
  const inputNode = inputNodeOf(node, 'input');
  // `input: { id: $id }` may require its variable, even if the ID is `@generated`.
  const shownId = inputNode?.kind === Kind.OBJECT ? (id ?? wanted['expectedId']) : id;
  if (inputNode) assign(inputNode, { ...input, ...(!sharesInput && { id: shownId }) }, variables);
  for (const { name, value } of node.arguments ?? [])
    if (name.value === 'expectedId') assign(value, wanted['expectedId'], variables);
  const given = exactArguments(node, variables);
  const { id: givenId, ...givenInput } = membersOf(given['input']);
  const missing = addable.filter((name) => wanted[name] && !given[name]);
  const added = Object.fromEntries(missing.map((name) => [name, wanted[name]]));
  const sent = { ...given, ...added, input: givenInput };
  if (!sameJson(sent, { ...wanted, input })) return undefined;
  if (givenId === undefined || givenId === null) return id ? { ...added, id } : added;
  return givenId === (id ?? added['expectedId']) ? added : undefined;
}

/** Gives the variables in `node` their parts of `value`. One that has a value keeps it, since another place needs that. */
function assign(node: ValueNode, value: unknown, variables: Members): void {
  if (node.kind === Kind.VARIABLE && !Object.hasOwn(variables, node.name.value))
    variables[node.name.value] = value;
  if (node.kind === Kind.LIST)
    node.values.forEach((item, at) => assign(item, membersOf(value)[at], variables));
  if (node.kind === Kind.OBJECT)
    for (const field of node.fields)
      assign(field.value, membersOf(value)[field.name.value], variables);
}

/** Gives an input's numbers the spelling of the document's literals, such as 1.50, which a gateway hashes. */
export function asWritten(value: unknown, node: ValueNode | undefined): unknown {
  if (node?.kind === Kind.INT || node?.kind === Kind.FLOAT)
    return value === Number(node.value) ? spelledNumber(node.value) : value;
  if (node?.kind === Kind.LIST && Array.isArray(value))
    return value.map((item, at) => asWritten(item, node.values[at]));
  if (node?.kind !== Kind.OBJECT || !value) return value;
  const nodeOf = (name: string) => node.fields.find((field) => field.name.value === name)?.value;
  return Object.fromEntries(
    Object.entries(value).map(([name, one]) => [name, asWritten(one, nodeOf(name))]),
  );
}

export function inputNodeOf(owner: Owner | undefined, argument?: 'input'): ValueNode | undefined {
  const names = argument ? [argument] : ['input', 'inputs'];
  return owner?.arguments?.find(({ name }) => names.includes(name.value))?.value;
}

function ownersOf(request: Request): Map<string, Owner> {
  const owners = new Map<string, Owner>(writtenFields(request).map(({ key, node }) => [key, node]));
  const transaction = transactionOf(request.query);
  return transaction ? owners.set(transactionKey, transaction) : owners;
}

function inputVariableOf(owner: Owner): string | undefined {
  const input = inputNodeOf(owner);
  return input?.kind === Kind.VARIABLE ? input.name.value : undefined;
}

/** Earlier releases did not store the application's document. This restores it if it had at most a last `$input` replaced. */
function guessSource(stored: Request): string {
  const bindings = new Bindings(stored.variables);
  for (const [key, node] of ownersOf(stored))
    for (const name of addable) if (isBound(node, name)) bindings.remove(key, name);
  const text = print(bindings.applyTo(stored.query));
  const bound = /\$quorate\d+/g;
  return text.match(bound)?.length === 2 && !/\$input\b/.test(text)
    ? text.replace(bound, '$input')
    : text;
}

/**
 * Sends the form that the gateways are thought to take, and the other if that is refused. Both have the same idempotency
 * keys. Until a gateway has replied to the extension, a proxy may be dropping it, and with it those keys.
 */
export async function sendEither(
  {
    own,
    stored,
    hasExtension,
  }: { own: Request | undefined; stored: Request; hasExtension: boolean },
  send: (request: Request) => Promise<Response>,
): Promise<Response> {
  if (!own) return send(stored);
  if (!hasExtension) {
    const response = await send(stored);
    return isUntrusted(response) ? send(own) : response;
  }
  const response = await send(own);
  if (!refusesExtension(response)) return response;
  const second = await send(stored);
  return isUntrusted(second) ? response : second;
}
