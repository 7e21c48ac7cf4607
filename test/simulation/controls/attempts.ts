import type { Cell } from '../../../src/causality/cell.ts';
import type { CallOptions, CellRef, SwapRequest } from '../../../src/replica/replica.ts';
import type { Control } from './controls.ts';
import { PassingLink } from './links.ts';

/** Stores the records of idempotent writes without the dots of their attempts. */
class ForgettingAttempts extends PassingLink {
  override swap(ref: CellRef, request: SwapRequest, options: CallOptions) {
    return super.swap(ref, { ...request, next: withoutAttempts(request.next) }, options);
  }
}

function withoutAttempts(cell: Cell): Cell {
  if (!cell.outcomes) return cell;
  const records = [...cell.outcomes].map(([id, { minted: _, ...rest }]) => [id, rest] as const);
  return { ...cell, outcomes: new Map(records) };
}

export const attemptControls: readonly Control[] = [
  {
    name: 'the record of a write does not tell of its attempts',
    scenario: 'retried',
    within: 100,
    defects: () => ({ link: (link) => new ForgettingAttempts(link) }),
  },
];
