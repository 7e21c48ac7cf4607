import type { Tracing } from '../../base/runtime/tracing.ts';
import type { Consensus } from './agreement.ts';
import type { Deps } from './deps.ts';
import type { Plan } from './plan.ts';
import type { Receipt } from './receipt.ts';

/** Runs a coordinator operation in a span that records its quorum. */
export function traced<T extends WithReceipt>(
  deps: Pick<Deps, 'tracing'>,
  operation: Operation,
  work: () => Promise<T>,
): Promise<T> {
  return withSpan(deps, operation, { work, receiptOf: (result) => result?.receipt });
}

export function tracedBatch<T extends WithReceipt>(
  deps: Pick<Deps, 'tracing'>,
  operation: Operation,
  work: () => Promise<readonly T[]>,
): Promise<readonly T[]> {
  const receiptOf = (results: readonly T[]) => results.find((result) => result)?.receipt;
  return withSpan(deps, operation, { work, receiptOf });
}

type WithReceipt = { readonly receipt: Receipt } | undefined;

interface Operation {
  readonly name: string;
  readonly plan: Plan;
}

function withSpan<T>(
  { tracing }: Pick<Deps, 'tracing'>,
  { name, plan }: Operation,
  { work, receiptOf }: { work: () => Promise<T>; receiptOf: (result: T) => Receipt | undefined },
): Promise<T> {
  if (!tracing.isOn) return work();
  const attributes = { 'quorate.quorum.need': plan.need };
  return tracing.span(`coordinator ${name}`, attributes, async (span) => {
    const result = await work();
    const receipt = receiptOf(result);
    if (receipt) span.set(quorumAttributes(receipt));
    return result;
  });
}

/** Wraps each consensus operation in a span. A shared round is traced under the operation that started it. */
export function tracedConsensus(inner: Consensus, tracing: Tracing): Consensus {
  return {
    prepareEarly: (key, plan) => inner.prepareEarly(key, plan),
    run: (key, request) =>
      traced({ tracing }, { name: 'consensus', plan: request.plan }, () => inner.run(key, request)),
  };
}

function quorumAttributes(receipt: Receipt) {
  return {
    'quorate.outcome': 'OK',
    'quorate.quorum.replication_factor': receipt.replicationFactor,
    'quorate.quorum.answered': receipt.answered,
    'quorate.quorum.stale': receipt.stale,
    'quorate.quorum.repaired': receipt.repaired,
    'quorate.quorum.hinted': receipt.hinted,
  };
}
