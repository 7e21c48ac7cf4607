/** Orders of events around `resolveWrite`. They follow the example in docs/internals/unknown-outcomes.md. */
import { writeAndResolve } from '../workloads/resolve-safely.ts';
import { Writer } from '../workloads/writer.ts';
import type { Script, Stage } from './stage.ts';

const [keyspace, key] = ['payments', 'k1'];

const clientOn = (stage: Stage, gateway: string) =>
  stage.client(gateway, { keyspace, read: 'QUORUM', write: 'QUORUM' });

/** Runs `write`. Its first attempt is stored on the key's first replica, A, which is cut off before it can respond. */
export async function strand<T>(
  stage: Stage,
  at: { keyspace: string; key: string },
  write: () => Promise<T>,
) {
  const [a, b, c] = stage.replicasOf(at.keyspace, at.key);
  const response = stage.hold({ from: a, call: ['swap', 'keepNewest'], key: at.key });
  // With last-write-wins, the gateway writes to all replicas at once, and then stores hints.
  const others = stage.hold({ to: [b, c], call: ['keepNewest', 'putHint'], key: at.key });
  const writing = write();
  await stage.until(() => response.size > 0);
  const toA = stage.hold({ to: a });
  const result = await writing;
  for (const hold of [response, others]) hold.lose();
  return { b, c, result, reconnectA: () => toA.lose() };
}

/** The key is 1 on A, B and C. A write that replaces it with 2 reaches only A. */
async function strandedWrite(stage: Stage) {
  const writer = clientOn(stage, 'g1');
  await writer.write(key, 1, 'ALL');
  const { result, ...rest } = await strand(stage, { keyspace, key }, () => writer.write(key, 2));
  stage.hold({ from: 'g1' });
  return { ...rest, write: result! };
}

/** The write is resolved as NEVER without A. When A returns, 2 must stay hidden, and 1 must survive. */
export const fencedWriteReturns: Script = async (stage) => {
  const { c, write, reconnectA } = await strandedWrite(stage);
  await clientOn(stage, 'g2').resolve(write);
  reconnectA();
  await stage.losing({ from: 'g3', to: c }, () => clientOn(stage, 'g3').read(key));
};

/** A read that meets a write while it is being resolved must not return it without resolving it. */
export const readDuringResolution: Script = async (stage) => {
  const { b, c, write, reconnectA } = await strandedWrite(stage);
  const isCondemned = (replica: string): boolean =>
    [...(stage.cell(replica, keyspace, key)?.outcomes?.values() ?? [])].some(
      ({ settlement }) => settlement?.stage === 'condemned',
    );
  // The resolution pauses once B and C have condemned the write, which is then certain to be NEVER.
  const resolving = clientOn(stage, 'g2').resolve(write);
  await stage.until(() => isCondemned(b) && isCondemned(c));
  const resolver = stage.hold({ from: 'g2' });
  reconnectA();
  await stage.losing({ from: 'g3', to: c }, () => clientOn(stage, 'g3').read(key));
  resolver.release();
  await resolving;
};

/** A write at ONE is acknowledged by A alone. Resolving it without A must not fence it. */
export const resolveWithoutOnlyCopy: Script = async (stage) => {
  const [a, b, c] = stage.replicasOf('values', 'm');
  stage.hold({ to: a, call: ['read', 'prepare', 'history'] });
  stage.hold({ call: 'putHint' });
  const forwards = stage.hold({ to: [b, c], call: 'swap' });
  const resolving = writeAndResolve(new Writer(stage.world), 'values', 'm');
  await stage.until(() => forwards.size >= 2);
  forwards.lose();
  stage.hold({ to: a });
  await resolving;
};
