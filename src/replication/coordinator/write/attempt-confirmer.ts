import { LRUCache } from 'lru-cache';
import { emptyCell, ordinaryPart, withOutcome, type Cell } from '../../causality/cell.ts';
import { noOutcomes, type Outcomes } from '../../causality/outcomes.ts';
import {
  createConfirmation,
  confirmationId,
  isConfirmationDue,
  isSharingDue,
  minRecordAgeUs,
  sharingId,
  unconfirmedRecords,
  unsharedRecords,
} from '../../causality/record-retention.ts';
import type { Confirmed } from '../../merging/document.ts';
import { joinInTurn } from '../../repair/join-queue.ts';
import { refName } from '../../replica/cell-ref.ts';
import { deadlineIn } from '../../../base/runtime/deadline.ts';
import type { Deps } from '../deps.ts';
import type { PlacedKey, Target } from '../plan.ts';
import { satisfiesGroups } from '../region-quorum.ts';
import { confirmGeneration, isGenerationDue } from './confirm-generation.ts';
import { backgroundPlan, finalizeAll } from './final-ranks.ts';

const maxInFlight = 100;
const maxGenerations = 1_000;
const timeoutMs = 4_000;
/** Records younger than this stay unconfirmed, because another gateway's clock may be behind. */
const marginUs = 1_000_000;

/**
 * Confirms a busy key's idempotency records in the background so that they can expire (see causality/record-retention).
 *
 * A replica that holds a record never mints its write again. Once all primaries hold it, their joined state therefore
 * contains every attempt. The confirmation is stored together with that state.
 *
 * It also runs the confirmations of `confirm-generation`, and keeps their results.
 */
export class AttemptConfirmer {
  readonly #deps: Deps;
  readonly #inFlight = new Set<string>();
  readonly #generations = new LRUCache<string, Confirmed>({ max: maxGenerations });

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  /** Starts a confirmation if the written cell needs one. A later write retries a failed one. */
  confirmIfDue(key: PlacedKey, cell: Cell): void {
    if (isGenerationDue(cell))
      this.#start(key, () => this.#confirmGeneration(key, cell), 'generation');
    const { outcomes } = cell;
    if (!outcomes) return;
    const { clock } = this.#deps;
    // Regions that meet again can together exceed `maxOutcomes` with recent records, which must not be evicted.
    const untilUs = Math.floor(clock.nowMs() * 1_000) - (key.regions ? minRecordAgeUs : marginUs);
    const confirmation =
      isConfirmationDue(outcomes, untilUs) && dueConfirmation(key, outcomes, untilUs);
    if (!confirmation) return;
    this.#start(key, () => this.#confirm(key, confirmation));
  }

  /** Returns this gateway's latest confirmation of the record under a key. */
  generationOf({ ref }: PlacedKey): Confirmed | undefined {
    return this.#generations.size > 0 ? this.#generations.peek(refName(ref)) : undefined;
  }

  /** Starts to finalize the cell's provisional versions, so that the key accepts such writes again. */
  finalize(key: PlacedKey, cell: Cell): void {
    const deps = this.#deps;
    this.#start(key, () => finalizeAll(deps, key, { plan: backgroundPlan(deps), cell }));
  }

  /** A key has one task of each kind in flight. */
  #start(key: PlacedKey, run: () => Promise<unknown>, kind = 'attempts'): void {
    const { hints, log } = this.#deps;
    const name = `${kind} ${refName(key.ref)}`;
    if (this.#inFlight.has(name) || this.#inFlight.size >= maxInFlight) return;
    this.#inFlight.add(name);
    const work = run()
      .catch((error: unknown) => log.debug({ error }, 'could not store a confirmation'))
      .finally(() => this.#inFlight.delete(name));
    hints.track(work);
  }

  async #confirmGeneration(key: PlacedKey, cell: Cell): Promise<void> {
    const plan = backgroundPlan(this.#deps);
    this.#generations.set(
      refName(key.ref),
      await confirmGeneration(this.#deps, key, { plan, cell }),
    );
  }

  async #confirm(key: PlacedKey, confirmation: Confirmation): Promise<void> {
    const { targets } = confirmation;
    const options = deadlineIn(this.#deps.clock, timeoutMs);
    const copies = await Promise.all(targets.map(({ replica }) => replica.read(key.ref, options)));
    const cell = withConfirmation(
      key,
      copies.map((copy) => copy.cell),
      confirmation,
    );
    await Promise.all(
      targets.map(({ replica }, index) =>
        joinInTurn(this.#deps.clock, replica, { ...key, cell, guess: copies[index] }, options),
      ),
    );
  }
}

interface Confirmation {
  readonly id: typeof confirmationId | typeof sharingId;
  /** The primaries that must hold a record. */
  readonly targets: readonly Target[];
  readonly untilUs: number;
}

/** While a primary is unavailable, records can still be marked as shared if each region has a majority. */
function dueConfirmation(
  key: PlacedKey,
  outcomes: Outcomes,
  untilUs: number,
): Confirmation | undefined {
  const targets = key.targets.filter(({ replica }) => replica.state === 'UP' && replica.votes);
  if (targets.length === key.targets.length) return { id: confirmationId, targets, untilUs };
  const isUp = (id: string): boolean => targets.some(({ replica }) => replica.id === id);
  const canShare = key.regions && satisfiesGroups(key.regions.each, isUp);
  return canShare && isSharingDue(outcomes, untilUs)
    ? { id: sharingId, targets, untilUs }
    : undefined;
}

/** Joins the primaries' cells, and confirms records up to `untilUs` or the first one that a primary lacks. */
function withConfirmation(
  { convergence }: PlacedKey,
  cells: readonly Cell[],
  { id, untilUs }: Confirmation,
): Cell {
  const joined = ordinaryPart(cells.reduce(convergence.join, emptyCell));
  const pendingIn = id === sharingId ? unsharedRecords : unconfirmedRecords;
  const atUs = pendingIn(joined.outcomes ?? noOutcomes)
    .filter(([recordId]) => !cells.every(({ outcomes }) => outcomes?.has(recordId)))
    .reduce((earliest, [, record]) => Math.min(earliest, record.atUs - 1), untilUs);
  return withOutcome(joined, id, createConfirmation(atUs));
}
