import { registerOf, unreplacedVersions, type Cell, type Sibling } from '../../causality/cell.ts';
import { isSameVersion, noOperation, type Operation } from '../../paxos/proposer.ts';
import { majority } from '../../placement/quorum.ts';
import { refName } from '../../replica/cell-ref.ts';
import type { Deps } from '../deps.ts';
import type { PlacedKey, Plan } from '../plan.ts';

/** A key that is written again within this time is marked only once, and its writer does not queue behind the mark. */
const delayMs = 200;
const timeoutMs = 5_000;

/** Returns the cell's consensus version if an ordinary write would need a majority to learn whether it was chosen. */
export function unmarkedVersion(cell: Cell): Sibling | undefined {
  const register = registerOf(cell);
  const isUnmarked = register && !register.isChosen && unreplacedVersions(cell).includes(register);
  return isUnmarked ? register : undefined;
}

/**
 * Records in a version that it was chosen, so that a cut-off region can build on it. The mark takes a separate round,
 * because a dot identifies its content. Does nothing if the key has changed. Rejects like `Consensus.run`.
 */
export async function markChosen(
  { consensus }: Pick<Deps, 'consensus'>,
  key: PlacedKey,
  { chosen, plan }: { chosen: Sibling; plan: Plan },
): Promise<void> {
  const operation: Operation<undefined> = {
    decide(state) {
      const version = registerOf(state);
      const isDue =
        version && !version.isChosen && !version.intent && isSameVersion(version, chosen);
      return { kind: isDue ? 'chosen' : 'answer', result: undefined };
    },
  };
  await consensus.run(key, { plan, operation });
}

/** Marks the version of a write whose gateway did not. A first round shows which one is chosen. Rejects like `Consensus.run`. */
export async function markLate(
  deps: Pick<Deps, 'clock' | 'consensus'>,
  key: PlacedKey,
): Promise<void> {
  const plan = planOf(deps, key);
  const chosen = registerOf((await deps.consensus.run(key, { plan, operation: noOperation })).cell);
  if (chosen) await markChosen(deps, key, { chosen, plan });
}

function planOf({ clock }: Pick<Deps, 'clock'>, key: PlacedKey): Plan {
  const startMs = clock.monotonicMs();
  const need = majority(key.replicationFactor);
  return { need, writeBack: true, startMs, deadlineMs: startMs + timeoutMs };
}

/** Marks versions in the background. If that fails, anti-entropy does it; see repair/anti-entropy/unmarked-versions. */
export class ChosenMarker {
  readonly #deps: Pick<Deps, 'clock' | 'consensus' | 'log'>;
  /** Cancels each key's pending mark. */
  readonly #pending = new Map<string, () => void>();

  constructor(deps: Pick<Deps, 'clock' | 'consensus' | 'log'>) {
    this.#deps = deps;
  }

  /** `cell` must be the result of a round. */
  markSoon(key: PlacedKey, cell: Cell): void {
    const chosen = unmarkedVersion(cell);
    if (!chosen) return;
    const { clock, log } = this.#deps;
    const name = refName(key.ref);
    const mark = (): void => {
      this.#pending.delete(name);
      markChosen(this.#deps, key, { chosen, plan: planOf(this.#deps, key) }).catch(
        (error: unknown) =>
          log.debug({ err: error, keyspace: key.keyspace }, 'left a chosen version unmarked'),
      );
    };
    this.#pending.get(name)?.();
    this.#pending.set(name, clock.after(delayMs, mark));
  }
}
