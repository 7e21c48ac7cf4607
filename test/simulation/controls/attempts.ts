import type { Cell } from '../../../src/replication/causality/cell.ts';
import { withoutRecordsUpTo } from '../../../src/replication/causality/record-retention.ts';
import type {
  CallOptions,
  CellRef,
  Replica,
  SwapRequest,
} from '../../../src/replication/replica/replica.ts';
import { attemptReturns, attemptReturnsToIdleKey } from '../scripts/retries.ts';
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

function trimmingUpTo(timeOf: (expiredUs: number) => number): Defects {
  return {
    store({ store, repair: { trimmer } }) {
      const expired = trimmer.expiredUpToUs.bind(trimmer);
      trimmer.expiredUpToUs = () => timeOf(expired());
      return store;
    },
  };
}

/** Trims a key on each replica that a survey reaches. */
class UnconfirmedTrimLink extends PassingLink {
  override summarizeKeyspaces: Replica['summarizeKeyspaces'] = async (request, options) => {
    const ref = { tenant: 't', storageName: 'values', key: 'k' };
    const { cell, digest: expected } = await this.inner.read(ref, options);
    const next = withoutRecordsUpTo(cell, request.recordsUpToUs ?? 0);
    if (next !== cell) await this.inner.trimRecords(ref, { expected, next }, options);
    return this.inner.summarizeKeyspaces(request, options);
  };
}

export const attemptControls: readonly Control[] = [
  {
    name: 'idempotency records are trimmed after five minutes',
    scenario: 'trimmed',
    violation: /after a retry/,
    defects: () => trimmingUpTo((expiredUs) => expiredUs + 10 * 60e6),
  },
  {
    name: 'idempotency records are trimmed while a primary is unreachable',
    scenario: 'trimmed',
    script: attemptReturnsToIdleKey,
    violation: /is back/,
    defects: () => ({ link: (link) => new UnconfirmedTrimLink(link) }),
  },
  {
    name: 'idempotency records are never trimmed',
    scenario: 'trimmed',
    violation: /keeps an expired record/,
    defects: () => trimmingUpTo(() => 0),
  },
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
