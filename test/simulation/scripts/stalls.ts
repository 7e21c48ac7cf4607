/** Orders of events in which one step outlasts a move. The only copy of each key moves from replica A to B. */
import { clientOptions, resting } from '../workloads/stalls.ts';
import type { Script } from './stage.ts';

const [a, b] = ['r0', 'r1'];
const key = 'k1';

/** Raising a fence must wait for the writes that have passed the old one. */
export const commitAfterMove: Script = async (stage) => {
  const { world, moves } = stage;
  await moves.replace(a, b);
  // The accept of a write in FILL reaches A, and its transaction stays open.
  const accept = stage.hold({ to: a, call: 'swap', key });
  const write = stage.client('g1', clientOptions).write(key, world.newValue());
  await stage.until(() => accept.size > 0);
  const commit = stage.server(a).keepOpen(key);
  accept.release();
  // Unless the mover waits, it compares A and B without that write. A commits before the gateway gives up on it.
  const moved = moves.advanceTo('NEW');
  await Promise.race([moved, world.sleep(1_300)]);
  commit();
  await Promise.all([write, moved]);
  // B alone serves this read.
  await stage.client('g1', clientOptions).read(key);
};

/** A promise holds only among the replicas that gave it. */
export const roundAcrossMove: Script = async (stage) => {
  const { world, moves } = stage;
  const [late, prompt] = [world.newValue(), world.newValue()];
  // The clock of gateway 3 is far ahead, so its ballot stays the highest.
  world.gateways[2]!.process.skewMs = 3 * world.options.skewMaxMs;
  // It finds the key absent on A, and stalls before its accept.
  const stall = stage.hold({ from: 'g3', call: 'stall after prepare', key });
  const swap = stage.client('g3', clientOptions).cas(key, null, late);
  await stage.until(() => stall.size > 0);
  // The key moves to B, which has promised nothing, and another client creates it there.
  await moves.replace(a, b);
  await moves.advanceTo(undefined);
  await stage.client('g1', clientOptions).cas(key, null, prompt);
  // If gateway 3 now sends its accept to B, both have created the key.
  stall.release();
  await swap;
};

/** Emptying a row must fail in a later epoch, even if the row is the same. */
export const lateMover: Script = async (stage) => {
  const { moves } = stage;
  // A mover has handed a row over to B, and stalls before it empties the row on A.
  const stall = stage.hold({ to: a, call: 'stall before collect', key: resting[0] });
  await moves.replace(a, b);
  const moved = moves.advanceTo(undefined);
  await stage.until(() => stall.size > 0, 10_000);
  // Another mover finishes the move, and a second move brings the row back unchanged.
  stall.close();
  await moved;
  await moves.replace(b, a);
  await moves.advanceTo(undefined);
  // The first mover wakes up. The scenario reads the key afterward.
  stall.release();
};
