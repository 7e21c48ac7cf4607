import {
  Kind,
  parse,
  print,
  valueFromASTUntyped,
  visit,
  type ASTNode,
  type DirectiveNode,
  type DocumentNode,
  type FieldNode,
  type OperationDefinitionNode,
  type ValueNode,
  type VariableDefinitionNode,
} from 'graphql';
import { getMainDefinition } from '@apollo/client/utilities';
import type { Api } from '../../endpoints.ts';
import { parseExact } from '../../exact-json.ts';
import { builtInMutations } from '../../links/built-in-fields.ts';
import type { JournalFormat } from '../../outbox/journal.ts';
import { randomId } from '../../random-id.ts';
import { nextCreatedAt, type Queued } from '../../sync/queue.ts';
import type { RecordEdit } from '../data/edits.ts';
import {
  argumentsOf,
  selectedFields,
  type Request,
  type Selected,
} from '../documents/selections.ts';
import { membersOf, type ModelCatalog, type Values, type WriteKind } from '../schema/catalog.ts';
import type { UserModels } from '../user-models.ts';
import { digestOf } from './generated-id.ts';

/**
 * A typed mutation that no gateway has confirmed yet. It is stored as JSON, so its property names are part of the
 * outbox format.
 */
export interface PendingMutation extends Queued, Update {
  /** The application's `context.headers` that choose a consistency level. Others may hold credentials. */
  readonly headers: Values;
  readonly isTransaction: boolean;
  readonly hasBatch?: true;
  /** Set if it was queued behind a mutation that earlier releases leave stored. They must not send this one first. */
  followsNewer?: true;
  /** Set if a batch has `where`. Such a mutation is neither stored nor retried later, when other records would match. */
  hasFilter?: true;
  /** The endpoint whose names the document uses. Default: `main`. */
  readonly api?: Api;
  /** The updates that this request combines. They are sent one by one if a gateway rejects the combination. */
  parts?: readonly Update[] | undefined;
  /** The parts that follow this request, once they are sent one by one. */
  rest?: readonly Update[] | undefined;
  /** The application's own request, if the known models lacked its fields. It is sent instead if they are custom ones. */
  readonly original?: { readonly text: string; readonly variables: Values };
}

/** A request, and the edits that predict its effect. */
export interface Update {
  /** The document and variables, with the generated IDs and idempotency keys. */
  text: string;
  variables: Values;
  /** The application's document. Earlier releases did not store it. */
  source?: string | undefined;
  edits: readonly RecordEdit[];
}

export const mutationIdPrefix = 'mutation/';

/** Versions 1 and 4 belong to the hooks. Earlier releases would drop `rest` (3), ignore `api` (5) or misread the edits (6). */
export const mutationFormat: JournalFormat<PendingMutation> = {
  versions: [2, 3, 5, 6],
  versionOf(mutation) {
    if (isNewer(mutation)) return 6;
    return mutation.api ? 5 : mutation.rest?.length ? 3 : 2;
  },
  storedForm: (mutation) => (mutation.hasFilter ? undefined : mutation),
};

export function isNewer({ hasBatch, followsNewer, edits }: PendingMutation): boolean {
  return hasBatch ?? followsNewer ?? edits.some(({ kind }) => kind === 'upsert');
}

/** Returns the edits that are still pending. */
export function editsOf({ edits, rest = [] }: PendingMutation): RecordEdit[] {
  return [...edits.filter(({ isSettled }) => !isSettled), ...rest.flatMap((part) => part.edits)];
}

/** Returns the root fields of a stored request, each with its edits. */
export function editedFields({ text, variables, edits }: Update, query = parse(text)) {
  return writtenFields({ query, variables }).map((field, index) => ({
    ...field,
    edits: edits.filter(({ key }, at) => (key === undefined ? at === index : key === field.key)),
  }));
}

/** Tests the arguments, because `createTasks` may also be the single creation of a model `Tasks`. */
export function isBatch({ arguments: args = [] }: FieldNode): boolean {
  return args.some(({ name }) => ['inputs', 'ids', 'where'].includes(name.value));
}

export function transactionOf(query: DocumentNode): DirectiveNode | undefined {
  const { directives } = getMainDefinition(query) as OperationDefinitionNode;
  return directives?.find(({ name }) => name.value === 'transaction');
}

export function writtenFields(request: Request): Selected[] {
  return selectedFields(request).filter(({ name }) => name !== '__typename');
}

