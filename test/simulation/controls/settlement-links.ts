import type { Cell } from '../../../src/replication/causality/cell.ts';
import { PI } from '../../../src/replication/causality/dot.ts';
import type { OutcomeRecord } from '../../../src/replication/causality/outcomes.ts';
import type {
  CallOptions,
  CellRef,
  PrepareResult,
  StoredCell,
  SwapRequest,
  SwapResult,
} from '../../../src/replication/replica/replica.ts';
import type {
  HistoryRequest,
  LoggedWrites,
} from '../../../src/replication/replica/write-history.ts';
import { PassingLink } from './links.ts';

type Stage = NonNullable<OutcomeRecord['settlement']>['stage'];

/** Hides the given resolution stages from reads, so they ignore fenced or doubted writes. */
export class UnsettledReads extends PassingLink {
  readonly #stages: readonly Stage[];

  constructor(inner: PassingLink['inner'], stages: readonly Stage[]) {
    super(inner);
    this.#stages = stages;
  }

  override async read(ref: CellRef, options: CallOptions): Promise<StoredCell> {
    return without(await this.inner.read(ref, options), this.#stages);
  }
}

/** Hides fences from consensus rounds too, as if they expired like other records. */
export class ForgottenFences extends UnsettledReads {
  constructor(inner: PassingLink['inner']) {
    super(inner, ['fenced']);
  }

  override async prepare(
    ref: CellRef,
    ballot: number,
    options: CallOptions,
  ): Promise<PrepareResult> {
    const result = await this.inner.prepare(ref, ballot, options);
    return { ...result, stored: without(result.stored, ['fenced']) };
  }
}

/** Returns an empty write history and reports it as complete. */
export class SilentLogs extends PassingLink {
  override async history(
    ref: CellRef,
    args: HistoryRequest,
    options: CallOptions,
  ): Promise<LoggedWrites> {
    const log = await this.inner.history(ref, args, options);
    return { ...log, complete: true, versions: [] };
  }
}

/** Attributes every consensus round to a different write. */
export class LyingLogs extends PassingLink {
  override async history(
    ref: CellRef,
    args: HistoryRequest,
    options: CallOptions,
  ): Promise<LoggedWrites> {
    const log = await this.inner.history(ref, args, options);
    const versions = args.ballots.map((counter) => ({
      dot: { actor: PI, counter },
      writeId: 'of somebody else',
      lineage: [0],
    }));
    return { ...log, complete: true, versions };
  }
}

/** Does not restore the versions that a fenced write had replaced: they get no new dots. */
export class UnrenewedLink extends PassingLink {
  override async swap(
    ref: CellRef,
    request: SwapRequest,
    options: CallOptions,
  ): Promise<SwapResult> {
    if (request.next.siblings.some(({ earlier }) => earlier)) return { status: 'swapped' };
    return this.inner.swap(ref, request, options);
  }
}

/** Drops the greater stamp that an LWW fence gives to the surviving version. */
export class UnstampedFences extends PassingLink {
  override async swap(
    ref: CellRef,
    request: SwapRequest,
    options: CallOptions,
  ): Promise<SwapResult> {
    const isFence = request.next.siblings.some(({ dot }) => dot.actor.endsWith('~'));
    return isFence ? { status: 'swapped' } : this.inner.swap(ref, request, options);
  }
}

function without(stored: StoredCell, stages: readonly Stage[]): StoredCell {
  const { outcomes, ...rest } = stored.cell;
  if (!outcomes) return stored;
  const kept = [...outcomes].filter(
    ([, { settlement }]) => !settlement || !stages.includes(settlement.stage),
  );
  const cell: Cell = { ...rest, ...(kept.length > 0 ? { outcomes: new Map(kept) } : {}) };
  return { ...stored, cell };
}
