import { registerOf } from '../../causality/cell.ts';
import type { TokenRange } from '../../replica/buckets.ts';
import type { CallOptions, Replica } from '../../replica/replica.ts';
import type { Clock } from '../../../base/runtime/clock.ts';
import { keysAtOnce } from '../../../base/runtime/heap.ts';
import { forEachLimited } from '../../../base/runtime/limiter.ts';
import type { Log } from '../../../base/runtime/log.ts';
import { refIn, type RepairKeyspace } from './repair-keyspace.ts';

interface Segment {
  readonly holders: Iterable<Replica>;
  readonly tokens: TokenRange;
  readonly callOptions: () => CallOptions;
}

/** Also the number of concurrent rounds. */
const pageKeys = keysAtOnce(64);
/** A younger version is left to the gateway that wrote it. */
const minAgeMs = 1_000;
/** A pass cannot be stopped within a segment, and renews its lease only after it. */
const maxSegmentMs = 10_000;

/**
 * Marks the consensus versions of a ring segment as chosen, if they are older than the keyspace's regions or their
 * gateway has failed. Whatever an error or the time limit leaves is found by the next pass.
 */
export async function markVersions(
  { clock, log }: { readonly clock: Clock; readonly log: Log },
  keyspace: RepairKeyspace,
  { holders, tokens, callOptions }: Segment,
): Promise<void> {
  const { tenant, storageName, markChosen } = keyspace;
  if (!markChosen) return;
  const endMs = clock.monotonicMs() + maxSegmentMs;
  const scope = { tenant, storageName, tokens: [tokens], onlyUnmarked: true } as const;
  const done = new Set<string>();
  try {
    for (const holder of holders)
      for (let after: string | undefined; clock.monotonicMs() < endMs;) {
        const page = await holder.keyDigests({ ...scope, after, limit: pageKeys }, callOptions());
        const refs = page.keys.flatMap(({ key }) => (done.has(key) ? [] : refIn(keyspace, key)));
        const stored = refs.length > 0 ? await holder.readMany(refs, callOptions()) : [];
        const due = refs.filter((_, index) => {
          const version = stored[index] && registerOf(stored[index].cell);
          return version && version.writtenAtUs / 1_000 < clock.nowMs() - minAgeMs;
        });
        for (const { key } of due) done.add(key);
        await forEachLimited(due, pageKeys, ({ key }) => markChosen(key));
        if (page.exhausted) break;
        after = page.keys.at(-1)?.key;
      }
  } catch (error) {
    log.debug({ err: error, keyspace: keyspace.name }, 'left chosen versions unmarked');
  }
}
