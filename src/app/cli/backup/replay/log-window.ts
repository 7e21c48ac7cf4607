import type {
  Change,
  ChangePosition,
  ChangeSource,
} from '../../../../replication/replica/change-source.ts';
import type { StoredKeyspace } from '../../../../replication/replica/index-store.ts';
import { ReplicaError } from '../../../../replication/replica/replica.ts';

export interface LogWindow {
  /** A position, or an age in ms. */
  readonly from: ChangePosition | number;
  /** A later position of the same incarnation. */
  readonly to: ChangePosition;
  readonly keyspaces: readonly StoredKeyspace[];
}

/** A Bloom filter that matches every key. The replica hashes a list of keyspaces, but would search a list of ranges. */
const allKeys = Uint8Array.of(0xff);

const gapReasons = {
  trimmed: 'its change log was trimmed past the base',
  incarnation: 'it was replaced, restored or upgraded after the base',
} as const;

/** Returns why the log cannot be read from a position, or undefined if it can. It reads no rows. */
export function checkLog(source: ChangeSource, from: ChangePosition): Promise<string | undefined> {
  const afterLastRow = { ...from, window: { until: from.seen, seq: Number.MAX_SAFE_INTEGER } };
  return readWindow(source, { from: afterLastRow, to: from, keyspaces: [] }, () => undefined);
}

/**
 * Passes the changes of a window to `onChange`, those of each key in order. Returns why the replica could not supply
 * all of them, or undefined if it did.
 */
export async function readWindow(
  source: ChangeSource,
  { from, to, keyspaces }: LogWindow,
  onChange: (change: Change) => void,
): Promise<string | undefined> {
  const filter = { ranges: [], keyFilter: { keyspaces, bloomFilter: allKeys }, until: to.seen };
  try {
    const session = await source.open({ onLost: () => undefined });
    try {
      let position = typeof from === 'number' ? (await session.since(from)).position : from;
      for (;;) {
        const page = await session.read(position, filter);
        if (page.kind === 'gap') return gapReasons[page.reason];
        page.changes.forEach(onChange);
        if (!page.more) return undefined;
        position = page.position;
      }
    } finally {
      session.close();
    }
  } catch (error) {
    if (error instanceof ReplicaError) return `it is unavailable: ${error.message}`;
    throw error;
  }
}
