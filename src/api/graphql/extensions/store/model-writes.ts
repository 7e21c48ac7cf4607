/** Sends an extension's typed writes through the same plans as the generated mutations. */
import { badInput } from '../../../../base/errors.ts';
import type { Model } from '../../../../data/models/model.ts';
import type { RecordWrite } from '../../../../data/service/records/record-write.ts';
import type { TransactionWrite } from '../../../../data/service/store.ts';
import { toFilter } from '../../models/queries/arguments.ts';
import { findMatches } from '../../models/writes/batch-matches.ts';
import { checkBatch, type BatchArguments } from '../../models/writes/batch-plan.ts';
import { afterMatches, writeRecords } from '../../models/writes/batch.ts';
import { planWrite, type MutationArguments } from '../../models/writes/planned-write.ts';
import { newRecordId } from '../../models/writes/record-id.ts';
import { withInputNames } from '../../models/writes/renamed-input.ts';
import { listOf } from './checks.ts';
import { inputOf } from './plain-inputs.ts';
import { createRunner, findModel } from './queries.ts';
import type { Target } from './scope.ts';

type Action = RecordWrite['action'];

/** One write, with checked options. */
export interface ModelWrite extends Omit<MutationArguments, 'input'> {
  /** The name of the model. */
  readonly name: string;
  readonly action: Action;
  readonly input?: unknown;
}

function contextOf({ services, store, call }: Target) {
  const { clock, random, admission } = services;
  return {
    store,
    clock,
    random,
    admission,
    principal: call.caller,
    responseReservation: undefined,
  };
}

async function plan(to: Target, given: ModelWrite, alias?: string) {
  const { model } = await findModel(to, given.name);
  const { action, id, idempotencyKey } = given;
  if (action === 'upsert' && (id === undefined) !== (model.shape.derivedFrom !== undefined)) {
    const form = id === undefined ? 'an ID and an input' : 'no ID, which is derived from the input';
    throw badInput(`models.${given.name}.upsert takes ${form}.`, 'id');
  }
  const input = action === 'delete' ? {} : inputOf(model, action)(given.input, 'input');
  const write: TransactionWrite = planWrite(
    { name: given.name, model, action },
    { ...given, input },
    (creation) =>
      newRecordId(contextOf(to), {
        ...{ ...creation, shape: model.shape, alias },
        idempotencyKey: idempotencyKey ?? undefined,
      }),
  );
  return { model, input, write };
}

export async function sendWrite(to: Target, given: ModelWrite) {
  const { model, input, write } = await plan(to, given);
  const { startsSession } = to;
  const idempotencyKey = given.idempotencyKey ?? undefined;
  const { entry, receipt, session } = await to.store
    .write(to.call, { ...write, idempotencyKey, startsSession })
    .catch((error: unknown) => {
      throw withInputNames(error, model, input);
    });
  return { model, entry, receipt, session };
}

export async function sendTransaction(
  to: Target,
  given: readonly ModelWrite[],
  idempotencyKey: string | undefined,
) {
  const steps = await Promise.all(
    given.map((one, at) => plan(to, { ...one, idempotencyKey: idempotencyKey ?? null }, `${at}`)),
  );
  const writes = steps.map(({ write }) => write);
  const request = { kind: 'transact', checks: [], writes, idempotencyKey } as const;
  const { entries, receipt, session } = await to.store.write(to.call, request);
  return { models: steps.map(({ model }) => model), entries, receipt, session };
}

export interface ModelBatch extends Omit<BatchArguments, 'input' | 'inputs'> {
  readonly name: string;
  readonly action: Action;
  readonly input?: unknown;
  readonly inputs?: unknown;
}

export async function sendBatch(to: Target, { name, action, input, inputs, ...rest }: ModelBatch) {
  const { model, models } = await findModel(to, name);
  const args: BatchArguments = {
    ...rest,
    ...(action === 'create' && { inputs: listOf(inputOf(model, action))(inputs, 'inputs') }),
    ...(action === 'update' && { input: inputOf(model, action)(input, 'input') }),
  };
  const limit = checkBatch(args);
  const mutation = { name, model, action };
  const request = { call: to.call, context: contextOf(to), startsSession: !!to.startsSession };
  if (!args.where) return withModel(model, await writeRecords(mutation, args, request));
  const filter = toFilter(model, args.where, { models, principal: to.call.caller });
  const runner = createRunner(to, models);
  const matches = await findMatches({ model, filter, limit }, { ...request, runner });
  to.services.admission.chargeScan(to.payer, matches.ids.length);
  return withModel(model, await afterMatches(mutation, args, request, matches));
}

function withModel<Result>(model: Model, result: Result) {
  return { ...result, model };
}
