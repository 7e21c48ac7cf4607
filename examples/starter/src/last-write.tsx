import type { ReceiptFieldsFragment } from './api.generated.ts';

/** Every write returns a receipt, which says at which consistency level it ran and how many replicas confirmed it. */
export function LastWrite({ receipt }: { receipt: ReceiptFieldsFragment }) {
  const { level, answered, replicationFactor, required, elapsedMs } = receipt;
  return (
    <p className="hint">
      Last write: <strong>{level}</strong>, confirmed by {answered} of {replicationFactor} replicas
      ({required} needed) in {Math.round(elapsedMs)} ms.
    </p>
  );
}
