/** The server code of the gateway that runs triggers. Its custom fields return what the handlers have seen. */
import { liveHeapBytes } from '../harness/live-heap.ts';

let calls = 0;
const delaysMs: number[] = [];
const release = Promise.withResolvers<undefined>();

export const typeDefs = `
  extend type Query {
    calls: Int! @access(role: ADMIN)
    delaysMs: [Float!]! @access(role: ADMIN)
    heapBytes: Float! @access(role: ADMIN)
  }
  extend type Mutation { release: Boolean @access(role: ADMIN) }`;

export const resolvers = {
  Query: { calls: () => calls, delaysMs: () => delaysMs, heapBytes: liveHeapBytes },
  Mutation: { release: () => release.resolve(undefined) },
};

export const triggers = {
  Watched() {
    calls += 1;
  },
  Timed({ record }: { record: { sentAtMs: number } }) {
    delaysMs.push(Date.now() - record.sentAtMs);
  },
  /** A call that has timed out is repeated, so it does not count. */
  async Held(_change: unknown, { signal }: { signal: AbortSignal }) {
    await release.promise;
    if (!signal.aborted) calls += 1;
  },
};
