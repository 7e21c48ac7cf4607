import {
  ballotOf,
  emptyCell,
  intentOf,
  registerOf,
  type Cell,
} from '../../../replication/causality/cell.ts';
import type { Intent } from '../../../replication/causality/intent.ts';
import { majorityOf, type PlacedKey } from '../../../replication/coordinator/plan.ts';
import { StoreError } from '../../../base/errors.ts';
import type { Cut } from '../../../data/cuts/cut.ts';
import { readChosen } from '../../../data/service/transactions/chosen-cell.ts';
import type { Intents } from '../../../data/service/transactions/intents.ts';
import { verdictOf, type TransactionRecord } from '../../../replication/transactions/record.ts';

const timeoutMs = 5_000;
const maxLookups = 3;
const retryDelayMs = 500;
/** A record's lifetime and the shortest grace period. Only after both can a retry create the record anew. */
const purgeableMs = 30 * 60_000;

/** A transaction's record at a cut: its placement, and its cell on each of those replicas that the cut includes. */
export interface RecordCopies {
  readonly key: PlacedKey;
  readonly copies: readonly Cell[];
}

/** Decides which of the attempts that held keys at a cut belong to it. All keys of an attempt get the same verdict. */
export class CutVerdicts {
  /** True once an attempt counts as committed although the cluster could not confirm it. */
  hasUnconfirmed = false;
  readonly #intents: Intents;
  readonly #readRecord: (transaction: string) => Promise<RecordCopies>;
  readonly #cut: Cut;
  /** Has one entry for each attempt that was in flight at the cut. */
  readonly #verdicts = new Map<string, Promise<boolean>>();

  constructor(
    intents: Intents,
    readRecord: (transaction: string) => Promise<RecordCopies>,
    cut: Cut,
  ) {
    this.#intents = intents;
    this.#readRecord = readRecord;
    this.#cut = cut;
  }

  /** `key` holds the intent, and is placed in the live cluster. */
  isCommitted(key: PlacedKey, intent: Intent): Promise<boolean> {
    const attempt = attemptOf(intent);
    const verdict = this.#verdicts.get(attempt) ?? this.#decide(key, intent);
    this.#verdicts.set(attempt, verdict);
    return verdict;
  }

  async #decide(key: PlacedKey, intent: Intent): Promise<boolean> {
    const { key: recordKey, copies } = await this.#readRecord(intent.transaction);
    const latest = copies.reduce((a, b) => recordKey.convergence.join(a, b), emptyCell);
    const record = recordIn(latest);
    if (!record || verdictOf(record, intent) !== 'committed') return false;
    const accepted = copies.filter((copy) => ballotOf(copy) === ballotOf(latest));
    if (accepted.length >= majorityOf(recordKey)) return true;
    // Long after a cut, the live record is purged, and only the change logs show an abort.
    const later = await this.#cut.readLaterRecord?.(intent.transaction);
    const last = later && recordIn(recordKey.convergence.join(latest, later));
    if (last && verdictOf(last, intent) !== 'committed') {
      if (last.createdAtMs < record.createdAtMs + purgeableMs) return false;
      this.hasUnconfirmed = true;
    }
    for (let attempt = 1; attempt <= maxLookups; attempt += 1) {
      try {
        return !(await this.#hasLost(key, intent));
      } catch (error) {
        if (!(error instanceof StoreError)) throw error;
        if (attempt < maxLookups) await this.#intents.coordinator.clock.sleep(retryDelayMs);
      }
    }
    // The commit may have been acknowledged, and all its intents are in the cut.
    this.hasUnconfirmed = true;
    return true;
  }

  /** Asks the live cluster about a commit that consensus may not have chosen at the cut. */
  async #hasLost(key: PlacedKey, intent: Intent): Promise<boolean> {
    const { coordinator, records } = this.#intents;
    const startMs = coordinator.clock.monotonicMs();
    const times = { startMs, deadlineMs: startMs + timeoutMs };
    const readVerdict = async () =>
      verdictOf(await records.read(intent.transaction, times), intent);
    const verdict = await readVerdict();
    if (verdict) return verdict === 'aborted';
    // A missing record means "undecided" only while the key has the intent. Afterward, it may have been purged.
    const current = intentOf((await readChosen(coordinator, key, times)).cell);
    if (current && attemptOf(current) === attemptOf(intent)) return true;
    return (await readVerdict()) === 'aborted';
  }
}

function recordIn(cell: Cell): TransactionRecord | undefined {
  const value = registerOf(cell)?.value;
  return value ? (JSON.parse(value) as TransactionRecord) : undefined;
}

function attemptOf({ transaction, attemptUs, gateway }: Intent): string {
  return `${transaction} ${attemptUs} ${gateway}`;
}
