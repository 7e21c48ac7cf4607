import type { Model } from '../../../models/model.ts';
import { currentVersion, isInConflict, revisionOf } from '../../../service/entry.ts';
import { sourceOnly, withoutInfo } from '../../execution/resolver-inputs.ts';
import { requestContextOf } from '../../extensions/host-context.ts';
import type { RequestContext } from '../../request-context.ts';
import { formatOptionalTime, updatedAtOf } from '../../resolvers/timestamps.ts';
import { toValues, type ModelRecord } from '../record.ts';

export type FieldResolvers = Readonly<
  Record<string, { readonly resolve: (...inputs: never[]) => unknown }>
>;

const id = sourceOnly(({ entry }: ModelRecord) => entry.key);
const meta = sourceOnly((record: ModelRecord) => record);

/** Returns the resolvers of a model's type, except those of its relations. */
export function storedFieldResolvers({ shape }: Model): FieldResolvers {
  const stored = shape.fields.map(
    ({ name }) => [name, sourceOnly(({ values }: ModelRecord) => values[name])] as const,
  );
  return { ...Object.fromEntries(stored), id, _meta: meta };
}

const entryResolvers = {
  revision: sourceOnly(({ entry }: ModelRecord) => revisionOf(entry.cell)),
  context: withoutInfo(({ entry }: ModelRecord, _args: unknown, context: RequestContext) => {
    const { store, principal } = requestContextOf(context);
    return store.contextOf(entry, principal);
  }),
  updatedAt: sourceOnly(({ entry }: ModelRecord) => updatedAtOf(entry.cell)),
  expiresAt: sourceOnly(({ entry }: ModelRecord) =>
    formatOptionalTime((currentVersion(entry) ?? entry.live[0])?.expiresAtMs),
  ),
};

export function metaResolvers({ shape }: Model): FieldResolvers {
  const conflicts = sourceOnly(({ entry }: ModelRecord) =>
    isInConflict(entry) ? entry.live.map((version) => toValues(shape, entry, version)) : [],
  );
  return { ...entryResolvers, conflicts };
}
