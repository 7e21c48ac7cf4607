import { getArgumentValues, type FieldNode, type GraphQLResolveInfo } from 'graphql';
import { badInput, phrase, StoreError } from '../../../../base/errors.ts';
import type { TransactionWrite } from '../../../../data/service/store.ts';
import { transactionLimits } from '../../../../data/service/transactions/transaction-api.ts';
import { invalidMember } from '../../derived/invalid-member.ts';
import { withAdditions } from '../../derived/writes.ts';
import { selectedFields } from '../../documents/selected-fields.ts';
import { authorizeKeyspace } from '../../../../security/tenancy/keyspace-patterns.ts';
import type { RequestContext } from '../../request-context.ts';
import { linearizable, orUndefined } from '../../resolvers/arguments.ts';
import type { FieldRequest } from '../root-field.ts';
import { checkBatch, planBatch } from './batch-plan.ts';
import type { BatchArguments, ModelMutation, PlannedRecord } from './batch-plan.ts';
import { toPayload, type BatchPayload, type RecordResult } from './payload.ts';
import { planWrite } from './planned-write.ts';
import { newRecordId } from './record-id.ts';
import { transactionIdempotencyKey, untypedFieldError } from './transaction-directive.ts';
import { withInputNames } from './renamed-input.ts';

export interface TransactionRequest extends FieldRequest {
  /** The tenant's typed mutations, by field name. */
  readonly mutations: ReadonlyMap<string, ModelMutation>;
}

/** One record of one field. */
interface Step extends PlannedRecord {
  readonly alias: string;
  readonly mutation: ModelMutation;
  readonly write: TransactionWrite;
}

interface Committed {
  readonly steps: readonly Step[];
  readonly results: ReadonlyMap<TransactionWrite | undefined, RecordResult>;
  readonly session: string;
}

const transactions = new WeakMap<RequestContext, Promise<Committed | undefined>>();

/**
 * Returns one field's part of its operation's transaction, or undefined if that has only empty batches. Fields run one
 * after another, so the first one runs the transaction for all of them. Payloads are non-null, so its error ends the
 * operation.
 */
export async function transactionPayload(request: TransactionRequest): Promise<object | undefined> {
  const { call, context, info, mutations } = request;
  const running = transactions.get(context) ?? runTransaction(request);
  transactions.set(context, running);
  const committed = await running;
  if (!committed) return undefined;
  const { steps, results, session } = committed;
  const resultOf = (step: Step | undefined): RecordResult => {
    const result = results.get(step?.write);
    if (!result) throw new Error(`field ${info.fieldName} is missing from its transaction`);
    return result;
  };
  const own = steps.filter(({ alias }) => alias === info.path.key);
  const mutation = mutations.get(info.fieldName);
  if (mutation && !mutation.isBatch) return toPayload(mutation.model, resultOf(own[0]), call);
  const records = own.map((step) => ({ ...step, outcome: { result: resultOf(step) } }));
  return { records, call, session } satisfies BatchPayload;
}

async function runTransaction(request: TransactionRequest): Promise<Committed | undefined> {
  const { context, info, call } = request;
  const given = { idempotencyKey: transactionIdempotencyKey(info) ?? null };
  const added = context.preferences.quorate?.writes;
  const idempotencyKey = orUndefined(withAdditions(given, '@transaction', added).idempotencyKey);
  const steps = await planSteps(request, idempotencyKey);
  if (steps.length === 0) return undefined;
  const writes = [...new Set(steps.map(({ write }) => write))];
  const { entries, receipt, session, writeId } = await context.store
    .write(linearizable(call), { kind: 'transact', checks: [], writes, idempotencyKey })
    .catch((error: unknown) => {
      throw error instanceof StoreError ? withFailedStep(error, steps) : error;
    });
  const results = new Map(
    entries.map((entry, at) => [writes[at], { entry, receipt, session, writeId }]),
  );
  return { steps, results, session };
}

