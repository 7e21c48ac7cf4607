import { setTimeout as pause } from 'node:timers/promises';
import type { Direction } from '../support/tcp-proxy.ts';
import type { FaultTargets } from './faults.ts';

/** The sequential faults, plus topology changes, which run concurrently (see `Moves`). */
export type FaultKind = SequentialKind | 'topology';

export type SequentialKind =
  | 'kill of a replica'
  | 'freeze of a replica'
  | 'kill of a gateway'
  | 'kill of a gateway mid-commit'
  | 'cuts after COMMIT'
  | 'one-way black hole'
  | 'kill of a leader'
  | 'freeze of a leader'
  | 'leader cut off one way'
  | 'clock step of a gateway'
  | 'region cut off'
  | 'full disk'
  | 'wiped disk'
  | 'older copy of a disk';

/** A fault with its target chosen. */
interface TargetedFault {
  readonly target: string;
  readonly line: string;
  begin(): Promise<void> | void;
  end(): Promise<void> | void;
}

interface FaultDefinition {
  aim(victims: FaultTargets): TargetedFault | Promise<TargetedFault>;
  /** No other fault may kill a gateway during this one. */
  readonly alone?: true;
}

/** Maximum clock step. Far longer than any network delay. */
const clockStepMs = 20_000;
/** Delay between connection cuts. */
const cutEveryMs = 150;
/** Longer than an in-flight write, hint or heartbeat, so other replicas have recorded this one's progress. */
const settledMs = 4_000;
/** Added to each cut between regions, so that it outlasts several requests and the gateways' failure detection. */
const minCutMs = 4_000;
/** Keyspaces whose checkers need everything that was ever stored. */
const archived = ['profiles', 'mixed'];

export const faultDefinitions: Readonly<Record<SequentialKind, FaultDefinition>> = {
  'kill of a replica': { aim: (victims) => kill(victims, pickReplica(victims)) },
  'freeze of a replica': { aim: (victims) => freeze(victims, pickReplica(victims)) },
  'kill of a gateway': {
    alone: true,
    aim(victims) {
      const gateway = pick(victims, victims.gateways);
      return {
        target: gateway.name,
        line: `kill -9 of ${gateway.name}`,
        begin: () => gateway.kill(),
        end: () => gateway.start(),
      };
    },
  },
  'kill of a gateway mid-commit': {
    alone: true,
    aim(victims) {
      const gateway = pick(victims, victims.gateways);
      return {
        target: gateway.name,
        line: `kill -9 of ${gateway.name} in the middle of a transaction`,
        begin: () => victims.bank.killMidCommit(gateway),
        end: () => gateway.start(),
      };
    },
  },
  // Each cut loses the response to a committed write.
  'cuts after COMMIT': {
    aim(victims) {
      const { target, proxy } = pickPath(victims);
      let isOver = false;
      const cut = async (): Promise<void> => {
        const isOn = (): boolean => !isOver;
        while (isOn()) {
          await Promise.race([proxy.cutAfterReply(isWrite), victims.rest(1_000)]);
          // `rest` returns immediately once the round is over, and this loop would then block the process.
          await pause(cutEveryMs);
        }
      };
      return {
        target,
        line: `${target}: connections are cut after COMMIT, before the response`,
        begin: () => void cut(),
        end: () => {
          isOver = true;
          proxy.heal();
        },
      };
    },
  },
  'one-way black hole': { aim: (victims) => swallow(victims, pickPath(victims)) },
  'kill of a leader': { aim: async (victims) => kill(victims, await victims.leader()) },
  'freeze of a leader': { aim: async (victims) => freeze(victims, await victims.leader()) },
  // Cuts off one gateway only. The other keeps using the leader until it learns of the election.
  'leader cut off one way': {
    aim: async (victims) => swallow(victims, pickPath(victims, await victims.leader())),
  },
  'clock step of a gateway': {
    alone: true,
    aim(victims) {
      const gateway = pick(victims, victims.gateways);
      const offMs = Math.round((victims.random.next() * 2 - 1) * clockStepMs);
      return {
        target: gateway.name,
        line: `the clock of ${gateway.name} steps by ${offMs} ms`,
        begin: () => gateway.setClock(offMs),
        end: () => gateway.setClock(0),
      };
    },
  },
  // A gateway that restarts during both a cut and a topology change is not ready until the cut ends.
  'region cut off': {
    alone: true,
    aim({ gateways, rest }) {
      const links = gateways.flatMap(({ paths }) => paths.remote);
      return {
        target: 'all links',
        line: 'the regions are cut off from each other',
        begin() {
          for (const link of links) link.swallow('toServer', 'toClient');
          return rest(minCutMs);
        },
        end: () => links.forEach((link) => link.heal()),
      };
    },
  },
  'full disk': {
    aim({ cluster, smallDisk }) {
      if (!smallDisk) throw new Error('there is no disk that may be filled');
      const id = smallDisk.replica;
      return {
        target: id,
        line: `the disk of ${id} is full`,
        begin: () => smallDisk.fill(),
        async end() {
          smallDisk.free();
          // Postgres exits when it cannot write its WAL.
          await cluster.restart(id);
        },
      };
    },
  },
  // A write at ONE has a single copy until it is forwarded. So stop writes to the disk first, and kill no gateway
  // meanwhile.
  'wiped disk': {
    alone: true,
    aim(victims) {
      const { cluster } = victims;
      const id = pickDisk(victims);
      return {
        target: id,
        line: `the disk of ${id} is replaced by an empty one`,
        begin: () => cutOff(victims, id),
        async end() {
          await victims.archive.keep(cluster, id, archived);
          await cluster.disks.wipe(id);
          reconnect(victims, id);
        },
      };
    },
  },
  'older copy of a disk': {
    alone: true,
    aim(victims) {
      const { cluster } = victims;
      const id = pickDisk(victims);
      let copy = '';
      return {
        target: id,
        line: `the disk of ${id} is replaced by an older copy of itself`,
        async begin() {
          copy = await cluster.disks.copyDisk(id);
          await victims.rest(settledMs);
        },
        async end() {
          await cutOff(victims, id);
          await victims.archive.keep(cluster, id, archived);
          await cluster.disks.restoreDisk(id, copy);
          reconnect(victims, id);
        },
      };
    },
  },
};

