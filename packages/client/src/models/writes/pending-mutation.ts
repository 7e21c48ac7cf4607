import {
  Kind,
  parse,
  print,
  visit,
  type ASTNode,
  type DirectiveNode,
  type DocumentNode,
  type FieldNode,
  type OperationDefinitionNode,
  type VariableDefinitionNode,
} from 'graphql';
import { getMainDefinition } from '@apollo/client/utilities';
import { builtInMutations } from '../../links/built-in-fields.ts';
import { randomId } from '../../random-id.ts';
import { nextCreatedAt, type Queued } from '../../sync/queue.ts';
import type { RecordEdit } from '../data/edits.ts';
import {
  argumentsOf,
  selectedFields,
  type Request,
  type Selected,
} from '../documents/selections.ts';
import { membersOf, type Catalog, type Values, type WriteKind } from '../schema/catalog.ts';

/**
 * A typed mutation that no gateway has confirmed yet. It is stored as JSON, so its property names are part of the
 * outbox format.
 */
export interface PendingMutation extends Queued, Update {
  /** The application's `context.headers` that choose a consistency level. Others may hold credentials. */
  readonly headers: Values;
  readonly isTransaction: boolean;
  /** The updates that this request combines. They are sent one by one if a gateway rejects the combination. */
  parts?: readonly Update[] | undefined;
  /** The parts that follow this request, once they are sent one by one. */
  rest?: readonly Update[] | undefined;
  /** The application's own request, if the models were unknown. It is sent instead if its fields are custom ones. */
  readonly original?: { readonly text: string; readonly variables: Values };
}

/** A request, and the edits that predict its effect. */
export interface Update {
  /** The document and variables, with the generated IDs and idempotency keys. */
  text: string;
  variables: Values;
  edits: readonly RecordEdit[];
}

export const mutationIdPrefix = 'mutation/';

export function writtenFields(request: Request): Selected[] {
  return selectedFields(request).filter(({ name }) => name !== '__typename');
}

/** Returns whether a mutation has only generated fields. No other field is safe to repeat. */
export function isQueueable(catalog: Catalog, request: Request): boolean {
  const fields = writtenFields(request);
  return fields.length > 0 && fields.every(({ name }) => catalog.root('mutation', name));
}

const generatedName = /^(create|update|delete)([A-Z].*)$/;
const payloadFields = ['__typename', 'id', 'revision', 'writeId', 'receipt', 'session'];
const writeArguments = ['id', 'input', 'context', 'ttlSeconds'];
const requestArguments = ['consistency', 'idempotencyKey', 'session', 'timeoutMs'];

/** Returns whether a mutation has the shape of generated fields, which makes it worth asking for the models. */
export function looksGenerated(request: Request): boolean {
  const fields = writtenFields(request);
  const isGenerated = ({ name, args, fields: selected }: Selected): boolean => {
    const [, kind, model] = generatedName.exec(name) ?? [];
    if (model === undefined || builtInMutations.includes(name)) return false;
    const isPayload = (field: Selected) =>
      payloadFields.includes(field.name) || field.name.toLowerCase() === model.toLowerCase();
    return (
      'id' in args === (kind !== 'create') &&
      'input' in args === (kind !== 'delete') &&
      Object.keys(args).every((arg) => [...writeArguments, ...requestArguments].includes(arg)) &&
      selected.length > 0 &&
      selected.every(isPayload)
    );
  };
  return fields.length > 0 && fields.every(isGenerated);
}

