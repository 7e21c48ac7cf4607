import type { Random } from '../../../../src/base/runtime/random.ts';
import type { KeyspaceSettings } from '../../../../src/data/metadata/keyspaces/keyspace.ts';
import type { KeyRef, TransactionWrite } from '../../../../src/data/service/store.ts';
import type { Account, Audit, Transfer } from '../../checkers/transactions/bank.ts';
import {
  finalSnapshot,
  mapValues,
  nameOf,
  resolve,
  sample,
  submit,
  succeeded,
  type Driver,
  type Response,
  type Submitted,
} from './driver.ts';

const consensusOnly = {
  minimumWriteLevel: 'LINEARIZABLE',
  defaultWriteLevel: 'LINEARIZABLE',
} as const;

export const bankKeyspaces = {
  checking: { replication: 'LEADER' },
  savings: consensusOnly,
  points: { conflicts: 'MERGE', ...consensusOnly },
} as const satisfies Record<string, Partial<KeyspaceSettings>>;

/** Two accounts in each keyspace, and the history of their transfers. Any number of clients may share it. */
export class Bank {
  readonly accounts: readonly KeyRef[];
  readonly transfers: (Transfer & Submitted)[] = [];
  readonly audits: Audit[] = [];
  readonly #driver: Driver;

  constructor(driver: Driver, keyPrefix = '') {
    this.#driver = driver;
    this.accounts = Object.keys(bankKeyspaces).flatMap((keyspace) =>
      [1, 2].map((number) => ({ keyspace, key: `${keyPrefix}${keyspace[0]}${number}` })),
    );
  }

  /** Moves money between two or three accounts. A transfer of 0 to one account is a single-key write. Some transfers hold their accounts, and their commit goes to any gateway. */
  async transfer(random: Random): Promise<void> {
    const driver = this.#driver;
    if (!driver.admit()) return;
    const [size] = sample(random, [1, 2, 2, 2, 2, 2, 3], 1);
    const accounts = sample(random, this.accounts, size!);
    const amount = 1 + Math.floor(random.next() * 20);
    const amounts = Object.fromEntries(
      accounts.map((ref, at) => [nameOf(ref), at === 0 ? amount * (1 - size!) : amount]),
    );
    // Increments need no check, so only the idempotency key keeps a retry from applying them twice.
    const checked = accounts.filter(({ keyspace }) => keyspace !== 'points');
    const holds = random.next() < 0.3;
    const read =
      checked.length > 0 ? await driver[holds ? 'hold' : 'snapshot'](checked) : undefined;
    if (!succeeded(driver, read)) return;
    // Some clients vanish with their hold.
    if (holds && random.next() < 0.1) return;
    const stateOf = (ref: KeyRef) => read?.entries[nameOf(ref)];
    const name = `t${driver.newId()}`;
    const checks = checked.map((ref) => ({ ...ref, expect: { context: stateOf(ref)!.context } }));
    const writes = accounts.map((ref) => {
      const change = { balance: amounts[nameOf(ref)]!, [name]: 1 };
      return checked.includes(ref) ? put(ref, stateOf(ref)!.value, change) : increment(ref, change);
    });
    const submitted = await submit(driver, random, (idempotencyKey) =>
      driver.transact({ checks, writes, idempotencyKey, ticket: read?.ticket }),
    );
    this.transfers.push({ name, amounts, ...submitted });
  }

  /** Some audits hold their keys, which must give one moment too. They leave the hold to expire. */
  async audit(): Promise<void> {
    if (!this.#driver.admit()) return;
    const start = this.#driver.tick();
    const holds = this.audits.length % 8 === 7;
    const result = await this.#driver[holds ? 'hold' : 'snapshot'](this.accounts);
    if (succeeded(this.#driver, result))
      this.#record(`snapshot ${this.audits.length + 1}`, start, result);
  }

  /** Resolves the uncertain writes and reads the final state. Call after the faults and the transfers have ended. */
  async close(): Promise<void> {
    for (const [at, transfer] of this.transfers.entries())
      this.transfers[at] = await resolve(this.#driver, transfer);
    const start = this.#driver.tick();
    this.#record('the final state', start, await finalSnapshot(this.#driver, this.accounts));
  }

  #record(name: string, start: number, { entries }: Response): void {
    const accounts = mapValues(entries, ({ value }) => (value ?? {}) as Account);
    this.audits.push({ name, start, end: this.#driver.tick(), accounts });
  }
}

function put(ref: KeyRef, before: unknown, change: Account): TransactionWrite {
  const account = (before ?? {}) as Account;
  const balance = (account['balance'] ?? 0) + change['balance']!;
  return { ...ref, kind: 'put', value: JSON.stringify({ ...account, ...change, balance }) };
}

function increment(ref: KeyRef, change: Account): TransactionWrite {
  const changes = Object.entries(change).map(
    ([member, by]) => ({ kind: 'increment', path: `/${member}`, value: String(by) }) as const,
  );
  return { ...ref, kind: 'update', changes };
}
