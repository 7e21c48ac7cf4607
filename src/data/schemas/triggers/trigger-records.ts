/** The stored state of triggers. Each record has the term that wrote it, and refuses the writes of an earlier one. */
import { z } from 'zod';
import { StoreError } from '../../../base/errors.ts';
import { decodeVector, encodeVector } from '../../../replication/causality/version-vector.ts';
import type { Deps } from '../../../replication/coordinator/deps.ts';
import type { LeaseQuorum } from '../../../replication/replica/lease.ts';
import type { Cluster } from '../../metadata/cluster/cluster.ts';
import type { SystemRecords } from '../../metadata/system/system-records.ts';
import { openFollowerRecords, positionsSchema } from '../follower/follower-records.ts';
import type { Task } from './task-queue.ts';

const registrationSchema = z.object({
  /** Every version that is older, in Unix ms, was handled, is in a backlog, or predates the trigger. */
  sinceMs: z.number(),
  /** Changes whenever the logs may not have shown all changes. */
  generation: z.string(),
  /** Set until `sinceMs` first advances. */
  isNew: z.boolean().optional(),
});

const stateSchema = z.object({
  term: z.int(),
  /** Set by a term that has ended all its calls, once no earlier term can have any. */
  drainedTerm: z.int().optional(),
  /** The last term that has claimed every head. The head of an earlier term was therefore saved too late. */
  claimedTerm: z.int().optional(),
  positions: positionsSchema,
  triggers: z.record(z.string(), registrationSchema),
});

/** The members of a `Task`, in order. The due time means nothing in another term. */
const taskSchema = z.tuple([
  z.string(),
  z.string(),
  z.int(),
  z.int(),
  z.int(),
  z.boolean(),
  z.number().catch(0),
  z.string().optional(),
]);

const pageSchema = z.object({ term: z.int(), tasks: z.array(taskSchema) });

const lastErrorSchema = z.object({
  /** Has no keys, values or secrets. */
  summary: z.string(),
  /** The record and the handler's own message, which only an operator may see. */
  detail: z.string(),
});

const headSchema = pageSchema.extend({
  storageName: z.string(),
  trigger: z.string(),
  /** The numbers of tasks, and of failing ones, in the page of each slot. Null if a slot is free. */
  pages: z.array(z.tuple([z.int(), z.int()]).nullable()),
  /** The number of calls that have succeeded since the backlog was last empty. */
  processed: z.int(),
  lastError: lastErrorSchema.optional(),
});

const coverageSchema = z.object({
  term: z.int(),
  /** The keyspace, trigger and generation for which the scan has finished, or is in progress. Empty if none. */
  id: z.string(),
  trigger: z.string().optional(),
  /** Until a scan has finished: the time from which an earlier coverage left calls owed. */
  sinceMs: z.number().optional(),
  /** Set during a scan: the placement at its start, and each replica's last key, or true after its end. */
  scan: z
    .object({ layout: z.string(), after: z.record(z.string(), z.string().or(z.literal(true))) })
    .optional(),
});

export type Registration = z.output<typeof registrationSchema>;
export type TriggerState = z.output<typeof stateSchema>;
export type StoredTask = z.output<typeof taskSchema>;
export type LastError = z.output<typeof lastErrorSchema>;
/** The part of a keyspace's backlog that was in memory, and the list of its pages. */
export type Head = z.output<typeof headSchema>;
/** Says whether a keyspace has been scanned for the changes that the logs did not show. */
export type Coverage = z.output<typeof coverageSchema>;

/** Returns the time from which a keyspace with this coverage may still be owed calls. */
export function owedSinceMs(
  coverage: Coverage | undefined,
  triggers: TriggerState['triggers'],
): number | undefined {
  return coverage?.sinceMs ?? triggers[coverage?.trigger ?? '']?.sinceMs;
}

/** Returns false if a former follower has saved the head after its successor took over. */
export function isCurrentHead({ term }: Head, { claimedTerm = 0 }: TriggerState): boolean {
  return term >= claimedTerm;
}

export function encodeTask(task: Task): StoredTask {
  const { key, seen, depth, failures, rereads, isFailing, dueMs, deletion } = task;
  const due = Math.round(dueMs);
  const members = [key, encodeVector(seen), depth, failures, rereads, isFailing, due] as const;
  return deletion ? [...members, deletion] : [...members];
}

export function decodeTask(stored: StoredTask): Task {
  const [key, seen, depth, failures, rereads, isFailing, dueMs, deletion] = stored;
  return { key, seen: decodeVector(seen), deletion, depth, failures, rereads, isFailing, dueMs };
}

/**
 * Returns the number of tasks in a backlog, and of those whose handler fails. A record in a page gets another task when
 * it changes, so only a backlog without pages has exactly one task for each record.
 */
export function sizeOf({ tasks, pages }: Pick<Head, 'tasks' | 'pages'>) {
  let [waiting, failing] = [tasks.length, tasks.filter((task) => task[5]).length];
  for (const page of pages) {
    waiting += page?.[0] ?? 0;
    failing += page?.[1] ?? 0;
  }
  return { waiting, failing, isExact: pages.every((page) => page === null) };
}

/** Records under one prefix. A key starts with `tenant/keyspace`. */
class Table<R extends { readonly term: number }> {
  readonly #records: SystemRecords<R>;
  readonly #prefix: string;

