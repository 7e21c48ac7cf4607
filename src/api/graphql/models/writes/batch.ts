import { StoreError } from '../../../../base/errors.ts';
import { withOptions } from '../../../../data/service/call.ts';
import type { WriteOptions } from '../../../../data/service/store.ts';
import { recordRefusedItems } from '../../audit.ts';
import { startsSession } from '../../consistency-options.ts';
import { orUndefined } from '../../resolvers/arguments.ts';
import { runningCosts } from '../../tenant-schemas/running-cost.ts';
import type { Models } from '../reads/connection.ts';
import type { FieldRequest } from '../root-field.ts';
import { findMatches } from './batch-matches.ts';
import { checkBatch, planBatch, type BatchArguments } from './batch-plan.ts';
import type { BatchPayload } from './payload.ts';
import type { TypedMutation } from './planned-write.ts';

/** Runs a batch outside a transaction. If it throws a `StoreError`, it has written nothing. */
export async function writeBatch(
  mutation: TypedMutation,
  args: BatchArguments,
  request: FieldRequest,
  models: Models,
): Promise<BatchPayload> {
  const { call, context, info } = request;
  const limit = checkBatch(args);
  if (!args.where) return writeRecords(mutation, args, request);
  const startMs = context.clock.monotonicMs();
  const selection = { model: mutation.model, models, where: args.where, limit };
  const { ids, session, checkStored } = await findMatches(selection, request);
  runningCosts.get(info.variableValues)?.chargeMatches(info, ids.length);
  // An unused token would only raise a large batch at ONE to a quorum.
  const hasSession = call.options.session !== undefined || startsSession(call, context, info);
  const waitedMs = (call.waitedMs ?? 0) + context.clock.monotonicMs() - startMs;
  const next = {
    ...request,
    call: withOptions({ ...call, waitedMs }, hasSession ? { session } : {}),
  };
  const payload = await writeRecords(mutation, { ...args, ids }, next, checkStored);
  const records = payload.records
    .filter(({ outcome }) => !('cause' in outcome) || outcome.cause.code !== 'NOT_FOUND')
    .map((record, index) => ({ ...record, index }));
  return { ...payload, records };
}

async function writeRecords(
  mutation: TypedMutation,
  args: BatchArguments,
  { call, context, info }: FieldRequest,
  checkStored?: WriteOptions['checkStored'],
): Promise<BatchPayload> {
  const { name: keyspace } = mutation.model;
  const planned = await planBatch(mutation, args, context);
  const writes = new Set(
    planned.flatMap(({ write }) => (write instanceof StoreError ? [] : write)),
  );
  const items = [...writes].map((write) => ({
    key: write.key,
    value: write.kind === 'put' ? write.value : null,
    ...(write.kind === 'update' && { value: undefined, changes: write.changes }),
    ttlSeconds: write.ttlSeconds,
    record: write.record,
    checkStored,
    idempotencyKey: orUndefined(args.idempotencyKey),
  }));
  const result = await context.store.write(call, {
    kind: 'putMany',
    keyspace,
    items,
    startsSession: startsSession(call, context, info),
  });
  if (context.principal.role === 'USER')
    recordRefusedItems(context, { field: info.fieldName, args: { keyspace }, result });
  const byKey = new Map(result.results.map((item) => [item.key, item]));
  const records = planned.map(({ index, id, input, write }) => {
    const outcome = write instanceof StoreError ? { cause: write } : byKey.get(write.key);
    if (!outcome) throw new Error('putMany returned too few results');
    return { index, id, input, outcome };
  });
  return { records, call, session: result.session, isUntracked: result.isUntracked };
}
