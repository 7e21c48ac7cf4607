import type { Sibling } from '../../replication/causality/cell.ts';
import { StoreError } from '../../base/errors.ts';
import { printFieldType } from '../../data/models/field-types.ts';
import type { RecordShape } from '../../data/models/model.ts';
import { memoryPerByte } from '../../security/quotas/gateway-budget.ts';
import type { Clock } from '../../base/runtime/clock.ts';
import { memoize } from '../../base/runtime/memoize.ts';
import { mapInSlices } from '../../base/runtime/time-slices.ts';
import { currentVersion } from '../../data/service/entry.ts';
import type { Call, Entry } from '../../data/service/store.ts';
import { decodedBytes, decodeValues, Misfit, type Values } from './decode-values.ts';

/** How a record was read or written, which its relations inherit. */
export interface RecordOrigin {
  readonly call: Call;
  /** The token that the relations continue from, in place of the call's. */
  readonly session: string | undefined;
  /** Set if the record was reached through a relation. */
  readonly isRelated?: boolean;
}

/** The source object of a model's GraphQL type. */
export interface ModelRecord {
  readonly __typename: string;
  readonly entry: Entry;
  readonly values: Values;
  readonly origin: RecordOrigin;
}

/**
 * Returns the record, or null if it is absent or hidden. If the stored value does not fit the model, it returns the
 * error instead of throwing it, so that GraphQL reports it at the record's position and keeps the rest of a list.
 *
 * During a conflict the record shows the version that the keyspace's `resolve` setting picks, or else the newest one.
 */
export function toRecord(
  shape: RecordShape,
  entry: Entry,
  origin: RecordOrigin,
): ModelRecord | StoreError | null {
  const version = currentVersion(entry) ?? entry.live[0];
  if (!version || version.value === null) return null;
  const values = toValues(shape, entry, version);
  return values instanceof StoreError ? values : { __typename: shape.name, entry, values, origin };
}

/** Less text is decoded within a few milliseconds, and cannot take much memory. */
const maxUnslicedChars = 65_536;

/**
 * Decodes large results in slices, so that `toRecord` need not, and charges the memory that their text has not paid
 * for. Returns a promise only if it has to wait.
 */
export function decodeAhead(
  shape: RecordShape,
  edges: readonly { readonly entry: Entry }[],
  { clock, call }: { clock: Clock; call: Call },
): Promise<unknown> | undefined {
  let chars = 0;
  for (const { entry } of edges) chars += entry.live[0]?.value?.length ?? 0;
  if (chars <= maxUnslicedChars) return undefined;
  // The parents that refer to one record share its decoding.
  const entries = [...new Set(edges.map(({ entry }) => entry))];
  const decoding = mapInSlices(clock, entries, (entry) => {
    const record = toRecord(shape, entry, { call, session: undefined });
    if (!record || record instanceof StoreError) return;
    const unpaid =
      decodedBytes(record.values) - memoryPerByte * (entry.live[0]?.value?.length ?? 0);
    // It takes memory but is not sent, like hidden text of two bytes per character.
    if (unpaid > 0) call.responseSize?.add(0, unpaid / 2);
  });
  return decoding instanceof Promise ? decoding : undefined;
}

/** A cached version is shared between requests. It keeps only its latest decoding, which the cache's size includes. */
const decodingOf = memoize<Sibling, { shape: RecordShape | undefined; values: Values }>(() => ({
  shape: undefined,
  values: noValues,
}));
const noValues: Values = {};

const alignedShapes = memoize<RecordShape, WeakMap<RecordShape, RecordShape>>(() => new WeakMap());

/**
 * Returns the shape with the defaults that the keyspace's indexes and rules apply. A push changes the keyspace before
 * it publishes the schema, so the two can differ for a moment.
 */
function withStoredDefaults(shape: RecordShape, stored: RecordShape | undefined): RecordShape {
  if (!stored?.impliesDefaults) return shape;
  const known = alignedShapes(stored).get(shape);
  if (known) return known;
  const fields = shape.fields.map((field) => {
    const other = stored.fields.find(({ name }) => name === field.name);
    if (!other || other.defaultValue === field.defaultValue) return field;
    return printFieldType(other) === printFieldType(field) ? other : field;
  });
  const aligned = fields.every((field, at) => field === shape.fields[at])
    ? shape
    : { ...shape, fields };
  alignedShapes(stored).set(shape, aligned);
  return aligned;
}

/** Decodes one stored version of a record. */
export function toValues(
  published: RecordShape,
  entry: Entry,
  version: Sibling,
): Values | StoreError {
  const { key, keyspace } = entry;
  const shape = withStoredDefaults(published, keyspace.model);
  const decoding = decodingOf(version);
  if (decoding.shape === shape) return decoding.values;
  try {
    decoding.values = decodeValues(shape, version.value ?? 'null');
    decoding.shape = shape;
    return decoding.values;
  } catch (error) {
    if (!(error instanceof Misfit)) throw error;
    const field = error.path.join('.');
    const subject = field === '' ? 'its value' : `field "${field}"`;
    return new StoreError(
      'INVALID_RECORD',
      `${shape.name} ${JSON.stringify(key)} does not fit its model: ${subject} ${error.message}. Update or delete the record, or change the model.`,
      { keyspace: shape.name, key, ...(field !== '' && { field }) },
    );
  }
}
