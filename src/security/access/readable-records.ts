import { memoize } from '../../base/runtime/memoize.ts';
import { collationAt, conversionAt, defaultAt } from '../../replication/indexing/definition.ts';
import type { Keyspace } from '../../data/metadata/keyspaces/keyspace.ts';
import { namedTypeOf } from '../../data/models/field-types.ts';
import { pointerTo } from '../../data/models/model-keyspace.ts';
import type { Field } from '../../data/models/model.ts';
import { impliedFilters, type ImpliedFilters } from '../../data/queries/implied-filter.ts';
import type { Filter } from '../../data/queries/query.ts';
import type { Claims } from '../../data/rules/rule.ts';
import { requestTimes } from '../../data/service/request/request-plan.ts';
import { signCursor, verifyCursor } from '../../data/service/signing/signed-values.ts';
import type { Call, ReadableRecords, RequestArguments } from '../../data/service/store.ts';
import type { AccessDeps } from './access-deps.ts';
import { TimeLimit } from './time-limit.ts';
import { startUserRequest, type UserRequest } from './user-request.ts';
import { publicShapeOf } from '../../data/models/field-rules.ts';
import { conversionOf } from '../../data/models/stored-forms.ts';

/** Only the last one is kept, because a gateway caches the claims of many tokens. */
const lastDerived = memoize<Keyspace, { claims?: Claims; filters?: ImpliedFilters | undefined }>(
  () => ({}),
);

function impliedFor({ keyspace, rules, claims }: UserRequest): ImpliedFilters | undefined {
  const last = lastDerived(keyspace);
  if (last.claims !== claims) {
    last.filters = keyspace.model && impliedFilters(rules, keyspace.model, claims);
    last.claims = claims;
  }
  return last.filters;
}

/** Reads the rules as a scan does, and so fails as it would. */
export async function readableRecords(
  deps: AccessDeps,
  call: Call,
  name: string,
): Promise<ReadableRecords | undefined> {
  const { signer, coordinator, timeouts } = deps;
  const { clock, metrics } = coordinator;
  const limit = new TimeLimit(clock, requestTimes(call, clock, timeouts));
  const request = await startUserRequest(deps, call.caller, name, { limit });
  const { keyspace } = request;
  const implied = impliedFor(request);
  if (!implied || !keyspace.model) return undefined;
  return {
    ...implied,
    shape: keyspace.model,
    cursorAt: (key) => signer.encrypt(signCursor(signer, keyspace, key)),
    keyAt: (token, field) => verifyCursor(signer, keyspace, { token, field }),
    countUse: () => metrics.rulePlans.inc({ kind: 'query' }),
  };
}

type IndexRanges = readonly RequestArguments<'find'>[];

/** A subscription reads its ranges one after another. */
const maxRanges = 16;

/** Returns index ranges that list every record that the user can read, or undefined if the keyspace has none. */
export function ownIndexRanges(request: UserRequest): IndexRanges | undefined {
  const { keyspace } = request;
  const implied = impliedFor(request);
  const ranges =
    implied && (rangesFor(keyspace, implied.byClaims) ?? rangesFor(keyspace, implied.filter));
  return ranges && ranges.length <= maxRanges ? ranges : undefined;
}

/** Returns true if the user's claims choose those ranges. Otherwise they include records that anyone can read. */
export function hasRangesByClaims(request: UserRequest): boolean {
  const implied = impliedFor(request);
  return implied !== undefined && rangesFor(request.keyspace, implied.byClaims) !== undefined;
}

function rangesFor(keyspace: Keyspace, filter: Filter): IndexRanges | undefined {
  if (filter.kind === 'and' || filter.kind === 'or') {
    const parts = filter.filters.map((part) => rangesFor(keyspace, part));
    if (filter.kind === 'and') return parts.find((part) => part !== undefined);
    return parts.every((part) => part !== undefined) ? parts.flat() : undefined;
  }
  if (filter.kind !== 'in' && filter.kind !== 'has') return undefined;
  const index = indexStartingWith(keyspace, filter.path[0]);
  if (index === undefined) return undefined;
  const values = filter.kind === 'in' ? filter.values : [filter.value];
  return values.map((one) => ({ keyspace: keyspace.name, index, equal: [JSON.stringify(one)] }));
}

/** An index from outside the schema is of no use if it leaves out objects, or does not know the field's default. */
function indexStartingWith({ model, indexes }: Keyspace, name = ''): string | undefined {
  const field = model?.fields.find((one) => one.name === name);
  if (!field) return undefined;
  const scalars = model && publicShapeOf(model).fields.filter(isScalar).map(pointerTo);
  const { defaultValue = 'null' } = field;
  const isStored =
    ['null', '[]'].includes(defaultValue) || model?.queriedDefaults?.includes(name) === true;
  return indexes?.find(
    (index) =>
      index.isReady &&
      index.fields[0] === pointerTo(field) &&
      index.fields.every((path) => scalars?.includes(path)) &&
      !index.wordFields &&
      collationAt(index, 0) !== 'decimal' &&
      conversionAt(index, 0) === conversionOf(field.type) &&
      (isStored || defaultAt(index, 0)?.value === defaultValue),
  )?.name;
}

function isScalar({ type }: Field): boolean {
  const { kind, name } = namedTypeOf(type);
  return kind !== 'object' && name !== 'JSON';
}
