import { startGateway, type GatewayOptions } from '../../src/app/assembly/gateway.ts';
import { checkConfig, type ConfigInput } from '../../src/base/config/config.ts';
import { silentLog } from '../../src/base/runtime/log.ts';
import { startTestCluster, type TestCluster, type TestClusterOptions } from './cluster.ts';
import { addresses, type Edge } from './edge.ts';
import { generousTimeouts } from './timeouts.ts';

/** A gateway over real Postgres. */
export interface RealEdge extends Edge {
  readonly cluster: TestCluster;
  /** Starts another gateway over the same replicas. */
  another(overrides?: Partial<ConfigInput>, own?: Partial<GatewayOptions>): Promise<Edge>;
}

/** Starts databases and a gateway like `quorate dev`, with tenant `demo` and keyspaces `demo` and `profiles`. */
export async function startRealEdge(
  changes: Partial<ConfigInput> = {},
  {
    shared = false,
    replicas = 3,
    ...options
  }: Pick<GatewayOptions, 'idle' | 'extensions'> &
    Pick<TestClusterOptions, 'shared' | 'replicas'> = {},
): Promise<RealEdge> {
  const cluster = await startTestCluster({ shared, replicas });
  const gateways: Edge[] = [];
  const another = async (overrides: Partial<ConfigInput> = {}, own = {}): Promise<Edge> => {
    const gateway = await startGateway({
      config: configFor(cluster, { ...changes, ...overrides }),
      log: silentLog,
      mode: 'dev',
      ...options,
      ...own,
    });
    const edge = { ...addresses(gateway.port), close: () => gateway.drain() };
    gateways.push(edge);
    return edge;
  };
  const first = await another();
  return {
    ...first,
    cluster,
    another,
    async close() {
      await Promise.all(gateways.map((gateway) => gateway.close()));
      await cluster.stop();
    },
  };
}

function configFor({ replicas }: TestCluster, changes: Partial<ConfigInput>) {
  const input: ConfigInput = {
    replicas: replicas.map(({ id, url }) => ({ id, url })),
    signingKeys: ['a signing key for tests, long enough'],
    listen: { port: 0, host: '127.0.0.1' },
    auth: { anonymousTenant: 'demo' },
    keyspaces: [
      { tenant: 'demo', name: 'demo' },
      { tenant: 'demo', name: 'profiles', conflicts: 'LAST_WRITE_WINS' },
    ],
    timeouts: generousTimeouts,
    ...changes,
  };
  return checkConfig(input, 'test');
}
