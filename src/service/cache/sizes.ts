import type { Cell, Sibling } from '../../causality/cell.ts';

/** Estimates the heap that a cached cell takes. Strings count two bytes per character, which is their worst case. */
export function cellBytes({ siblings, context, outcomes }: Cell): number {
  let bytes = 300 + 100 * context.size + 400 * (outcomes?.size ?? 0);
  for (const sibling of siblings) bytes += siblingBytes(sibling);
  return bytes;
}

function siblingBytes({ value, past, parts, dependencies, intent }: Sibling): number {
  const hasMetadata = parts !== undefined || dependencies !== undefined || intent !== undefined;
  const metadata = hasMetadata ? 4 * JSON.stringify([parts, dependencies, intent]).length : 0;
  return 300 + 2 * (value?.length ?? 0) + 100 * (past?.size ?? 0) + metadata;
}

/** Returns the first time after `nowMs` at which one of the cell's versions expires, or Infinity. */
export function nextExpiryMs({ siblings }: Cell, nowMs: number): number {
  let next = Infinity;
  for (const { expiresAtMs = Infinity } of siblings)
    if (expiresAtMs > nowMs) next = Math.min(next, expiresAtMs);
  return next;
}
