/** Decides what a push must wait for before a new `onDelete` applies. See docs/internals/cascades.md. */
import { unlinkedReferences } from '../cascades/link.ts';
import type { KeyspaceTarget } from './model-state.ts';

/** Returns true if a gateway with the earlier settings would change a new reference without consensus. */
export function addsMovableReference({ existing, settings }: KeyspaceTarget): boolean {
  if (!existing) return false;
  const isFixed = (field: string) =>
    existing.model?.fields.some(({ name, isImmutable }) => name === field && isImmutable);
  return !unlinkedReferences(settings, existing).every(isFixed);
}

/** Returns true if a gateway with the earlier settings would create a deleted parent again without its cascades. */
export function becomesParent({ existing, settings: { model } }: KeyspaceTarget): boolean {
  return Boolean(existing && !existing.model?.isParent && model?.isParent && !model.isGenerated);
}
