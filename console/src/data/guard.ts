import { memberTexts } from '../../../src/base/json/source.ts';
import type {
  ConflictPolicy,
  ConsistencyLevel,
  StateFragment,
} from '../api/operations.generated.ts';
import { hasChanged, isObject, isSameJson } from './versions.ts';

/**
 * The strategy that stops a write from destroying versions that the user has not seen.
 *
 * - `compare-and-set`: the gateway rejects the write if the key has changed.
 * - `siblings`: the gateway keeps unseen versions next to the new one.
 * - `check-members`: the console reads first, and aborts if both sides changed the same member.
 * - `check-key`: the console reads first, and aborts if the key has changed.
 */
export type Guard = 'compare-and-set' | 'siblings' | 'check-members' | 'check-key';

const quorumGuards: Readonly<Record<ConflictPolicy, Guard>> = {
  SIBLINGS: 'siblings',
  MERGE: 'check-members',
  LAST_WRITE_WINS: 'check-key',
};

/**
 * Chooses the guard for a write. The console never sends a plain LINEARIZABLE put, which replaces all versions unless
 * `strictContext` is set.
 */
export function guardOf(conflicts: ConflictPolicy, level: ConsistencyLevel): Guard {
  return level === 'LINEARIZABLE' ? 'compare-and-set' : quorumGuards[conflicts];
}

type Versions = Pick<StateFragment, 'siblings'>;

interface Attempt {
  /** The state that the user saw, or undefined if the page did not show the key. */
  readonly baseState: Versions | undefined;
  readonly current: Versions;
  /** The new value; null for a delete. */
  readonly json: string | null;
}

/** Returns whether the write would replace data in `current` that the user has not seen. */
export function wouldOverwrite(guard: 'check-members' | 'check-key', attempt: Attempt): boolean {
  const { baseState, current, json } = attempt;
  if (!hasChanged(baseState, current)) return false;
  const [base, theirs, ours] = [baseState?.siblings[0]?.json, current.siblings[0]?.json, json].map(
    (text) => text ?? undefined,
  );
  // The key already has this write's value, for example from an earlier attempt.
  if (isSameJson(ours, theirs)) return false;
  if (guard === 'check-key') return true;
  // A MERGE delete removes only what its context has seen.
  return ours !== undefined && hasMemberConflict(base, ours, theirs);
}

type Member = string | undefined;

/** Returns whether both sides changed the same member of `base` to different values. */
function hasMemberConflict(base: Member, ours: Member, theirs: Member): boolean {
  if (isSameJson(base, ours) || isSameJson(base, theirs) || isSameJson(ours, theirs)) return false;
  if (!isObject(ours) || !isObject(theirs)) return true;
  const membersOf = (json: Member) => memberTexts(json ?? '{}');
  const [baseMembers, ourMembers, theirMembers] = [
    membersOf(base),
    membersOf(ours),
    membersOf(theirs),
  ];
  return [...new Set([...ourMembers.keys(), ...theirMembers.keys()])].some((name) =>
    hasMemberConflict(baseMembers.get(name), ourMembers.get(name), theirMembers.get(name)),
  );
}
