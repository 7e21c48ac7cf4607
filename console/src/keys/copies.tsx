import { useEffect } from 'preact/hooks';
import { CopiesDocument, type CopiesQuery } from '../api/operations.generated.ts';
import { useQuery } from '../api/use-query.ts';
import { ErrorMessage } from '../ui/error-message.tsx';
import { formatDuration } from '../ui/format.ts';
import { RelativeTime } from '../ui/relative-time.tsx';
import { ReplicaName } from '../ui/replica.tsx';
import { compareByReplica, statusLabels } from '../write/receipt.tsx';

type Copy = CopiesQuery['copies'][number];

interface CopiesProps {
  readonly keyspace: string;
  readonly name: string;
  /** Incremented to trigger a refetch. */
  readonly refreshCount: number;
}

/** Compares the replicas' copies of a key, with one column per replica and one row per version. */
export function Copies({ keyspace, name, refreshCount }: CopiesProps) {
  const { data, error, refetch } = useQuery(CopiesDocument, { keyspace, key: name });
  useEffect(() => {
    if (refreshCount > 0) refetch();
  }, [refreshCount, refetch]);
  const copies = data?.copies.toSorted(compareByReplica) ?? [];
  const versions = collectVersions(copies);
  return (
    <section class="copies">
      <h2>Replica copies</h2>
      {error && <ErrorMessage error={error} onRetry={refetch} />}
      <div class="scroll-x" tabIndex={0} role="region" aria-label="Replica copies">
        <table class="grid">
          <thead>
            <tr>
              <th scope="col">Version</th>
              {copies.map((copy) => (
                <th key={copy.replica} scope="col">
                  <ReplicaName id={copy.replica} region={copy.region} zone={copy.zone} />
                </th>
              ))}
            </tr>
          </thead>
          <tbody>
            {versions.map(({ dot, writtenAt, deleted }) => (
              <tr key={dot}>
                <th scope="row">
                  <RelativeTime at={writtenAt} />
                  {deleted && ' (deletion)'}
                  <small class="mono">{formatDot(dot, copies)}</small>
                </th>
                {copies.map((copy) => (
                  <td key={copy.replica}>{renderStatus(copy, dot)}</td>
                ))}
              </tr>
            ))}
            <tr>
              <th scope="row">Status</th>
              {copies.map(({ replica, status, elapsedMs, reason }) => (
                <td key={replica}>
                  <span class={`state ${statusLabels[status][1]}`}>
                    {status === 'OK' ? 'up to date' : statusLabels[status][0]}
                  </span>
                  <small>{reason ?? (elapsedMs === null ? '' : formatDuration(elapsedMs))}</small>
                </td>
              ))}
            </tr>
          </tbody>
        </table>
      </div>
      {data && versions.length === 0 && <p class="muted">No replica has a copy of this key.</p>}
    </section>
  );
}

/** Returns the distinct versions across all copies, newest first. */
function collectVersions(
  copies: readonly Copy[],
): readonly NonNullable<Copy['versions']>[number][] {
  const byDot = new Map(
    copies.flatMap(({ versions }) => versions ?? []).map((version) => [version.dot, version]),
  );
  return [...byDot.values()].sort((a, b) => (a.writtenAt < b.writtenAt ? 1 : -1));
}

function renderStatus({ versions, seen }: Copy, dot: string) {
  if (!versions) return <span class="muted">unknown</span>;
  if (versions.some((version) => version.dot === dot))
    return <span class="state good">stored</span>;
  const [actor, counter] = parseDot(dot);
  const hasSeen = seen?.some((entry) => entry.actor === actor && entry.counter >= counter) ?? false;
  // A version that the replica has seen but no longer stores was superseded.
  return hasSeen ? (
    <span class="state busy">superseded</span>
  ) : (
    <span class="state warn">missing</span>
  );
}

/** Formats a dot (`actor:counter`), showing the replica's name instead of its incarnation. */
function formatDot(dot: string, copies: readonly Copy[]): string {
  const [actor, counter] = parseDot(dot);
  const replicaId = copies.find(({ incarnation }) => incarnation === actor)?.replica;
  const writer = actor === 'pi' ? 'consensus' : (replicaId ?? actor.slice(0, 8));
  return `${writer} · ${counter.toString(36)}`;
}

function parseDot(dot: string): readonly [actor: string, counter: number] {
  const separator = dot.lastIndexOf(':');
  return [dot.slice(0, separator), Number(dot.slice(separator + 1))];
}
