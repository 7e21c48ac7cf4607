import { z } from 'zod';
import type { HotModel } from '../../metadata/cluster/cluster-health.ts';
import { jsonTopic, type Gossip } from '../../../replication/gossip/gossip.ts';
import type { Clock } from '../../../base/runtime/clock.ts';

const reportSchema = z.object({
  atMs: z.number(),
  models: z.array(z.object({ tenant: z.string(), name: z.string(), perSecond: z.number() })),
});

const maxAgeMs = 60_000;
const topic = jsonTopic(reportSchema, { maxAgeMs });
const reportKey = '$hot-models';
/** Long enough for the splits and moves that would help. */
const staysHotMs = 300_000;

/** Reports the models whose last range stays hot to every gateway's health check. */
export class HotModels {
  readonly #deps: { readonly clock: Clock; readonly gossip: Gossip };
  #sinceMs: ReadonlyMap<string, number> = new Map();
  #own = { atMs: -Infinity, models: [] as HotModel[] };

  constructor(deps: { clock: Clock; gossip: Gossip }) {
    this.#deps = deps;
  }

  /** The balancer calls this in every pass, with the models whose last range is hot at that moment. */
  async observe(hot: readonly HotModel[]): Promise<void> {
    const { clock, gossip } = this.#deps;
    const atMs = clock.nowMs();
    const idOf = ({ tenant, name }: HotModel): string => `${tenant}/${name}`;
    // Start over after a gap, such as when another gateway held the lease.
    const before = atMs - this.#own.atMs > maxAgeMs ? undefined : this.#sinceMs;
    const sinceOf = (model: HotModel): number => before?.get(idOf(model)) ?? atMs;
    this.#sinceMs = new Map(hot.map((model) => [idOf(model), sinceOf(model)]));
    this.#own = { atMs, models: hot.filter((model) => atMs - sinceOf(model) >= staysHotMs) };
    if (this.#own.models.length > 0)
      await gossip.exchange(topic, { publish: [[reportKey, this.#own]] });
  }

  async list(): Promise<readonly HotModel[]> {
    const { clock, gossip } = this.#deps;
    if (clock.nowMs() - this.#own.atMs <= maxAgeMs) return this.#own.models;
    const view = await gossip.exchange(topic, { read: [reportKey] });
    return view?.reports[0]?.value.models ?? [];
  }
}
