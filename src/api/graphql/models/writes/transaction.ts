import { getArgumentValues, type FieldNode, type GraphQLResolveInfo } from 'graphql';
import { badInput, phrase, StoreError } from '../../../../base/errors.ts';
import type { Call, TransactionWrite } from '../../../../data/service/store.ts';
import { withAdditions } from '../../derived/writes.ts';
import { selectedFields } from '../../documents/selected-fields.ts';
import { authorizeKeyspace } from '../../../../security/tenancy/keyspace-patterns.ts';
import type { RequestContext } from '../../request-context.ts';
import { linearizable, orUndefined } from '../../resolvers/arguments.ts';
import type { RecordResult } from './payload.ts';
import { planWrite, type MutationArguments, type TypedMutation } from './planned-write.ts';
import { newRecordId, type GenerateId } from './record-id.ts';
import { transactionIdempotencyKey, untypedFieldError } from './transaction-directive.ts';
import { withInputNames } from './renamed-input.ts';

export interface TransactionRequest {
  /** The tenant's typed mutations, by field name. */
  readonly mutations: ReadonlyMap<string, TypedMutation>;
  readonly call: Call;
  readonly context: RequestContext;
  readonly info: GraphQLResolveInfo;
}

interface Step {
  readonly alias: string;
  readonly write: TransactionWrite;
  readonly withNames: (error: StoreError) => StoreError;
}

/** The results of each operation's transaction, by alias. */
const transactions = new WeakMap<RequestContext, Promise<ReadonlyMap<string, RecordResult>>>();

/**
 * Returns one field's part of its operation's transaction. Fields run one after another, so the first one runs the
 * transaction for all of them. Payloads are non-null, so its error ends the operation.
 */
export async function transactionResult(request: TransactionRequest): Promise<RecordResult> {
  const { context, info } = request;
  const running = transactions.get(context) ?? runTransaction(request);
  transactions.set(context, running);
  const result = (await running).get(String(info.path.key));
  if (!result) throw new Error(`field ${info.fieldName} is missing from its transaction`);
  return result;
}

async function runTransaction(
  request: TransactionRequest,
): Promise<ReadonlyMap<string, RecordResult>> {
  const { context, info, call } = request;
  const given = { idempotencyKey: transactionIdempotencyKey(info) ?? null };
  const { writes } = context.preferences.quorate ?? {};
  const idempotencyKey = orUndefined(withAdditions(given, '@transaction', writes).idempotencyKey);
  const steps = planSteps(request, idempotencyKey);
  const args = { checks: [], writes: steps.map(({ write }) => write), idempotencyKey };
  const { entries, receipt, session, writeId } = await context.store
    .write(linearizable(call), { kind: 'transact', ...args })
    .catch((error: unknown) => {
      throw error instanceof StoreError ? withFailedStep(error, steps) : error;
    });
  return new Map(
    steps.flatMap(({ alias }, position) => {
      const entry = entries[position];
      return entry ? [[alias, { entry, receipt, session, writeId }]] : [];
    }),
  );
}

function planSteps(request: TransactionRequest, idempotencyKey: string | undefined): Step[] {
  const { mutations, context, info } = request;
  const steps: Step[] = [];
  for (const [alias, node] of rootFieldNodes(info)) {
    const mutation = mutations.get(node.name.value);
    if (!mutation) throw untypedFieldError(node.name.value, alias);
    const { name: model, shape } = mutation.model;
    try {
      authorizeKeyspace(context.principal, model);
      const generateId: GenerateId = (creation) =>
        newRecordId(context, { ...creation, shape, idempotencyKey, alias });
      const args = argumentsOf(node, alias, request);
      const write = planWrite(
        mutation,
        { ...args, idempotencyKey: idempotencyKey ?? null },
        generateId,
      );
      checkWrittenOnce(write, steps);
      const withNames = (error: StoreError) => withInputNames(error, mutation.model, args.input);
      steps.push({ alias, write, withNames });
    } catch (error) {
      throw error instanceof StoreError ? fieldError(alias, error) : error;
    }
  }
  return steps;
}

/** Returns the fields that will run, by alias. Validation ensures that fields with one alias have equal arguments. */
function rootFieldNodes(info: GraphQLResolveInfo): ReadonlyMap<string, FieldNode> {
  const scope = { fragments: info.fragments, variables: info.variableValues };
  const nodes = selectedFields(info.operation.selectionSet, scope)
    .filter(({ name }) => name.value !== '__typename')
    .map((node) => [(node.alias ?? node.name).value, node] as const);
  return new Map(nodes);
}

function argumentsOf(
  node: FieldNode,
  alias: string,
  { info, context }: TransactionRequest,
): MutationArguments {
  const definition = info.parentType.getFields()[node.name.value];
  if (!definition) throw new Error(`the schema has no mutation ${node.name.value}`);
  const given: MutationArguments = getArgumentValues(definition, node, info.variableValues);
  const args = withAdditions(given, alias, context.preferences.quorate?.writes);
  if (orUndefined(args.idempotencyKey) === undefined) return args;
  const message = 'A transaction has one idempotency key. Move it to @transaction(idempotencyKey).';
  throw badInput(message, 'idempotencyKey');
}

function checkWrittenOnce({ keyspace, key }: TransactionWrite, earlier: readonly Step[]): void {
  const other = findStep(earlier, { keyspace, key });
  if (!other) return;
  const message = `Field "${other.alias}" writes the same ${keyspace}. Combine the two fields into one.`;
  throw badInput(message, 'id', { value: key.slice(0, 64) });
}

function findStep(steps: readonly Step[], { keyspace, key }: StoreError['details']) {
  return steps.find(({ write }) => write.keyspace === keyspace && write.key === key);
}

/** Names the field that caused the error. An outage has no such field, and an unknown outcome is not a failure. */
function withFailedStep(error: StoreError, steps: readonly Step[]): StoreError {
  const { code, details, outcome } = error;
  if (outcome === 'UNKNOWN') return error;
  const failed = findStep(steps, details);
  if (failed) return fieldError(failed.alias, failed.withNames(error));
  const isAboutKeyspace = code === 'BAD_USER_INPUT' && details['field'] === 'keyspace';
  const weak = isAboutKeyspace && steps.find(({ write }) => write.keyspace === details['value']);
  if (!weak) return error;
  const { keyspace } = weak.write;
  const message = `Model ${keyspace} allows writes that would ignore a transaction's locks. Declare it with @model(minimumWriteLevel: LINEARIZABLE), and push the schema.`;
  return fieldError(weak.alias, new StoreError(code, message, details));
}

function fieldError(alias: string, { code, phrase: cause, details }: StoreError): StoreError {
  const text = phrase`The transaction failed at field "${alias}", and wrote nothing. ${cause}`;
  return new StoreError(code, text, { ...details, failedField: alias });
}
