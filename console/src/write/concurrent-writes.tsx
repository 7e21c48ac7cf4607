import type { StateFragment } from '../api/operations.generated.ts';
import { versionsOf } from '../data/versions.ts';
import { Value } from '../keys/value.tsx';
import type { Guard } from '../data/guard.ts';

/** Warnings for the guards that read before writing and can therefore lose a race. */
const remainingRisks: Readonly<Partial<Record<Guard, string>>> = {
  'check-key':
    'This keyspace keeps only the last write and has no compare-and-set. The console checks the key first, but it can still overwrite a concurrent write.',
  'check-members':
    'The console checks the key first, but if another client sets the same field concurrently, the later write wins. Choose LINEARIZABLE to use compare-and-set instead.',
};

const consequences: Readonly<Record<Guard, string>> = {
  'compare-and-set': 'To save, first continue from the current version.',
  'check-key': 'To save, first continue from the current version.',
  'check-members':
    'Saving keeps changes to other fields, and fails if you both changed the same field.',
  siblings: 'If you save now, your value is kept alongside the current version as a conflict.',
};

export function RaceWarning({ guard }: { readonly guard: Guard }) {
  const risk = remainingRisks[guard];
  return risk === undefined ? null : <p class="caution">{risk}</p>;
}

interface NewerStateProps {
  readonly state: StateFragment;
  /** The state that the draft is based on, if any. */
  readonly baseState: StateFragment | undefined;
  readonly guard: Guard;
  readonly onContinue: () => void;
}

/** Shows the key's current value and lets the user choose to replace it. */
export function NewerState({ state, baseState, guard, onContinue }: NewerStateProps) {
  const change = state.exists
    ? 'changed while you were editing'
    : 'was deleted or expired while you were editing';
  return (
    <div class="newer">
      <p class="error-text" role="status">
        The key {baseState ? change : 'already exists'}. {consequences[guard]}
      </p>
      {versionsOf(state).map((json, position) => (
        <Value key={position} json={json} />
      ))}
      <button type="button" onClick={onContinue}>
        Continue from this version
      </button>
      <p class="muted">Your draft is kept, and your next save will replace this version.</p>
    </div>
  );
}
