import { hash } from 'node:crypto';
import { stringifyResult } from '../../../base/json/raw.ts';
import type { Values } from './part.ts';

/** Hashes a record's JSON with sorted members, as the client does. If the two ever differ, the record is only sent again. */
function fingerprintOf(record: unknown): string {
  const text = JSON.stringify(record, (_name, value: unknown) =>
    typeof value !== 'object' || value === null || Array.isArray(value)
      ? value
      : Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1))),
  );
  return hash('sha256', text, 'hex').slice(0, 24);
}

/** Returns a record or a page in which each record that the client holds is replaced by its fingerprint. */
export function withoutHeld(value: unknown, isPage: boolean, held: ReadonlySet<string>): unknown {
  const shorten = (record: unknown): unknown => {
    const fingerprint = fingerprintOf(JSON.parse(stringifyResult(record)));
    return held.has(fingerprint) ? fingerprint : record;
  };
  if (!isPage) return shorten(value);
  const { edges, pageInfo } = value as { edges: readonly Values[]; pageInfo: unknown };
  return { pageInfo, edges: edges.map(({ cursor, node }) => ({ cursor, node: shorten(node) })) };
}
