import { checkCausal } from '../simulation/checkers/causal.ts';
import { hangs } from '../simulation/checkers/hangs.ts';
import { checkLastWriteWins } from '../simulation/checkers/last-write-wins.ts';
import { checkLinearizable } from '../simulation/checkers/linearizable.ts';
import { checkQuorum } from '../simulation/checkers/quorum.ts';
import { withoutSecondAttempts } from '../simulation/checkers/regions.ts';
import { checkSiblings, divergence, type FinalState } from '../simulation/checkers/siblings.ts';
import type { Operation } from '../simulation/history.ts';
import type { TestCluster } from '../support/cluster.ts';
import type { Archive } from './archive.ts';
import { isGatewayKill } from './fault-kinds.ts';
import type { Fault } from './faults.ts';
import { everStored, finalState, offeredVersions, supersededByConsensus } from './final-state.ts';
import { groupNames, groups, historyKey, roomsOf, type Group, type GroupName } from './groups.ts';

/** Group name for checks that apply to all requests. */
export const allGroups = 'all';

/** Result of one checker on one group. */
export interface Verdict {
  readonly group: string;
  readonly checker: string;
  readonly operations: number;
  readonly violations: readonly string[];
  readonly tookMs: number;
}

interface CheckInput {
  readonly operations: readonly Operation[];
  /** The same operations, split by room. */
  readonly rooms: readonly (readonly Operation[])[];
  readonly final: FinalState;
  readonly cluster: TestCluster;
  readonly archive: Archive;
}

interface Check {
  readonly checker: string;
  readonly check: (input: CheckInput) => readonly string[] | Promise<readonly string[]>;
}

const siblings: Check = {
  checker: 'siblings, replicas equal',
  check: ({ operations, final }) => checkSiblings(operations, final),
};
const causal = (travels: boolean, ofReads: boolean): Check => ({
  checker: 'bad patterns',
  check: ({ rooms }) => rooms.flatMap((room) => checkCausal(room, { travels, ofReads })),
});

const registers: readonly Check[] = [
  { checker: 'linearizable', check: ({ operations }) => checkLinearizable(operations) },
  { checker: 'replicas equal', check: ({ final }) => divergence(final) },
];

const checks: Readonly<Record<GroupName, readonly Check[]>> = {
  locks: registers,
  accounts: registers,
  orders: [{ checker: 'quorum', check: ({ operations }) => checkQuorum(operations) }, siblings],
  own: [causal(false, false), siblings],
  feeds: [causal(true, true), siblings],
  threads: [causal(true, true), siblings],
  carts: [siblings],
  profiles: [
    {
      checker: 'last write wins',
      async check({ operations, final, cluster, archive }) {
        const logged = [...archive.of('profiles'), ...(await everStored(cluster, 'profiles'))];
        const places = new Set(operations.map(({ key }) => key));
        const offered = offeredVersions(logged).filter(({ key }) => places.has(key));
        return checkLastWriteWins(operations, offered, final);
      },
    },
  ],
  mixed: [
    {
      checker: 'siblings, replicas equal',
      async check({ operations, final, cluster, archive }) {
        const logged = [...archive.of('mixed'), ...(await everStored(cluster, 'mixed'))];
        const superseded = supersededByConsensus(logged, operations);
        return checkSiblings(operations, final, {
          superseded: ({ value }) => typeof value === 'number' && superseded.has(value),
        });
      },
    },
  ],
};

