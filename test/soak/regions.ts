import type { LevelName } from '../../src/data/metadata/levels.ts';
import { checkRegionalQuorums, withoutSecondAttempts } from '../simulation/checkers/regions.ts';
import { checkSiblings } from '../simulation/checkers/siblings.ts';
import type { Operation } from '../simulation/history.ts';
import { runChecker, type Verdict } from './checks.ts';
import { Client, repeat, RoomSession, type RoundContext } from './client.ts';
import type { Fault } from './faults.ts';
import { finalState } from './final-state.ts';
import { historyKey, roomsOf, type Group } from './groups.ts';
import { createKeyspace } from './keyspaces.ts';
import { regionNames } from './layout.ts';
import { count, type Activity, type FinishedRound, type Part } from './part.ts';
import { readEveryKey } from './recovery.ts';
import { checkCuts, duringCuts } from './region-checks.ts';

const group: Group = {
  ...{ keyspace: 'regional', level: 'LOCAL_QUORUM', settings: {} },
  ...{ keys: 16, rooms: 1, weight: 0, retried: true },
};
const travelerLevels: readonly LevelName[] = [
  ...(['LOCAL_QUORUM', 'LOCAL_QUORUM', 'LOCAL_QUORUM'] as const),
  ...(['EACH_QUORUM', 'EACH_QUORUM', 'QUORUM'] as const),
];
const travelers = 3;
/** Keeps this workload a small share of the load. */
const pauseMs = 200;
/** Separates these clients' random numbers from those of the main clients. */
const firstIndex = 500;

/**
 * Checks the quorum levels in a keyspace with three copies in each region. Each region has a resident client that uses
 * only LOCAL_QUORUM, so it keeps working during a cut. Travelers change region with every request and mix the levels.
 */
export class RegionSoak implements Part {
  readonly #arena: RoundContext;
  readonly #round: number;

  constructor(arena: RoundContext, round: number) {
    this.#arena = arena;
    this.#round = round;
  }

  async prepare(): Promise<void> {
    const regions = regionNames.map((region) => ({ region, copies: 3 }));
    if (this.#round === 1) await createKeyspace(this.#arena, { name: group.keyspace, regions });
  }

  async run(): Promise<void> {
    const arena = this.#arena;
    const residents = arena.gateways.map((gateway) => ({ ...arena, gateways: [gateway] }));
    const arenas = [...residents, ...Array<RoundContext>(travelers).fill(arena)];
    await Promise.all(
      arenas.map(async (own, index) => {
        const client = new Client(own, firstIndex + index);
        const seat = new RoomSession(group, roomsOf(group, this.#round)[0]!, client.newSession());
        const levels = own === arena ? travelerLevels : [group.level];
        await repeat(arena, () => step(client, seat, levels), pauseMs);
      }),
    );
  }

  async check({ cluster, faults, members }: FinishedRound): Promise<readonly Verdict[]> {
    await readEveryKey(this.#arena, group, this.#round);
    const operations = withoutSecondAttempts(this.#operations());
    const held = await finalState(cluster, group.keyspace, new Set(operations.map((o) => o.key)));
    const final = new Map([...held].filter(([id]) => members.includes(id)));
    const subject = { group: group.keyspace, operations: operations.length };
    return [
      await runChecker(subject, 'regional quorums', () => checkRegionalQuorums(operations)),
      await runChecker(subject, 'siblings, replicas equal', () => checkSiblings(operations, final)),
      await runChecker(subject, 'only local levels in a cut', () => checkCuts(operations, faults)),
    ];
  }

  activity(faults: readonly Fault[]): Activity {
    const succeeded = this.#operations().filter(({ status }) => status === 'ok');
    const cuts = duringCuts(succeeded, faults);
    const activity = new Map<string, number>();
    for (const region of regionNames) {
      for (const level of ['LOCAL_QUORUM', 'EACH_QUORUM']) {
        const own = succeeded.filter((item) => item.region === region && item.level === level);
        const reads = count(own, ({ op }) => op === 'read');
        activity.set(`${level} reads in ${region}`, reads);
        activity.set(`${level} writes in ${region}`, own.length - reads);
      }
      const served = count(cuts.flat(), (item) => item.region === region);
      if (cuts.length > 0) activity.set(`requests served in ${region} during a cut`, served);
    }
    return activity;
  }

  #operations(): readonly Operation[] {
    const prefix = historyKey(group.keyspace, '');
    return this.#arena.history.operations.filter(({ key }) => key.startsWith(prefix));
  }
}

/** Reads a key, changes it, and reads it again before the change could have spread by itself. */
async function step(
  client: Client,
  seat: RoomSession,
  levels: readonly LevelName[],
): Promise<void> {
  const key = client.pick(seat.keys);
  const { status } = await client.read(seat, key, client.pick(levels));
  if (status !== 'ok') return;
  const level = client.pick(levels);
  if (client.random.next() < 0.1) await client.write(seat, key, { op: 'delete', level });
  else await client.write(seat, key, { op: 'write', value: client.arena.newValue(), level });
  await client.read(seat, key, client.pick(levels));
}