/** Returns whether a mutation has only generated fields. No other field is safe to repeat. */
export function isQueueable(catalog: ModelCatalog, request: Request): boolean {
  const fields = writtenFields(request);
  return fields.length > 0 && fields.every(({ name }) => catalog.root('mutation', name));
}

const generatedName = /^(create|update|delete|upsert)([A-Z].*)$/;
const payloadFields = ['__typename', 'id', 'revision', 'writeId', 'receipt', 'session'];
const writeArguments = ['id', 'input', 'expectedId', 'context', 'ttlSeconds'];
const batchFields = ['__typename', 'count', 'errorCount', 'results', 'receipt', 'session'];
const batchArguments = ['inputs', 'ids', 'where', 'input', 'expectedIds', 'atMost', 'ttlSeconds'];
const requestArguments = ['consistency', 'idempotencyKey', 'session', 'timeoutMs'];

/**
 * Returns for each field of a mutation whether it writes a record. One that the catalog lacks may come from a later
 * push, so its shape decides until the queue has asked a gateway.
 */
export function typedFieldsOf(
  { catalog, source, api }: Pick<UserModels, 'catalog' | 'source' | 'api'>,
  request: Request,
): boolean[] {
  const isGenerated = ({ name, node, args, fields: selected }: Selected): boolean => {
    if (catalog.root('mutation', name)) return true;
    if (source.isCustom(name)) return false;
    const [, kind, model] = generatedName.exec(name) ?? [];
    if (model === undefined || (api === 'main' && builtInMutations.includes(name))) return false;
    const hasOnly = (own: string[], isPayload: (field: string) => boolean) =>
      Object.keys(args).every((arg) => [...own, ...requestArguments].includes(arg)) &&
      selected.length > 0 &&
      selected.every((field) => isPayload(field.name));
    if (isBatch(node)) return hasOnly(batchArguments, (field) => batchFields.includes(field));
    return (
      (kind === 'upsert' || 'id' in args === (kind !== 'create')) &&
      'input' in args === (kind !== 'delete') &&
      hasOnly(
        writeArguments,
        (field) =>
          payloadFields.includes(field.replace(/_$/, '')) ||
          field.toLowerCase() === model.toLowerCase(),
      )
    );
  };
  return writtenFields(request).map(isGenerated);
}

/**
 * Gives a mutation its record IDs and idempotency keys, so that every attempt is the same request. It needs no models,
 * and so treats none as `@generated`; see `fitIds`. An ID in `draftIds` counts as one that the client chose.
 */
export function planMutation(
  request: Request,
  headers: unknown,
  draftIds: readonly string[] = [],
): PendingMutation {
  const variables = parseExact(JSON.stringify(request.variables)) as Values;
  const bindings = new Bindings(variables);
  const transaction = transactionOf(request.query);
  if (transaction) bindings.addKey(transaction, transactionKey, timeOrderedKey);
  const fields = writtenFields({ query: request.query, variables });
  const mutationId = mutationIdPrefix + randomId();
  const madeAt = new Date().toISOString();
  const edits = fields.flatMap((field): RecordEdit[] => {
    const { name, key, node } = field;
    const [, prefix, suffix = ''] = generatedName.exec(name) ?? [];
    const kind = prefix as WriteKind;
    // `fitIds` finds the model of an upsert or a batch, whose name may have given way.
    const model = kind === 'upsert' || isBatch(node) ? '' : suffix;
    if (!transaction) bindings.addKey(node, key, kind === 'create' ? timeOrderedKey : randomId);
    const plan = { kind, model, key, bindings, draftIds, seed: idSeedOf(mutationId, key) };
    const args = exactArguments(node, variables);
    const targets = isBatch(node) ? planBatch(args, plan) : [planRecord(args, plan)];
    return targets.map((target) => ({ ...target, kind, model, key, madeAt }));
  });
  const levels = Object.entries(membersOf(headers)).filter(
    ([name]) => name.toLowerCase() === 'quorate-consistency',
  );
  return {
    id: mutationId,
    source: print(request.query),
    createdAt: nextCreatedAt(),
    text: print(bindings.applyTo(request.query)),
    variables: bindings.variables,
    headers: Object.fromEntries(levels),
    isTransaction: transaction !== undefined,
    ...(fields.some(({ node }) => isBatch(node)) && { hasBatch: true }),
    edits,
  };
}

