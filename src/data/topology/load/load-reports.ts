import { z } from 'zod';
import {
  jsonDecoder,
  type RecordKind,
  type Records,
} from '../../metadata/system/system-records.ts';
import { jsonTopic, type Gossip } from '../../../replication/gossip/gossip.ts';
import type { Clock } from '../../../base/runtime/clock.ts';
import type { GatewayRegistry } from '../gateway-registry.ts';
import type { LoadMeter } from './load-meter.ts';

const reportSchema = z.object({
  /** Unix time in ms, on the reporting gateway's clock. */
  atMs: z.number(),
  keyspaces: z.record(z.string(), z.object({ perSecond: z.number(), keys: z.array(z.string()) })),
});

/** One gateway's request rate and sampled keys for each busy keyspace. */
export type LoadReport = z.output<typeof reportSchema>;

/** A sampled key and the request rate that it represents. */
export interface LoadSample {
  readonly key: string;
  readonly perSecond: number;
}

/** A gateway with little load publishes nothing, so its last report must expire. */
const maxAgeMs = 35_000;
const topic = jsonTopic(reportSchema, { maxAgeMs });
const reportKey = '$range-loads';
/** Limit on the total length of one keyspace's sampled keys. */
const maxSampleChars = 16_384;

/**
 * The records through which earlier versions exchange load, keyed by gateway id. The keyspace stays registered so that
 * its remaining rows and hints are still repaired and moved.
 */
export const legacyLoadRecords: RecordKind<LoadReport> = {
  name: 'range-loads',
  decode: jsonDecoder(reportSchema),
  isVisible: () => true,
  cache: {
    freshMs: 0,
    staleWhileRevalidateMs: 0,
    reloadWaitMs: 2_000,
    maxAgeMs: 0,
    negativeTtlMs: 0,
    maxEntries: 1_000,
  },
  ttlMs: 10 * maxAgeMs,
};

export interface LoadReportsDeps {
  readonly clock: Clock;
  readonly gatewayId: string;
  readonly gossip: Gossip;
  readonly registry: Pick<GatewayRegistry, 'isAlone' | 'legacyPeerIds'>;
  /** Used only during a rolling upgrade, while a gateway of an earlier version is alive. */
  readonly legacyRecords: Pick<Records<LoadReport>, 'change' | 'list'>;
}

/** Exchanges the load on RANGE keyspaces between gateways. */
export class LoadReports {
  readonly #deps: LoadReportsDeps;
  #measuredMs: number;
  #own: LoadReport | undefined;

  constructor(deps: LoadReportsDeps) {
    this.#deps = deps;
    this.#measuredMs = deps.clock.monotonicMs();
  }

  /** Publishes the load since the last call, for keyspaces with at least `minPerSecond`. */
  async publish(meter: LoadMeter, minPerSecond: number): Promise<void> {
    const { clock, gatewayId, gossip, registry, legacyRecords } = this.#deps;
    const nowMs = clock.monotonicMs();
    const loads = meter.take(Math.max(1, nowMs - this.#measuredMs) / 1_000);
    this.#measuredMs = nowMs;
    const busy = [...loads].filter(([, { perSecond }]) => perSecond >= minPerSecond);
    if (busy.length === 0) return;
    const keyspaces = Object.fromEntries(
      busy.map(([id, { perSecond, keys }]) => [id, { perSecond, keys: downsample(keys) }]),
    );
    const report = { atMs: clock.nowMs(), keyspaces };
    this.#own = report;
    // Only other gateways read it. One that starts now gets the next report.
    if (registry.isAlone) return;
    await gossip.exchange(topic, { publish: [[reportKey, report]] });
    if ((await registry.legacyPeerIds()).length > 0)
      await legacyRecords.change(gatewayId, () => report);
  }

  /** Returns all gateways' samples by keyspace id. Rejects rather than report unknown load as none. */
  async collect(): Promise<ReadonlyMap<string, readonly LoadSample[]>> {
    const view = await this.#deps.gossip.exchange(topic, { read: [reportKey] });
    if (!view) throw new Error('no replica returned the load reports');
    const reports = [...view.reports.map(({ value }) => value), ...(await this.#legacyReports())];
    if (this.#own && this.#isRecent(this.#own)) reports.push(this.#own);
    const samples = new Map<string, LoadSample[]>();
    for (const { keyspaces } of reports)
      for (const [id, { perSecond, keys }] of Object.entries(keyspaces)) {
        const added = keys.map((key) => ({ key, perSecond: perSecond / keys.length }));
        samples.set(id, [...(samples.get(id) ?? []), ...added]);
      }
    return samples;
  }

  async #legacyReports(): Promise<readonly LoadReport[]> {
    const { registry, legacyRecords } = this.#deps;
    const ids = await registry.legacyPeerIds();
    if (ids.length === 0) return [];
    return (await legacyRecords.list(''))
      .filter(({ key, record }) => ids.includes(key) && this.#isRecent(record))
      .map(({ record }) => record);
  }

  #isRecent({ atMs }: LoadReport): boolean {
    return Math.abs(this.#deps.clock.nowMs() - atMs) <= maxAgeMs;
  }
}

function downsample(keys: string[]): string[] {
  const chars = keys.reduce((sum, key) => sum + key.length, 0);
  return chars <= maxSampleChars ? keys : downsample(keys.filter((_, index) => index % 2 === 0));
}
