import { StoreError } from '../../../../base/errors.ts';
import { mapInSlices } from '../../../../base/runtime/time-slices.ts';
import type { Model } from '../../../../data/models/model.ts';
import { besideRecord, payloadFields } from '../../../../data/models/names.ts';
import { revisionOf } from '../../../../data/service/entry.ts';
import { countEntries } from '../../../../data/service/records/shown-size.ts';
import type { Call, EntryResult } from '../../../../data/service/store.ts';
import { sourceOnly } from '../../execution/resolver-inputs.ts';
import type { FieldResolvers } from '../reads/record-fields.ts';
import { toRecord } from '../../../query-runner/record.ts';
import { requestContextOf } from '../../extensions/host-context.ts';
import { extensionsOf } from '../../mask-errors.ts';
import type { RequestContext } from '../../request-context.ts';
import { weakestOf } from '../reads/connection.ts';
import type { PlannedRecord } from './batch-plan.ts';
import { withInputNames } from './renamed-input.ts';

export interface RecordResult extends EntryResult {
  readonly writeId: string | undefined;
}

/** Returns the source object of a `TaskPayload`. */
export function toPayload(model: Model, result: RecordResult, call: Call): object {
  const { entry, receipt, session } = result;
  return {
    id: entry.key,
    revision: revisionOf(entry.cell),
    receipt,
    session,
    // A user's write ID is encrypted on access, and few operations select it.
    get writeId() {
      return result.writeId;
    },
    record: toRecord(model.shape, entry, { call, session: call.options.session }),
  };
}

const memberResolver = (name: string) =>
  sourceOnly((payload: Readonly<Record<string, unknown>>) => payload[name]);

const record = memberResolver('record');

/** Returns the resolvers of the fields whose names differ from those of the source's members. */
export function payloadResolvers(model: Model, others = payloadFields): FieldResolvers {
  const { one } = model.names;
  if (!others.includes(one)) return { [one]: record };
  return { [one]: record, [besideRecord(model, one)]: memberResolver(one) };
}

/** The fields beside the record in a `TaskResult`. */
export const resultFields = ['index', 'id', 'revision', 'writeId', 'error'];

interface BatchRecord extends Omit<PlannedRecord, 'write'> {
  readonly outcome:
    | { readonly result: RecordResult }
    | { readonly cause: StoreError; readonly writeId?: string };
}

/** The source object of a `TaskBatchPayload`. */
export interface BatchPayload {
  readonly records: readonly BatchRecord[];
  readonly call: Call;
  readonly session: string;
  /** See `PutManyResult`. */
  readonly isUntracked?: boolean;
}

export function batchResolvers(model: Model): FieldResolvers {
  const resolve = (batch: BatchPayload, _args: unknown, host: RequestContext) =>
    mapInSlices(requestContextOf(host).clock, batch.records, (one) => toResult(model, one, batch));
  return { ...batchSummaries, results: { resolve } };
}

/** Returns one result for each record that was written, even if its ID was given twice. */
function writtenIn({ records }: BatchPayload): readonly RecordResult[] {
  return [
    ...new Set(records.flatMap(({ outcome }) => ('result' in outcome ? outcome.result : []))),
  ];
}

const batchSummaries = {
  count: sourceOnly((batch: BatchPayload) => writtenIn(batch).length),
  errorCount: sourceOnly(
    ({ records }: BatchPayload) => records.filter(({ outcome }) => 'cause' in outcome).length,
  ),
  receipt: sourceOnly((batch: BatchPayload) => {
    // The records of a transaction share one receipt.
    const receipts = [...new Set(writtenIn(batch).map(({ receipt }) => receipt))];
    return receipts.length > 0 ? weakestOf(receipts) : null;
  }),
};

function toResult(
  model: Model,
  { index, id, input, outcome }: BatchRecord,
  { call }: BatchPayload,
) {
  if ('cause' in outcome) {
    const cause = withInputNames(outcome.cause, model, input);
    const error = { ...extensionsOf(cause), message: cause.message };
    return { index, id, error, writeId: outcome.writeId };
  }
  const { result } = outcome;
  return {
    index,
    id,
    revision: revisionOf(result.entry.cell),
    get writeId() {
      return result.writeId;
    },
    record: toCountedRecord(model, result, call),
  };
}

/** The write has been applied, so a record that does not fit the response is an error of its own field only. */
function toCountedRecord({ shape }: Model, { entry }: RecordResult, call: Call) {
  try {
    if (entry.live.length > 0) countEntries(call.responseSize, entry);
  } catch (error) {
    if (error instanceof StoreError) return error;
    throw error;
  }
  return toRecord(shape, entry, { call, session: call.options.session });
}