interface FieldPlan {
  readonly kind: WriteKind;
  readonly model: string;
  readonly key: string;
  readonly bindings: Bindings;
  readonly draftIds: readonly string[];
  readonly seed: string;
}

type Target = Pick<RecordEdit, 'id' | 'seed' | 'input'>;

const rounded = (input: unknown) => JSON.parse(JSON.stringify(membersOf(input))) as Values;
export const itemsOf = (list: unknown): unknown[] => [list ?? []].flat();

/** Returns a record's ID, and whether the client may replace it. */
function idOf(given: unknown, { draftIds, seed }: FieldPlan) {
  if (given === undefined || given === null)
    return { id: timeOrderedId(seed), seed, isDraft: true };
  const id = typeof given === 'string' ? given : JSON.stringify(given);
  return { id, isDraft: draftIds.includes(id) };
}

function planRecord(args: Values, plan: FieldPlan): Target {
  const { kind, model, key, bindings } = plan;
  const input = membersOf(args['input']);
  const { id, seed, isDraft } = idOf(
    (kind === 'create' ? input : args)['id'] ?? args['expectedId'],
    plan,
  );
  if (kind === 'create' && isDraft && args['input'])
    bindings.set(key, 'input', `Create${model}Input!`, { ...input, id });
  if (kind === 'upsert' && isDraft && !('id' in args)) bindings.set(key, 'expectedId', 'ID', id);
  return { id, seed, input: rounded(input) };
}

function planBatch(args: Values, plan: FieldPlan): Target[] {
  if (args['where']) return [];
  const input = rounded(args['input']);
  const ids = itemsOf(args['ids']).map((id) => idOf(id, plan).id);
  // A gateway writes a repeated ID once.
  if (plan.kind !== 'create')
    return ids.map((id, at) => ({ id, input: ids.indexOf(id) < at ? {} : input }));
  const given = itemsOf(args['expectedIds']);
  const records = itemsOf(args['inputs']).map((one, at) => ({
    ...idOf(membersOf(one)['id'] ?? given[at], { ...plan, seed: `${plan.seed}.${at}` }),
    input: rounded(one),
  }));
  const expected = records.map(({ id, isDraft }, at) => (isDraft ? id : (given[at] ?? null)));
  if (records.some(({ isDraft }) => isDraft))
    plan.bindings.set(plan.key, 'expectedIds', '[ID]', expected);
  return records.map(({ isDraft: _isDraft, ...target }) => target);
}

/** Returns a field's input as plain JSON, with every digit of its numbers. */
export function inputOf(node: FieldNode, variables: Values): Values {
  return membersOf(exactArguments(node, variables)['input']);
}

export function exactArguments(
  { arguments: args = [] }: FieldNode | DirectiveNode,
  variables: Values,
): Values {
  const valueOf = (node: ValueNode): unknown => {
    if (node.kind === Kind.INT || node.kind === Kind.FLOAT) return parseExact(node.value);
    if (node.kind === Kind.LIST) return node.values.map(valueOf);
    if (node.kind !== Kind.OBJECT) return valueFromASTUntyped(node, variables);
    return Object.fromEntries(node.fields.map(({ name, value }) => [name.value, valueOf(value)]));
  };
  const values = args.map(({ name, value }) => [name.value, valueOf(value)]);
  return parseExact(JSON.stringify(Object.fromEntries(values))) as Values;
}

let lastIdTime = 0;
let lastKeyTime = 0;

/** A gateway takes an ID that the document has no place for only if it ends with the hash of a seed. */
export const idSeedOf = (mutationId: string, key: string): string => `${mutationId}/${key}`;

/** Returns a UUIDv7, as a gateway would. The 8 bits after its time count up, so one tab's IDs sort by creation. */
function timeOrderedId(seed: string): string {
  lastIdTime = Math.max(Date.now() * 256, lastIdTime + 1);
  return uuidV7(lastIdTime, randomId().slice(0, 2) + digestOf(seed));
}

/** A `@generated` ID takes only the milliseconds of its key, so each key gets a later one. */
function timeOrderedKey(): string {
  lastKeyTime = Math.max(Date.now(), lastKeyTime + 1);
  return uuidV7(lastKeyTime * 256);
}

/** `ticks` counts 256ths of a millisecond. */
function uuidV7(ticks: number, random = randomId()): string {
  const time = ticks.toString(16).padStart(14, '0');
  const variant = (8 + (parseInt(random.charAt(0), 16) % 4)).toString(16);
  const groups = [time.slice(0, 8), time.slice(8, 12), `7${time.slice(12)}${random.charAt(1)}`];
  return [...groups, variant + random.slice(2, 5), random.slice(5, 17)].join('-');
}

