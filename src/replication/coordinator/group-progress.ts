import { satisfiesGroups, type GroupQuorum } from './region-quorum.ts';
import type { Attempt } from './attempt.ts';
import type { QuorumVerdict } from '../placement/quorum.ts';

/** How far an attempt has got toward an acknowledgment. */
export type Progress = 'uncalled' | 'pending' | 'acknowledged' | 'failed';

/** Tracks a round against its regional conditions, and picks the replicas that can fulfill them. */
export class GroupProgress<T> {
  readonly #groups: readonly GroupQuorum[];
  readonly #attempts: readonly Attempt<T>[];
  readonly #progressOf: (attempt: Attempt<T>) => Progress;

  /** `attempts` must be in order of preference. */
  constructor(
    groups: readonly GroupQuorum[],
    attempts: readonly Attempt<T>[],
    progressOf: (attempt: Attempt<T>) => Progress,
  ) {
    this.#groups = groups;
    this.#attempts = attempts;
    this.#progressOf = progressOf;
  }

  get verdict(): QuorumVerdict {
    if (satisfiesGroups(this.#groups, this.#isIn('acknowledged'))) return 'met';
    const isPossible = this.#isIn('acknowledged', 'pending', 'uncalled');
    return satisfiesGroups(this.#groups, isPossible) ? 'pending' : 'unreachable';
  }

  /** An uncalled replica of a group that falls short even if all pending calls succeed. */
  get missing(): Attempt<T> | undefined {
    return this.#uncalledIn(this.#isIn('acknowledged', 'pending'));
  }

  /** The best replica to call next: a missing one, then one in a group that is still waiting, then any. */
  get next(): Attempt<T> | undefined {
    return (
      this.missing ??
      this.#uncalledIn(this.#isIn('acknowledged')) ??
      this.#attempts.find((attempt) => this.#progressOf(attempt) === 'uncalled')
    );
  }

  #uncalledIn(counts: (replica: string) => boolean): Attempt<T> | undefined {
    const unmet = this.#groups.filter((group) => !satisfiesGroups([group], counts));
    return this.#attempts.find(
      (attempt) =>
        this.#progressOf(attempt) === 'uncalled' &&
        unmet.some(({ replicas }) => replicas.includes(attempt.target.replica.id)),
    );
  }

  #isIn(...states: readonly Progress[]): (replica: string) => boolean {
    const matching = this.#attempts.filter((attempt) => states.includes(this.#progressOf(attempt)));
    return (id) => matching.some(({ target }) => target.replica.id === id);
  }
}
