import type { LocalReplica } from '../../src/app/local-cluster/cluster.ts';
import { startTcpProxy, type TcpProxy } from '../support/tcp-proxy.ts';
import { crossingMs } from './layout.ts';

/** The proxies between one gateway and each replica, for injecting network faults. */
export class ReplicaProxies {
  readonly replicas: readonly LocalReplica[];
  /** The proxies to replicas in other regions. */
  readonly remote: readonly TcpProxy[];
  readonly #proxies: ReadonlyMap<string, TcpProxy>;

  private constructor(
    replicas: readonly LocalReplica[],
    proxies: ReadonlyMap<string, TcpProxy>,
    home: string | undefined,
  ) {
    this.#proxies = proxies;
    this.remote = replicas.filter(({ region }) => region !== home).map(({ id }) => this.to(id));
    this.replicas = replicas.map((replica) => ({
      ...replica,
      url: this.to(replica.id).url(replica.url),
    }));
  }

  /** `home` is the gateway's region. */
  static async open(
    replicas: readonly LocalReplica[],
    home: string | undefined,
  ): Promise<ReplicaProxies> {
    const proxies = await Promise.all(
      replicas.map(async ({ id, url, region }) => {
        const latencyMs = region === home ? 0 : crossingMs;
        return [id, await startTcpProxy(url, { latencyMs })] as const;
      }),
    );
    return new ReplicaProxies(replicas, new Map(proxies), home);
  }

  to(replica: string): TcpProxy {
    const proxy = this.#proxies.get(replica);
    if (!proxy) throw new Error(`there is no path to ${replica}`);
    return proxy;
  }

  async close(): Promise<void> {
    await Promise.all([...this.#proxies.values()].map((proxy) => proxy.close()));
  }
}
