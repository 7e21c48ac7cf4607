import { Moment } from '../../../src/app/cli/backup/revert/key-writes.ts';
import type { Random } from '../../../src/base/runtime/random.ts';
import { checkRestoredBank, type Restored } from '../checkers/transactions/backups.ts';
import { checkPastNotes, type NoteWrite, type PastNotes } from '../checkers/undo.ts';
import type { Scenario } from '../scenario.ts';
import type { World } from '../world/world.ts';
import { Failure } from './indexes/driver.ts';
import { findPast } from './past-values.ts';
import { Bank, bankKeyspaces } from './transactions/bank-client.ts';
import { nameOf, sample } from './transactions/driver.ts';
import { transactionScenario } from './transactions/scenario.ts';
import type { SimulatedDriver } from './transactions/simulated-driver.ts';
import { caller } from './writer.ts';

const noteKeyspaces = {
  notes: {},
  drafts: { conflicts: 'MERGE' },
  flags: { conflicts: 'LAST_WRITE_WINS' },
} as const;

/** Writes notes, and finds earlier states as `quorate restore --revert --to` does. It writes none of them back. */
class Undoer {
  readonly writes: NoteWrite[] = [];
  readonly notes: PastNotes[] = [];
  readonly banks: Restored[] = [];
  readonly #driver: SimulatedDriver;
  readonly #world: World;
  readonly #bank: Bank;

  constructor(driver: SimulatedDriver, world: World, bank: Bank) {
    this.#driver = driver;
    this.#world = world;
    this.#bank = bank;
  }

  /** Only one client calls this for each keyspace. */
  async write(keyspace: string, random: Random): Promise<void> {
    const driver = this.#driver;
    if (!driver.admit()) return;
    const ref = { keyspace, key: sample(random, ['a', 'b', 'c'], 1)[0] };
    const value = random.next() < 0.3 ? null : driver.newId();
    const start = driver.tick();
    const result = await driver.send(
      { op: 'write', name: 'write', keys: [ref], level: 'QUORUM' },
      (store, options) =>
        value === null
          ? store.delete(caller, ref, options)
          : store.put(caller, { ...ref, value: `${value}`, overwrite: true }, options),
    );
    if (result instanceof Failure && result.isCertain) return;
    const end = result instanceof Failure ? Infinity : driver.tick();
    this.writes.push({ key: nameOf(ref), value, start, end });
  }

  async undo(random: Random): Promise<void> {
    const { tick } = this.#driver;
    const { clock } = this.#world.gateways[0].process;
    // Half of the moments are in the middle of a transaction.
    const locks = this.#world.servers[0].log.rows.filter(({ isLock }) => isLock);
    const [lock] = random.next() < 0.5 ? sample(random, locks.slice(-20), 1) : [];
    const { nowMs } = this.#world.schedule;
    const ageMs = Math.ceil(lock ? nowMs - lock.atMs + random.next() * 20 : random.next() * 5_000);
    const moment = () => new Moment(timeMs * 1_000 + 999);
    const timeMs = Math.floor(clock.nowMs()) - ageMs;
    const at = { start: (nowMs - ageMs - 2) * 1e6, end: (nowMs - ageMs + 2) * 1e6 };
    const name = `the revert to ${Math.round(nowMs - ageMs)} ms`;
    const [start, onlyDeleted] = [tick(), random.next() < 0.3];
    const notes = await this.#find(Object.keys(noteKeyspaces), moment(), { onlyDeleted });
    if (notes) this.notes.push({ name, at, start, end: tick(), onlyDeleted, values: notes });
    const keys = new Set(this.#bank.accounts.map(({ key }) => key));
    const accounts = await this.#find(Object.keys(bankKeyspaces), moment(), { keys });
    if (!accounts || [...accounts.values()].includes(null)) return;
    const values = Object.fromEntries([...accounts].map(([id, [value]]) => [id, value]));
    this.banks.push({ name, ...at, values });
  }

  #find(names: readonly string[], moment: Moment, options) {
    const gateway = () => this.#driver.gateway();
    return findPast(this.#world, { ...options, names, moment, gateway, caller });
  }
}

const scenario = transactionScenario({
  name: 'undo',
  guarantee: '`restore --revert --to`: the values of that time, or a failure',
  checker:
    'every key that was written since is listed, with a value that a QUORUM read could have returned then; transfers are whole',
  keyspaces: { ...bankKeyspaces, ...noteKeyspaces },
  open(driver, world) {
    const bank = new Bank(driver);
    const undoer = new Undoer(driver, world, bank);
    const transfer = (random: Random) => bank.transfer(random);
    const writers = Object.keys(noteKeyspaces).map((keyspace) => async (random: Random) => {
      for (let done = 0; done < 3; done += 1) await undoer.write(keyspace, random);
    });
    return {
      clients: [transfer, transfer, transfer, ...writers, (random) => undoer.undo(random)],
      async close() {
        await bank.close();
        const random = world.randomFor('the last reverts');
        for (let done = 0; done < 8; done += 1) await undoer.undo(random);
      },
      check: () => [
        ...undoer.notes.flatMap((past) => checkPastNotes(undoer.writes, past)),
        ...undoer.banks.flatMap((past) => checkRestoredBank(bank.transfers, past)),
        ...(undoer.banks.length === 0 ? ['too few reverts found every account: 0'] : []),
      ],
    };
  },
});

/** A time means something only if the clocks agree. */
export const undo: Scenario = {
  ...scenario,
  vary: (seed, setting) => ({ ...scenario.vary(seed, setting), skewMaxMs: 0 }),
  faults: { ...scenario.faults, clockStep: 0 },
};
