import { z } from 'zod';
import {
  deadAfterMs,
  jsonTopic,
  type Gossip,
  type Report,
} from '../../replication/gossip/gossip.ts';
import { trustMs, type ScanDuty, type ScanCandidate } from '../../replication/gossip/scan-duty.ts';
import { minLevelOf } from '../../replication/replica/gateway-level.ts';
import type { Cluster } from '../metadata/cluster/cluster.ts';
import type { Clock } from '../../base/runtime/clock.ts';
import type { Log } from '../../base/runtime/log.ts';
import { repeat, type Loop } from '../../base/runtime/loop.ts';

export interface GatewayRegistryDeps {
  readonly clock: Clock;
  readonly log: Log;
  readonly gossip: Gossip;
  /** This gateway's name, as shown to operators. */
  readonly gateway: string;
  readonly configuredReplicas: () => readonly string[];
  /** Without it, no other gateway relies on this one's scans. */
  readonly scans?: {
    readonly duty: ScanDuty;
    readonly gatewayId: string;
    readonly cluster: Cluster;
    readonly staysActive: (forMs: number) => boolean;
  };
}

export interface RegisteredGateway {
  /** The gateway's host and process. */
  readonly gateway: string;
  /** The ids of the replicas in its configuration. */
  readonly named: readonly string[];
}

const entrySchema = z.object({
  gateway: z.string(),
  named: z.array(z.string()),
  atMs: z.number(),
  /** Absent in versions that exchange range load through system records. */
  gossipsLoad: z.boolean().optional(),
  /**
   * The gateway as a `ScanCandidate`, with the named replicas that it does not reach. Absent during shutdown, and in
   * versions that always scan.
   */
  scans: z
    .object({ lacks: z.array(z.string()), level: z.number(), isActive: z.boolean() })
    .optional(),
});
type Entry = z.output<typeof entrySchema>;

const topic = jsonTopic(entrySchema, { maxAgeMs: deadAfterMs, usesAllTables: true });
const topicOnFewTables = jsonTopic(entrySchema, { maxAgeMs: deadAfterMs });
const key = '$gateways';
const publishEveryMs = 2_000;

/**
 * Lists the live gateways and the replicas that each is configured with. Versions that predate topology changes do not
 * register. The same reports decide which gateway has the `ScanDuty`.
 */
export class GatewayRegistry {
  readonly #deps: GatewayRegistryDeps;
  #isAlone = false;
  #isLeaving = false;

  constructor(deps: GatewayRegistryDeps) {
    this.#deps = deps;
  }

  start(): Loop {
    const { clock, log, scans } = this.#deps;
    const publish = (): Promise<void> => this.#exchange();
    scans?.duty.awaitPeers();
    // Publish immediately, so that peers know this gateway before it can take a lease.
    void publish();
    return repeat({ clock, log, name: 'gateways', everyMs: publishEveryMs }, publish);
  }

  /** True if the last exchange showed no other live gateway. */
  get isAlone(): boolean {
    return this.#isAlone;
  }

  /** Returns all live gateways, starting with this one. */
  async list(): Promise<readonly RegisteredGateway[]> {
    return [this.#ownEntry(), ...(await this.#peers()).map(({ value }) => value)];
  }

  /** Returns the ids of the live gateways that do not exchange range load by gossip. */
  async legacyPeerIds(): Promise<readonly string[]> {
    const peers = await this.#peers();
    return peers.flatMap(({ gatewayId, value }) => (value.gossipsLoad ? [] : [gatewayId]));
  }

  /** Makes the peers stop relying on this gateway's scans, which continue until it closes. Never rejects. */
  async handOverDuty(): Promise<void> {
    if (this.#isLeaving) return;
    this.#isLeaving = true;
    await this.#publish(this.#ownEntry());
  }

  /** Announces this gateway's shutdown. Earlier versions signal that with an empty replica list. */
  async leave(): Promise<void> {
    await Promise.all([
      this.#deps.gossip.leave(),
      this.#publish({ ...this.#ownEntry(), named: [] }),
    ]);
  }

  #ownEntry(): Entry {
    const { clock, gateway, configuredReplicas } = this.#deps;
    return { gateway, named: [...configuredReplicas()], atMs: clock.nowMs(), gossipsLoad: true };
  }

  async #exchange(): Promise<void> {
    const { clock, gossip, scans } = this.#deps;
    if (!scans) return this.#publish(this.#ownEntry());
    const { cluster, duty, gatewayId, staysActive } = scans;
    const { replicas, members, topology } = cluster;
    const own = {
      lacks: replicas.flatMap(({ id, state }) => (state === 'UP' && topology.epoch > 0 ? [] : id)),
      level: Math.max(0, ...members.map(({ identityStore }) => minLevelOf(identityStore))),
      isActive: staysActive(trustMs.active),
    };
    const entry = { ...this.#ownEntry(), ...(!this.#isLeaving && { scans: own }) };
    const view = await gossip.exchange(topicOnFewTables, { publish: [[key, entry]], read: [key] });
    this.#isAlone = view?.peers === 0;
    const peers = (view?.reports ?? []).flatMap(({ gatewayId: id, value }) =>
      value.scans
        ? { ...candidateOf(id, value, value.scans), ageMs: clock.nowMs() - value.atMs }
        : [],
    );
    duty.update(candidateOf(gatewayId, entry, own), peers);
    // A listing reads all tables, but other gateways are certain to have only those of the members.
    const isOnMembers = topology.epoch > 0 && members.length === replicas.length;
    if (!view || !isOnMembers) await this.#publish(entry);
  }

  async #publish(entry: Entry): Promise<void> {
    await this.#deps.gossip.exchange(topic, { publish: [[key, entry]] });
  }

  async #peers(): Promise<readonly Report<Entry>[]> {
    const view = await this.#deps.gossip.exchange(topic, { read: [key] });
    return (view?.reports ?? []).filter(({ value }) => value.named.length > 0);
  }
}

function candidateOf(
  gatewayId: string,
  { named }: Entry,
  { lacks, level, isActive }: NonNullable<Entry['scans']>,
): ScanCandidate {
  return { gatewayId, reaches: named.filter((id) => !lacks.includes(id)), level, isActive };
}

/** Returns a message for each gateway whose configuration lacks any of the replicas `ids`. */
export function describeMissingReplicas(
  gateways: readonly RegisteredGateway[],
  ids: readonly string[],
): readonly string[] {
  return gateways.flatMap(({ gateway, named }) => {
    const missing = ids.filter((id) => !named.includes(id)).map((id) => `"${id}"`);
    if (missing.length === 0) return [];
    const [noun, pronoun] = missing.length > 1 ? ['replicas', 'them'] : ['replica', 'it'];
    return [
      `The configuration of gateway "${gateway}" is missing ${noun} ${missing.join(', ')}. Add ${pronoun} under "replicas"`,
    ];
  });
}
