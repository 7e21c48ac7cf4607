import type { RangeArguments, WriteOptions } from '../../consistency/store.ts';

/** GraphQL's null is our "not given". */
export function given<T>(value: T | null | undefined): T | undefined {
  return value ?? undefined;
}

type Nullable<T> = { readonly [K in keyof T]: T[K] | null };

export function rangeArguments(
  args: Nullable<RangeArguments> & { readonly keyspace: string },
): RangeArguments {
  return {
    keyspace: args.keyspace,
    from: given(args.from),
    to: given(args.to),
    prefix: given(args.prefix),
    first: given(args.first),
    after: given(args.after),
    last: given(args.last),
    before: given(args.before),
  };
}

export function writeOptions(
  args: Nullable<Omit<WriteOptions, 'context'>> & { readonly context?: string | null },
): WriteOptions {
  return {
    context: given(args.context),
    overwrite: given(args.overwrite),
    strictContext: given(args.strictContext),
    ttlSeconds: given(args.ttlSeconds),
    keepExpiry: given(args.keepExpiry),
    sloppy: given(args.sloppy),
    idempotencyKey: given(args.idempotencyKey),
  };
}
