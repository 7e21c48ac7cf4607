import type { StateFragment } from '../api/operations.generated.ts';
import { Value } from '../keys/value.tsx';
import type { Guard } from './guard.ts';

/** The risk that remains where the console can only check before it writes. */
const remainingRisks: Readonly<Partial<Record<Guard, string>>> = {
  'check-key':
    'This keyspace keeps only the last write and has no compare-and-set. The console checks the key first, but it can still overwrite a write that arrives at the same moment.',
  'check-members':
    'The console checks the key first, but if someone sets the same member at the same moment, the later write overwrites the earlier. LINEARIZABLE uses compare-and-set instead.',
};

const consequences: Readonly<Record<Guard, string>> = {
  'compare-and-set': 'Saving is refused until you continue from the current version.',
  'check-key': 'Saving is refused until you continue from the current version.',
  'check-members':
    'Saving keeps the changes to other members, and is refused if you both changed the same one.',
  siblings: 'If you save now, your value is kept beside the current version as a conflict.',
};

/** Warns of the race that the guard cannot rule out; renders nothing if there is none. */
export function RaceWarning({ guard }: { readonly guard: Guard }) {
  const risk = remainingRisks[guard];
  return risk === undefined ? null : <p class="caution">{risk}</p>;
}

interface NewerStateProps {
  readonly state: StateFragment;
  /** The state that the draft is based on, if any. */
  readonly shown: StateFragment | undefined;
  readonly guard: Guard;
  readonly onContinue: () => void;
}

/** Shows what the key holds now, and lets the user choose to replace that. */
export function NewerState({ state, shown, guard, onContinue }: NewerStateProps) {
  const change = state.exists ? 'was written meanwhile' : 'was deleted or has expired meanwhile';
  return (
    <div class="newer">
      <p class="wrong" role="status">
        The key {shown ? change : 'already exists'}. {consequences[guard]}
      </p>
      {state.siblings.slice(0, state.inConflict ? undefined : 1).map(({ dot, json }) => (
        <Value key={dot} json={json} />
      ))}
      <button type="button" onClick={onContinue}>
        Continue from this version
      </button>
      <p class="aside">Your text stays as it is, and your next save replaces this version.</p>
    </div>
  );
}
