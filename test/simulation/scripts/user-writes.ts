/** Orders of events in which a user edits an outdated record without consensus. See docs/internals/access-rules.md. */
import { Device } from '../workloads/user-writes/device.ts';
import { creation, deletion, importing, update } from '../workloads/user-writes/requests.ts';
import { keyspace } from '../workloads/user-writes/schema.ts';
import { withStrictSchema } from '../workloads/user-writes/user-writes.ts';
import type { Script, Stage } from './stage.ts';

/** Long enough for a write to reach every region, and to be marked as chosen there. */
const spreadMs = 1_000;

/** Ada has a record. From then on, gateway 1 in `eu` reaches all of its replicas but X, which is in `us`. */
async function withOutdatedReplica(stage: Stage) {
  const { world } = stage;
  const run = await withStrictSchema(world);
  const deviceAt = (home: number) => (user?: string) =>
    Object.assign(new Device(world, run, user), { home });
  const [inEu, inUs] = [deviceAt(0), deviceAt(1)];
  const ada = inEu('ada');
  const { id } = (await ada.submit(creation(ada, { key: 'first', topic: 'a', level: 'ALL' })))!;
  await world.sleep(spreadMs);
  const replicas = stage.replicasOf(keyspace, id);
  const x = replicas.find((name) => world.network.regionOf(name) === 'us')!;
  const others = replicas.filter((name) => name !== x);
  stage.hold({ call: 'putHint', key: id });
  stage.hold({ from: 'g1', to: x, key: id });
  /** Sends an update through gateway 2, which can store it only on X. */
  const editOnX = (user: string, changes = {}) => {
    const device = inUs(user);
    stage.hold({ from: 'g2', to: others, call: 'swap', key: id });
    return device.submit({ ...update(device, id, 'ONE', changes), ...once });
  };
  return { id, others, inEu, editOnX };
}

/** Makes a request a typed mutation that is not retried. */
const once = { isGeneric: false, idempotencyKey: undefined };

/** A rule that reads a mutable field must not be decided on one replica. */
export const editAfterRevocation: Script = async (stage) => {
  const { id, inEu, editOnX } = await withOutdatedReplica(stage);
  const ada = inEu('ada');
  await ada.submit(update(ada, id, 'QUORUM', { revokes: 'isOpen' }));
  await editOnX('editor');
};

/** An edit must not build on a proposal that can still lose, because what that proposal replaced would be gone. */
export const editOfLosingProposal: Script = async (stage) => {
  const { id, inEu, editOnX } = await withOutdatedReplica(stage);
  // An update of the title also takes a seat, so it needs consensus. Its accept reaches only X, where a plain edit follows it.
  await editOnX('ada', { seats: 1, setsTitle: true });
  await editOnX('ada');
  // The other replicas choose another proposal, which leaves the title alone.
  const ada = inEu('ada');
  await ada.submit({ ...update(ada, id, 'QUORUM', { seats: 1 }), ...once });
};

/** An edit of a deleted record must not merge into the next record with its ID. */
export const editOfReplacedRecord: Script = async (stage) => {
  const { id, inEu, editOnX } = await withOutdatedReplica(stage);
  const writer = inEu();
  await writer.submit(deletion(writer, id, 'QUORUM'));
  await writer.submit({ ...importing(writer, id, 'bob'), isGeneric: false });
  await editOnX('ada');
};
