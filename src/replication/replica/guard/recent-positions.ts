import type { ChangePosition } from '../change-source.ts';

/** A poll from an older position could pass many log rows. */
const maxAgeMs = 1_000;
const minStepMs = 20;

/** The log positions that a replica's latest polls have returned. They save a scan the poll before its first read. */
export class RecentPositions {
  /** Oldest first. */
  readonly #all: { position: ChangePosition; receivedMs: number }[] = [];

  add(position: ChangePosition, receivedMs: number): void {
    if (receivedMs - (this.#all.at(-1)?.receivedMs ?? -Infinity) < minStepMs) return;
    if (this.#all.push({ position, receivedMs }) > maxAgeMs / minStepMs) this.#all.shift();
  }

  /** Returns a position from shortly before this time, if there is one. */
  before(timeMs: number): ChangePosition | undefined {
    const latest = this.#all.findLast(({ receivedMs }) => receivedMs < timeMs);
    return latest && timeMs - latest.receivedMs <= maxAgeMs ? latest.position : undefined;
  }
}