/** Gives a mutation its record IDs and idempotency keys, so that every attempt is the same request. */
export function planMutation(request: Request, headers: unknown): PendingMutation {
  const operation = getMainDefinition(request.query) as OperationDefinitionNode;
  const bindings = new Bindings(JSON.parse(JSON.stringify(request.variables)) as Values);
  const transaction = operation.directives?.find(({ name }) => name.value === 'transaction');
  if (transaction) bindings.addKey(transaction);
  const fields = writtenFields({ query: request.query, variables: bindings.variables });
  const edits = fields.map(({ name, key, args, node }): RecordEdit => {
    const [, prefix, model = ''] = generatedName.exec(name) ?? [];
    const kind = prefix as WriteKind;
    const input = membersOf(args['input']);
    const given = (kind === 'create' ? input['id'] : args['id']) as
      string | number | null | undefined;
    const id = String(given ?? timeOrderedId());
    if (!transaction) bindings.addKey(node, key);
    if (kind === 'create' && (given ?? undefined) === undefined && args['input'])
      bindings.set(key, 'input', `Create${model}Input!`, { ...input, id });
    return { kind, model, id, input: JSON.parse(JSON.stringify(input)) as Values };
  });
  const levels = Object.entries(membersOf(headers)).filter(
    ([name]) => name.toLowerCase() === 'quorate-consistency',
  );
  return {
    id: mutationIdPrefix + randomId(),
    createdAt: nextCreatedAt(),
    text: print(bindings.applyTo(request.query)),
    variables: bindings.variables,
    headers: Object.fromEntries(levels),
    isTransaction: transaction !== undefined,
    edits,
  };
}

let lastIdTime = 0;

/** Returns a UUIDv7, as a gateway would. The 8 bits after its time count up, so one tab's IDs sort by creation. */
function timeOrderedId(): string {
  lastIdTime = Math.max(Date.now() * 256, lastIdTime + 1);
  const time = lastIdTime.toString(16).padStart(14, '0');
  const random = randomId();
  const variant = (8 + (parseInt(random.charAt(0), 16) % 4)).toString(16);
  const groups = [time.slice(0, 8), time.slice(8, 12), `7${time.slice(12)}${random.charAt(1)}`];
  return [...groups, variant + random.slice(2, 5), random.slice(5, 17)].join('-');
}

const transactionKey = '@transaction';

/** Binds arguments of root fields and of `@transaction` to new variables. */
export class Bindings {
  readonly variables: Record<string, unknown>;
  /** The new variable of each argument, by the field's response key. */
  readonly #arguments = new Map<string, Map<string, string>>();
  readonly #definitions: string[] = [];

  constructor(variables: Values) {
    this.variables = { ...variables };
  }

  addKey(node: FieldNode | DirectiveNode, owner = transactionKey): void {
    if (!argumentsOf(node, this.variables)['idempotencyKey'])
      this.set(owner, 'idempotencyKey', 'String', randomId());
  }

  set(owner: string, argument: string, type: string, value: unknown): void {
    let count = this.#definitions.length;
    while (`quorate${count}` in this.variables) count++;
    const name = `quorate${count}`;
    this.#definitions.push(`$${name}: ${type}`);
    this.variables[name] = value;
    const bound = this.#arguments.get(owner) ?? new Map<string, string>();
    this.#arguments.set(owner, bound.set(argument, name));
  }

  applyTo(document: DocumentNode): DocumentNode {
    const bound = visit(document, {
      Directive: (node) =>
        node.name.value === 'transaction' ? this.#bind(node, transactionKey) : undefined,
      Field: (node) =>
        /^(create|update|delete)/.test(node.name.value) && isWrite(node)
          ? this.#bind(node, (node.alias ?? node.name).value)
          : undefined,
    });
    const used = new Set<string>();
    visit(bound, {
      VariableDefinition: () => false,
      Variable: ({ name }) => void used.add(name.value),
    });
    return visit(bound, {
      OperationDefinition: (node) => ({
        ...node,
        variableDefinitions: [...(node.variableDefinitions ?? []), ...this.#parsed()].filter(
          ({ variable }) => used.has(variable.name.value),
        ),
      }),
    });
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
    const added = [...bound].map(([argument, variable]) => ({
      kind: Kind.ARGUMENT as const,
      name: { kind: Kind.NAME as const, value: argument },
      value: { kind: Kind.VARIABLE as const, name: { kind: Kind.NAME as const, value: variable } },
    }));
    return { ...node, arguments: [...kept, ...added] };
  }
}

/** Distinguishes a root field from a record's field with the same response key, such as `created`. */
function isWrite({ arguments: args = [] }: FieldNode): boolean {
  return args.some(({ name }) => name.value === 'id' || name.value === 'input');
}
