import type { Keyspace } from '../api/models.ts';
import type { StateFragment } from '../api/operations.generated.ts';
import { expiryOfKey, type Expiry } from '../data/expiry.ts';

export interface ExpiryDraft {
  readonly seconds: string;
  readonly isRemoved: boolean;
}

interface ExpiryFieldProps {
  readonly keyspace: Keyspace;
  readonly baseState: StateFragment | undefined;
  readonly draft: ExpiryDraft;
  readonly onChange: (draft: ExpiryDraft) => void;
}

/** Keeps the existing value's expiry if the field is empty. */
export function expiryOf(draft: ExpiryDraft, baseState: StateFragment | undefined): Expiry {
  if (draft.seconds !== '') return { seconds: Number(draft.seconds) };
  return baseState?.exists && !draft.isRemoved ? 'keep' : undefined;
}

export function ExpiryField({ keyspace, baseState, draft, onChange }: ExpiryFieldProps) {
  const { defaultTtlSeconds } = keyspace;
  const expiresAt = expiryOfKey(baseState);
  const currentExpiry =
    expiresAt === null ? 'no expiry' : `expires ${new Date(expiresAt).toLocaleString()}`;
  const defaultExpiry = defaultTtlSeconds === null ? 'no expiry' : `${defaultTtlSeconds} seconds`;
  const isKept = expiryOf({ ...draft, seconds: '' }, baseState) === 'keep';
  return (
    <div class="expiry">
      <label>
        Time to live (seconds)
        <input
          type="number"
          min={1}
          value={draft.seconds}
          aria-describedby="expiry-help"
          onInput={({ currentTarget }) => onChange({ ...draft, seconds: currentTarget.value })}
        />
      </label>
      <small id="expiry-help" class="muted">
        If empty: {isKept ? currentExpiry : defaultExpiry}
      </small>
      {expiresAt !== null && defaultTtlSeconds === null && (
        <label class="check">
          <input
            type="checkbox"
            checked={draft.isRemoved}
            onChange={({ currentTarget }) =>
              onChange({ seconds: '', isRemoved: currentTarget.checked })
            }
          />
          Remove expiry
        </label>
      )}
    </div>
  );
}
