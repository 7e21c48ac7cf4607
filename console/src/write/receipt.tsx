import type { ReceiptFragment, ReplicaStatus } from '../api/operations.generated.ts';
import { formatDuration, listFormat, plural } from '../ui/format.ts';
import { hueOf } from '../ui/replica.tsx';

export const statusLabels: Readonly<Record<ReplicaStatus, readonly [label: string, tone: string]>> =
  {
    OK: ['responded', 'good'],
    REPAIRED: ['repaired', 'good'],
    STALE: ['stale', 'warn'],
    HINTED: ['hint stored', 'warn'],
    PENDING: ['pending', 'busy'],
    TIMEOUT: ['timed out', 'bad'],
    DOWN: ['unreachable', 'bad'],
    REFUSED: ['rejected', 'bad'],
    NOT_ASKED: ['not contacted', 'off'],
  };

/** Statuses whose elapsed time is not a response time. */
const noResponseStatuses: ReadonlySet<ReplicaStatus> = new Set([
  'DOWN',
  'TIMEOUT',
  'HINTED',
  'PENDING',
]);

type Outcome = Pick<ReceiptFragment['replicas'][number], 'status' | 'reason' | 'role'>;

function labelOf({ status, reason, role }: Outcome): readonly [label: string, tone: string] {
  // The gateway gives a reason only if it passed over an unhealthy replica.
  if (status === 'NOT_ASKED' && reason !== null) return ['skipped, not healthy', 'warn'];
  if (status === 'HINTED' && role === 'PRIMARY') return ['missed the write, hint stored', 'warn'];
  return statusLabels[status];
}

interface ReceiptProps {
  readonly receipt: ReceiptFragment;
  readonly operation: 'read' | 'write';
}

/** Draws a receipt with one bar per replica, scaled to its response time. */
export function Receipt({ receipt, operation }: ReceiptProps) {
  const { replicas, elapsedMs, answered, stalenessMs } = receipt;
  if (answered === 0 && stalenessMs !== null)
    return <CachedReceipt {...{ receipt, stalenessMs }} />;
  const maxMs = Math.max(elapsedMs, ...replicas.map((entry) => entry.elapsedMs ?? 0), 0.001);
  return (
    <figure class="receipt">
      <figcaption>{summarize(receipt, operation)}</figcaption>
      <ul>
        {replicas
          .toSorted(compareByReplica)
          .map(({ replica, region, status, elapsedMs: ms, reason, role }) => {
            const [label, tone] = labelOf({ status, reason, role });
            const hasNoResponse = ms === null || noResponseStatuses.has(status);
            const fraction = hasNoResponse ? 1 : Math.max(0.015, ms / maxMs);
            return (
              <li
                key={replica}
                class={tone}
                style={{ '--hue': hueOf(replica), '--fraction': fraction }}
              >
                <span class="name">
                  {replica}
                  {region !== null && <small> {region}</small>}
                  {role === 'FALLBACK' && <small> fallback</small>}
                  {replica === receipt.leader && <small> leader</small>}
                </span>
                <span class="lane" aria-hidden="true">
                  <span class={`latency-bar ${hasNoResponse ? 'open' : ''}`} />
                </span>
                <span class="elapsed">{hasNoResponse ? '' : formatDuration(ms)}</span>
                <span class={`state ${tone}`} title={reason ?? undefined}>
                  {label}
                </span>
              </li>
            );
          })}
      </ul>
      <p class="muted">
        {replicas.length > 0
          ? 'Bars show each replica’s response time.'
          : 'A user’s receipt does not name replicas.'}{' '}
        {receipt.overlapping
          ? 'Read and write quorums overlap in at least one replica.'
          : 'Read and write quorums may not overlap, so reads can be stale.'}
      </p>
    </figure>
  );
}

function CachedReceipt(props: { readonly receipt: ReceiptFragment; readonly stalenessMs: number }) {
  const { receipt, stalenessMs } = props;
  return (
    <figure class="receipt">
      <figcaption>
        {titleOf(receipt)}: served from the gateway’s memory in {formatDuration(receipt.elapsedMs)}.
      </figcaption>
      <p class="muted">
        No replica was contacted. The result can lack the writes of the last{' '}
        {formatDuration(stalenessMs)}.
      </p>
    </figure>
  );
}

function titleOf({ level, region }: ReceiptFragment): string {
  return `${level ?? 'Custom quorum'}${region === null ? '' : ` from ${region}`}`;
}

/** Orders replicas by name, as other pages do, rather than by the key's preference list. */
export function compareByReplica(
  a: { readonly replica: string },
  b: { readonly replica: string },
): number {
  return a.replica.localeCompare(b.replica, 'en', { numeric: true });
}

function summarize(receipt: ReceiptFragment, operation: 'read' | 'write'): string {
  const { answered, required, elapsedMs, stale, repaired, hinted } = receipt;
  const verb = operation === 'read' ? 'responded' : 'acknowledged';
  const down = receipt.replicas.filter(({ status }) => status === 'DOWN').length;
  const notes = [
    down > 0 && `${plural(down, 'replica')} unreachable`,
    stale > 0 && plural(stale, 'stale replica'),
    repaired > 0 && `${repaired} repaired`,
    hinted > 0 && `${plural(hinted, 'hint')} stored for unavailable replicas`,
  ].filter((note) => note !== false);
  const more = notes.length === 0 ? '' : ` ${listFormat.format(notes)}.`;
  return `${titleOf(receipt)}: ${plural(answered, 'replica')} ${verb} in ${formatDuration(elapsedMs)} (${required} required).${more}`;
}
