import { assembleStore, type StoreOptions } from '../../../../src/app/assembly/store.ts';
import { openRecords } from '../../../../src/app/assembly/tenancy.ts';
import { backupRecords, type Deployment } from '../../../../src/app/cli/backup/backup.ts';
import type { BackupRecord } from '../../../../src/app/cli/backup/records.ts';
import { restoreRecords } from '../../../../src/app/cli/backup/restore.ts';
import { tokenOf } from '../../../../src/replication/placement/token.ts';
import type { Replica } from '../../../../src/replication/replica/replica.ts';
import { silentLog } from '../../../../src/base/runtime/log.ts';
import { createMetrics } from '../../../../src/base/runtime/metrics.ts';
import type { Random } from '../../../../src/base/runtime/random.ts';
import type { KeyRef } from '../../../../src/data/service/store.ts';
import { MemoryReplica } from '../../../support/memory-replica/memory-replica.ts';
import type { Restored } from '../../checkers/transactions/backups.ts';
import type { Interval } from '../../checkers/transactions/history.ts';
import type { Defects } from '../../controls/defects.ts';
import { withOverrides } from '../../controls/stores.ts';
import type { Scenario, Violations } from '../../scenario.ts';
import { Process } from '../../world/process.ts';
import type { World } from '../../world/world.ts';
import { caller } from '../writer.ts';
import { sample } from './driver.ts';
import { withSlowRecordReads } from './faults.ts';
import { transactionScenario, type Definition, type Workload } from './scenario.ts';
import { valueOf } from './simulated-driver.ts';

/** A workload that can check a restore of its keys. */
export interface RestorableWorkload extends Workload {
  /** By their name in `Restored.values`. */
  readonly keys: Readonly<Record<string, KeyRef>>;
  checkRestored(backup: Restored): Violations;
}

export interface RestorableDefinition extends Definition {
  readonly open: (
    ...args: Parameters<Definition['open']>
  ) => RestorableWorkload | Promise<RestorableWorkload>;
}

const wantedBackups = 3;
const maxCommands = 30;
const windowMs = 330;
const metrics = createMetrics();

/**
 * A time in which the writes to half of the keys lag. With a `straggler`, they lag only on that replica, whose barrier
 * is late too. Without one, they lag everywhere just before the barriers, so the cut falls between two intents.
 */
interface Window {
  readonly straggler: string | undefined;
  readonly parity: number;
  untilMs: number;
}
const windows = new WeakMap<World, Window>();

const withWindows: NonNullable<Defects['link']> = (inner, from) => {
  const link = withSlowRecordReads(inner, from);
  const { world, process } = from;
  return withOverrides<Replica>(link, {
    async swap(ref, ...rest) {
      const { straggler = link.id, parity, untilMs = 0 } = windows.get(world) ?? {};
      const lags = ref.tenant === 't' && straggler === link.id && tokenOf(ref.key) % 2 === parity;
      if (lags && untilMs > world.schedule.nowMs)
        await process.clock.sleep(untilMs + 60 - world.schedule.nowMs);
      return link.swap(ref, ...rest);
    },
    async openBarrier(options) {
      const window = windows.get(world);
      if (!window) return link.openBarrier(options);
      const start = (): Promise<void> => {
        window.untilMs = world.schedule.nowMs + windowMs;
        return process.clock.sleep(windowMs);
      };
      const barrier = await link.openBarrier(options);
      if (!window.straggler) await start();
      if (window.straggler !== link.id) return barrier;
      return { ...barrier, hold: (times) => start().then(() => barrier.hold(times)) };
    },
  });
};

export const backupsOf = new WeakMap<World, Backups>();

