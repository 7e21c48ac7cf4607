/** Orders of events around `resolveWrite`. They follow the example in docs/internals/unknown-outcomes.md. */
import type { Script, Stage } from './stage.ts';

const [keyspace, key] = ['payments', 'k1'];

const clientOn = (stage: Stage, gateway: string) =>
  stage.client(gateway, { keyspace, read: 'QUORUM', write: 'QUORUM' });

/** The key is 1 on A, B and C. A write replaces it with 2 on A, which becomes unreachable before it responds. */
async function strandedWrite(stage: Stage) {
  const [a, b, c] = stage.replicasOf(keyspace, key);
  const writer = clientOn(stage, 'g1');
  await writer.write(key, 1, 'ALL');
  const fromA = stage.hold({ from: a, call: ['swap', 'keepNewest'] });
  stage.hold({ from: 'g1', to: [b, c], call: 'keepNewest' });
  stage.hold({ from: 'g1', call: 'putHint' });
  const writing = writer.write(key, 2);
  await stage.until(() => fromA.size > 0);
  const toA = stage.hold({ to: a });
  const write = (await writing)!;
  fromA.lose();
  return { b, c, write, reconnectA: () => toA.lose() };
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
