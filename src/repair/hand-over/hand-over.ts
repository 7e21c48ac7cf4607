import type { CallOptions, CellRef, Replica } from '../../replica/replica.ts';
import { wholeRing } from '../../replica/buckets.ts';
import type { Clock } from '../../runtime/clock.ts';
import {
  bucketsOf,
  refIn,
  territoryOf,
  type RepairKeyspace,
} from '../anti-entropy/repair-keyspace.ts';
import { joinInto } from '../join-into.ts';

/** What came of one look at what a replica holds beside its own partitions. */
export interface HandedOver {
  /** Keys that it holds no more. */
  readonly gone: number;
  /** Keys that it still holds: they changed meanwhile, or one of their primaries did not take them. */
  readonly left: number;
}

const callMs = 20_000;
const fillRows = 500;
const pageKeys = 250;
/** So many partitions at a time: one alone would wait for its round trips. */
const atOnce = 4;

/**
 * Empties the rows that a replica has of partitions which are not its own any more.
 *
 * Invariant: a row is emptied only when every primary of its key has joined exactly what it held; and the row
 * remembers that it was (`actorOf`), so that the replica may hold the key again one day.
 *
 * `rest` is waited for after each page, with how long that has taken: the time is left to requests.
 */
export async function handOver(
  clock: Clock,
  keyspace: RepairKeyspace,
  holder: Replica,
  rest: (workedMs: number, rows: number) => Promise<void> = () => Promise.resolve(),
): Promise<HandedOver> {
  const inTime = (): CallOptions => ({ deadlineMs: clock.monotonicMs() + callMs });
  while ((await holder.fillTokens(fillRows, inTime())) > 0);
  const all = bucketsOf(keyspace, wholeRing);
  const sum = { gone: 0, left: 0 };
  const foreign = [...(await holder.bucketDigests(all, inTime()))].flatMap(
    ([partition, { count }]) => {
      const primaries = keyspace.primariesOf(partition);
      return count === 0 || primaries.some(({ id }) => id === holder.id)
        ? []
        : [{ partition, primaries }];
    },
  );
  const clear = async ({ partition, primaries }: (typeof foreign)[number]): Promise<void> => {
    const { tokens, ...scope } = territoryOf(keyspace, partition, wholeRing);
    for (let after: string | undefined; ;) {
      const startMs = clock.monotonicMs();
      const request = { ...scope, tokens: [tokens], after, limit: pageKeys };
      const { keys, exhausted } = await holder.keyDigests(request, inTime());
      const rows = keys.map(({ key, digest }) => ({ ref: refIn(keyspace, key), digest }));
      const isGone = await emptied(keyspace, { holder, primaries, rows, options: inTime() });
      sum.gone += isGone.filter(Boolean).length;
      sum.left += isGone.filter((one) => !one).length;
      await rest(clock.monotonicMs() - startMs, rows.length);
      if (exhausted) return;
      after = keys.at(-1)?.key;
    }
  };
  const work = async (): Promise<void> => {
    for (let next = foreign.shift(); next; next = foreign.shift()) await clear(next);
  };
  await Promise.all(Array.from({ length: atOnce }, work));
  return sum;
}

interface Rows {
  readonly holder: Replica;
  readonly primaries: readonly Replica[];
  readonly rows: readonly { readonly ref: CellRef; readonly digest: bigint }[];
  readonly options: CallOptions;
}

/** Which of the rows are empty afterwards. */
async function emptied(
  keyspace: RepairKeyspace,
  { holder, primaries, rows, options }: Rows,
): Promise<readonly boolean[]> {
  if (rows.length === 0) return [];
  const { convergence } = keyspace;
  const refs = rows.map(({ ref }) => ref);
  const known = await Promise.all(primaries.map((one) => one.readDigests(refs, options)));
  return Promise.all(
    rows.map(async ({ ref, digest }, at) => {
      const behind = primaries.filter((_, nth) => known[nth]?.[at]?.digest !== digest);
      if (behind.length > 0) {
        const { cell, digest: now } = await holder.read(ref, options);
        if (now !== digest) return false;
        const joined = await Promise.all(
          behind.map((primary) => joinInto(primary, { ref, cell, convergence }, options)),
        );
        const refusal = joined.find((outcome) => outcome.status === 'refused');
        // The primary has promised a later ballot (rule A). If the gateway that proposed it has died, the primary
        // takes this row only after a round of consensus, so this gateway runs one. The next pass tries again.
        if (refusal) await keyspace.settle?.(ref.key, refusal.promised).catch(() => undefined);
        if (refusal) return false;
      }
      return holder.collect(ref, digest, { ...options, isHandedOver: true });
    }),
  );
}
