/** Orders of events that break a key with a leader. See "Leaders" in docs/internals/consensus.md. */
import { clientOn, key, keyspace, outlastSkew } from './paxos.ts';
import type { Script, Stage } from './stage.ts';

/** Writes a value that reserves ballots for its successor, and returns it with the key's leader and followers. */
async function reserved(stage: Stage) {
  const value = stage.world.newValue();
  await clientOn(stage, 'g3').write(key, value);
  await stage.settle();
  const replicas = stage.replicasOf(keyspace, key);
  const placed = stage.world.place({ ...stage.keyspace(keyspace), replication: 'LEADER' }, key);
  const leader = placed.lead!.leader.replica.id;
  return { value, leader, followers: replicas.filter((id) => id !== leader) };
}

/** A prepare must end the leader's reservation, also for an accept that is already on its way. */
export const acceptOfOldTerm: Script = async (stage) => {
  const { value, leader, followers } = await reserved(stage);
  // The leader stores gateway 1's value, but the followers get it late.
  const slow = stage.hold({ from: 'g1', to: followers, call: 'swap', key });
  const first = clientOn(stage, 'g1').cas(key, value, stage.world.newValue());
  await stage.until(() => slow.size >= 2);
  await outlastSkew(stage);
  // Gateway 2 cannot reach the leader. It takes the followers' promises, and finds the old value.
  stage.hold({ from: 'g2', to: leader });
  const accepts = stage.hold({ from: 'g2', call: 'swap', key });
  const second = clientOn(stage, 'g2').cas(key, value, stage.world.newValue());
  await stage.until(() => accepts.size >= 2);
  slow.release();
  await first;
  accepts.release();
  await second;
};

/** The same, in a keyspace that gets its leaders while it is in use. */
export const acceptOfOldTermAfterSwitch: Script = async (stage) => {
  const { world } = stage;
  await clientOn(stage, 'g1').write(key, world.newValue());
  await world.gateways[0]!.store.updateKeyspace({ tenant: 't' }, keyspace, {
    replication: 'LEADER',
  });
  await world.sleep(10_000);
  await acceptOfOldTerm(stage);
};

/** A follower must not hold a version that the leader rejects, because a later round may prefer its ballot. */
export const unorderedAccept: Script = async (stage) => {
  const { world } = stage;
  // Either gateway may own the higher of the reserved ballots.
  for (const [winner, loser] of [
    ['g1', 'g2'],
    ['g2', 'g1'],
  ]) {
    const {
      value,
      leader,
      followers: [b, c],
    } = await reserved(stage);
    // The loser's accept can reach only C, and the winner's only the leader and B.
    const lost = stage.hold({ from: loser, to: [leader, b], call: 'swap', key });
    const missed = stage.hold({ from: winner, to: c, key });
    const accepts = stage.hold({ from: [winner, loser], call: 'swap', key });
    const [won, unknown] = [winner, loser].map((gateway) =>
      clientOn(stage, gateway).cas(key, value, world.newValue()),
    );
    await stage.until(() => lost.size > 0 && accepts.size > 0);
    await stage.settle();
    accepts.release();
    await won;
    const cutOff = stage.hold({ from: loser, key });
    await stage.losing({ from: 'g3', to: leader }, () => clientOn(stage, 'g3').read(key));
    await unknown;
    for (const hold of [lost, missed, cutOff]) hold.lose();
  }
};
