import type { Model } from '../../../../data/models/model.ts';
import { besideRecord, payloadFields } from '../../../../data/models/names.ts';
import { revisionOf } from '../../../../data/service/entry.ts';
import type { Call, EntryResult } from '../../../../data/service/store.ts';
import { sourceOnly } from '../../execution/resolver-inputs.ts';
import type { FieldResolvers } from '../reads/record-fields.ts';
import { toRecord } from '../../../query-runner/record.ts';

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
export function payloadResolvers(model: Model): FieldResolvers {
  const { one } = model.names;
  if (!payloadFields.includes(one)) return { [one]: record };
  return { [one]: record, [besideRecord(model, one)]: memberResolver(one) };
}
