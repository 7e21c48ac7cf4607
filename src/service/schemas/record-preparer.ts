import { LRUCache } from 'lru-cache';
import { publicVersion } from '../keyspaces/keyspace-version.ts';
import type { Keyspace } from '../keyspaces/keyspace.ts';
import { waitUntilLoaded, type PropagationDeps } from '../keyspaces/propagation.ts';
import type { TimeoutRules } from '../request/request-plan.ts';
import { convergePage, type ConvergeDeps } from './converge-records.ts';
import { fixableFields } from './fixed-fields.ts';
import type { SchemaDirectory } from './schema-directory.ts';
import type { Preparation } from './schema-records.ts';
import type { UnfinishedPush } from './unfinished-pushes.ts';

export interface PreparerDeps extends ConvergeDeps, Pick<PropagationDeps, 'directory'> {
  readonly schemas: SchemaDirectory;
  readonly timeouts: Pick<TimeoutRules, 'requestMaxMs'>;
}

/** How long one attempt scans before it stores its position and makes way for other tenants. */
const sliceMs = 5_000;
/** How long other gateways leave a scan to the one that has claimed it. Scanning twice is only wasteful. */
const claimMs = 15_000;

/**
 * Sets `fixedFields` for keyspaces that had records before their model had its directives.
 *
 * It waits until no write that ignores the directives can arrive any more, and then brings every record to all its
 * replicas. All of this holds for one version of the keyspace's settings, and restarts if they change.
 */
export class RecordPreparer {
  readonly #deps: PreparerDeps;
  /** When the last write under older settings has ended, in monotonic time, by `idOf`. */
  readonly #quietMs = new LRUCache<string, number>({ maxSize: 100_000, sizeCalculation: () => 1 });

  constructor(deps: PreparerDeps) {
    this.#deps = deps;
  }

  /** Does a few seconds of the work for a waiting push. If that fails, it stores the reason and rejects. */
  async advance(push: UnfinishedPush, keyspaces: readonly Keyspace[]): Promise<void> {
    const { obstacle: stored } = push.progress.preparation ?? {};
    let obstacle: string | undefined;
    try {
      await this.#advance(push, keyspaces);
    } catch (error) {
      obstacle = error instanceof Error ? error.message : String(error);
      throw error;
    } finally {
      if (obstacle !== stored) await this.#update(push, (before) => ({ ...before, obstacle }));
    }
  }

  async #advance(push: UnfinishedPush, keyspaces: readonly Keyspace[]): Promise<void> {
    const { coordinator, timeouts } = this.#deps;
    const { clock } = coordinator;
    const isStarted = (keyspace: Keyspace): boolean =>
      push.progress.preparation?.positions?.[idOf(keyspace)] !== undefined;
    const unseen = keyspaces.filter((one) => !isStarted(one) && !this.#quietMs.has(idOf(one)));
    if (unseen.length > 0) await waitUntilLoaded(this.#deps, unseen);
    const nowMs = clock.monotonicMs();
    for (const keyspace of unseen) this.#quietMs.set(idOf(keyspace), nowMs + timeouts.requestMaxMs);
    const due = keyspaces.filter(
      (keyspace) => isStarted(keyspace) || (this.#quietMs.get(idOf(keyspace)) ?? Infinity) <= nowMs,
    );
    if (due.length > 0) await this.#scan(push, due);
  }

  async #scan(push: UnfinishedPush, keyspaces: readonly Keyspace[]): Promise<void> {
    const { clock, log } = this.#deps.coordinator;
    const claimed = await this.#update(push, ({ claimedUntilMs = 0, ...before }) =>
      claimedUntilMs > clock.nowMs()
        ? undefined
        : { ...before, claimedUntilMs: clock.nowMs() + claimMs },
    );
    if (!claimed) return;
    const positions = new Map(
      keyspaces.map((one) => [idOf(one), claimed.positions?.[idOf(one)] ?? '']),
    );
    const untilMs = clock.monotonicMs() + sliceMs;
    try {
      for (const keyspace of keyspaces) {
        const id = idOf(keyspace);
        let after = positions.get(id);
        while (after !== undefined) {
          positions.set(id, after);
          if (clock.monotonicMs() >= untilMs) return;
          after = await convergePage(this.#deps, keyspace, after);
        }
        if (await this.#deps.directory.fixFields(keyspace, fixableFields(keyspace) ?? []))
          log.info({ tenant: keyspace.tenant, keyspace: keyspace.name }, 'records are prepared');
      }
    } finally {
      await this.#update(push, ({ obstacle }) => ({
        obstacle,
        positions: Object.fromEntries(positions),
      }));
    }
  }

  #update(
    push: UnfinishedPush,
    modify: (before: Preparation) => Preparation | undefined,
  ): Promise<Preparation | undefined> {
    return this.#deps.schemas.unfinished.updatePreparation(push, modify);
  }
}

function idOf(keyspace: Keyspace): string {
  return `${keyspace.tenant}/${keyspace.name}/${publicVersion(keyspace)}`;
}
