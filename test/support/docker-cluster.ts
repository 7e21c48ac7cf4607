import type * as Testcontainers from 'testcontainers';
import type { GenericContainer, StartedTestContainer } from 'testcontainers';
import { type Clock, systemClock } from '../../src/base/runtime/clock.ts';
import {
  ClusterError,
  type LocalCluster,
  type LocalReplica,
  type ReplicaProvider,
  type ReplicaSpec,
} from '../../src/app/local-cluster/cluster.ts';
import { findFreePorts } from '../../src/app/local-cluster/free-port.ts';

const image = 'postgres:18';
const password = 'quorate'; // Used only by short-lived local test containers.
const restartTimeoutMs = 60_000;

/**
 * Returns a provider that runs one Postgres container per replica, for tests.
 *
 * `testcontainers` is a development dependency, so it is imported lazily.
 */
export function dockerProvider(clock: Clock = systemClock): ReplicaProvider {
  return {
    async start(specs): Promise<LocalCluster> {
      const library = await loadLibrary();
      const ports = await findFreePorts(specs.map(() => undefined));
      const starts = specs.map(async (replica, index) => {
        const port = ports[index] ?? 0;
        const container = await configureContainer(library.GenericContainer, port, replica).start();
        return { replica, port, container };
      });
      const results = await Promise.allSettled(starts);
      const started = results
        .filter((result) => result.status === 'fulfilled')
        .map((result) => result.value);
      const failure = results.find((result) => result.status === 'rejected');
      if (failure === undefined) return new DockerCluster(started, { clock, library });
      await Promise.all(started.map(({ container }) => container.stop()));
      throw new ClusterError(`Docker could not start Postgres: ${messageOf(failure.reason)}.`);
    },
  };
}

export async function isDockerAvailable(): Promise<boolean> {
  try {
    const { getContainerRuntimeClient } = await loadLibrary();
    await getContainerRuntimeClient();
    return true;
  } catch {
    return false;
  }
}

type Library = typeof Testcontainers;

interface Member {
  readonly replica: ReplicaSpec;
  readonly port: number;
  readonly container: StartedTestContainer;
}

async function loadLibrary(): Promise<Library> {
  try {
    return await import('testcontainers');
  } catch {
    throw new ClusterError('Docker replicas require the development dependency "testcontainers".');
  }
}

/** Pins the host port, because Docker would otherwise assign a new one on restart and change the URL. */
function configureContainer(
  Container: typeof GenericContainer,
  port: number,
  { id }: ReplicaSpec,
): GenericContainer {
  return new Container(image)
    .withExposedPorts({ container: 5432, host: port })
    .withEnvironment({
      POSTGRES_USER: 'quorate',
      POSTGRES_DB: 'quorate',
      POSTGRES_PASSWORD: password,
      POSTGRES_INITDB_ARGS: '--encoding=UTF8 --locale=C',
    })
    .withLabels({ 'quorate.replica': id })
    .withHealthCheck({
      // Check over TCP: during setup, the image runs a temporary server on its Unix socket.
      test: ['CMD-SHELL', 'pg_isready --host=127.0.0.1 --username=quorate'],
      interval: 200,
      timeout: 2_000,
      retries: 300,
    });
}

class DockerCluster implements LocalCluster {
  readonly replicas: readonly LocalReplica[];
  readonly #members: readonly Member[];
  readonly #clock: Clock;
  readonly #library: Library;

  constructor(members: readonly Member[], { clock, library }: { clock: Clock; library: Library }) {
    this.#members = members;
    this.#clock = clock;
    this.#library = library;
    this.replicas = members.map(({ replica: { id, zone }, port, container }) => {
      const url = `postgres://quorate:${password}@${container.getHost()}:${port}/quorate`;
      return { id, zone, url };
    });
  }

  async kill(id: string): Promise<void> {
    const { handle } = await this.#find(id);
    await handle.kill();
  }

  async freeze(id: string): Promise<void> {
    const { handle } = await this.#find(id);
    await handle.pause();
  }

  async thaw(id: string): Promise<void> {
    const { handle } = await this.#find(id);
    await handle.unpause();
  }

  async restart(id: string): Promise<void> {
    const { handle, container } = await this.#find(id);
    const { State: state } = await handle.inspect();
    if (state.Paused) await handle.unpause();
    if (state.Running) await handle.stop();
    await handle.start();
    const deadlineMs = this.#clock.monotonicMs() + restartTimeoutMs;
    for (;;) {
      const { exitCode } = await container.exec(['pg_isready', '--host=127.0.0.1']);
      if (exitCode === 0) return;
      if (this.#clock.monotonicMs() > deadlineMs) {
        throw new ClusterError(
          `The container of ${id} was not ready after ${restartTimeoutMs / 1000} s.`,
        );
      }
      await this.#clock.sleep(100);
    }
  }

  async stop(): Promise<void> {
    await Promise.all(this.#members.map(({ container }) => container.stop()));
  }

  async #find(id: string) {
    const member = this.#members.find(({ replica }) => replica.id === id);
    if (member === undefined) throw new ClusterError(`Unknown replica "${id}".`);
    const engine = await this.#library.getContainerRuntimeClient();
    return { ...member, handle: engine.container.getById(member.container.getId()) };
  }
}

function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