async function planSteps(
  request: TransactionRequest,
  idempotencyKey: string | undefined,
): Promise<Step[]> {
  const { mutations, context, info } = request;
  const steps: Step[] = [];
  for (const [alias, node] of rootFieldNodes(info)) {
    const mutation = mutations.get(node.name.value);
    if (!mutation) throw untypedFieldError(node.name.value, alias);
    let index: number | undefined;
    try {
      authorizeKeyspace(context.principal, mutation.model.name);
      const args = { ...argumentsOf(node, alias, request), idempotencyKey: idempotencyKey ?? null };
      if (mutation.isBatch) checkAtomicBatch(args, steps.length);
      for (const { write, ...record } of await planField({ alias, mutation }, args, context)) {
        ({ index } = record);
        if (write instanceof StoreError) throw write;
        checkWrittenOnce(write, steps);
        steps.push({ ...record, write, alias, mutation });
      }
    } catch (error) {
      throw error instanceof StoreError ? fieldError({ alias, mutation, index }, error) : error;
    }
  }
  return steps;
}

function planField(
  { alias, mutation }: Place,
  args: BatchArguments,
  context: RequestContext,
): Promise<readonly PlannedRecord[]> | readonly PlannedRecord[] {
  if (mutation.isBatch) return planBatch(mutation, args, context, `${alias}.`);
  const idempotencyKey = orUndefined(args.idempotencyKey);
  const write = planWrite(mutation, args, (creation) =>
    newRecordId(context, { ...creation, shape: mutation.model.shape, idempotencyKey, alias }),
  );
  return [{ index: 0, id: write.key, input: args.input, write }];
}

/** Locks cover records, not ranges. A filter would not be isolated, and a retry of it could select other records. */
function checkAtomicBatch(args: BatchArguments, earlier: number): void {
  checkBatch(args);
  if (args.only) throw invalidMember('writes.only', 'left out in a transaction');
  const listed = args.inputs ?? args.ids;
  if (!listed)
    throw badInput(
      'A transaction cannot lock the matches of "where". List the records first, and pass their "ids".',
      'where',
    );
  const [value, limit] = [earlier + listed.length, transactionLimits.keys];
  if (value <= limit) return;
  const message = `It has too many records: ${value} (limit ${limit}). Split it, or remove @transaction if the writes need not be atomic.`;
  throw badInput(message, args.inputs ? 'inputs' : 'ids', { limit, value });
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
): BatchArguments {
  const definition = info.parentType.getFields()[node.name.value];
  if (!definition) throw new Error(`the schema has no mutation ${node.name.value}`);
  const given: BatchArguments = getArgumentValues(definition, node, info.variableValues);
  const args = withAdditions(given, alias, context.preferences.quorate?.writes);
  if (orUndefined(args.idempotencyKey) === undefined) return args;
  const message = 'A transaction has one idempotency key. Move it to @transaction(idempotencyKey).';
  throw badInput(message, 'idempotencyKey');
}

function checkWrittenOnce(write: TransactionWrite, earlier: readonly Step[]): void {
  const { keyspace, key } = write;
  const other = findStep(earlier, { keyspace, key });
  if (!other || other.write === write) return;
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
  if (failed) return fieldError(failed, withInputNames(error, failed.mutation.model, failed.input));
  const isAboutKeyspace = code === 'BAD_USER_INPUT' && details['field'] === 'keyspace';
  const weak = isAboutKeyspace && steps.find(({ write }) => write.keyspace === details['value']);
  if (!weak) return error;
  const { keyspace } = weak.write;
  const message = `Model ${keyspace} allows writes that would ignore a transaction's locks. Declare it with @model(minimumWriteLevel: LINEARIZABLE), and push the schema.`;
  return fieldError({ ...weak, index: undefined }, new StoreError(code, message, details));
}

type Place = Pick<Step, 'alias' | 'mutation'> & { readonly index?: number | undefined };

function fieldError(
  { alias, mutation, index }: Place,
  { code, phrase: cause, details }: StoreError,
): StoreError {
  const hasIndex = mutation.isBatch && index !== undefined;
  const position = hasIndex ? `position ${index} of ` : '';
  const text = phrase`The transaction failed at ${position}field "${alias}", and wrote nothing. ${cause}`;
  return new StoreError(code, text, { ...details, failedField: alias, ...(hasIndex && { index }) });
}
