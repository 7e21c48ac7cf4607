import { StoreError } from '../../../../base/errors.ts';
import type { Model } from '../../../../data/models/model.ts';
import { rootFields } from '../../../../data/models/names.ts';
import { startsSession } from '../../consistency-options.ts';
import { withAdditions } from '../../derived/writes.ts';
import { orUndefined } from '../../resolvers/arguments.ts';
import type { Models } from '../reads/connection.ts';
import type { FieldRequest, RootField } from '../root-field.ts';
import type { BatchArguments } from './batch-plan.ts';
import { writeBatch } from './batch.ts';
import { toPayload, type RecordResult } from './payload.ts';
import { planWrite, type MutationArguments, type TypedMutation } from './planned-write.ts';
import { newRecordId, type GenerateId } from './record-id.ts';
import { isTransaction } from './transaction-directive.ts';
import { transactionPayload } from './transaction.ts';
import { withInputNames } from './renamed-input.ts';
import type { WriteNames } from './write-names.ts';

const actions = {
  create: 'create',
  update: 'update',
  delete: 'delete',
  upsert: 'upsert',
  createMany: 'create',
  updateMany: 'update',
  deleteMany: 'delete',
} as const;

/** The queued operations with a batch that their client will repeat. Later fields must not overtake its records. */
const unfinished = new WeakSet<object>();

/** Returns the mutations of every model. */
export function mutationResolvers(
  writes: ReadonlyMap<Model, WriteNames>,
  models: Models,
): readonly RootField[] {
  const all = [...writes].flatMap(([model, names]) =>
    (Object.keys(actions) as (keyof typeof actions)[]).map((kind) => {
      const name = { ...rootFields(model), ...names }[kind];
      return { name, model, kind, action: actions[kind], isBatch: kind !== actions[kind] };
    }),
  );
  const mutations = new Map(all.map((mutation) => [mutation.name, mutation]));
  return all.map((mutation) => ({
    name: mutation.name,
    kind: mutation.kind,
    model: mutation.model.name,
    async run(call, given: BatchArguments, context, info) {
      const request = { call, context, info };
      const payload = isTransaction(info) && (await transactionPayload({ ...request, mutations }));
      if (payload) return payload;
      if (unfinished.has(context))
        throw new StoreError(
          'WRITE_UNCERTAIN',
          'An earlier batch of this mutation is incomplete. Send the same request again.',
        );
      const additions = context.preferences.quorate?.writes;
      const args = withAdditions(given, String(info.path.key), additions);
      if (!mutation.isBatch)
        return toPayload(mutation.model, await writeRecord(mutation, args, request), call);
      const batch = await writeBatch(mutation, args, request, models);
      if (
        additions &&
        batch.records.some(({ outcome }) => 'cause' in outcome && isTemporary(outcome.cause))
      )
        unfinished.add(context);
      return batch;
    },
  }));
}

const isTemporary = ({ retryable, code }: StoreError) => retryable || code === 'WRITE_UNCERTAIN';

function writeRecord(
  mutation: TypedMutation,
  args: MutationArguments,
  { call, context, info }: FieldRequest,
): Promise<RecordResult> {
  const idempotencyKey = orUndefined(args.idempotencyKey);
  const generateId: GenerateId = (creation) =>
    newRecordId(context, { ...creation, shape: mutation.model.shape, idempotencyKey });
  const write = {
    ...planWrite(mutation, args, generateId),
    idempotencyKey,
    startsSession: startsSession(call, context, info),
  };
  const writing = context.store.write(call, write);
  if (!mutation.model.apiShape) return writing;
  return writing.catch((error: unknown) => {
    throw withInputNames(error, mutation.model, args.input);
  });
}
