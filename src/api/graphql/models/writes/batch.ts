import { StoreError } from '../../../../base/errors.ts';
import { withOptions } from '../../../../data/service/call.ts';
import type { Call, PutManyResult, WriteOptions } from '../../../../data/service/store.ts';
import { recordRefusedItems } from '../../audit.ts';
import { startsSession } from '../../consistency-options.ts';
import { orUndefined } from '../../resolvers/arguments.ts';
import { runningCosts } from '../../tenant-schemas/running-cost.ts';
import { toFilter } from '../queries/arguments.ts';
import { runnerOf } from '../queries/operation-runner.ts';
import type { Models } from '../reads/connection.ts';
import type { FieldRequest } from '../root-field.ts';
import { findMatches } from './batch-matches.ts';
import { checkBatch, planBatch, type BatchArguments, type BatchContext } from './batch-plan.ts';
import type { BatchPayload } from './payload.ts';
import type { TypedMutation } from './planned-write.ts';

interface BatchRequest {
  readonly call: Call;
  readonly context: BatchContext;
  /** See `WriteFlags`. */
  readonly startsSession: boolean;
}

type Written = BatchPayload & Pick<PutManyResult, 'results'>;

/** Runs a batch outside a transaction. If it throws a `StoreError`, it has written nothing. */
export async function writeBatch(
  mutation: TypedMutation,
  args: BatchArguments,
  { call, context, info }: FieldRequest,
  models: Models,
): Promise<BatchPayload> {
  const { model } = mutation;
  const limit = checkBatch(args);
  const request = { call, context, startsSession: startsSession(call, context, info) };
  const writeMatches = async (): Promise<Written> => {
    const filter = toFilter(model, args.where, { models, principal: context.principal, info });
    const runner = runnerOf(context, info, models);
    const matches = await findMatches({ model, filter, limit }, { ...request, runner });
    runningCosts.get(info.variableValues)?.chargeMatches(info, matches.ids.length);
    return afterMatches(mutation, args, request, matches);
  };
  const result = await (args.where ? writeMatches() : writeRecords(mutation, args, request));
  if (context.principal.role === 'USER')
    recordRefusedItems(context, { field: info.fieldName, args: { keyspace: model.name }, result });
  return result;
}

/** Writes the matches of a `where`. Those that no longer match have no result. */
export async function afterMatches(
  mutation: TypedMutation,
  args: BatchArguments,
  request: BatchRequest,
  { ids, session, checkStored, tookMs }: Awaited<ReturnType<typeof findMatches>>,
): Promise<Written> {
  const { call } = request;
  // An unused token would only raise a large batch at ONE to a quorum.
  const hasSession = call.options.session !== undefined || request.startsSession;
  const waitedMs = (call.waitedMs ?? 0) + tookMs;
  const next = {
    ...request,
    call: withOptions({ ...call, waitedMs }, hasSession ? { session } : {}),
  };
  const written = await writeRecords(mutation, { ...args, ids }, next, checkStored);
  const records = written.records
    .filter(({ outcome }) => !('cause' in outcome) || outcome.cause.code !== 'NOT_FOUND')
    .map((record, index) => ({ ...record, index }));
  return { ...written, records };
}

export async function writeRecords(
  mutation: TypedMutation,
  args: BatchArguments,
  { call, context, startsSession: mayStart }: BatchRequest,
  checkStored?: WriteOptions['checkStored'],
): Promise<Written> {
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
  const { results, session, isUntracked } = await context.store.write(call, {
    kind: 'putMany',
    keyspace,
    items,
    startsSession: mayStart && call.options.session === undefined,
  });
  const byKey = new Map(results.map((item) => [item.key, item]));
  const records = planned.map(({ index, id, input, write }) => {
    const outcome = write instanceof StoreError ? { cause: write } : byKey.get(write.key);
    if (!outcome) throw new Error('putMany returned too few results');
    return { index, id, input, outcome };
  });
  return { records, results, call, session, isUntracked };
}
