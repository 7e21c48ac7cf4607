import { repeat, type Loop } from '../../base/runtime/loop.ts';
import type { RecordMirror } from '../../data/metadata/system/record-mirror.ts';
import { RecordSnapshots, type Saveable } from '../../data/metadata/system/record-snapshots.ts';
import { isReachable, type RecordStatus } from './readiness.ts';
import { openSchemas } from './schemas.ts';
import type { AssembledStore } from './store.ts';

/** Records that can be loaded ahead of use. */
export interface Mirrorable {
  openMirror(maxCutOffMs: number): Mirror;
}

type Mirror = Saveable & Pick<RecordMirror<object>, 'poll' | 'idle' | 'isCutOff'>;

interface MirrorOptions {
  /** The records of tenants, API keys and issuers. */
  readonly credentials: readonly Mirrorable[];
  readonly maxCutOffMs: number;
}

/** With round trips of up to 300 ms, these intervals keep rules under one second old, and the rest under two. */
const pollMs = { keyspaces: 250, others: 1_000 };
const saveMs = 1_000;

/**
 * Keeps the system records that requests need in memory and in the region's snapshots. It does nothing until the
 * gateway has a replica in another region.
 */
export class Mirrors {
  readonly #assembled: AssembledStore;
  readonly #options: MirrorOptions;
  readonly #snapshots: RecordSnapshots;
  #mirrors: readonly Mirror[] = [];
  readonly #loops: Loop[] = [];
  #isStopped = false;

  constructor(assembled: AssembledStore, options: MirrorOptions) {
    this.#assembled = assembled;
    this.#options = options;
    this.#snapshots = new RecordSnapshots(assembled.deps, assembled.cluster);
  }

  get status(): RecordStatus {
    const oldestMs = this.#assembled.deps.clock.monotonicMs() - this.#options.maxCutOffMs;
    if (this.#mirrors.some(({ listing }) => !listing)) return 'missing';
    const cutOff = this.#mirrors.filter(({ isCutOff }) => isCutOff);
    if (cutOff.some(({ listing }) => listing && listing.readMs < oldestMs)) return 'expired';
    return cutOff.length > 0 ? 'cutOff' : 'current';
  }

  /** Resolves after the first attempt to load the records. Never rejects. */
  async start(): Promise<void> {
    if (this.#assembled.cluster.region === undefined) return;
    await this.#maintain().catch(() => undefined);
    this.#repeat('record snapshots', saveMs, () => this.#maintain());
  }

  stop(): void {
    this.#isStopped = true;
    for (const loop of this.#loops) loop.stop();
  }

  async #maintain(): Promise<void> {
    const { cluster } = this.#assembled;
    const remote = cluster.replicas.filter((replica) => cluster.isRemote(replica));
    if (this.#mirrors.length === 0 && remote.length > 0) await this.#open();
    if (this.#mirrors.length === 0) return;
    const schemas = openSchemas(this.#assembled);
    // A snapshot may be old, so a gateway that can reach the other regions waits for the records themselves.
    if (this.#mirrors.some(({ isCutOff }) => isCutOff) && !remote.every(isReachable)) {
      const missing = [...this.#mirrors, schemas.preloaded].filter(({ listing }) => !listing);
      await Promise.all(missing.map((target) => this.#snapshots.restore(target)));
    }
    // Saved first, so that a schema that cannot be read does not keep a revocation out of the snapshots.
    await Promise.all(this.#mirrors.map((mirror) => this.#snapshots.save(mirror)));
    await schemas.preloaded.update();
    await this.#snapshots.save(schemas.preloaded);
  }

  async #open(): Promise<void> {
    const { credentials, maxCutOffMs } = this.#options;
    const keyspaces = this.#assembled.directory.openMirror(maxCutOffMs);
    const others = [openSchemas(this.#assembled), ...credentials];
    this.#mirrors = [keyspaces, ...others.map((records) => records.openMirror(maxCutOffMs))];
    await Promise.all(
      this.#mirrors.map(async (mirror) => {
        await mirror.poll();
        const everyMs = mirror === keyspaces ? pollMs.keyspaces : pollMs.others;
        this.#repeat(`mirror of ${mirror.name}`, everyMs, () => mirror.poll());
        await mirror.idle();
      }),
    );
  }

  /** These loops keep their rate on an idle gateway, whose next request would otherwise wait for a reload. */
  #repeat(name: string, everyMs: number, task: () => Promise<void>): void {
    if (this.#isStopped) return;
    const { clock, log } = this.#assembled.deps;
    this.#loops.push(repeat({ clock, log, name, everyMs, isSteady: true }, task));
  }
}
