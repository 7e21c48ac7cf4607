/** Converts stored records to the plain objects that an extension sees. */
import { StoreError } from '../../../../base/errors.ts';
import { parseExact } from '../../../../base/json/exact-values.ts';
import { RawJson } from '../../../../base/json/raw.ts';
import { apiShapeOf, memberName } from '../../../../data/models/aliases.ts';
import type { Field, FieldType, Model, RecordShape } from '../../../../data/models/model.ts';
import { typeNameOf } from '../../../../data/models/names.ts';
import { toCurrentLeaf } from '../../../../data/models/stored-forms.ts';
import { currentVersion, isInConflict, revisionOf } from '../../../../data/service/entry.ts';
import type { Caller, ClientReceipt, Entry } from '../../../../data/service/store.ts';
import type { Values } from '../../../query-runner/decode-values.ts';
import { toValues } from '../../../query-runner/record.ts';
import { formatOptionalTime, updatedAtOf } from '../../resolvers/timestamps.ts';
import type { RecordMeta } from './models-api.ts';
import type { View } from './results.ts';

/** How a record was read. */
export interface Origin {
  readonly view: Pick<View, 'caller' | 'contextOf' | 'receiptOf'>;
  readonly receipt?: ClientReceipt | undefined;
}

/** The property `_meta`. It also lets a field return the record without another read. */
class Meta implements RecordMeta {
  readonly #model: Model;
  readonly #entry: Entry;
  readonly #origin: Origin;

  constructor(model: Model, entry: Entry, origin: Origin) {
    this.#model = model;
    this.#entry = entry;
    this.#origin = origin;
  }

  static entryOf(meta: unknown, caller: Caller): Entry | undefined {
    return meta instanceof Meta && meta.#origin.view.caller === caller ? meta.#entry : undefined;
  }

  get revision(): string {
    return revisionOf(this.#entry.cell);
  }

  get context(): string {
    return this.#origin.view.contextOf(this.#entry);
  }

  get updatedAt(): string | null {
    return updatedAtOf(this.#entry.cell);
  }

  get expiresAt(): string | null {
    return formatOptionalTime((currentVersion(this.#entry) ?? this.#entry.live[0])?.expiresAtMs);
  }

  get conflicts(): readonly object[] {
    const entry = this.#entry;
    return isInConflict(entry) ? entry.live.map((one) => toFields(this.#model, entry, one)) : [];
  }

  get receipt(): ClientReceipt | null {
    const { view, receipt } = this.#origin;
    return receipt ? view.receiptOf(receipt) : null;
  }
}

/** Returns null if the record is absent or hidden. Throws INVALID_RECORD if it does not fit its model. */
export function toPlainRecord(model: Model, entry: Entry, origin: Origin): object | null {
  const version = currentVersion(entry) ?? entry.live[0];
  if (!version || version.value === null) return null;
  return Object.defineProperties(toFields(model, entry, version, { id: entry.key }), {
    __typename: { value: typeNameOf(model) },
    _meta: { value: new Meta(model, entry, origin) },
  });
}

/** Returns the entry behind a plain record, if `caller` itself has read it. */
export function entryReadBy(caller: Caller, record: object): Entry | undefined {
  return Meta.entryOf((record as { readonly _meta?: unknown })._meta, caller);
}

function toFields(model: Model, entry: Entry, version: Entry['live'][number], start = {}): object {
  const values = toValues(model.shape, entry, version);
  if (values instanceof StoreError) throw values;
  const shape = apiShapeOf(model);
  return toObject(shape, shape.fields, values, start);
}

/** A field's earlier names stay readable, but are not enumerable. */
function toObject(
  shape: RecordShape,
  fields: readonly Field[],
  values: Values,
  object: Record<string, unknown>,
): object {
  for (const field of fields) {
    const value = toValue(shape, field.type, values[memberName(field)]);
    if (field.aliasOf === undefined) object[field.name] = value;
    else Object.defineProperty(object, field.name, { value });
  }
  return object;
}

function toValue(shape: RecordShape, type: FieldType, value: unknown): unknown {
  if (value === null || value === undefined) return null;
  if (type.kind === 'list')
    return (value as readonly unknown[]).map((item) => toValue(shape, type.item, item));
  if (type.kind === 'object')
    return toObject(shape, shape.objects[type.name] ?? [], value as Values, {});
  if (type.kind === 'enum') return toCurrentLeaf(type, value);
  return value instanceof RawJson ? parseExact(value.text) : value;
}
