// Asks for a barrier on the database at the given URL, and then hangs until a test freezes or kills it.
import { systemClock } from '../../src/base/runtime/clock.ts';
import { openReplica } from '../support/store.ts';

const options = { deadlineMs: systemClock.monotonicMs() + 60_000 };
const replica = openReplica({ id: 'replica-1', url: process.argv[2]! });
const barrier = await replica.openBarrier(options);
const holding = barrier.hold(options);
// The request has been written to the socket, and no code of this process runs after the signal.
process.kill(process.pid, process.argv[3]);
await holding;
