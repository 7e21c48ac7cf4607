import { CombinedGraphQLErrors } from '@apollo/client/errors';
import { keyspaceQuery, levelQuery, type Level, type Place } from '../react/documents.ts';
import type { Transport } from './transport.ts';

/** The settings of a keyspace that decide how a hook writes to it. */
export interface WriteRules {
  readonly merges: boolean;
  readonly isStrict: boolean;
  /** The keyspace's default for writes. */
  readonly defaultLevel: Level | undefined;
  /**
   * The level of a write that names none, if it is certain. Writes name it, so that a keyspace that has changed to LEADER
   * refuses them instead of raising their level and overwriting unseen versions.
   */
  readonly level: Level | undefined;
}

const maxAgeMs = 60_000;

/** Caches the rules of each keyspace for a minute. */
export class KeyspaceRules {
  readonly #transport: Transport;
  readonly #known = new Map<string, { rules: Promise<WriteRules>; readAt: number }>();

  constructor(transport: Transport) {
    this.#transport = transport;
  }

  of({ keyspace, key }: Place): Promise<WriteRules> {
    const known = this.#known.get(keyspace);
    if (known && Date.now() - known.readAt < maxAgeMs) return known.rules;
    const rules = this.#read({ keyspace, key });
    this.#known.set(keyspace, { rules, readAt: Date.now() });
    rules.catch(() => this.forget(keyspace));
    return rules;
  }

  forget(keyspace: string): void {
    this.#known.delete(keyspace);
  }

  async #read(place: Place): Promise<WriteRules> {
    const [{ keyspace: settings }, served] = await Promise.all([
      this.#transport.request(keyspaceQuery, { keyspace: place.keyspace }),
      this.#transport.request(levelQuery, place).then(
        ({ get }) => get.receipt.level ?? undefined,
        (error: unknown) => {
          // A write may be possible although a read at the default level is not.
          if (CombinedGraphQLErrors.is(error)) return undefined;
          throw error;
        },
      ),
    ]);
    if (!settings) {
      const message = `Keyspace "${place.keyspace}" does not exist. Create it with createKeyspace.`;
      throw new CombinedGraphQLErrors({
        errors: [{ message, extensions: { code: 'KEYSPACE_NOT_FOUND' } }],
      });
    }
    const { conflicts, strictContext, defaultReadLevel, defaultWriteLevel } = settings;
    // A read at the default level does not show whether a header asked for that level.
    const isCertain =
      served !== defaultReadLevel || served === defaultWriteLevel || served === 'LINEARIZABLE';
    return {
      merges: conflicts === 'MERGE',
      isStrict: strictContext,
      defaultLevel: defaultWriteLevel,
      level: isCertain ? served : undefined,
    };
  }
}
