/** Orders of events in which a session's token is all that prevents a stale read. See docs/internals/sessions.md. */
import { bulk } from '../workloads/session-bulk.ts';
import type { Script } from './stage.ts';

/** Whoever reads a write must also see each of the writes that came before it, not only one of them. */
export const readOfSecondDependency: Script = async (stage) => {
  const options = { keyspace: 'threads', read: 'CAUSAL', write: 'CAUSAL', session: true } as const;
  const [writer, reader] = [stage.client('g1', options), stage.client('g2', options)];
  const earlier = ['k1', 'k2'];
  // Each earlier write is only on one replica, which the reader cannot reach.
  for (const key of earlier) {
    const [a, b, c] = stage.replicasOf(options.keyspace, key);
    stage.hold({ to: [b, c], call: ['swap', 'putHint'], key });
    stage.hold({ call: 'putHint', key });
    stage.hold({ from: 'g2', to: a, key });
    await writer.write(key, stage.world.newValue());
  }
  await writer.write('k3', stage.world.newValue());
  await stage.settle();
  for (const key of ['k3', ...earlier]) await reader.read(key);
};

/** After a read of more keys than fit in a token, the version that the token lists may be older than the one seen. */
export const readAfterUnlistedVersion: Script = async (stage) => {
  const [keyspace, key] = ['shelves', 'k1'];
  const options = { keyspace, read: 'SESSION', write: 'SESSION', session: true } as const;
  const [client, other] = [stage.client('g1', options), stage.client('g2', options)];
  const [a, b, c] = stage.replicasOf(keyspace, key);
  for (const name of bulk) await other.write(name, 0, 'ALL');
  await client.write(key, 1);
  await stage.settle();
  // Another client's write misses C. The session sees it among many keys.
  stage.hold({ to: c, call: 'swap', key });
  await other.write(key, 2, 'QUORUM');
  await stage.losing({ from: 'g1', to: c }, () => client.readAmong(key, bulk));
  await stage.losing({ from: 'g1', to: [a, b] }, () => client.get(key));
};
