import { seededRandom, type Random } from '../../src/base/runtime/random.ts';
import { checkBank } from '../simulation/checkers/transactions/bank.ts';
import { administer } from '../simulation/workloads/indexes/driver.ts';
import { Bank, bankKeyspaces } from '../simulation/workloads/transactions/bank-client.ts';
import type { TestCluster } from '../support/cluster.ts';
import { BankDriver } from './bank-driver.ts';
import type { Verdict } from './checks.ts';
import { pause, repeat, type RoundContext } from './client.ts';
import type { GatewayProcess } from './gateways.ts';
import type { Activity, FinishedRound, Part } from './part.ts';

/** An account lists its transfers, so clients move to new accounts after this many. */
const transfersPerBank = 150;
/** Keeps this workload a small share of the load. */
const pauseMs = 100;
/** A transfer between two accounts stores each of them twice, on three replicas. */
const swapsPerTransfer = 12;
const maxKillAttempts = 5;
const sweepWithinMs = 90_000;

const createKeyspace =
  'mutation ($input: CreateKeyspaceInput!) { result: createKeyspace(input: $input) { name } }';

/** Runs the simulator's bank workload and checker for one round, on accounts of its own. */
export class BankSoak implements Part {
  readonly banks: Bank[] = [];
  readonly #arena: RoundContext;
  readonly #cluster: TestCluster;
  readonly #round: number;
  readonly #random: Random;
  readonly #driver: BankDriver;
  #current: Bank;
  #kills = 0;
  /** The number of keys that were found locked after their gateway's process had ended. */
  #intentsLeft = 0;

  constructor(arena: RoundContext, { cluster, round }: { cluster: TestCluster; round: number }) {
    this.#arena = arena;
    this.#cluster = cluster;
    this.#round = round;
    this.#random = seededRandom(arena.seed * 3_001);
    this.#driver = new BankDriver(arena, this.#random);
    this.#current = this.#open(this.#driver);
  }

  /** Call before the faults start. The first round creates the keyspaces. */
  async prepare(): Promise<void> {
    for (const [name, settings] of this.#round === 1 ? Object.entries(bankKeyspaces) : []) {
      const input = { name, ...settings };
      await administer(this.#driver, () => this.#driver.send(createKeyspace, { input }));
    }
  }

  /** Runs three clients that transfer and one that takes snapshots, until the round is over. */
  async run(): Promise<void> {
    const transfer = (): Promise<void> => {
      if (this.#current.transfers.length >= transfersPerBank)
        this.#current = this.#open(this.#driver);
      return this.#current.transfer(this.#random);
    };
    const clients = [transfer, transfer, transfer, () => this.#current.audit()];
    await Promise.all(clients.map((step) => repeat(this.#arena, step, pauseMs)));
  }

  /** Kills a gateway in the middle of a transfer. Until one kill has left an intent, it restarts it and tries again. */
  async killMidCommit(gateway: GatewayProcess): Promise<void> {
    for (let attempt = 1; ; attempt += 1) {
      const step = this.#intentsLeft === 0 ? 0 : this.#random.next() * swapsPerTransfer;
      await this.#killAfterSwaps(gateway, 1 + Math.floor(step));
      if (this.#intentsLeft > 0 || attempt === maxKillAttempts) return;
      await gateway.start();
    }
  }

  /** Call once the cluster is at rest. It looks for intents first, because its own reads could finish them. */
  async check({ members }: FinishedRound): Promise<readonly Verdict[]> {
    const untilMs = performance.now() + sweepWithinMs;
    let locked = await this.#lockedKeys(members);
    for (; locked.length > 0 && performance.now() < untilMs; await pause(200))
      locked = await this.#lockedKeys(members);
    const intentViolations = locked.map((key) => `${key} still has an intent`);
    if (this.#kills > 0 && this.#intentsLeft === 0)
      intentViolations.push(`none of ${this.#kills} kills left an intent behind`);

    for (const bank of this.banks) await bank.close();
    const startMs = performance.now();
    const commits = this.#commits();
    const tooFew = commits > 0 ? [] : ['no transfer committed'];
    return [
      {
        ...{ group: 'bank', checker: 'transfers are all or nothing', operations: commits },
        violations: [...this.banks.flatMap(checkBank), ...tooFew],
        tookMs: performance.now() - startMs,
      },
      {
        ...{ group: 'bank', checker: 'intents of killed gateways are finished', tookMs: 0 },
        ...{ operations: this.#intentsLeft, violations: intentViolations },
      },
    ];
  }

  activity(): Activity {
    return new Map([['committed transfers', this.#commits()]]);
  }

  #commits(): number {
    return this.banks
      .flatMap(({ transfers }) => transfers)
      .filter(({ status, amounts }) => status === 'committed' && Object.keys(amounts).length > 1)
      .length;
  }

  /** Uses new accounts that only this gateway writes, so any intent on them is one that it left. */
  async #killAfterSwaps(gateway: GatewayProcess, swaps: number): Promise<void> {
    const driver = new BankDriver(this.#arena, this.#random);
    const prefix = this.#nextPrefix();
    const bank = this.#open(driver);
    const trap = cutOffAfterSwaps(gateway, { prefix, swaps });
    driver.pinned = gateway;
    const transferring = (async () => {
      for (let done = 0; done < 100 && !trap.isSprung; done += 1) await bank.transfer(this.#random);
    })();
    await Promise.race([trap.sprung, transferring]);
    await gateway.kill();
    this.#kills += 1;
    const ids = this.#cluster.replicas.map(({ id }) => id);
    this.#intentsLeft += (await this.#lockedKeys(ids, prefix)).length;
    trap.clear();
    driver.pinned = undefined;
    await transferring;
    await bank.audit();
  }

  #nextPrefix(): string {
    return `bank-${this.#round}-${this.banks.length}-`;
  }

  #open(driver: BankDriver): Bank {
    const bank = new Bank(driver, this.#nextPrefix());
    this.banks.push(bank);
    return bank;
  }

  async #lockedKeys(replicas: readonly string[], prefix = ''): Promise<readonly string[]> {
    const sql = 'select key from cells where intent is not null and starts_with(key, $1)';
    const rows = await Promise.all(
      replicas.map((id) => this.#cluster.query<{ key: string }>(id, sql, [prefix])),
    );
    return [...new Set(rows.flat().map(({ key }) => key))];
  }
}

/**
 * Disconnects a gateway from all replicas once they have committed this many of its writes to keys with the prefix. It
 * then stays at that step of its transaction, however long the kill takes.
 */
function cutOffAfterSwaps(gateway: GatewayProcess, target: { prefix: string; swaps: number }) {
  const proxies = gateway.paths.replicas.map(({ id }) => gateway.paths.to(id));
  let left = target.swaps;
  const matches = (request: string): boolean =>
    left > 0 && request.includes('quorate_swap') && request.includes(target.prefix);
  const onReply = (): boolean => {
    left -= 1;
    if (left === 0) for (const proxy of proxies) proxy.swallow('toServer', 'toClient');
    return left <= 0;
  };
  return {
    sprung: Promise.race(proxies.map((proxy) => proxy.cutAfterReply(matches, onReply))),
    get isSprung(): boolean {
      return left <= 0;
    },
    clear(): void {
      left = 0;
      for (const proxy of proxies) proxy.heal();
    },
  };
}
