import { digestOf, encodeCell } from '../../../src/replication/causality/cell-codec.ts';
import type { Clock } from '../../../src/base/runtime/clock.ts';
import {
  hintKey,
  type Hint,
  type HintClaim,
  type HintCount,
  type HintRemoval,
  type NewHint,
} from '../../../src/replication/replica/hint-store.ts';
import { refName, type CellRef } from '../../../src/replication/replica/cell-ref.ts';

export interface StoredHint {
  readonly hint: Hint;
  readonly bytes: number;
  readonly createdAtMs: number;
  readonly expiresAtMs: number;
  claimedUntilMs: number;
  claimedBy: string | undefined;
}

/** In-memory equivalent of the `hints` table. See `HintStore`. */
export class MemoryHints {
  readonly #clock: Clock;
  readonly #hints = new Map<string, StoredHint>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  put({ ttlMs, ...hint }: NewHint): void {
    const digest = digestOf(hint.cell);
    const name = hintKey({ ...hint, digest });
    const { siblings, context, outcomes } = encodeCell(hint.cell);
    const existing = this.#hints.get(name);
    this.#hints.set(name, {
      hint: { ...hint, digest },
      bytes: Buffer.byteLength(siblings + context + outcomes),
      createdAtMs: existing?.createdAtMs ?? this.#nowMs(),
      expiresAtMs: Math.max(existing?.expiresAtMs ?? 0, this.#nowMs() + ttlMs),
      claimedUntilMs: -Infinity,
      claimedBy: undefined,
    });
  }

  claim({ target, limit, claimMs, owner }: HintClaim): readonly Hint[] {
    const nowMs = this.#nowMs();
    const claimable = [...this.#hints]
      .filter(
        ([, { hint, expiresAtMs, claimedUntilMs }]) =>
          hint.target === target && expiresAtMs > nowMs && claimedUntilMs <= nowMs,
      )
      .sort(([a], [b]) => (a < b ? -1 : 1))
      .slice(0, limit)
      .map(([, entry]) => entry);
    for (const entry of claimable) {
      entry.claimedUntilMs = nowMs + claimMs;
      entry.claimedBy = owner;
    }
    return claimable.map(({ hint }) => hint);
  }

  remove({ hints, owner }: HintRemoval): void {
    for (const hint of hints) {
      const name = hintKey(hint);
      if (this.#hints.get(name)?.claimedBy === owner) this.#hints.delete(name);
    }
  }

  counts(): readonly HintCount[] {
    const targets = new Map<string, HintCount>();
    for (const { hint, bytes, createdAtMs } of this.#hints.values()) {
      const { target } = hint;
      const before = targets.get(target) ?? { target, hints: 0, bytes: 0, oldestMs: 0 };
      targets.set(target, {
        target,
        hints: before.hints + 1,
        bytes: before.bytes + bytes,
        oldestMs: Math.max(before.oldestMs, this.#nowMs() - createdAtMs),
      });
    }
    return [...targets.values()].sort((a, b) => (a.target < b.target ? -1 : 1));
  }

  has(ref: CellRef): boolean {
    const nowMs = this.#nowMs();
    return [...this.#hints.values()].some(
      ({ hint, expiresAtMs, claimedUntilMs }) =>
        refName(hint.ref) === refName(ref) && (expiresAtMs > nowMs || claimedUntilMs > nowMs),
    );
  }

  expire(limit: number): number {
    const nowMs = this.#nowMs();
    const expired = [...this.#hints]
      .filter(
        ([, { expiresAtMs, claimedUntilMs }]) => expiresAtMs <= nowMs && claimedUntilMs <= nowMs,
      )
      .slice(0, limit);
    for (const [name] of expired) this.#hints.delete(name);
    return expired.length;
  }

  removeKeyspace({ tenant, storageName }: { tenant: string; storageName: string }): void {
    for (const [name, { hint }] of this.#hints) {
      if (hint.ref.tenant === tenant && hint.ref.storageName === storageName)
        this.#hints.delete(name);
    }
  }

  save(): ReadonlyMap<string, StoredHint> {
    return new Map([...this.#hints].map(([name, entry]) => [name, { ...entry }]));
  }

  load(saved: ReadonlyMap<string, StoredHint> = new Map()): void {
    this.#hints.clear();
    for (const [name, entry] of saved) this.#hints.set(name, { ...entry });
  }

  #nowMs(): number {
    return this.#clock.monotonicMs();
  }
}