/** Runs every checker on every group of a round. */
export async function checkRound(
  operations: readonly Operation[],
  args: {
    cluster: TestCluster;
    archive: Archive;
    round: number;
    /** The current members. Each holds every key. */
    members: readonly string[];
  },
): Promise<readonly Verdict[]> {
  const byKey = Map.groupBy(operations, ({ key }) => key);
  const verdicts: Verdict[] = [];
  for (const name of groupNames) {
    const rooms = roomsOf(groups[name], args.round).map((keys) => {
      const own = keys.flatMap((key) => byKey.get(historyKey(name, key)) ?? []);
      const sorted = own.toSorted((a, b) => a.start - b.start);
      const group: Group = groups[name];
      return group.retried && !group.ignoresRegions ? withoutSecondAttempts(sorted) : sorted;
    });
    const own = rooms.flat();
    const held = await finalState(args.cluster, name, new Set(own.map(({ key }) => key)));
    const isMember = ([id]: readonly [string, unknown]): boolean => args.members.includes(id);
    const final = new Map([...held].filter(isMember));
    const left = [...held].filter((item) => !isMember(item));
    const input = { operations: own, rooms, final, ...args };
    if (left.length > 0) verdicts.push(checkEmptied(name, left));
    const subject = { group: name, operations: own.length };
    for (const { checker, check } of checks[name])
      verdicts.push(await runChecker(subject, checker, () => check(input)));
  }
  return verdicts;
}

export async function runChecker(
  subject: Pick<Verdict, 'group' | 'operations'>,
  checker: string,
  check: () => readonly string[] | Promise<readonly string[]>,
): Promise<Verdict> {
  const startMs = performance.now();
  const violations = [...new Set(await check())];
  return { ...subject, checker, violations, tookMs: performance.now() - startMs };
}

/** Checks that former members hold no keys. Leftover rows could resurrect deleted values. */
export function checkEmptied(
  group: GroupName,
  left: readonly (readonly [string, ReadonlyMap<string, unknown>])[],
): Verdict {
  const violations = left.flatMap(([id, keys]) =>
    [...keys.keys()].map((key) => `${id} still holds ${key}, which it no longer owns`),
  );
  const operations = left.reduce((sum, [, keys]) => sum + keys.size, 0);
  return { group, checker: 'nothing left behind', operations, violations, tookMs: 0 };
}

/** Finds requests that exceeded their timeout by more than `slackMs`. */
export function checkInTime(operations: readonly Operation[], slackMs: number): readonly string[] {
  return hangs(
    operations.map((item) =>
      item.timeoutMs === undefined ? item : { ...item, timeoutMs: item.timeoutMs + slackMs },
    ),
  );
}

/** Levels that must fail while a replica is down. */
const needsAll: readonly (string | undefined)[] = ['ALL'];

/** Minimum number of requests at a level during a fault for the check to apply. */
const minAttempts = 5;

/** Finds levels that never succeeded while one replica was down. `checkCuts` covers cuts between regions. */
export function checkAvailable(
  operations: readonly Operation[],
  faults: readonly Fault[],
): readonly string[] {
  const cuts = faults.filter(({ kind }) => kind === 'region cut off');
  const connected = operations.filter(({ start, end = Infinity }) =>
    cuts.every(({ startNs, endNs = Infinity }) => end < startNs || start > endNs),
  );
  return faults
    .filter(({ kind }) => !isGatewayKill(kind) && kind !== 'region cut off')
    .flatMap((fault) =>
      findUnavailableLevels(operationsDuring(connected, fault)).map(
        (message) => `during the ${fault.kind} (${fault.target}) ${message}`,
      ),
    );
}

/** Returns the operations that started and ended during a fault. */
export function operationsDuring(
  operations: readonly Operation[],
  { startNs, endNs = -Infinity }: Fault,
): readonly Operation[] {
  return operations.filter(({ start, end = Infinity }) => start > startNs && end < endNs);
}

export function findUnavailableLevels(operations: readonly Operation[]): readonly string[] {
  return [...Map.groupBy(operations, ({ level }) => level)]
    .filter(([level, tried]) => !needsAll.includes(level) && tried.length >= minAttempts)
    .filter(([, tried]) => tried.every(({ status }) => status !== 'ok'))
    .map(([level, tried]) => {
      const codes = [...new Set(tried.map(({ code }) => code ?? '?'))].join(', ');
      return `none of ${tried.length} requests at ${level ?? '?'} succeeded: ${codes}`;
    });
}
