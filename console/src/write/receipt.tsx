import type { ReceiptFragment, ReplicaStatus } from '../api/operations.generated.ts';
import { duration, listed, many } from '../parts/format.ts';
import { hueOf } from '../parts/replica.tsx';

/** THE TABLE of what became of a replica: in a word, and how good that is. */
export const statuses: Readonly<Record<ReplicaStatus, readonly [word: string, tone: string]>> = {
  OK: ['answered', 'good'],
  REPAIRED: ['was behind, mended', 'good'],
  STALE: ['behind', 'warn'],
  HINTED: ['away, kept for it', 'warn'],
  PENDING: ['still on its way', 'busy'],
  TIMEOUT: ['no answer in time', 'bad'],
  DOWN: ['not reachable', 'bad'],
  REFUSED: ['refused', 'bad'],
  NOT_ASKED: ['not needed', 'off'],
};

/** Their time is that of giving up. */
const unanswered: ReadonlySet<ReplicaStatus> = new Set(['DOWN', 'TIMEOUT', 'HINTED', 'PENDING']);

interface ReceiptProps {
  readonly receipt: ReceiptFragment;
  readonly side: 'read' | 'write';
}

/** A receipt as a picture: one lane a replica, from when it was asked to when it answered. */
export function Receipt({ receipt, side }: ReceiptProps) {
  const { replicas, elapsedMs } = receipt;
  const most = Math.max(elapsedMs, ...replicas.map((one) => one.elapsedMs ?? 0), 0.001);
  return (
    <figure class="receipt">
      <figcaption>{inWords(receipt, side)}</figcaption>
      <ul>
        {replicas.toSorted(byReplica).map(({ replica, status, elapsedMs: ms, reason, role }) => {
          const [word, tone] = statuses[status];
          const isOpen = ms === null || unanswered.has(status);
          const part = isOpen ? 1 : Math.max(0.015, ms / most);
          return (
            <li key={replica} class={tone} style={{ '--hue': hueOf(replica), '--part': part }}>
              <span class="name">
                {replica}
                {role === 'FALLBACK' && <small> stands in</small>}
                {replica === receipt.leader && <small> leads</small>}
              </span>
              <span class="lane" aria-hidden="true">
                <span class={`way ${isOpen ? 'open' : ''}`} />
              </span>
              <span class="when">{isOpen ? '' : duration(ms)}</span>
              <span class={`state ${tone}`} title={reason ?? undefined}>
                {word}
              </span>
            </li>
          );
        })}
      </ul>
      <p class="aside">
        Each lane begins when the replica was asked.{' '}
        {receipt.overlapping
          ? 'Reads and writes of this kind meet in at least one replica.'
          : 'A read may meet none of the replicas that took the write: it can be older.'}
      </p>
    </figure>
  );
}

/** As on every other page, and not in the order in which the key asks for them. */
export function byReplica(
  a: { readonly replica: string },
  b: { readonly replica: string },
): number {
  return a.replica.localeCompare(b.replica, 'en', { numeric: true });
}

function inWords(receipt: ReceiptFragment, side: 'read' | 'write'): string {
  const { level, answered, required, elapsedMs, stale, repaired, hinted } = receipt;
  const did = side === 'read' ? 'answered' : 'took it';
  const notes = [
    stale > 0 && `${many(stale, 'replica')} behind`,
    repaired > 0 && `${repaired} mended`,
    hinted > 0 && `${many(hinted, 'copy', 'copies')} kept for replicas that are away`,
  ].filter((note) => note !== false);
  const more = notes.length === 0 ? '' : ` ${listed.format(notes)}.`;
  return `${level ?? 'As many as asked for'}: ${answered} ${did} within ${duration(elapsedMs)}, and ${required} had to.${more}`;
}
