import type { Field, Model } from '../../../../data/models/model.ts';
import { currentVersion, isInConflict, revisionOf } from '../../../../data/service/entry.ts';
import { sourceOnly, withoutInfo } from '../../execution/resolver-inputs.ts';
import { requestContextOf } from '../../extensions/host-context.ts';
import type { RequestContext } from '../../request-context.ts';
import { formatOptionalTime, updatedAtOf } from '../../resolvers/timestamps.ts';
import { toValues, type ModelRecord } from '../../../query-runner/record.ts';
import { apiShapeOf, memberName } from '../../../../data/models/aliases.ts';
import type { Values } from '../../../query-runner/decode-values.ts';
import { withPauses } from '../../../../base/runtime/pauses.ts';

export type FieldResolvers = Readonly<
  Record<string, { readonly resolve: (...inputs: never[]) => unknown }>
>;

const id = sourceOnly(({ entry }: ModelRecord) => entry.key);
const meta = sourceOnly((record: ModelRecord) => record);

/** Returns the resolvers of a model's type, except those of its relations. */
export function storedFieldResolvers(model: Model): FieldResolvers {
  const stored = apiShapeOf(model).fields.map((field) => {
    const member = memberName(field);
    return [field.name, sourceOnly(({ values }: ModelRecord) => values[member])] as const;
  });
  return { ...Object.fromEntries(stored), id, _meta: meta };
}

/** Returns resolvers for a type whose source is a plain object with stored names. */
export function renamedFieldResolvers(fields: readonly Field[]): FieldResolvers {
  return Object.fromEntries(
    fields.flatMap(({ name, storedAs }) =>
      storedAs === undefined ? [] : [[name, sourceOnly((values: Values) => values[storedAs])]],
    ),
  );
}

const entryResolvers = {
  revision: sourceOnly(({ entry }: ModelRecord) => revisionOf(entry.cell)),
  context: withoutInfo(({ entry }: ModelRecord, _args: unknown, context: RequestContext) => {
    const { store, principal, clock } = requestContextOf(context);
    return withPauses(clock, () => store.contextOf(entry, principal));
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
