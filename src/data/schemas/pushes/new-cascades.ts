/** Decides what a push must wait for before a new `onDelete` applies. See docs/internals/cascades.md. */
import { linksOf, unlinkedReferences } from '../../metadata/keyspaces/link.ts';
import type { KeyspaceTarget } from './model-state.ts';
import { hasFreshIds } from '../../models/protected-fields.ts';

/** Returns true if a gateway with the earlier settings would change a new reference without consensus. */
export function addsMovableReference({ existing, settings }: KeyspaceTarget): boolean {
  if (!existing) return false;
  const isFixed = (field: string) =>
    existing.model?.fields.some(({ name, isImmutable }) => name === field && isImmutable);
  return !unlinkedReferences(settings, existing).every(isFixed);
}

/**
 * Returns true if a gateway with earlier settings would create a deleted parent again without its cascades. The stored
 * mark does not decide that, because an interrupted push may have added it without reaching every gateway.
 */
export function becomesParent(
  { name, existing, settings: { model } }: KeyspaceTarget,
  targets: readonly KeyspaceTarget[],
): boolean {
  if (!existing || !model?.isParent || hasFreshIds(model)) return false;
  const links = linksOf(targets.flatMap((target) => target.existing ?? []));
  return !links.some(({ parent }) => parent.name === name);
}
