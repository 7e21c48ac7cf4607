import { expect, test } from '@jest/globals';
import { startMemoryEdge } from '../support/edge.ts';
import { eventually } from '../support/store.ts';

test('a query whose client has gone is not counted as an overload', async () => {
  const [started, finish] = [Promise.withResolvers(), Promise.withResolvers()];
  async function history() {
    started.resolve();
    await finish.promise;
    return { complete: true, versions: [{ version: { value: '1' } }] };
  }
  const edge = await startMemoryEdge({ changes: { history } });
  try {
    const client = new AbortController();
    const sent = fetch(edge.url, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ query: '{ history(keyspace: "demo", key: "k") { complete } }' }),
      signal: client.signal,
    });
    await started.promise;
    const { budget } = edge.admission;
    const heldBytes = budget.bytes;
    client.abort();
    await expect(sent).rejects.toThrow('aborted');
    await eventually(async () => expect(budget.bytes).toBeLessThan(heldBytes));
    finish.resolve();
    const { slices } = await eventually(async () => {
      expect(edge.metrics.history.slices).toHaveLength(1);
      return edge.metrics.history;
    });
    expect(slices).toMatchObject([{ requests: 1, serverErrors: 0 }]);
  } finally {
    finish.resolve();
    await edge.close();
  }
});