/** Runs a transaction workload while a command takes backups. Each that claims to be one moment is restored. */
export function withBackups({ name, keyspaces, open }: RestorableDefinition): Scenario {
  const scenario = transactionScenario({
    name: `${name}-backups`,
    guarantee: 'a backup is one moment',
    checker: `each restore passes the checks of \`${name}\`, has every write acknowledged before its backup began, and none that began after it ended`,
    keyspaces,
    async open(driver, world) {
      const workload = await open(driver, world);
      const backups = new Backups(world);
      backupsOf.set(world, backups);
      const untilDone = (step: Workload['clients'][number]) => async (random: Random) => {
        do await Promise.all([step(random), world.sleep(20 + random.next() * 200)]);
        while (!backups.isDone);
      };
      return {
        clients: [(random) => backups.take(random), ...workload.clients.map(untilDone)],
        async close() {
          await workload.close();
          await backups.restore(workload.keys);
        },
        check: () => [...backups.restored.flatMap(workload.checkRestored), ...workload.check()],
      };
    },
  });
  return { ...scenario, setting: { ...scenario.setting, link: withWindows } };
}

class Backups {
  isDone = false;
  readonly restored: Restored[] = [];
  readonly #world: World;
  readonly #taken: (Interval & { name: string; records: readonly BackupRecord[] })[] = [];

  constructor(world: World) {
    this.#world = world;
  }

  async take(random: Random): Promise<void> {
    const world = this.#world;
    for (let number = 1; !this.isDone && world.admit(); number += 1) {
      await world.sleep(random.next() * 600);
      const straggler = random.next() < 0.6 ? sample(random, world.servers, 1)[0]!.id : undefined;
      windows.set(world, { straggler, parity: Math.round(random.next()), untilMs: 0 });
      await this.runCommand(`backup ${number}`);
      this.isDone = this.#taken.length === wantedBackups || number === maxCommands;
      if (this.isDone && this.#taken.length === 0)
        world.problems.push(`none of ${number} backups was one moment`);
    }
    this.isDone = true;
  }

  async restore(keys: RestorableWorkload['keys']): Promise<void> {
    for (const { records, ...backup } of this.#taken) {
      const process = new Process(this.#world.schedule, { name: `restore of ${backup.name}` });
      const replica = new MemoryReplica({ id: 'new', incarnation: 'new', clock: process.clock });
      const target = this.#open(process, { replicas: [replica] });
      const options = { selection: {}, onCells: () => undefined };
      const report = await restoreRecords(records as never, target, options);
      if (report.hasUniqueConflict)
        this.#world.problems.push(`duplicate name: the restore of ${backup.name} reports one`);
      const request = { keys: Object.values(keys) };
      const { entries } = await target.assembled.store.snapshot(caller, request, {});
      const values = Object.keys(keys).map((key, at) => [key, valueOf(entries[at]!)] as const);
      this.restored.push({ ...backup, values: Object.fromEntries(values) });
      process.kill();
    }
  }

  /** Takes one backup, in a process of this name. */
  async runCommand(name: string): Promise<void> {
    const world = this.#world;
    const process = new Process(world.schedule, { name });
    const deployment = this.#open(process, {
      replicas: world.servers.map((server) => world.link(process, server)),
      identity: { admits: false },
      topology: { share: 1, isPassive: true, gateway: 'a command' },
    });
    const start = world.history.tick();
    try {
      await deployment.assembled.topology!.manager.learnFromAny(
        process.clock.monotonicMs() + 2_000,
      );
      const records = await Array.fromAsync(backupRecords(deployment, {}, () => undefined));
      const last = records.at(-1)!;
      world.note(`${name} ends with ${JSON.stringify(last)}`);
      if ('end' in last && 'at' in last.end.moment!)
        this.#taken.push({ name, start, end: world.history.tick(), records });
    } catch (error) {
      if (error instanceof TypeError) throw error;
      world.note(`${name} fails: ${String(error)}`);
    } finally {
      process.kill();
    }
  }

  /** Opens a store as `openDatabases` does. */
  #open(
    process: Process,
    options: Pick<StoreOptions, 'replicas' | 'identity' | 'topology'>,
  ): Deployment {
    const assembled = assembleStore({
      clock: process.clock,
      random: this.#world.randomFor(process.name),
      log: silentLog,
      metrics,
      partitions: 8,
      signingKeys: ['simulation'],
      timeouts: { requestMs: 2_000, mintMs: 2_000 },
      repair: { antiEntropyEveryMs: 0 },
      ...options,
    });
    const { tenantRecords, apiKeyRecords, issuerRecords } = openRecords(assembled, 30);
    return { assembled, tenants: tenantRecords, apiKeys: apiKeyRecords, issuers: issuerRecords };
  }
}
