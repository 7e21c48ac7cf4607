import { z } from 'zod';
import type { LwwVerdict } from '../../../replication/coordinator/unknown-outcome/lww-verdict.ts';
import {
  jsonDecoder,
  type RecordKind,
  type Records,
} from '../../metadata/system/system-records.ts';

const schema = z.object({ verdict: z.enum(['SUPERSEDED', 'NEVER']) });

export type VerdictRecord = z.output<typeof schema>;

/**
 * Verdicts on LAST_WRITE_WINS writes with unknown outcomes. A record matters only while several gateways resolve the
 * same write concurrently; afterward the cell itself gives the answer.
 */
export const verdictRecords: RecordKind<VerdictRecord> = {
  name: 'verdicts',
  decode: jsonDecoder(schema),
  isVisible: () => true,
  ttlMs: 3_600_000,
  // Caching is off because only consensus rounds read these records.
  cache: {
    freshMs: 0,
    staleWhileRevalidateMs: 0,
    reloadWaitMs: 0,
    maxAgeMs: 0,
    negativeTtlMs: 0,
    maxEntries: 1,
  },
};

/** Proposes a verdict and returns the first one that any gateway proposed for this write. Throws consensus errors. */
export async function firstVerdict(
  records: Records<VerdictRecord>,
  { write, verdict, deadlineMs }: { write: string; verdict: LwwVerdict; deadlineMs: number },
): Promise<LwwVerdict> {
  const agreed = await records.change(write, (first) => first ?? { verdict }, deadlineMs);
  return agreed?.verdict ?? verdict;
}
