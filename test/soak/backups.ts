import { join } from 'node:path';
import { readRecords } from '../../src/app/cli/backup/backup-file.ts';
import { verifyRecords } from '../../src/app/cli/backup/verify.ts';
import { openSite, restore } from '../cli/backup/cluster.ts';
import { checkRestoredBank } from '../simulation/checkers/transactions/backups.ts';
import type { Interval } from '../simulation/checkers/transactions/history.ts';
import type { Bank } from '../simulation/workloads/transactions/bank-client.ts';
import { nameOf } from '../simulation/workloads/transactions/driver.ts';
import { valueOf } from '../simulation/workloads/transactions/simulated-driver.ts';
import type { TestCluster } from '../support/cluster.ts';
import { Quorate } from '../support/quorate.ts';
import type { Verdict } from './checks.ts';
import { pause, type RoundContext } from './client.ts';
import type { Activity, Part } from './part.ts';

/** A backup waits for transfers, so that it has some to get wrong. */
const minTransfers = 10;

/** Runs `quorate backup` under the round's load and faults until one is one moment, and checks the bank in its restore. */
export class BackupSoak implements Part {
  readonly #arena: RoundContext;
  readonly #cluster: TestCluster;
  readonly #banks: readonly Bank[];
  readonly #quorate = new Quorate();
  readonly #file = join(this.#quorate.directory, 'soak.backup');
  #taken: (Interval & { readonly tenant: string }) | undefined;
  #lastOutput = '';

  constructor(
    arena: RoundContext,
    { cluster, banks }: { cluster: TestCluster; banks: readonly Bank[] },
  ) {
    this.#arena = arena;
    this.#cluster = cluster;
    this.#banks = banks;
  }

  async prepare(): Promise<void> {
    // The bank creates the keyspaces.
  }

  async run(): Promise<void> {
    const isBusy = () => this.#banks.flatMap(({ transfers }) => transfers).length >= minTransfers;
    for (; !this.#taken && !this.#arena.isOver(); await pause(500))
      if (isBusy()) await this.#take();
  }

  /** Call after the bank's check, which resolves the uncertain transfers. */
  async check(): Promise<readonly Verdict[]> {
    const startMs = performance.now();
    try {
      // A short round can end before a backup has succeeded.
      if (!this.#taken) await this.#take();
      const violations = await this.#checkRestore();
      const tookMs = performance.now() - startMs;
      return [
        { group: 'bank', checker: 'a backup is one moment', operations: 1, violations, tookMs },
      ];
    } finally {
      await this.#quorate.close();
    }
  }

  activity(): Activity {
    return new Map([['restored backups', this.#taken ? 1 : 0]]);
  }

  async #take(): Promise<void> {
    const config = this.#quorate.configure('backup.json', {
      replicas: this.#cluster.replicas.map(({ id, url }) => ({ id, url })),
      signingKeys: ['a backup signs nothing with this key'],
    });
    const start = this.#arena.history.tick();
    const program = this.#quorate.run(['backup', this.#file, '--config', config]);
    const code = await program.ended;
    this.#lastOutput = program.output();
    const end = this.#arena.history.tick();
    if (code !== 0) return;
    const { moment, keyspaces } = await verifyRecords(readRecords(this.#file));
    const { tenant } = keyspaces.find(({ name }) => name === 'savings')!;
    if (moment && 'at' in moment) this.#taken = { start, end, tenant };
  }

  async #checkRestore(): Promise<readonly string[]> {
    if (!this.#taken) return [`no backup was one moment: ${this.#lastOutput}`];
    const { tenant, ...interval } = this.#taken;
    const site = openSite();
    try {
      const { code, out, err } = await restore(this.#file, site);
      if (code !== 0) return [`the restore ended with code ${code}: ${out}${err}`];
      const violations: string[] = [];
      for (const { accounts, transfers } of this.#banks) {
        const { entries } = await site.assembled.store.snapshot({ tenant }, { keys: accounts }, {});
        const values = Object.fromEntries(
          accounts.map((ref, at) => [nameOf(ref), valueOf(entries[at]!)]),
        );
        violations.push(
          ...checkRestoredBank(transfers, { name: 'the backup', ...interval, values }),
        );
      }
      return violations;
    } finally {
      await site.assembled.close();
    }
  }
}
