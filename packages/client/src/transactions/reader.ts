import type { EntryKey } from '../keys/documents.ts';
import type { RetryContext } from '../links/retry-link.ts';
import type { Connection, Response } from './connection.ts';
import { getManyQuery, holdQuery, idOf, snapshotQuery, type SnapshotNode } from './documents.ts';

export interface Read extends SnapshotNode {
  /** False if the transport may have rounded numbers in the value. */
  readonly isExact: boolean;
}

/** The states of some keys, by `idOf`. */
export interface States {
  readonly reads: ReadonlyMap<string, Read>;
  /** True if they come from one `snapshot`. */
  readonly isOneMoment: boolean;
}

/** The longest timeout that a gateway accepts. */
const maxWaitMs = 30_000;
/** A transaction works without a hold, so a failed request for one is not repeated. */
const context: RetryContext = { quorateSkipsRetries: true };

/** Sends the reads of one transaction, and keeps its hold. */
export class Reader {
  readonly #connection: Connection;
  /** The ticket of the latest hold. It outlives the hold, because the next one may inherit its age. */
  #ticket: string | undefined;
  /** The keys of the hold, until its ticket is presented. */
  #heldKeys: readonly EntryKey[] | undefined;

  constructor(connection: Connection) {
    this.#connection = connection;
  }

  /** The ticket to send with the commit. Undefined if no keys are held. */
  get ticket(): string | undefined {
    return this.#heldKeys && this.#ticket;
  }

  /** Reads in one pass, without locks. The states may be from different moments. */
  async read(keys: readonly EntryKey[]): Promise<States> {
    if (keys.length === 1) return this.#readSnapshot(keys);
    const reading = [...new Set(keys.map(({ keyspace }) => keyspace))].map(async (keyspace) => {
      const names = keys.filter((key) => key.keyspace === keyspace).map(({ key }) => key);
      const response = await this.#connection.request(getManyQuery, { keyspace, keys: names });
      return [...statesOf(response, ({ getMany }) => getMany.entries, false).reads];
    });
    return { reads: new Map((await Promise.all(reading)).flat()), isOneMoment: false };
  }

  /** Reads the keys as they all were at one moment, and ends the hold. */
  async snapshot(keys: readonly EntryKey[]): Promise<States> {
    const states = this.#heldKeys && (await this.#present(keys, { hold: false }));
    return states ?? this.#readSnapshot(keys);
  }

  /** Waits for the keys, and reads them. Afterward, `ticket` says whether the gateway holds them. */
  hold(keys: readonly EntryKey[]): Promise<States | undefined> {
    const timeoutMs = Math.max(1, Math.min(maxWaitMs, Math.floor(this.#connection.timeLeftMs)));
    return this.#present(keys, { hold: true, timeoutMs });
  }

  /** Notes that a gateway has responded to a commit with the ticket, which ends the hold. */
  markCommitted(): void {
    this.#heldKeys = undefined;
  }

  /** Ends the hold in the background, even if the call was aborted. If that fails, the hold expires. */
  release(): void {
    const [keys, ticket] = [this.#heldKeys, this.#ticket];
    this.#heldKeys = undefined;
    if (keys) this.#connection.notify(holdQuery, { keys, hold: false, ticket }, context);
  }

  /** Returns undefined after an error, such as that of an older gateway. An ordinary read reports one that lasts. */
  async #present(
    keys: readonly EntryKey[],
    options: { hold: boolean; timeoutMs?: number },
  ): Promise<States | undefined> {
    const variables = { keys, ticket: this.#ticket, ...options };
    const response = await this.#connection
      .request(holdQuery, variables, context)
      .catch(() => this.#connection.signal?.throwIfAborted());
    this.#ticket = response?.data.snapshot.ticket ?? undefined;
    this.#heldKeys = this.#ticket === undefined ? undefined : keys;
    return response ? statesOf(response, ({ snapshot }) => snapshot.entries, true) : undefined;
  }

  async #readSnapshot(keys: readonly EntryKey[]): Promise<States> {
    const response = await this.#connection.request(snapshotQuery, { keys });
    return statesOf(response, ({ snapshot }) => snapshot.entries, true);
  }
}

export function statesOf<Data>(
  { data, exact }: Response<Data>,
  entriesOf: (data: Data) => readonly SnapshotNode[],
  isOneMoment: boolean,
): States {
  const isExact = exact !== undefined;
  const reads = entriesOf(exact ?? data).map(
    (entry) => [idOf(entry), { ...entry, isExact }] as const,
  );
  return { reads: new Map(reads), isOneMoment };
}
