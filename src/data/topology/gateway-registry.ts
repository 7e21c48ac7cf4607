import { z } from 'zod';
import {
  deadAfterMs,
  jsonTopic,
  type Gossip,
  type Report,
} from '../../replication/gossip/gossip.ts';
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
});
type Entry = z.output<typeof entrySchema>;

const topic = jsonTopic(entrySchema, { maxAgeMs: deadAfterMs, usesAllTables: true });
const key = '$gateways';
const publishEveryMs = 2_000;

/**
 * Lists the live gateways and the replicas that each is configured with. Versions that predate topology changes do not
 * register.
 */
export class GatewayRegistry {
  readonly #deps: GatewayRegistryDeps;

  constructor(deps: GatewayRegistryDeps) {
    this.#deps = deps;
  }

  start(): Loop {
    const { clock, log } = this.#deps;
    const publish = (): Promise<void> => this.#publish(this.#ownEntry());
    // Publish immediately, so that peers know this gateway before it can take a lease.
    void publish();
    return repeat({ clock, log, name: 'gateways', everyMs: publishEveryMs }, publish);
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

  async #publish(entry: Entry): Promise<void> {
    await this.#deps.gossip.exchange(topic, { publish: [[key, entry]] });
  }

  async #peers(): Promise<readonly Report<Entry>[]> {
    const view = await this.#deps.gossip.exchange(topic, { read: [key] });
    return (view?.reports ?? []).filter(({ value }) => value.named.length > 0);
  }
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
