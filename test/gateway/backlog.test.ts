import { once } from 'node:events';
import { connect } from 'node:net';
import { expect, test } from '@jest/globals';
import { startMemoryEdge } from '../support/edge.ts';
import { until } from '../support/socket.ts';

const requestOf = (tenant) =>
  `POST /graphql HTTP/1.1\r\nhost:a\r\ncontent-type:application/json\r\nauthorization:${tenant}\r\n\r\n`;

test.each([
  { name: 'a known tenant passes the backlog', lastTenantOf: (tenant) => tenant, position: 513 },
  { name: 'control: an unknown one comes last', lastTenantOf: () => undefined, position: 560 },
])("behind another tenant's burst, $name", async ({ lastTenantOf, position }) => {
  const started = [];
  const edge = await startMemoryEdge({
    authenticator: {
      async authenticate(tenant) {
        started.push(tenant);
        return { tenant, role: 'WRITER' };
      },
      authenticateCached: () => undefined,
      lastTenantOf,
      recheck: async () => {},
      isValidCached: () => true,
    },
  });
  const { hostname, port } = new URL(edge.url);
  const socket = connect(Number(port), hostname).resume();
  try {
    await once(socket, 'connect');
    // Pipelining makes the requests arrive together.
    socket.write(requestOf('a').repeat(560) + requestOf('b'));
    await until(() => started.length === 561);
    expect(started.indexOf('b')).toBe(position);
  } finally {
    socket.destroy();
    await edge.close();
  }
});
