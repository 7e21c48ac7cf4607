import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { seededRandom } from '../../src/base/runtime/random.ts';
import { startTestCluster } from '../support/cluster.ts';
import { Archive } from './archive.ts';
import type { FaultKind } from './fault-kinds.ts';
import { prepareGateways, type GatewayProcess } from './gateways.ts';
import { GraphQLClient } from './graphql-client.ts';
import { groupNames, groups } from './groups.ts';
import { createKeyspace } from './keyspaces.ts';
import { KillLock } from './kill-lock.ts';
import { layoutOf, withRegions, type Layout } from './layout.ts';
import { Moves } from './moves.ts';
import type { SoakOptions } from './options.ts';
import { addRepairs } from './repairs.ts';
import { addResults, emptyResult, type RoundResult, type SoakResult } from './result.ts';
import { runRound, type SoakContext } from './round.ts';
import { SmallDisk } from './small-disk.ts';

export interface SoakHooks {
  readonly say: (line: string) => void;
  /** Polled during the run. Returning true stops the clients and checks the history so far. */
  readonly isStopped?: () => boolean;
}

/** Limits a round, because checking time grows faster than the history. */
const maxRoundOperations = 60_000;
const maxRoundMs = 10 * 60_000;
const extraRoundMs = 60_000;

/** Starts databases and gateway processes, runs clients with faults, and checks each round. */
export async function runSoak(options: SoakOptions, hooks: SoakHooks): Promise<SoakResult> {
  const { control } = options;
  const settings = options.fast ? {} : { settings: { fsync: 'on', full_page_writes: 'on' } };
  const doesMove = options.kinds.includes('topology');
  const layout = layoutOf({ hasRegions: options.regions, hasSpares: doesMove });
  const cluster = await startTestCluster({ ...settings, replicas: layout.replicas });
  const replicas = withRegions(layout, cluster.replicas);
  const directory = mkdtempSync(join(tmpdir(), 'quorate-soak-'));
  const wantsSmall = options.kinds.includes('full disk');
  const smallDisk = wantsSmall ? await SmallDisk.under(cluster, replicas.at(-1)!.id) : undefined;
  const leftOut: FaultKind[] = wantsSmall && !smallDisk ? ['full disk'] : [];
  const kinds = options.kinds.filter((kind) => !leftOut.includes(kind));
  const gateways = await prepareGateways(2, { replicas, layout, directory, defect: control });
  const http = new GraphQLClient();
  try {
    await startGateways(gateways, { layout, http });
    const began = process.hrtime.bigint();
    const nowMs = (): number => Number(process.hrtime.bigint() - began) / 1e6;
    const say = (line: string): void =>
      hooks.say(`${(nowMs() / 1000).toFixed(1).padStart(7)} s  ${line}`);
    const turn = new KillLock();
    const moves = doesMove
      ? new Moves({
          ...{ replicas, layout, gateways, http, turn, say, random: seededRandom(options.seed) },
          // The control skips kills, because more changes expose the defect sooner.
          kills: !control,
        })
      : undefined;
    if (options.history !== undefined) writeFileSync(options.history, '');
    const result = await runRounds({
      ...{ options, cluster, layout, gateways, http, smallDisk, kinds, moves, turn, nowMs, say },
      ...{ archive: new Archive(), processes: 0, values: 0 },
      isStopped: () => hooks.isStopped?.() === true,
    });
    const repairs = await Promise.all(gateways.map((gateway) => gateway.repairs()));
    const deaths = moves && !control ? moves.deaths : new Map<string, number>();
    const activity = new Map([...result.activity, ...(moves?.activity ?? [])]);
    return { ...result, activity, repairs: repairs.reduce(addRepairs), deaths, leftOut };
  } finally {
    http.close();
    await Promise.all(gateways.map((gateway) => gateway.stop()));
    if (options.logs !== undefined)
      writeFileSync(options.logs, gateways.map((one) => `${one.name}\n${one.said()}`).join('\n'));
    if (smallDisk) await cluster.kill(smallDisk.replica);
    smallDisk?.remove();
    await cluster.stop();
    rmSync(directory, { recursive: true, force: true });
  }
}

/** Bootstraps the cluster without its spares, and creates the keyspaces of the main workload. */
async function startGateways(
  gateways: readonly GatewayProcess[],
  { layout, http }: { layout: Layout; http: GraphQLClient },
): Promise<void> {
  for (const gateway of gateways) gateway.configure(layout.members);
  await Promise.all(gateways.map((gateway) => gateway.start()));
  for (const gateway of gateways) gateway.configure(layout.replicas);
  for (const name of groupNames) {
    const group = groups[name];
    const copies = 'ignoresRegions' in group ? { replicationFactor: layout.members } : {};
    await createKeyspace({ gateways, http }, { name, ...group.settings, ...copies });
  }
}

async function runRounds(context: SoakContext): Promise<RoundResult> {
  const { options } = context;
  let result = emptyResult;
  let leftMs = options.minutes * 60_000;
  let untried = context.kinds;
  for (let round = 1; !context.isStopped(); round += 1) {
    const leftOperations = (options.operations ?? Infinity) - result.operations;
    // Skip a final round that would last only seconds.
    if (leftOperations <= 0 || leftMs < (round === 1 ? 0 : 10_000)) break;
    const done = await runRound(context, {
      round,
      untried,
      maxMs: Math.min(leftMs, maxRoundMs),
      maxOperations: Math.min(leftOperations, maxRoundOperations),
    });
    leftMs -= done.seconds * 1000;
    result = addResults(result, done);
    // A round can fill up before every fault has run. Another follows, unless this one tried nothing new.
    const left = untried.filter((kind) => !done.faults.has(kind));
    if (left.length > 0 && left.length < untried.length) leftMs = Math.max(leftMs, extraRoundMs);
    untried = left;
  }
  return result;
}
