import type { Random } from '../../../../src/base/runtime/random.ts';
import type { Store, TransactionWrite } from '../../../../src/data/service/store.ts';
import { checkRestoredNames } from '../../checkers/transactions/backups.ts';
import {
  checkUniqueNames,
  type NameWrite,
  type Roster,
  type User,
} from '../../checkers/transactions/unique-names.ts';
import type { World } from '../../world/world.ts';
import type { Failure } from '../indexes/driver.ts';
import { toFailure } from '../indexes/simulated-driver.ts';
import { caller } from '../writer.ts';
import { withBackups, type RestorableDefinition } from './backups.ts';
import { bankKeyspaces } from './bank-client.ts';
import {
  finalSnapshot,
  nameOf,
  NameTaken,
  resolve,
  sample,
  submit,
  succeeded,
  type Response,
  type Submitted,
  type WriteResponse,
} from './driver.ts';
import { transactionScenario } from './scenario.ts';
import { toResponse, type SimulatedDriver } from './simulated-driver.ts';

const keyspaces = { led: bankKeyspaces.checking, leaderless: bankKeyspaces.savings };
const renamed = ['u1', 'u2', 'u3', 'u4'];
/** `u0` keeps its name, `brief` is renamed as it expires, and `heir` takes the name of `lapsing` as that expires. */
const keys = ['u0', ...renamed, 'brief', 'lapsing', 'heir'];
const names = ['ada', 'bob', 'cy', 'di', 'ed', 'flo', 'gus'];
const keptName = 'zed';
const inheritedName = 'yan';
const ttlSeconds = 1;
export const index = { name: 'byName', fields: ['/name'], unique: true };

export const usersOf = new WeakMap<World, Users>();

/**
 * Four clients rename and delete users, singly and in transactions, in a keyspace with a unique index on the name. Some
 * users expire. An expiry seldom falls within a transaction by chance, so two more clients aim at that.
 */
const definition: RestorableDefinition = {
  name: 'unique-names',
  guarantee: 'unique indexes',
  checker:
    'no snapshot has two keys with one name; only a held name is refused, and a refused write leaves no trace; verifyIndex finds nothing',
  keyspaces,
  async open(driver, world) {
    const random = world.randomFor('users');
    const keyspace = sample(random, Object.keys(keyspaces), 1)[0]!;
    const users = new Users(driver, keyspace);
    usersOf.set(world, users);
    // The build must claim these names.
    await users.write(random, { u0: keptName, u1: 'ada' });
    const { store } = world.gateways[0]!;
    await store.createIndex(caller, keyspace, index);
    while (!(await store.keyspace(caller, keyspace))?.indexes[0]?.isReady) await world.sleep(100);
    const rename = (own: Random) => users.rename(own);
    const expire = (own: Random) => users.renameAsItExpires(own);
    const inherit = (own: Random) => users.takeNameAsItExpires(own);
    return {
      clients: [rename, rename, rename, rename, expire, inherit, (own) => users.list(own)],
      close: () => users.close(random),
      check: () => checkUniqueNames(users),
      keys: Object.fromEntries(keys.map((key) => [key, { keyspace, key }])),
      checkRestored: (backup) => checkRestoredNames(users.writes, backup),
    };
  },
};

export const uniqueNames = transactionScenario(definition);
export const uniqueNamesBackups = withBackups(definition);

/** Returns what `verifyIndex` reports about uniqueness and claims. */
export async function verifyClaims(store: Store, keyspace: string): Promise<readonly string[]> {
  const problems: string[] = [];
  let after: string | undefined;
  do {
    const page = await store.verifyIndex(caller, { keyspace, index: index.name, after });
    for (const key of [...page.violations.map((one) => one.key), ...page.unclaimedKeys])
      problems.push(`verifyIndex reports that ${keyspace}/${key} lacks its claim`);
    after = page.endCursor;
  } while (after !== undefined);
  return problems;
}

class Users {
  readonly writes: (NameWrite & Submitted)[] = [];
  readonly rosters: Roster[] = [];
  readonly #driver: SimulatedDriver;
  readonly #keyspace: string;

  constructor(driver: SimulatedDriver, keyspace: string) {
    this.#driver = driver;
    this.#keyspace = keyspace;
  }

