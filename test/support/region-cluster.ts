import { inflateSync } from 'node:zlib';
import type { ConfigInput } from '../../src/base/config/config.ts';
import { startTestCluster } from './cluster.ts';
import { Quorate, type ServedGateway } from './quorate.ts';
import { startTcpProxy, type TcpProxy } from './tcp-proxy.ts';

export interface RegionClusterOptions {
  /** Default: `eu` and `us`, with three replicas each. */
  readonly regions?: readonly string[];
  /** Default: 80. */
  readonly roundTripMs?: number;
  /** Further settings of every gateway. */
  readonly config?: Partial<ConfigInput>;
}

/** Real Postgres servers in several regions. Gateways reach the other regions through TCP proxies. */
export interface RegionCluster {
  /** Starts a gateway process in the region. Wait for the first one before starting another. */
  serve(region: string, own?: Partial<ConfigInput>): Promise<ServedGateway>;
  /** Drops all traffic between regions. Connections stay open, and new ones get no response. */
  cut(): void;
  heal(): void;
  kill(replica: string): Promise<void>;
  /** Returns the regions in which a majority has saved the record with this key. */
  regionsWithSnapshot(kind: string, key: string): Promise<readonly string[]>;
  stop(): Promise<void>;
}

export async function startRegionCluster(
  options: RegionClusterOptions = {},
): Promise<RegionCluster> {
  const { regions = ['eu', 'us'], roundTripMs = 80, config } = options;
  const cluster = await startTestCluster({ replicas: 3 * regions.length });
  const proxies = await Promise.all(cluster.replicas.map(({ url }) => startTcpProxy(url)));
  const quorate = new Quorate();
  let gateways = 0;
  const eachLink = (change: (proxy: TcpProxy) => void): void => proxies.forEach(change);
  const heal = (): void =>
    eachLink((proxy) => {
      proxy.heal();
      proxy.delay(roundTripMs / 2);
    });
  heal();
  const replicasFrom = (home: string) =>
    cluster.replicas.map(({ id, url }, index) => {
      const region = regions[Math.floor(index / 3)]!;
      return { id, region, url: region === home ? url : proxies[index]!.url(url) };
    });
  return {
    serve: (region, own) =>
      quorate.serve(
        quorate.configure(`${region}-${++gateways}.json`, {
          listen: { host: '127.0.0.1', port: 0 },
          signingKeys: ['the key that all gateways of this test share'],
          ...config,
          ...own,
          region,
          replicas: replicasFrom(region),
        }),
      ),
    cut: () => eachLink((proxy) => proxy.swallow('toServer', 'toClient')),
    heal,
    kill: (replica) => cluster.kill(replica),
    async regionsWithSnapshot(kind, key) {
      const sql = `select siblings from cells where keyspace = 'snapshots' and key like '%/' || $1`;
      const hasKey = async ({ id }: { id: string }): Promise<boolean> => {
        const [row] = await cluster.query(id, sql, [kind]);
        const data = /[\w+/=]{40,}/.exec(JSON.stringify(row ?? ''))?.[0];
        return (
          data !== undefined && inflateSync(Buffer.from(data, 'base64')).includes(`["${key}",`)
        );
      };
      const saved = await Promise.all(cluster.replicas.map(hasKey));
      return regions.filter(
        (_, nth) => saved.slice(3 * nth, 3 * nth + 3).filter(Boolean).length > 1,
      );
    },
    async stop() {
      await quorate.close();
      await Promise.all(proxies.map((proxy) => proxy.close()));
      await cluster.stop();
    },
  };
}