export const sequentialKinds = Object.keys(faultDefinitions) as readonly SequentialKind[];
export const isGatewayKill = (kind: FaultKind): boolean => kind.startsWith('kill of a gateway');
export const allFaultKinds: readonly FaultKind[] = [...sequentialKinds, 'topology'];

function kill({ cluster }: FaultTargets, id: string): TargetedFault {
  return {
    target: id,
    line: `kill -9 of ${id}`,
    begin: () => cluster.kill(id),
    end: () => cluster.restart(id),
  };
}

function freeze({ cluster }: FaultTargets, id: string): TargetedFault {
  return {
    target: id,
    line: `SIGSTOP of ${id} and its sessions`,
    begin: () => cluster.freeze(id),
    end: () => cluster.thaw(id),
  };
}

function swallow(
  victims: FaultTargets,
  { target, proxy }: ReturnType<typeof pickPath>,
): TargetedFault {
  const way = pick<Direction>(victims, ['toServer', 'toClient']);
  return {
    target,
    line: `${target}: dropping all ${way === 'toServer' ? 'requests' : 'responses'}`,
    begin: () => proxy.swallow(way),
    end: () => proxy.heal(),
  };
}

/** Matches the swap statement by name, because its text is sent only once per connection. */
function isWrite(request: string): boolean {
  return request.includes('quorate_swap');
}

/** Disconnects a replica from all gateways and waits for in-flight calls to end. */
async function cutOff({ gateways, rest }: FaultTargets, id: string): Promise<void> {
  for (const { paths } of gateways) paths.to(id).refuse();
  await rest(settledMs);
}

function reconnect({ gateways }: FaultTargets, id: string): void {
  for (const { paths } of gateways) paths.to(id).heal();
}

function pick<T>({ random }: FaultTargets, from: readonly T[]): T {
  return from[Math.floor(random.next() * from.length)]!;
}

/** Picks a replica whose disk can be replaced, which excludes the mounted small disk. */
function pickDisk(victims: FaultTargets): string {
  const { cluster, smallDisk } = victims;
  return pick(
    victims,
    cluster.replicas.filter(({ id }) => id !== smallDisk?.replica),
  ).id;
}

function pickReplica(victims: FaultTargets): string {
  return pick(victims, victims.cluster.replicas).id;
}

function pickPath(victims: FaultTargets, id = pickReplica(victims)) {
  const { name, paths } = pick(victims, victims.gateways);
  return { target: `${name} to ${id}`, proxy: paths.to(id) };
}
