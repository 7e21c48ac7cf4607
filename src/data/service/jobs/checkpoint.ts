import { z } from 'zod';
import type { Clock } from '../../../base/runtime/clock.ts';
import { obstacleOf } from './job.ts';

/** The members that every stored checkpoint has. A kind of job adds its position with `extend`. */
export const checkpointSchema = z.object({
  /** Set while a gateway is running a slice. */
  claimedUntilMs: z.number().optional(),
  /** Why the last attempt failed. */
  obstacle: z.string().optional(),
});

export type Checkpoint = z.output<typeof checkpointSchema>;

/**
 * Changes a stored checkpoint atomically, as `SystemRecords.change` does. Returns undefined, and changes nothing, if
 * `modify` does or the job no longer exists.
 */
export type UpdateCheckpoint<C> = (modify: (before: C) => C | undefined) => Promise<C | undefined>;

export interface Slice<C> {
  /** The stored checkpoint, with the changes that this slice has saved. */
  readonly checkpoint: C;
  /** Returns false once the slice should end. Call it before each page. */
  hasTime(): boolean;
  /** Records finished work. It is stored when the slice ends, even if a later page fails. */
  save(changes: Partial<C>): void;
}

/** How long a slice works before it stores its position and makes way for other jobs. */
const sliceMs = 5_000;
/** How long other gateways leave a job to the one that has claimed it. */
const claimMs = 15_000;

/**
 * Claims a job, runs `work` from its checkpoint, and stores the new one. Returns undefined if another gateway has the
 * claim. If `work` rejects, the reason is stored as the obstacle until a slice succeeds.
 *
 * A claim only saves effort: a slow gateway outlives it, and a dead one loses its slice, so `work` must be safe to
 * repeat. A slice costs two consensus rounds, so a long-lived job should first check whether it has anything to do.
 */
export async function runSlice<C extends Checkpoint, T>(
  clock: Clock,
  update: UpdateCheckpoint<C>,
  work: (slice: Slice<C>) => Promise<T>,
): Promise<T | undefined> {
  const claimed = await update((before) =>
    (before.claimedUntilMs ?? 0) > clock.nowMs()
      ? undefined
      : { ...before, claimedUntilMs: clock.nowMs() + claimMs },
  );
  if (!claimed) return undefined;
  const untilMs = clock.monotonicMs() + sliceMs;
  const slice = {
    checkpoint: claimed,
    hasTime: () => clock.monotonicMs() < untilMs,
    save(changes: Partial<C>) {
      slice.checkpoint = { ...slice.checkpoint, ...changes };
    },
  };
  let obstacle: string | undefined;
  try {
    return await work(slice);
  } catch (error) {
    obstacle = obstacleOf(error);
    throw error;
  } finally {
    await update((stored) => afterSlice(stored, claimed, { ...slice.checkpoint, obstacle }));
  }
}

/**
 * Keeps the result of the first slice to finish from a position, whoever has the claim by then. A checkpoint therefore
 * never moves back, and still advances if every slice outlives its claim.
 */
function afterSlice<C extends Checkpoint>(stored: C, claimed: C, result: C): C | undefined {
  const isOwnClaim = stored.claimedUntilMs === claimed.claimedUntilMs;
  const claimedUntilMs = isOwnClaim ? undefined : stored.claimedUntilMs;
  if (positionOf(stored) === positionOf(claimed)) return { ...result, claimedUntilMs };
  return isOwnClaim ? { ...stored, claimedUntilMs } : undefined;
}

/** Sorts the members, because decoding a record may reorder them. */
function positionOf(checkpoint: Checkpoint): string {
  const position = { ...checkpoint, claimedUntilMs: undefined, obstacle: undefined };
  return JSON.stringify(position, (_name, value: unknown) =>
    value && typeof value === 'object' && !Array.isArray(value)
      ? Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)))
      : value,
  );
}
