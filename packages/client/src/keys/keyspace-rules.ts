import { CombinedGraphQLErrors } from '@apollo/client/errors';
import { keyspaceQuery, levelQuery, type EntryKey, type Level } from './documents.ts';
import { isFromOlderGateway, olderDocument } from './older-gateway.ts';
import type { WriteOptions } from './pending-write.ts';
import type { Transport } from '../sync/transport.ts';

/** The keyspace settings that determine how a hook writes. */
export interface WriteRules {
  readonly merges: boolean;
  readonly isStrict: boolean;
  /**
   * The default write level. Only a write's receipt reveals it, because a header can make it differ from the read
   * level. Later writes specify it explicitly, so a keyspace that has switched to LEADER rejects them instead of
   * raising their level and overwriting unseen versions.
   */
  readonly level: Level | undefined;
}

const maxAgeMs = 60_000;

/** Caches the rules of each keyspace for a minute. */
export class KeyspaceRules {
  readonly #transport: Transport;
  readonly #cache = new Map<
    string,
    { rules: Promise<WriteRules>; readAt: number; hasLevel: boolean }
  >();
  readonly #writeLevels = new Map<string, Level>();

  constructor(transport: Transport) {
    this.#transport = transport;
  }

  async of(write: EntryKey & { readonly options?: WriteOptions }): Promise<WriteRules> {
    const { keyspace, key, options } = write;
    const entryKey = { keyspace, key };
    // Finding the default level takes a read at that level, which may need a region that is cut off.
    const rules = await this.#cached(entryKey, options?.consistency === undefined);
    return { ...rules, level: rules.level ?? this.#writeLevels.get(entryKey.keyspace) };
  }

  /** Records the level that the gateway used for a write that specified none. */
  recordWriteLevel(keyspace: string, level: Level): void {
    this.#writeLevels.set(keyspace, level);
  }

  evict(keyspace: string): void {
    this.#cache.delete(keyspace);
    this.#writeLevels.delete(keyspace);
  }

  #cached({ keyspace, key }: EntryKey, needsLevel: boolean): Promise<WriteRules> {
    const cached = this.#cache.get(keyspace);
    const isRecent = cached && Date.now() - cached.readAt < maxAgeMs;
    if (isRecent && (cached.hasLevel || !needsLevel)) return cached.rules;
    const rules = this.#read({ keyspace, key }, needsLevel);
    this.#cache.set(keyspace, { rules, readAt: Date.now(), hasLevel: needsLevel });
    rules.catch(() => this.#cache.delete(keyspace));
    return rules;
  }

  async #read(entryKey: EntryKey, needsLevel: boolean): Promise<WriteRules> {
    const variables = { keyspace: entryKey.keyspace };
    const [{ keyspace: settings }, readLevel] = await Promise.all([
      this.#transport.request(keyspaceQuery, variables).catch((error: unknown) => {
        if (!isFromOlderGateway(error)) throw error;
        return this.#transport.request(olderDocument(keyspaceQuery), variables);
      }),
      needsLevel &&
        this.#transport.request(levelQuery, entryKey).then(
          ({ get }) => get.receipt.level ?? undefined,
          (error: unknown) => {
            // A write may succeed even if a read at the default level fails.
            if (CombinedGraphQLErrors.is(error)) return undefined;
            throw error;
          },
        ),
    ]);
    if (!settings) {
      const message = `Keyspace "${entryKey.keyspace}" does not exist. Check the name, or create the keyspace first.`;
      throw new CombinedGraphQLErrors({
        errors: [{ message, extensions: { code: 'KEYSPACE_NOT_FOUND' } }],
      });
    }
    const { conflicts, strictContext = false, defaultWriteLevel } = settings;
    const mayBeLinearizable = [
      readLevel,
      defaultWriteLevel,
      this.#writeLevels.get(entryKey.keyspace),
    ].includes('LINEARIZABLE');
    if (!mayBeLinearizable) this.#writeLevels.delete(entryKey.keyspace);
    return {
      merges: conflicts === 'MERGE',
      isStrict: strictContext,
      level: mayBeLinearizable ? 'LINEARIZABLE' : undefined,
    };
  }
}
