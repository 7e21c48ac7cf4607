import type { Cell, Sibling } from '../../../replication/causality/cell.ts';
import { detached } from '../../../base/runtime/detached.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import { policies } from '../../metadata/policies.ts';
import { privateFieldsOf } from '../../models/field-rules.ts';

/**
 * Estimates the heap that a cached cell takes, with the forms of its values that readers attach to it. Strings count
 * two bytes per character, which is their worst case.
 */
export function cellBytes({ siblings, context, outcomes }: Cell, keyspace: Keyspace): number {
  // A merged document is kept beside the versions that it was computed from.
  const merged = Number(policies[keyspace.conflicts].merges && siblings.length > 1);
  const masked = privateFieldsOf(keyspace.model).length > 0 ? 2 : 0;
  const copies = 1 + merged + masked;
  const decodings =
    Number(keyspace.model !== undefined) + Number(keyspace.rules !== undefined) + masked;
  let bytes = 300 + 100 * context.size + 400 * (outcomes?.size ?? 0);
  for (const sibling of siblings) {
    bytes += copies * siblingBytes(sibling);
    if (decodings > 0) bytes += decodings * decodedBytes(sibling.value ?? '');
  }
  return bytes;
}

function siblingBytes({ value, past, parts, dependencies, intent }: Sibling): number {
  const hasMetadata = parts !== undefined || dependencies !== undefined || intent !== undefined;
  const metadata = hasMetadata ? 4 * JSON.stringify([parts, dependencies, intent]).length : 0;
  return 300 + 2 * (value?.length ?? 0) + 100 * (past?.size ?? 0) + metadata;
}

const [comma, brace, bracket] = Array.from(',{[', (character) => character.charCodeAt(0));

/** Counts members and containers too, because a list of empty objects takes many times the size of its text. */
function decodedBytes(text: string): number {
  let bytes = text.length;
  for (let at = 0; at < text.length; at++) {
    const code = text.charCodeAt(at);
    if (code === comma) bytes += 32;
    else if (code === brace || code === bracket) bytes += 200;
  }
  return bytes;
}

/** Like `detached`, for the strings that `decodeCell` cuts from its text. */
export function detachedCell(cell: Cell): Cell {
  const { siblings, context } = cell;
  return { ...cell, siblings: siblings.map(detachedSibling), context: detachedVector(context) };
}

export function detachedSibling(sibling: Sibling): Sibling {
  return {
    ...sibling,
    dot: { actor: detached(sibling.dot.actor), counter: sibling.dot.counter },
    writeId: detached(sibling.writeId),
    value: sibling.value && detached(sibling.value),
  };
}

export function detachedVector(vector: Cell['context']): Cell['context'] {
  const copy = new Map<string, number>();
  for (const [actor, counter] of vector) copy.set(detached(actor), counter);
  return copy;
}

/** Returns the first time after `nowMs` at which one of the cell's versions expires, or Infinity. */
export function nextExpiryMs({ siblings }: Cell, nowMs: number): number {
  let next = Infinity;
  for (const { expiresAtMs = Infinity } of siblings)
    if (expiresAtMs > nowMs) next = Math.min(next, expiresAtMs);
  return next;
}
