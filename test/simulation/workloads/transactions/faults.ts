import { intentOf } from '../../../../src/replication/causality/cell.ts';
import type { Random } from '../../../../src/base/runtime/random.ts';
import type { CellRef, Replica } from '../../../../src/replication/replica/replica.ts';
import type { KeyRef } from '../../../../src/data/service/store.ts';
import type { Defects } from '../../controls/defects.ts';
import { withOverrides } from '../../controls/stores.ts';
import type { Gateway } from '../../world/gateway.ts';
import { calm } from '../../world/network.ts';
import type { World } from '../../world/world.ts';
import { nameOf } from './driver.ts';

export const recordKeyspace = 'transactions';

const killShare = 0.08;
const maxKills = 4;
const minCommits = 10;

/** Kills gateways in the middle of transactions, and counts the transactions that commit despite the faults. */
export class TransactionFaults {
  readonly #world: World;
  readonly #random: Random;
  readonly #onStored = new Set<World['onStored']>();
  readonly #replacements: Promise<void>[] = [];
  readonly #counts = { commits: 0, duringMove: 0, duringElection: 0, killsWithIntents: 0 };

  constructor(world: World) {
    this.#world = world;
    this.#random = world.randomFor('transaction faults');
    world.onStored = (...args) => this.#onStored.forEach((listener) => listener(...args));
  }

  /** Lists what the run has not shown yet. A run that ends without these proves too little. */
  get missing(): readonly string[] {
    const { commits, duringMove, duringElection, killsWithIntents } = this.#counts;
    return [
      commits < minCommits && `too few transactions committed: ${commits} (minimum ${minCommits})`,
      duringMove === 0 && 'too few transactions committed during a move: 0',
      duringElection === 0 && 'too few transactions committed during an election: 0',
      killsWithIntents === 0 && 'too few killed gateways left an intent behind: 0',
    ].filter((message) => message !== false);
  }

  /** Runs a transaction, and sometimes kills its gateway. */
  async during<T extends { applied: boolean }>(
    gateway: Gateway,
    keys: readonly KeyRef[],
    transact: () => Promise<T>,
  ): Promise<T> {
    const size = new Set(keys.map(nameOf)).size;
    if (size === 1) return transact();
    const { manager } = gateway.assembled.topology!;
    const [wasMoving, { elections }] = [manager.current?.change, manager.leaders];
    const isNeeded = this.#counts.killsWithIntents === 0;
    const share = isNeeded ? 2 * killShare : this.#replacements.length < maxKills ? killShare : 0;
    // A scenario's setup calls a gateway directly, and would wait forever for a dead one.
    const mayKill = this.#world.network.weather !== calm;
    if (this.#random.next() < share && mayKill) this.#killAtRandomStep(gateway, size);
    const result = await transact();
    if (!result.applied) return result;
    this.#counts.commits += 1;
    if (wasMoving && manager.current?.change) this.#counts.duringMove += 1;
    if (manager.leaders.elections > elections) this.#counts.duringElection += 1;
    return result;
  }

  /** Sometimes kills a gateway that has granted a hold, at about the time of the commit. */
  afterHold(gateway: Gateway): void {
    if (this.#replacements.length < maxKills && this.#random.next() < killShare)
      this.#killAtRandomStep(gateway, 0);
  }

  /** Stops killing gateways, and waits until the killed ones are replaced. */
  async stop(): Promise<void> {
    this.#onStored.clear();
    await Promise.all(this.#replacements);
  }

  /** A transaction stores each key twice and its record once, on three replicas. Other transactions count as well. */
  #killAtRandomStep(gateway: Gateway, keys: number): void {
    let steps = 1 + Math.floor(this.#random.next() * 3 * (2 * keys + 1));
    const listener: World['onStored'] = (ref) => {
      if (ref.tenant !== 't' && ref.storageName !== recordKeyspace) return;
      if (--steps > 0) return;
      this.#onStored.delete(listener);
      this.#kill(gateway);
    };
    this.#onStored.add(listener);
  }

  #kill(gateway: Gateway): void {
    const world = this.#world;
    const running = world.gateways.filter(({ process }) => process.alive);
    if (!running.includes(gateway) || running.length === 1) return;
    world.note(`${gateway.name} is killed during a transaction`);
    gateway.kill();
    const { gatewayId } = gateway.assembled.deps;
    if (storedIntents(world).some((intent) => intent.gateway === gatewayId))
      this.#counts.killsWithIntents += 1;
    this.#replacements.push(world.replaceGateway(world.gateways.indexOf(gateway)));
  }
}

/** Returns the intents on all replicas' disks. */
export function storedIntents({ servers }: World) {
  return servers.flatMap(({ id, replica }) =>
    [...replica.snapshot()].flatMap(([name, { cell }]) => {
      const intent = intentOf(cell);
      return intent ? [{ ...intent, replica: id, key: name.replaceAll('\0', '/') }] : [];
    }),
  );
}

/**
 * Slows down a gateway's reads of some records, on all replicas alike. The transaction can then finish and remove its
 * record between the read that finds its intent and the read of the record.
 */
export const withSlowRecordReads: NonNullable<Defects['link']> = (link, { process, world }) => {
  const delay = async ([ref]: readonly CellRef[]): Promise<void> => {
    if (ref?.storageName !== recordKeyspace || world.network.weather === calm) return;
    const random = world.randomFor(`${process.name} reads ${ref.key}`);
    if (random.next() < 0.25) await process.clock.sleep(random.next() * 400);
  };
  return withOverrides<Replica>(link, {
    read: (ref, options) => delay([ref]).then(() => link.read(ref, options)),
    readMany: (refs, options) => delay(refs).then(() => link.readMany(refs, options)),
    readDigests: (refs, options) => delay(refs).then(() => link.readDigests(refs, options)),
  });
};