export const transactionKey = '@transaction';

/** Returns whether the client, and not the application, gave an argument its value. */
export function isBound(
  { arguments: args = [] }: FieldNode | DirectiveNode,
  argument: string,
): boolean {
  const value = args.find(({ name }) => name.value === argument)?.value;
  return value?.kind === Kind.VARIABLE && /^quorate\d/.test(value.name.value);
}

/** Binds arguments of root fields and of `@transaction` to new variables. */
export class Bindings {
  readonly variables: Record<string, unknown>;
  /** The new variable of each argument, by the field's response key. Undefined removes the argument. */
  readonly #arguments = new Map<string, Map<string, string | undefined>>();
  readonly #definitions: string[] = [];
  readonly #prefix: string;

  /** `isBound` does not count the variables of another prefix as the client's. */
  constructor(variables: Values, prefix = 'quorate') {
    this.#prefix = prefix;
    this.variables = { ...variables };
  }

  get isEmpty(): boolean {
    return this.#arguments.size === 0;
  }

  addKey(node: FieldNode | DirectiveNode, owner: string, newKey: () => string): void {
    if (!argumentsOf(node, this.variables)['idempotencyKey'])
      this.set(owner, 'idempotencyKey', 'String', newKey());
  }

  set(owner: string, argument: string, type: string, value: unknown): void {
    let count = this.#definitions.length;
    while (`${this.#prefix}${count}` in this.variables) count++;
    const name = `${this.#prefix}${count}`;
    this.#definitions.push(`$${name}: ${type}`);
    this.variables[name] = value;
    this.#argumentsOf(owner).set(argument, name);
  }

  remove(owner: string, argument: string): void {
    this.#argumentsOf(owner).set(argument, undefined);
  }

  /** Returns the document with the new arguments, and drops the variables that it no longer uses. */
  applyTo(document: DocumentNode): DocumentNode {
    const bound = visit(document, {
      Directive: (node) =>
        node.name.value === 'transaction' ? this.#bind(node, transactionKey) : undefined,
      Field: (node) =>
        generatedName.test(node.name.value) && isWrite(node)
          ? this.#bind(node, (node.alias ?? node.name).value)
          : undefined,
    });
    const used = new Set<string>();
    visit(bound, {
      VariableDefinition: () => false,
      Variable: ({ name }) => void used.add(name.value),
    });
    for (const name of Object.keys(this.variables))
      if (!used.has(name)) Reflect.deleteProperty(this.variables, name);
    return visit(bound, {
      OperationDefinition: (node) => ({
        ...node,
        variableDefinitions: [...(node.variableDefinitions ?? []), ...this.#parsed()].filter(
          ({ variable }) => used.has(variable.name.value),
        ),
      }),
    });
  }

  #argumentsOf(owner: string): Map<string, string | undefined> {
    const bound = this.#arguments.get(owner) ?? new Map<string, string | undefined>();
    this.#arguments.set(owner, bound);
    return bound;
  }

  #parsed(): readonly VariableDefinitionNode[] {
    if (this.#definitions.length === 0) return [];
    const [operation] = parse(`mutation (${this.#definitions.join(' ')}) { a }`).definitions;
    return (operation as OperationDefinitionNode).variableDefinitions ?? [];
  }

  #bind(node: FieldNode | DirectiveNode, owner: string): ASTNode | undefined {
    const bound = this.#arguments.get(owner);
    if (!bound) return undefined;
    const kept = (node.arguments ?? []).filter(({ name }) => !bound.has(name.value));
    const nameOf = (value: string) => ({ kind: Kind.NAME as const, value });
    const added = [...bound].flatMap(([argument, variable]) => {
      if (variable === undefined) return [];
      const value = { kind: Kind.VARIABLE as const, name: nameOf(variable) };
      return { kind: Kind.ARGUMENT as const, name: nameOf(argument), value };
    });
    return { ...node, arguments: [...kept, ...added] };
  }
}

/** Distinguishes a root field from a record's field with the same response key, such as `created`. */
function isWrite(node: FieldNode): boolean {
  const names = (node.arguments ?? []).map(({ name }) => name.value);
  return isBatch(node) || names.includes('id') || names.includes('input');
}
