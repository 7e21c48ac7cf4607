import { expect, test } from '@jest/globals';
import { startGateway } from '../../src/app/assembly/gateway.ts';
import { checkConfig } from '../../src/base/config/config.ts';
import { findFreePorts } from '../../src/app/local-cluster/free-port.ts';
import { silentLog } from '../../src/base/runtime/log.ts';
import { eventually } from '../support/store.ts';

test('a joining gateway without replicas leaves the port to its peers until none is left', async () => {
  const [port, closedPort] = await findFreePorts([undefined, undefined]);
  const settings = {
    replicas: [{ id: 'r1', url: `postgres://quorate@127.0.0.1:${closedPort}/quorate` }],
    replicationFactor: 1,
    signingKeys: ['the key that all workers of this test share'],
    listen: { port, host: '127.0.0.1' },
    shutdown: { notReadyMs: 0 },
  };
  const config = checkConfig(settings, 'test');
  const health = () => fetch(`http://127.0.0.1:${port}/healthz`);
  let hasPeers = true;
  let checks = 0;
  const shouldWait = () => {
    checks += 1;
    return hasPeers;
  };
  const starting = startGateway({ config, log: silentLog, mode: 'serve', joining: { shouldWait } });
  try {
    await eventually(async () => expect(checks).toBeGreaterThan(1));
    await expect(health()).rejects.toMatchObject({ cause: { code: 'ECONNREFUSED' } });
    hasPeers = false;
    await starting;
    expect((await health()).status).toBe(200);
  } finally {
    hasPeers = false;
    await (await starting).drain();
  }
});
