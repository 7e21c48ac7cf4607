import { asError } from '../errors.ts';
import { parseExact } from '../exact-json.ts';
import type { User } from '../identity/identity.ts';
import type { OutboxStorage, StoredWrite } from './outbox-storage.ts';

interface Journaled {
  readonly id: string;
  /** Orders restored writes. */
  readonly createdAt: number;
}

export interface JournalFormat<Write> {
  /** The format versions that can be read. A release reports a stored write of any other version, and leaves it alone. */
  readonly versions: readonly number[];
  /** Returns the version to store a write with. Default: the first. */
  readonly versionOf?: (write: Write) => number;
  /** Returns a write as plain JSON, or undefined if it cannot be stored yet. */
  readonly storedForm: (write: Write) => Write | undefined;
}

/**
 * Copies one user's pending writes to the persistent outbox. If the storage fails, the writes are still sent from
 * memory.
 */
export class Journal<Write extends Journaled> {
  readonly #storage: OutboxStorage | undefined;
  readonly #user: User;
  readonly #format: JournalFormat<Write>;
  readonly #report: (error: Error) => void;
  /** Maps each write's ID to its last storage call, which resolves to whether the write is stored. */
  readonly #stored = new Map<string, Promise<boolean>>();

  readonly #removed = new WeakSet<Write>();

  constructor(
    storage: OutboxStorage | undefined,
    user: User,
    report: (error: Error) => void,
    format: JournalFormat<Write>,
  ) {
    this.#format = format;
    this.#storage = storage;
    this.#user = user;
    this.#report = report;
  }

  has({ id }: Write): boolean {
    return this.#stored.has(id);
  }

  /** Stores the current form of a write. Returns false if the write no longer belongs to this tab. */
  async save(write: Write): Promise<boolean> {
    const storage = this.#storage;
    const record = storage && this.#recordOf(write);
    if (this.#removed.has(write)) return false;
    if (!record) return true;
    let isOwn = true;
    const previous = this.#stored.get(write.id) ?? Promise.resolve(false);
    const saving = previous.then(async (isStored) => {
      try {
        if (isStored) isOwn = await storage.replace(record);
        else await storage.add(record);
        return true;
      } catch (error) {
        this.#fail(error);
        // An outdated copy must not be sent a second time after a reload.
        return (
          isStored &&
          (await storage.remove(write.id).then(
            () => false,
            () => true,
          ))
        );
      }
    });
    this.#stored.set(write.id, saving);
    await saving;
    return isOwn;
  }

  async remove(write: Write): Promise<void> {
    const { id } = write;
    this.#removed.add(write);
    const saving = this.#stored.get(id);
    this.#stored.delete(id);
    if (await saving) await this.#storage?.remove(id).catch((error: unknown) => this.#fail(error));
  }

  /** Stops tracking a write that another tab has claimed, without removing it from storage. */
  release({ id }: Write): void {
    this.#stored.delete(id);
  }

  /** Takes over the writes that closed tabs left behind, oldest first. */
  async claim(): Promise<Write[]> {
    const { name } = this.#user;
    if (!this.#storage || name === undefined) return [];
    const records = await this.#storage.claim(name).catch((error: unknown) => {
      this.#fail(error);
      return [];
    });
    const writes = records
      .filter(({ id }) => !this.#stored.has(id))
      .flatMap((record) => this.#parse(record));
    for (const { id } of writes) this.#stored.set(id, Promise.resolve(true));
    return writes.sort((a, b) => a.createdAt - b.createdAt);
  }

  #recordOf(original: Write): StoredWrite | undefined {
    const { name: user } = this.#user;
    const write = this.#format.storedForm(original);
    if (user === undefined || !write) return undefined;
    const formatVersion = this.#format.versionOf?.(write) ?? this.#format.versions[0];
    const text = JSON.stringify({ formatVersion, write });
    return { id: write.id, user, text };
  }

  #parse({ text }: StoredWrite): Write[] {
    const { versions } = this.#format;
    try {
      const record = parseExact(text) as { formatVersion: number; write: Write };
      if (versions.includes(record.formatVersion)) return [record.write];
      throw new Error(
        `A stored write has format ${record.formatVersion}; expected ${versions.join(' or ')}.`,
      );
    } catch (error) {
      this.#fail(error);
      return [];
    }
  }

  #fail(cause: unknown): void {
    const message = `The persistent outbox failed, so pending writes may not survive a reload: ${asError(cause).message}`;
    this.#report(new Error(message, { cause }));
  }
}
