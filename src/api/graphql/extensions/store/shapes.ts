import { badInput } from '../../../../base/errors.ts';
import type { Edit } from '../../../../replication/merging/edit.ts';
import type { Expectation, TransactionWrite } from '../../../../data/service/store.ts';
import {
  abortSignal,
  boolean,
  integer,
  json,
  level,
  listOf,
  nonNullJson,
  number,
  objectOf,
  oneOf,
  optional,
  string,
  type Check,
} from './checks.ts';

type Amount = Readonly<Record<keyof typeof amount, number | undefined>>;

const [text, flag, count] = [optional(string), optional(boolean), optional(integer)];

const keyRef = { keyspace: string, key: string };
const call = { consistency: optional(level), replicas: count, session: text, timeoutMs: count };
const bounds = { from: text, to: text, prefix: text };
const page = { first: count, after: text, last: count, before: text };
const expiry = { ttlSeconds: count, keepExpiry: flag };
const write = { ...call, sloppy: flag, idempotencyKey: text };
const replacement = { value: nonNullJson, context: text, overwrite: flag };
const writeRef = { ...keyRef, writeId: string, timeoutMs: count };

const valueAtPath = objectOf({ path: string, value: nonNullJson });
const onlyPath = objectOf({ path: string });
const amount = { by: optional(number), min: optional(number), max: optional(number) };
const amountAtPath = objectOf({ path: string, ...amount });

export function incrementEdit({
  path = '',
  by = 1,
  min,
  max,
}: Amount & { path: string | undefined }): Edit {
  return { kind: 'increment', path, value: String(by), min, max };
}

const edit = oneOf<Edit>({
  set: (value, field) => ({ kind: 'set', ...valueAtPath(value, field) }),
  unset: (value, field) => ({ kind: 'unset', ...onlyPath(value, field), value: '' }),
  add: (value, field) => ({ kind: 'add', ...valueAtPath(value, field) }),
  remove: (value, field) => ({ kind: 'remove', ...valueAtPath(value, field) }),
  increment: (value, field) => incrementEdit(amountAtPath(value, field)),
});

const expectation = oneOf<Expectation>({
  absent: (value, field) => ({ absent: boolean(value, field) }),
  value: (value, field) => ({ value: nonNullJson(value, field) }),
  context: (value, field) => ({ context: string(value, field) }),
});

const key = objectOf(keyRef);
const transactionPut = objectOf({ ...keyRef, value: nonNullJson, ...expiry, overwrite: flag });
const transactionUpdate = objectOf({ ...keyRef, changes: listOf(edit), ...expiry });

const transactionWrite = oneOf<TransactionWrite>({
  put: (value, field) => ({ kind: 'put', ...transactionPut(value, field) }),
  update: (value, field) => ({ kind: 'update', ...transactionUpdate(value, field) }),
  delete: (value, field) => ({ kind: 'delete', ...key(value, field) }),
});

/** Unlike in GraphQL, an omitted value does not delete the key, because `undefined` is usually a mistake. */
const valueOrDeletion: Check<string | undefined> = (value, field) => {
  if (value !== undefined) return optional(nonNullJson)(value, field);
  throw badInput(`Argument "${field}" is missing. To delete the key, pass null.`, field);
};

/** Its check needs the model. */
const unchecked: Check<unknown> = (value) => value;
const names = optional(listOf(string));
const modelRead = { model: string, where: unchecked, ...call, maxStalenessMs: count };

/** The arguments of each method. A test compares them with those of the built-in GraphQL fields. */
export const shapes = {
  get: { ...keyRef, ...call, maxStalenessMs: count },
  getMany: { keyspace: string, keys: listOf(string), ...call, maxStalenessMs: count },
  range: { keyspace: string, ...bounds, ...page, ...call, maxStalenessMs: count },
  find: {
    keyspace: string,
    index: string,
    equal: optional(listOf(json)),
    from: optional(json),
    to: optional(json),
    prefix: text,
    keyPrefix: text,
    ...page,
    ...call,
    maxStalenessMs: count,
  },
  query: { ...modelRead, orderBy: unchecked, offset: count, ...page },
  summarize: {
    ...modelRead,
    aggregate: optional(objectOf({ sum: names, avg: names, min: names, max: names })),
    groupBy: names,
    orderBy: unchecked,
    first: count,
  },
  put: { ...keyRef, ...replacement, strictContext: flag, ...expiry, ...write },
  putMany: {
    keyspace: string,
    items: listOf(objectOf({ key: string, ...replacement, ...expiry, idempotencyKey: text })),
    allowOrphans: flag,
    ...call,
  },
  update: { ...keyRef, changes: listOf(edit), ...expiry, ...write },
  increment: { ...keyRef, path: text, by: amount.by, ...expiry, ...write },
  delete: { ...keyRef, context: text, strictContext: flag, ...write },
  deleteMany: { keyspace: string, keys: listOf(string), ...call },
  deleteRange: { keyspace: string, ...bounds, first: count, after: text, ...call },
  compareAndSet: {
    ...keyRef,
    expect: expectation,
    value: valueOrDeletion,
    ...expiry,
    keepChildren: flag,
    allowOrphans: flag,
    session: text,
    timeoutMs: count,
    idempotencyKey: text,
  },
  transact: {
    checks: optional(listOf(objectOf({ ...keyRef, expect: expectation }))),
    writes: optional(listOf(transactionWrite)),
    session: text,
    timeoutMs: count,
    idempotencyKey: text,
    ticket: text,
  },
  snapshot: { keys: listOf(key), hold: flag, ticket: text, session: text, timeoutMs: count },
  resolveWrite: writeRef,
  awaitReplication: { ...writeRef, consistency: level },
  changes: {
    keyspace: string,
    key: text,
    keys: optional(listOf(string)),
    ...bounds,
    index: text,
    equal: optional(listOf(json)),
    fromValue: optional(json),
    toValue: optional(json),
    keyPrefix: text,
    after: text,
    snapshot: flag,
    consistency: optional(level),
    signal: optional(abortSignal),
  },
} as const;

export type Method = keyof typeof shapes;
