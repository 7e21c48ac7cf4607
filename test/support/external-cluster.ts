import {
  ClusterError,
  type LocalCluster,
  type ReplicaProvider,
} from '../../src/app/local-cluster/cluster.ts';

/**
 * Returns a provider for existing databases, given one URL per replica.
 *
 * `stop` leaves the databases running, and fault injection throws.
 */
export function externalProvider(urls: readonly string[]): ReplicaProvider {
  return {
    async start(specs): Promise<LocalCluster> {
      const replicas = specs.map(({ id, zone }, index) => {
        const url = urls[index];
        if (url !== undefined) return { id, zone, url };
        throw new ClusterError(
          `Expected one Postgres URL per replica (${specs.length}); got ${urls.length}.`,
        );
      });
      const unsupported = async (id: string): Promise<never> => {
        throw new ClusterError(
          `${id} is an external database: Quorate does not control its process.`,
        );
      };
      const stop = async (): Promise<void> => undefined;
      return {
        replicas,
        kill: unsupported,
        freeze: unsupported,
        thaw: unsupported,
        restart: unsupported,
        stop,
      };
    },
  };
}