  async rename(random: Random): Promise<void> {
    if (!this.#driver.admit()) return;
    const chosen = sample(random, renamed, random.next() < 0.6 ? 2 : 1);
    const newNames = sample(random, [...names, undefined, undefined], chosen.length);
    const expiry = sample(random, ['set', 'kept', undefined, undefined] as const, 1)[0];
    await this.write(
      random,
      Object.fromEntries(chosen.map((key, at) => [key, newNames[at]])),
      expiry,
    );
  }

  async renameAsItExpires(random: Random): Promise<void> {
    if (!this.#driver.admit()) return;
    const almostExpired = this.#driver.sleep(1_000 * ttlSeconds - random.next() * 200);
    await this.write(random, { brief: sample(random, names, 1)[0] }, 'set');
    await almostExpired;
    await this.write(random, { brief: keptName }, 'kept');
  }

  /** A gateway with a fast clock can give the name away while a slower one still shows its holder. */
  async takeNameAsItExpires(random: Random): Promise<void> {
    if (!this.#driver.admit()) return;
    const almostExpired = this.#driver.sleep(1_000 * ttlSeconds - random.next() * 200);
    await this.write(random, { lapsing: inheritedName, heir: undefined }, 'set');
    await almostExpired;
    await this.write(random, { heir: inheritedName });
    await Promise.all([this.list(random), this.list(random)]);
  }

  async write(
    random: Random,
    newNames: NameWrite['names'],
    expiry?: NameWrite['expiry'],
  ): Promise<void> {
    const [id, keyspace] = [this.#driver.newId(), this.#keyspace];
    const writes = Object.entries(newNames).map(([key, name]): TransactionWrite => {
      if (name === undefined) return { keyspace, key, kind: 'delete' };
      const value = JSON.stringify({ name, write: id });
      const lifetime = expiry && (expiry === 'set' ? { ttlSeconds } : { keepExpiry: true });
      return { keyspace, key, kind: 'put', value, overwrite: true, ...lifetime };
    });
    let violation: NameWrite['violation'];
    const submitted = await submit(this.#driver, random, async (idempotencyKey) => {
      const result = await this.#send(writes, idempotencyKey);
      if (result instanceof NameTaken) violation = { ...result.keys, at: this.#driver.tick() };
      return result;
    });
    this.writes.push({
      id,
      names: newNames,
      expiry,
      ...submitted,
      ...(violation && { violation }),
    });
  }

  async list(random: Random): Promise<void> {
    if (!this.#driver.admit()) return;
    if (random.next() < 0.1) return this.#verify();
    const result = await this.#driver.snapshot(this.#refs(keys));
    if (succeeded(this.#driver, result)) this.#record(result);
  }

  /** A new key tries every name, which finds a claim that is missing as well as one that was never released. */
  async close(random: Random): Promise<void> {
    for (const [at, write] of this.writes.entries())
      this.writes[at] = await resolve(this.#driver, write);
    await this.#verify();
    for (const name of [...names, keptName]) {
      await this.write(random, { late: name });
      this.#record(await finalSnapshot(this.#driver, this.#refs([...keys, 'late'])));
    }
  }

  /** Concurrent writes must not cause a finding. The check may take several timeouts, so it is not in the history. */
  async #verify(): Promise<void> {
    const verifying = this.#driver.gateway().ask((store) => verifyClaims(store, this.#keyspace));
    const result = await verifying.catch(toFailure);
    if (succeeded(this.#driver, result)) result.forEach(this.#driver.report);
  }

  #send(
    writes: readonly TransactionWrite[],
    idempotencyKey: string | undefined,
  ): Promise<WriteResponse | Failure> {
    const [write] = writes;
    if (writes.length > 1 || write?.kind !== 'put')
      return this.#driver.transact({ checks: [], writes, idempotencyKey });
    return this.#driver.send({ op: 'write', name: 'put', keys: writes }, async (store, options) => {
      const { entry, session } = await store.put(caller, { ...write, idempotencyKey }, options);
      return { ...toResponse(store, { entries: [entry], session }), applied: true, failed: [] };
    });
  }

  #refs(of: readonly string[]) {
    return of.map((key) => ({ keyspace: this.#keyspace, key }));
  }

  #record({ entries }: Response): void {
    const users = this.#refs([...keys, 'late']).map((ref) => [
      ref.key,
      entries[nameOf(ref)]?.value,
    ]);
    this.rosters.push(Object.fromEntries(users) as Record<string, User | undefined>);
  }
}
