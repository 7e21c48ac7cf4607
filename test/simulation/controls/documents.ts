import type { Cell } from '../../../src/replication/causality/cell.ts';
import type {
  CallOptions,
  CellRef,
  SwapRequest,
  SwapResult,
} from '../../../src/replication/replica/replica.ts';
import { voteAfterMissedReset } from '../scripts/documents.ts';
import type { Control } from './controls.ts';
import { PassingLink } from './links.ts';

/** Drops one kind of CRDT metadata from stored documents. */
export class ForgettingParts extends PassingLink {
  readonly #kind: string;

  constructor(inner: ConstructorParameters<typeof PassingLink>[0], kind: string) {
    super(inner);
    this.#kind = kind;
  }
  override swap(ref: CellRef, request: SwapRequest, options: CallOptions): Promise<SwapResult> {
    return super.swap(ref, { ...request, next: this.#without(request.next) }, options);
  }
  #without(cell: Cell): Cell {
    const siblings = cell.siblings.map((version) => {
      const { parts } = version;
      if (!parts?.more) return version;
      const more = parts.more.filter((part) => (part as { kind: string }).kind !== this.#kind);
      return { ...version, parts: { ...parts, more } };
    });
    return { ...cell, siblings };
  }
}

export const documentControls: readonly Control[] = [
  {
    name: 'a reset drops totals, and does not say what it had seen of them',
    scenario: 'merging',
    script: voteAfterMissedReset,
    defects: () => ({ link: (link) => new ForgettingParts(link, 'taken') }),
  },
  {
    name: 'an add names no element',
    scenario: 'merging',
    defects: () => ({ link: (link) => new ForgettingParts(link, 'element') }),
  },
];
