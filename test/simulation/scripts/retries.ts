/** Orders of events in which a retry misses the first attempt. See docs/internals/unknown-outcomes.md. */
import { activities, letTimePass, retryAfterDeletion } from '../workloads/retried-late.ts';
import { skipNineMinutes } from '../workloads/trimmed.ts';
import { Writer } from '../workloads/writer.ts';
import { strand } from './resolving.ts';
import type { Script } from './stage.ts';

/** The first attempt returns after a client has replaced the second. */
export const attemptReturns: Script = async (stage) => {
  const [keyspace, key] = ['orders', 'k1'];
  const client = stage.client('g1', { keyspace, read: 'QUORUM', write: 'QUORUM', retries: 3 });
  const { reconnectA } = await strand(stage, { keyspace, key }, () => client.write(key, 1));
  await client.write(key, 2);
  reconnectA();
  await client.insist(() => client.read(key, 'ALL'));
};

/** The first attempt returns after later writes have made its record too old to answer a retry. */
export const attemptReturnsLate: Script = async (stage) => {
  const writer = new Writer(stage.world);
  // A hint would bring A the record before it expires.
  stage.hold({ call: 'putHint' });
  for (const { at, run } of activities) {
    const { reconnectA } = await strand(stage, at, () => run(writer, 0));
    for (const round of [1, 2]) {
      letTimePass(stage.world);
      await run(writer, round);
    }
    reconnectA();
    await stage.world.sleep(5_000);
  }
};

/** A read repairs a key between a write and its retry. */
export const repairBeforeRetry: Script = (stage) => {
  stage.hold({ call: 'putHint' });
  stage.hold({ from: 'g1', to: stage.replicasOf('values', 'k')[2], call: 'swap', key: 'k' });
  return retryAfterDeletion(stage.world);
};

/** The first attempt returns after its key has been idle for longer than a record lasts. */
export const attemptReturnsToIdleKey: Script = async (stage) => {
  const writer = new Writer(stage.world);
  const hints = stage.hold({ call: 'putHint' });
  const { at, run } = activities.at(-1)!;
  const { reconnectA } = await strand(stage, at, () => run(writer, 0));
  for (let skips = 0; skips < 8; skips += 1) await skipNineMinutes(stage.world);
  hints.lose();
  reconnectA();
};
