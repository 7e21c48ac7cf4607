import { useMemo } from 'preact/hooks';
import type { Keyspace } from '../api/models.ts';
import type { ReceiptFragment, StateFragment } from '../api/operations.generated.ts';
import { RelativeTime } from '../ui/relative-time.tsx';
import { expiryOfVersion, type Expiry } from '../data/expiry.ts';
import { useValueEditor } from '../data/editor.ts';
import { WriteError } from '../data/write-error.tsx';
import { mergeJson } from './merge-json.ts';
import { Value } from './value.tsx';

interface VersionsProps {
  readonly keyspace: Keyspace;
  readonly name: string;
  readonly state: StateFragment;
  readonly canWrite: boolean;
  /** The receipt is undefined if the write was rejected because the key had changed. */
  readonly onDone: (receipt: ReceiptFragment | undefined) => void;
}

/** Shows conflicting versions with buttons to resolve them. An error stays visible after the conflict ends. */
export function Versions({ keyspace, name: key, state, canWrite, onDone }: VersionsProps) {
  const editor = useValueEditor((result) =>
    onDone(result.kind === 'written' ? result.receipt : undefined),
  );
  const level = keyspace.defaultWriteLevel;
  const keep = (json: string, expiry: Expiry): void =>
    editor.run({ keyspace: keyspace.name, key, json, baseState: state, level, expiry });
  return (
    <>
      {state.inConflict && (
        <VersionList {...{ state, canWrite }} disabled={editor.isRunning} onKeep={keep} />
      )}
      <WriteError keyspace={keyspace.name} editor={editor} />
    </>
  );
}

interface VersionListProps extends Pick<VersionsProps, 'state' | 'canWrite'> {
  readonly disabled: boolean;
  readonly onKeep: (json: string, expiry: Expiry) => void;
}

/** Shows concurrent versions side by side, followed by a suggested merge. */
function VersionList({ state, canWrite, disabled, onKeep }: VersionListProps) {
  const { siblings } = state;
  const merged = useMemo(() => mergeJson(siblings.flatMap(({ json }) => json ?? [])), [siblings]);
  const equalsExisting = siblings.some(({ json }) => json === merged);
  return (
    <div class="conflict">
      <ol class="versions">
        {siblings.map(({ dot, writtenAt, expiresAt, json }, index) => (
          <li key={dot}>
            <h3>
              {index === 0 ? 'Newest' : 'Older'}, <RelativeTime at={writtenAt} />
            </h3>
            <Value json={json} />
            {expiresAt !== null && (
              <p class="muted">Expires {new Date(expiresAt).toLocaleString()}</p>
            )}
            {canWrite && json !== null && (
              <button
                type="button"
                disabled={disabled}
                onClick={() => onKeep(json, expiryOfVersion(state, expiresAt))}
              >
                Keep this version
              </button>
            )}
          </li>
        ))}
        {!equalsExisting && (
          <li class="merged">
            <h3>Merged</h3>
            <Value json={merged} />
            {canWrite && (
              <button
                type="button"
                class="primary"
                disabled={disabled}
                onClick={() => onKeep(merged, 'keep')}
              >
                Save merged value
              </button>
            )}
          </li>
        )}
      </ol>
    </div>
  );
}
