import { z } from 'zod';

export const repairSchema = z
  .strictObject({
    hints: z
      .strictObject({
        enabled: z
          .boolean()
          .default(true)
          .describe(
            'Stores missed writes as hints. If false, only read repair and anti-entropy fix them, and `sloppy` is rejected. Existing hints are still delivered.',
          ),
        expireMinutes: z
          .int()
          .min(1)
          .max(5_256_000)
          .default(180)
          .describe('Hint retention. Must be less than `repair.tombstones.graceMinutes`.'),
        replayPerSecond: z
          .int()
          .min(1)
          .max(1_000_000)
          .default(1_000)
          .describe(
            'Maximum hints that one gateway delivers per second, to all replicas together.',
          ),
        maxPerReplica: z
          .int()
          .min(0)
          .max(100_000_000)
          .default(100_000)
          .describe(
            'Approximate limit on the hints that one replica stores. Anti-entropy repairs any writes beyond it.',
          ),
        maxMegabytesPerReplica: z
          .int()
          .min(0)
          .max(1_000_000)
          .default(256)
          .describe('Approximate limit on the size of the hints that one replica stores.'),
      })
      .readonly()
      .prefault({}),
    antiEntropy: z
      .strictObject({
        everySeconds: z
          .int()
          .min(0)
          .max(31_536_000)
          .default(600)
          .describe('How often the replicas of each keyspace are compared; 0 disables it.'),
      })
      .readonly()
      .prefault({}),
    tombstones: z
      .strictObject({
        graceMinutes: z
          .int()
          .min(15)
          .max(5_256_000)
          .default(1_440)
          .describe(
            'Minimum tombstone retention. It must exceed clock skew and hint retention. A replica restored from a copy loses unreplicated writes that are older than this.',
          ),
      })
      .readonly()
      .prefault({}),
  })
  .superRefine(({ hints, tombstones }, context) => {
    // A hint that outlives a tombstone could resurrect the deleted value.
    if (hints.expireMinutes < tombstones.graceMinutes) return;
    const message = `must be less than tombstones.graceMinutes, which is ${tombstones.graceMinutes}`;
    context.addIssue({ code: 'custom', path: ['hints', 'expireMinutes'], message });
  })
  .readonly();