  constructor(records: SystemRecords<R>, prefix: string) {
    this.#records = records;
    this.#prefix = prefix;
  }

  read(key: string): Promise<R | undefined> {
    return this.#records.read(this.#prefix + key);
  }

  async list(prefix = ''): Promise<ReadonlyMap<string, R>> {
    const rows = await this.#records.list(this.#prefix + prefix);
    return new Map(rows.map(({ key, record }) => [key.slice(this.#prefix.length), record]));
  }

  /** These three throw CONFLICT if a later term has written the record. */
  async write(key: string, record: R): Promise<void> {
    await this.#change(key, record.term, () => record);
  }

  /** Returns the record as it was, and keeps earlier terms from changing it. */
  async claim(key: string, term: number): Promise<R | undefined> {
    return this.#change(key, term, (before) => before && { ...before, term });
  }

  /** Returns true if the record existed. */
  async remove(key: string, term: number): Promise<boolean> {
    return (await this.#change(key, term, (before) => before && 'REMOVED')) !== undefined;
  }

  async #change(key: string, term: number, modify: (before?: R) => R | 'REMOVED' | undefined) {
    let found: R | undefined;
    await this.#records.change(this.#prefix + key, (before) => {
      found = before;
      return (before?.term ?? 0) > term ? undefined : modify(before);
    });
    checkTerm(found, term);
    return found;
  }
}

/** Throws CONFLICT if the record is from a later term. */
export function checkTerm(stored: { readonly term: number } | undefined, term: number): void {
  if (stored && stored.term > term)
    throw new StoreError('CONFLICT', 'Another gateway has taken over the triggers.');
}

const stateKey = 'triggers';
const initialState: TriggerState = { term: 0, positions: {}, triggers: {} };

export class TriggerRecords {
  readonly heads: Table<Head>;
  readonly pages: Table<z.output<typeof pageSchema>>;
  readonly coverages: Table<Coverage>;
  readonly #state: SystemRecords<TriggerState>;
  readonly #random: Deps['random'];

  constructor(deps: Deps, cluster: Cluster) {
    this.#random = deps.random;
    this.#state = openFollowerRecords(deps, cluster, stateSchema);
    this.heads = new Table(openFollowerRecords(deps, cluster, headSchema), 'trigger-head/');
    this.pages = new Table(openFollowerRecords(deps, cluster, pageSchema), 'trigger-page/');
    this.coverages = new Table(openFollowerRecords(deps, cluster, coverageSchema), 'trigger-scan/');
  }

  /** The replicas of the state. A gateway that can store it can therefore get the lease. */
  get quorum(): LeaseQuorum {
    return this.#state.quorumOf(stateKey);
  }

  async readState(): Promise<TriggerState> {
    return (await this.#state.read(stateKey)) ?? initialState;
  }

  /** Lists the heads under a prefix, except those that a gateway has saved after it lost the triggers. */
  async listCurrentHeads(prefix?: string): Promise<readonly (readonly [string, Head])[]> {
    const list = async () => [...(await this.heads.list(prefix))];
    const [state, heads] = await Promise.all([this.readState(), list()]);
    const isCurrent = ([, head]: readonly [string, Head]) => isCurrentHead(head, state);
    // The first list may be from before a term's claims, and the state from after them.
    return heads.every(isCurrent) ? heads : (await list()).filter(isCurrent);
  }

  /** Takes over the remaining heads that a term has found, and makes every other head of an earlier term obsolete. */
  async claimHeads(keys: readonly string[], term: number): Promise<void> {
    for (const key of keys) await this.heads.claim(key, term);
    await this.#state.change(stateKey, (before) =>
      before?.term === term ? { ...before, claimedTerm: term } : undefined,
    );
  }

  /** Makes the triggers that are new to the cluster apply to the writes from `sinceMs` on. */
  async register(names: readonly string[], sinceMs: number): Promise<void> {
    const registration = { sinceMs, generation: this.#random.hex(6), isNew: true };
    await this.#state.change(stateKey, (before = initialState) => {
      const added = names.filter((name) => !Object.hasOwn(before.triggers, name));
      if (added.length === 0) return undefined;
      const triggers = Object.fromEntries(added.map((name) => [name, registration]));
      return { ...before, triggers: { ...before.triggers, ...triggers } };
    });
  }

  /** Starts a term. The positions will pass the changes of the triggers that are not among `names`. */
  async startTerm(names: readonly string[]): Promise<TriggerState> {
    const generation = this.#random.hex(6);
    const state = await this.#state.change(stateKey, (before = initialState) => {
      const triggers = Object.entries(before.triggers).map(
        ([name, one]) => [name, names.includes(name) ? one : { ...one, generation }] as const,
      );
      return { ...before, term: before.term + 1, triggers: Object.fromEntries(triggers) };
    });
    return state ?? initialState;
  }

  /** Keeps the triggers that `state` lacks. Throws CONFLICT if a later term has started. */
  async saveState(state: TriggerState): Promise<void> {
    let found: TriggerState | undefined;
    await this.#state.change(stateKey, (before = initialState) => {
      found = before;
      const triggers = { ...before.triggers, ...state.triggers };
      return before.term > state.term
        ? undefined
        : { ...state, claimedTerm: before.claimedTerm, triggers };
    });
    checkTerm(found, state.term);
  }
}
