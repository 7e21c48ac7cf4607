import { LRUCache } from 'lru-cache';
import {
  hasUnpreparedCascade,
  preparedCascadesAfter,
} from '../../metadata/keyspaces/prepared-cascades.ts';
import { runSlice, type Slice, type UpdateCheckpoint } from '../../service/jobs/checkpoint.ts';
import { obstacleOf } from '../../service/jobs/job.ts';
import { publicVersion } from '../../metadata/keyspaces/keyspace-version.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import { fenceOlderGateways } from '../../metadata/keyspaces/older-gateways.ts';
import { waitUntilLoaded, type PropagationDeps } from '../../metadata/keyspaces/propagation.ts';
import type { TimeoutRules } from '../../service/request/request-plan.ts';
import { convergePage, type ConvergeDeps } from './converge-records.ts';
import { fixableFields } from '../../metadata/keyspaces/fixed-fields.ts';
import type { SchemaDirectory } from './schema-directory.ts';
import type { Preparation } from './schema-records.ts';
import type { UnfinishedPush } from './unfinished-pushes.ts';

export interface PreparerDeps extends ConvergeDeps, Pick<PropagationDeps, 'directory'> {
  readonly schemas: SchemaDirectory;
  readonly timeouts: Pick<TimeoutRules, 'requestMaxMs'>;
}

/**
 * Sets `fixedFields` and `preparedCascades` for keyspaces that had records before their model had its directives.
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
    const { coordinator, schemas } = this.#deps;
    const stored = push.progress.preparation ?? {};
    const update: UpdateCheckpoint<Preparation> = (modify) =>
      schemas.unfinished.updatePreparation(push, modify);
    const storeObstacle = async (obstacle: string | undefined): Promise<void> => {
      if (obstacle !== stored.obstacle) await update((before) => ({ ...before, obstacle }));
    };
    const due = await this.#findDue(stored, keyspaces).catch(async (error: unknown) => {
      await storeObstacle(obstacleOf(error));
      throw error;
    });
    if (due.length === 0) await storeObstacle(undefined);
    else await runSlice(coordinator.clock, update, (slice) => this.#scan(slice, due));
  }

  /** Returns the keyspaces that can be scanned, and starts the wait of the others. */
  async #findDue({ positions }: Preparation, keyspaces: readonly Keyspace[]) {
    const { coordinator, cluster, timeouts } = this.#deps;
    const isStarted = (keyspace: Keyspace): boolean => positions?.[idOf(keyspace)] !== undefined;
    const unseen = keyspaces.filter((one) => !isStarted(one) && !this.#quietMs.has(idOf(one)));
    if (unseen.some(hasUnpreparedCascade))
      await fenceOlderGateways(coordinator, cluster, 'prepare a cascade', 'modelSafeguards');
    if (unseen.length > 0) await waitUntilLoaded(this.#deps, unseen);
    const nowMs = coordinator.clock.monotonicMs();
    for (const keyspace of unseen) this.#quietMs.set(idOf(keyspace), nowMs + timeouts.requestMaxMs);
    return keyspaces.filter(
      (keyspace) => isStarted(keyspace) || (this.#quietMs.get(idOf(keyspace)) ?? Infinity) <= nowMs,
    );
  }

  async #scan(slice: Slice<Preparation>, keyspaces: readonly Keyspace[]): Promise<void> {
    const { coordinator, directory } = this.#deps;
    const starts = keyspaces
      .map(idOf)
      .map((id) => [id, slice.checkpoint.positions?.[id] ?? ''] as const);
    slice.save({ positions: Object.fromEntries(starts) });
    for (const keyspace of keyspaces) {
      const id = idOf(keyspace);
      for (let after = slice.checkpoint.positions?.[id]; after !== undefined;) {
        if (!slice.hasTime()) return;
        const { upTo, count } = await convergePage(this.#deps, keyspace, after);
        const { positions, scanned = 0 } = slice.checkpoint;
        slice.save({ positions: { ...positions, [id]: upTo ?? after }, scanned: scanned + count });
        after = upTo;
      }
      const { tenant, name } = keyspace;
      const prepared = {
        fixedFields: fixableFields(keyspace),
        preparedCascades: preparedCascadesAfter(undefined, keyspace),
      };
      if (await directory.markPrepared(keyspace, prepared))
        coordinator.log.info({ tenant, keyspace: name }, 'records are prepared');
    }
  }
}

function idOf(keyspace: Keyspace): string {
  return `${keyspace.tenant}/${keyspace.name}/${publicVersion(keyspace)}`;
}
