import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { send, type Reply } from '../support/edge.ts';
import { startRealEdge, type RealEdge } from '../support/real-edge.ts';
import { waitUntilHealthy, eventually, openStore, pause } from '../support/store.ts';

let edge: RealEdge;
beforeAll(async () => {
  edge = await startRealEdge();
});
afterAll(() => edge.close());

const entry = 'entry { current { value context } }';
const get = `query($l: ConsistencyLevel) { get(keyspace: "demo", key: "k", consistency: $l) { ${entry} } }`;
const put = `mutation($v: JSON!, $l: ConsistencyLevel, $c: CausalContext) { put(keyspace: "demo", key: "k", value: $v, consistency: $l, context: $c, timeoutMs: 5000) { ${entry} } }`;
const range =
  '{ range(keyspace: "demo", first: 10, consistency: SESSION) { nodes { key current { value } } } }';

/** Slightly longer than the write's timeout, during which it is still forwarded to an unresponsive replica. */
const forwardMs = 6_000;

interface Current {
  readonly value: unknown;
  readonly context: string;
}

function currentOf({ data }: Reply): Current {
  const answers = data as Record<string, { entry: { current: Current } }>;
  return Object.values(answers)[0]!.entry.current;
}

// Without `Floor.isPartial`, the SESSION read would return 1.
test('after a range read over HTTP, a stale replica cannot move the session backward', async () => {
  const { cluster } = edge;
  const first = await send(edge, put, { variables: { v: 1, l: 'SESSION' } });
  const session = first.headers.get('quorate-session')!;
  const { context } = currentOf(await send(edge, get, { variables: { l: 'ALL' } }));
  try {
    await cluster.freeze('replica-1');
    const second = await send(edge, put, { variables: { v: 2, l: 'QUORUM', c: context } });
    expect(second.errors).toBeUndefined();
    const page = await send(edge, range, { headers: { 'quorate-session': session } });
    expect(page.data).toEqual({ range: { nodes: [{ key: 'k', current: { value: 2 } }] } });
    const headers = { 'quorate-session': page.headers.get('quorate-session')! };
    await Promise.all(['replica-2', 'replica-3'].map((id) => cluster.freeze(id)));
    // Until the write's deadline, the frozen replica would still apply it on thawing.
    await pause(forwardMs);
    await cluster.thaw('replica-1');
    await eventually(async () =>
      expect(currentOf(await send(edge, get, { variables: { l: 'ONE' } })).value).toBe(1),
    );
    const { errors } = await send(edge, get, { variables: { l: 'SESSION' }, headers });
    expect(errors).toMatchObject([{ extensions: { code: 'SESSION_UNSATISFIED' } }]);
    await Promise.all(['replica-2', 'replica-3'].map((id) => cluster.thaw(id)));
    await eventually(async () => {
      const reply = await send(edge, get, { variables: { l: 'SESSION' }, headers });
      expect(reply.errors).toBeUndefined();
      expect(currentOf(reply).value).toBe(2);
    });
  } finally {
    await Promise.all(cluster.replicas.map(({ id }) => cluster.thaw(id)));
  }
});

// Without `Session.stampUs`, the read would return 1.
test('the second LWW write of a session wins, even at a gateway with a slower clock', async () => {
  const { replicas } = edge.cluster;
  const me = { tenant: 'demo' };
  const args = { keyspace: 'profiles', key: 'k' };
  const [ahead, right] = [
    openStore(replicas, { aheadMs: 200, readsClocks: false }),
    openStore(replicas),
  ];
  try {
    await waitUntilHealthy(ahead, right);
    const { session } = await ahead.store.put(me, { ...args, value: '1' }, {});
    await right.store.put(me, { ...args, value: '2' }, { session });
    const { entry } = await right.store.get(me, args, { level: 'ALL' });
    expect(entry.live.map(({ value }) => value)).toEqual(['2']);
  } finally {
    await Promise.all([ahead.close(), right.close()]);
  }
});
