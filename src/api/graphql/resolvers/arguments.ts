import { badInput } from '../../../base/errors.ts';
import { withOptions } from '../../../data/service/call.ts';
import type {
  Call,
  Expectation as StoreExpectation,
  RangeArguments,
  WriteOptions,
} from '../../../data/service/store.ts';
import type { Expectation } from '../resolver-types.generated.ts';

export function orUndefined<T>(value: T | null | undefined): T | undefined {
  return value ?? undefined;
}

type Nullable<T> = { readonly [K in keyof T]: T[K] | null };

export function rangeArguments(
  args: Nullable<RangeArguments> & { readonly keyspace: string },
): RangeArguments {
  return {
    keyspace: args.keyspace,
    from: orUndefined(args.from),
    to: orUndefined(args.to),
    prefix: orUndefined(args.prefix),
    first: orUndefined(args.first),
    after: orUndefined(args.after),
    last: orUndefined(args.last),
    before: orUndefined(args.before),
  };
}

export function writeOptions(
  args: Nullable<Omit<WriteOptions, 'context'>> & { readonly context?: string | null },
): WriteOptions {
  return {
    context: orUndefined(args.context),
    overwrite: orUndefined(args.overwrite),
    strictContext: orUndefined(args.strictContext),
    ttlSeconds: orUndefined(args.ttlSeconds),
    keepExpiry: orUndefined(args.keepExpiry),
    sloppy: orUndefined(args.sloppy),
    idempotencyKey: orUndefined(args.idempotencyKey),
  };
}

export function toExpectation({ absent, value, context }: Expectation): StoreExpectation {
  if (orUndefined(absent) !== undefined) return { absent: absent === true };
  if (value) return { value: value.text };
  if (orUndefined(context) !== undefined) return { context: context ?? '' };
  throw badInput(
    'Argument "expect" must set exactly one of "absent", "value" or "context".',
    'expect',
  );
}

/** Overrides the level of `@consistency` and the headers, for an operation that is always LINEARIZABLE. */
export function linearizable(call: Call): Call {
  return withOptions(call, { level: 'LINEARIZABLE', replicas: undefined });
}
