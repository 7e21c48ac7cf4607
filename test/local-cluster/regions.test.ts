import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseRegionSettings } from '../../src/app/cli/admin/keyspace-regions.ts';
import { parseLayout } from '../../src/app/cli/server/dev-layout.ts';
import { writeClusterRecord } from '../../src/app/local-cluster/data-directory.ts';
import { openDelayProxy } from '../../src/app/local-cluster/delay-proxy.ts';
import { systemClock } from '../../src/base/runtime/clock.ts';

describe('the regions of "quorate dev"', () => {
  let directory;
  beforeEach(() => void (directory = mkdtempSync(join(tmpdir(), 'quorate-regions-'))));
  afterEach(() => rmSync(directory, { recursive: true }));
  const layout = (flags) => parseLayout(flags)(directory);
  const start = (flags) => {
    const { replicas } = layout(flags).selection;
    writeClusterRecord(directory, { replicas: replicas.map((spec) => ({ ...spec, port: 1 })) });
    return replicas;
  };

  it('keep their replicas across restarts, with the gateway in the first one listed', () => {
    const replicas = start({ regions: 'eu,us' });
    expect(replicas.map(({ region }) => region).join()).toBe('eu,eu,eu,us,us,us');
    expect(layout({})).toMatchObject({ region: 'eu', roundTripMs: 80, selection: { replicas } });
    expect(layout({ regions: 'us,eu' })).toMatchObject({ region: 'us', selection: { replicas } });
  });

  it.each([
    [{}, { regions: 'eu,us' }, 'has no regions, but --regions eu,us was requested'],
    [{}, { 'round-trip-ms': '80' }, '--round-trip-ms requires --regions'],
    [{}, { regions: 'eu,eu' }, '2 to 5 different regions'],
    [{ regions: 'eu,us' }, { regions: 'eu,ap' }, 'has the regions eu,us'],
    [{ regions: 'eu,us' }, { replicas: '4' }, '--replicas cannot be used with the cluster in'],
    [{ regions: 'eu,us' }, { regions: 'eu,us', zones: 'a' }, '--zones cannot be used with'],
  ])('after %j, refuse %j', (before, flags, message) => {
    start(before);
    expect(() => layout(flags)).toThrow(message);
  });
});

describe('the --regions option of "quorate keyspace"', () => {
  it('is sorted by region, and can be cleared', () => {
    expect(parseRegionSettings({ regions: 'us=2, eu=3' }).regions).toEqual([
      { region: 'eu', copies: 3 },
      { region: 'us', copies: 2 },
    ]);
    const cleared = parseRegionSettings({ 'no-regions': true, 'no-leader-region': true });
    expect(cleared).toEqual({ regions: [], leaderRegion: '' });
  });

  it.each(['eu', 'eu=0', 'eu=3,eu=2', 'eu=3,'])('rejects %s', (regions) => {
    expect(() => parseRegionSettings({ regions })).toThrow('such as eu=3,us=3');
  });
});

describe('a delay proxy', () => {
  it('delivers every byte in order, never early, and then the end of the stream', async () => {
    const echo = createServer({ allowHalfOpen: true }, (socket) => socket.pipe(socket));
    await once(echo.listen(0, '127.0.0.1'), 'listening');
    const url = `postgres://127.0.0.1:${(echo.address() as { port: number }).port}`;
    const proxy = await openDelayProxy(url, { roundTripMs: 40, clock: systemClock });
    try {
      const client = connect(Number(new URL(proxy.url).port), '127.0.0.1');
      // More than the proxy holds at once.
      const sent = Array.from({ length: 200 }, (_, index) => Buffer.alloc(65_536, index));
      const startMs = systemClock.monotonicMs();
      const firstMs = once(client, 'readable').then(() => systemClock.monotonicMs() - startMs);
      for (const chunk of sent) client.write(chunk);
      client.end();
      expect(await firstMs).toBeGreaterThanOrEqual(40);
      expect(Buffer.concat(await client.toArray()).equals(Buffer.concat(sent))).toBe(true);
    } finally {
      await proxy.close();
      echo.close();
    }
  });
});
