import { StoreError } from '../../base/errors.ts';
import type { Index } from '../../data/metadata/indexes/index-record.ts';
import type { Keyspace } from '../../data/metadata/keyspaces/keyspace.ts';
import type { Model } from '../../data/models/model.ts';

type FindKeyspace = (name: string) => Promise<Keyspace | undefined>;

/** The indexes that one field has planned with. It reads them by name, and a push can pass a name to another index. */
export class PlannedCatalogs {
  readonly #findKeyspace: FindKeyspace;
  readonly #known = new Map<string, readonly Index[]>();

  constructor(findKeyspace: FindKeyspace) {
    this.#findKeyspace = findKeyspace;
  }

  async of({ name }: Model): Promise<readonly Index[]> {
    const indexes = this.#known.get(name) ?? (await this.#current(name));
    this.#known.set(name, indexes);
    return indexes;
  }

  /** Resolves with undefined if a read may have met another index than its plan meant. The field must start again. */
  async unlessRenamed<Result>(reading: Promise<Result>): Promise<Result | undefined> {
    let result: Result;
    try {
      result = await reading;
    } catch (error) {
      const isRefused = error instanceof StoreError && error.code === 'BAD_USER_INPUT';
      if (isRefused && (await this.#forgetIfRenamed())) return undefined;
      throw error;
    }
    return (await this.#forgetIfRenamed()) ? undefined : result;
  }

  async #forgetIfRenamed(): Promise<boolean> {
    for (const [keyspace, known] of this.#known) {
      const current = known.length > 0 ? await this.#current(keyspace) : known;
      const isRenamed = (old: Index): boolean =>
        current.some(({ id, name }) => (id === old.id) !== (name === old.name));
      if (current === known || !known.some(isRenamed)) continue;
      this.#known.clear();
      return true;
    }
    return false;
  }

  async #current(name: string): Promise<readonly Index[]> {
    return (await this.#findKeyspace(name))?.indexes ?? [];
  }
}
