/** Turns the arguments of a batch into the write that a single mutation would make for each record. */
import { badInput, StoreError, withoutStack } from '../../../../base/errors.ts';
import { mapInSlices } from '../../../../base/runtime/time-slices.ts';
import type { Members } from '../../../../data/models/validation/misfit.ts';
import { checkInteger } from '../../../../data/service/request/validation.ts';
import type { TransactionWrite } from '../../../../data/service/store.ts';
import { textsOf } from '../../../../data/service/transactions/transaction-keys.ts';
import { invalidMember } from '../../derived/invalid-member.ts';
import type { RequestContext } from '../../request-context.ts';
import { orUndefined } from '../../resolvers/arguments.ts';
import { planWrite, type MutationArguments, type TypedMutation } from './planned-write.ts';
import { newRecordId } from './record-id.ts';

export const maxBatchRecords = 1_000;

export type BatchContext = Pick<
  RequestContext,
  'store' | 'clock' | 'random' | 'principal' | 'admission' | 'responseReservation'
>;

export interface ModelMutation extends TypedMutation {
  readonly isBatch: boolean;
}

export interface BatchArguments extends MutationArguments {
  readonly inputs?: readonly Members[];
  readonly ids?: readonly string[] | null;
  readonly where?: unknown;
  readonly atMost?: number | null;
  readonly expectedIds?: readonly (string | null)[] | undefined;
  /** From the request's extension: the positions to write. Default: all. */
  readonly only?: readonly number[] | undefined;
}

export interface PlannedRecord {
  readonly index: number;
  readonly id: string | undefined;
  readonly input: Members | undefined;
  /** The positions that repeat an ID in `ids` share one object. */
  readonly write: TransactionWrite | StoreError;
}

/** Returns the limit on the number of records. Throws BAD_USER_INPUT if the arguments do not fit together. */
export function checkBatch({
  inputs,
  ids,
  where,
  atMost,
  expectedIds,
  only,
}: BatchArguments): number {
  const limit = checkInteger('atMost', atMost, { min: 0, max: maxBatchRecords }) ?? maxBatchRecords;
  if (!inputs && !ids === !where)
    throw badInput(
      'Pass exactly one of "ids" and "where". To select every record, pass "where: {}".',
      'where',
    );
  const [field, value] = inputs ? ['inputs', inputs.length] : ['ids', ids?.length ?? 0];
  if (value > limit) {
    const advice =
      value > maxBatchRecords ? 'Split them across several requests' : 'Raise "atMost"';
    const message = `Argument "${field}" has too many items: ${value} (limit ${limit}). Nothing was written. ${advice}.`;
    throw badInput(message, 'atMost', { limit, value });
  }
  if (expectedIds && expectedIds.length !== value)
    throw badInput('Argument "expectedIds" must have one item for each input.', 'expectedIds');
  if (only?.some((index) => index >= value))
    throw invalidMember('writes.only', 'a list of positions in "inputs" or "ids"');
  return limit;
}

/** `prefix` distinguishes the fields of a transaction. Throws only for what concerns the whole batch. */
export async function planBatch(
  mutation: TypedMutation,
  args: BatchArguments,
  context: BatchContext,
  prefix = '',
): Promise<readonly PlannedRecord[]> {
  const { shape } = mutation.model;
  const idempotencyKey = orUndefined(args.idempotencyKey);
  const byId = new Map<string, PlannedRecord>();
  const positions = [...(args.inputs ?? args.ids ?? []).keys()];
  const all = await mapInSlices(context.clock, positions, (index): PlannedRecord => {
    const own = argumentsAt(args, index);
    const { input } = own;
    const alias = prefix + String(index);
    let write: TransactionWrite;
    try {
      write = planWrite(mutation, own, (creation) =>
        newRecordId(context, { ...creation, shape, idempotencyKey, alias }),
      );
    } catch (error) {
      if (!(error instanceof StoreError)) throw error;
      return { index, id: own.id, input, write: error };
    }
    const planned = { index, id: write.key, input, write };
    const first = byId.get(write.key);
    if (first) return { ...planned, write: args.inputs ? repeatedIdError(first) : first.write };
    byId.set(write.key, planned);
    reserveMemory(context, write);
    return planned;
  });
  const only = args.only && new Set(args.only);
  const selected = only ? all.filter(({ index }) => only.has(index)) : all;
  checkExpectedIds(selected, all, args);
  return selected;
}

function argumentsAt(args: BatchArguments, index: number): MutationArguments {
  const { idempotencyKey = null, ttlSeconds = null, input = {} } = args;
  const given = args.inputs?.[index];
  if (!given) return { id: args.ids?.[index] ?? '', input, idempotencyKey };
  const expectedId = args.expectedIds?.[index] ?? null;
  // A document can share the variable of a generated ID with the fields that refer to the record.
  const own = given['id'] === expectedId ? { ...given, id: undefined } : given;
  return { input: own, expectedId, idempotencyKey, ttlSeconds };
}

function repeatedIdError({ index }: PlannedRecord): StoreError {
  const message = `The input at position ${index} creates a record with the same ID. Remove one of the two.`;
  return withoutStack(() => new StoreError('CONFLICT', message, { field: 'id' }));
}

/** A client may already have used a wrong ID in other inputs, so it must correct all of them before any is written. */
function checkExpectedIds(
  selected: readonly PlannedRecord[],
  all: readonly PlannedRecord[],
  { expectedIds }: BatchArguments,
): void {
  const idOf = ({ id, write }: PlannedRecord) =>
    write instanceof StoreError ? (id ?? write.details['generatedId']) : id;
  for (const { index, write } of selected) {
    if (!(write instanceof StoreError) || write.details['field'] !== 'expectedId') continue;
    const { generatedId, ...details } = write.details;
    const generatedIds = all.map((one) => (expectedIds?.[one.index] && idOf(one)) ?? null);
    throw new StoreError(write.code, `Item ${index} of "expectedIds" is wrong. ${write.message}`, {
      ...details,
      field: 'expectedIds',
      index,
      ...(generatedId !== undefined && { generatedIds }),
    });
  }
}

/** Budget bytes for the state of one write, and for each of its values and paths. */
const [bytesPerRecord, bytesPerText] = [1_024, 32];

/** The request's size does not cover this, because one input, or a model's defaults, go into every record. */
function reserveMemory(
  { admission, responseReservation }: BatchContext,
  write: TransactionWrite,
): void {
  const bytes = textsOf(write).reduce(
    (sum, text) => sum + bytesPerText + text.length,
    bytesPerRecord,
  );
  const limit = admission.budget.maxWorkBytes;
  if ((responseReservation?.bytes ?? 0) + bytes > limit) {
    const message = `The values of the batch are too large together (limit ${limit} bytes). Nothing was written. Write fewer records at a time.`;
    throw new StoreError('LIMIT_EXCEEDED', message, { limit, retryable: false });
  }
  responseReservation?.growWithin(bytes);
}
