import { useEffect, useState } from 'preact/hooks';
import type { Keyspace } from '../api/models.ts';
import { HistoryDocument } from '../api/operations.generated.ts';
import { useQuery } from '../api/use-query.ts';
import { toRestorable, type PastVersion, type Restorable } from '../restore/plan.ts';
import { RestoreDialog } from '../restore/restore-dialog.tsx';
import { ErrorMessage } from '../ui/error-message.tsx';
import { RelativeTime } from '../ui/relative-time.tsx';
import { UserText } from '../ui/user-text.tsx';
import { Value } from './value.tsx';

interface HistoryProps {
  readonly keyspace: Keyspace;
  readonly name: string;
  /** Incremented to trigger a refetch. */
  readonly refreshCount: number;
  readonly onRestored: () => void;
}

const timeWindows: readonly (readonly [minutes: number, text: string])[] = [
  [10, 'Last 10 minutes'],
  [60, 'Last hour'],
  [1440, 'Last 24 hours'],
];

/** Shows a key's recent versions on a timeline. Versions whose bars overlap were in conflict. */
export function History({ keyspace, name, refreshCount, onRestored }: HistoryProps) {
  const [chosen, setChosen] = useState<Restorable>();
  const [restored, setRestored] = useState<Restorable>();
  const [minutes, setMinutes] = useState(60);
  const { data, isCurrent, error, refetch } = useQuery(HistoryDocument, {
    keyspace: keyspace.name,
    key: name,
    minutes,
  });
  useEffect(() => {
    if (refreshCount > 0) refetch();
  }, [refreshCount, refetch]);
  const { versions = [], complete = true } = data?.history ?? {};
  const nowMs = Date.now();
  const [startMs, endMs] = timeRangeOf(versions, nowMs);
  const choose = (version: Restorable): void => {
    setRestored(undefined);
    setChosen(version);
  };
  const finish = (): void => {
    setRestored(chosen);
    setChosen(undefined);
    onRestored();
  };
  return (
    <section class="history" aria-busy={!isCurrent}>
      <h2>History</h2>
      <label class="level">
        Time range
        <select
          value={minutes}
          onChange={({ currentTarget }) => setMinutes(Number(currentTarget.value))}
        >
          {timeWindows.map(([value, text]) => (
            <option key={value} value={value}>
              {text}
            </option>
          ))}
        </select>
      </label>
      {versions.some(({ replacedAt }) => replacedAt !== null) && (
        <p class="muted">Open an earlier version to see its value or restore it.</p>
      )}
      {error && <ErrorMessage error={error} onRetry={refetch} />}
      {data && versions.length === 0 && (
        <p class="muted">
          No writes in this time range.
          {minutes < 1440 && ' Choose a longer one to find older versions.'}
        </p>
      )}
      <p role="status">
        {restored && `Restored the version of ${new Date(restored.writtenAt).toLocaleString()}.`}
      </p>
      <ol>
        {versions.map((past) => (
          <VersionRow
            key={past.version.dot}
            past={past}
            {...{ startMs, endMs }}
            restorable={toRestorable(past, versions)}
            onChoose={choose}
          />
        ))}
      </ol>
      {!complete && (
        <p class="muted">
          This history may be incomplete: a change log was unavailable or has more entries than can
          be shown.
        </p>
      )}
      {chosen && (
        <RestoreDialog
          {...{ keyspace, name }}
          version={chosen}
          onRestored={finish}
          onClose={() => setChosen(undefined)}
        />
      )}
    </section>
  );
}

interface VersionRowProps {
  readonly past: PastVersion;
  readonly startMs: number;
  readonly endMs: number;
  readonly restorable: Restorable | undefined;
  readonly onChoose: (version: Restorable) => void;
}

function VersionRow({ past, startMs, endMs, restorable, onChoose }: VersionRowProps) {
  const { version, replacedAt, transactionId } = past;
  const { writtenAt, deleted, json } = version;
  const toFraction = (ms: number): number => (ms - startMs) / (endMs - startMs);
  const from = toFraction(Date.parse(writtenAt));
  const to = replacedAt === null ? 1 : toFraction(Date.parse(replacedAt));
  return (
    <li class={replacedAt === null ? 'current' : undefined}>
      <details>
        <summary>
          <RelativeTime at={writtenAt} />
          <span class="preview mono">
            {deleted ? <i>deleted</i> : <UserText>{json?.slice(0, 160) ?? ''}</UserText>}
          </span>
          <span class="lifespan" aria-hidden="true" style={{ '--from': from, '--to': to }} />
          <span class="until">
            {replacedAt === null ? (
              'current'
            ) : (
              <>
                replaced <RelativeTime at={replacedAt} />
              </>
            )}
          </span>
        </summary>
        {transactionId !== null && (
          <p class="transaction muted">
            Written by transaction <code>{transactionId}</code>
          </p>
        )}
        <Value json={json} />
        {restorable && (
          <p class="actions">
            <button type="button" aria-haspopup="dialog" onClick={() => onChoose(restorable)}>
              Restore this version
            </button>
          </p>
        )}
      </details>
    </li>
  );
}

function timeRangeOf(versions: readonly PastVersion[], nowMs: number): readonly [number, number] {
  const earliestMs = Math.min(
    nowMs - 1_000,
    ...versions.map(({ version }) => Date.parse(version.writtenAt)),
  );
  return [earliestMs, nowMs];
}
