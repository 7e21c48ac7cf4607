import type { Cell } from '../../../src/replication/causality/cell.ts';
import type {
  CallOptions,
  CellRef,
  SwapRequest,
} from '../../../src/replication/replica/replica.ts';
import { attemptReturns } from '../scripts/retries.ts';
import type { Control } from './controls.ts';
import type { Defects } from './defects.ts';
import { PassingLink } from './links.ts';

/** Rewrites every cell on its way to a replica. */
export function rewritingCells(rewrite: (cell: Cell) => Cell): Defects {
  class RewritingLink extends PassingLink {
    override swap(ref: CellRef, request: SwapRequest, options: CallOptions) {
      return super.swap(ref, { ...request, next: rewrite(request.next) }, options);
    }
  }
  return { link: (link) => new RewritingLink(link) };
}

function withoutAttempts(cell: Cell): Cell {
  if (!cell.outcomes) return cell;
  const records = [...cell.outcomes].map(
    ([id, { minted: _, edited: __, ...rest }]) => [id, rest] as const,
  );
  return { ...cell, outcomes: new Map(records) };
}

function withIdPerAttempt(cell: Cell): Cell {
  const siblings = cell.siblings.map((version) => {
    const { parts } = version;
    const more = parts?.more?.map((part) =>
      part.kind === 'once' ? { ...part, id: parts.dots[part.by].join(':') } : part,
    );
    return more ? { ...version, parts: { ...parts, more } } : version;
  });
  return { siblings, context: cell.context };
}

export const attemptControls: readonly Control[] = [
  {
    name: 'the record of a write does not tell of its attempts',
    scenario: 'retried',
    script: attemptReturns,
    defects: () => rewritingCells(withoutAttempts),
  },
  {
    name: 'a write leaves a frozen replica without listing its attempts',
    scenario: 'failover',
    defects: () => rewritingCells(withoutAttempts),
  },
  {
    name: 'an increment leaves a frozen replica without a record, under another ID',
    scenario: 'failover-merging',
    defects: () => rewritingCells(withIdPerAttempt),
  },
  {
    name: 'the record of a document change does not list its attempts',
    scenario: 'retried-late',
    defects: () => rewritingCells(withoutAttempts),
  },
];
