import { isDeepStrictEqual } from 'node:util';
import { Moment } from '../../../../src/app/cli/backup/revert/key-writes.ts';
import { modelNames } from '../../checkers/application/history.ts';
import type { Gateway } from '../../world/gateway.ts';
import type { World } from '../../world/world.ts';
import { findPast } from '../past-values.ts';
import { nameOf } from '../transactions/driver.ts';
import type { Episode } from './episodes.ts';
import { tenant } from './simulated-driver.ts';
import { Team } from './team.ts';

const caller = { tenant };
/** Longer than the clocks differ. */
const pauseMs = 1_000;

/**
 * A user deletes a board, and its cascade runs. With a replica down, or the smaller region cut off, a revert must then
 * find each record's earlier value. In the region that is cut off, it must fail.
 */
export const undoDeletion: Episode = async (app, world) => {
  // A scan starts 35 seconds before its time. This saves waiting for so long after the last gap in a log.
  for (const { log } of world.servers) [log.trimmedMs, log.restartedMs] = [-Infinity, -Infinity];
  const team = new Team(app);
  await team.fill(1);
  const board = team.all('Board').toSorted((a, b) => a.serial - b.serial)[0];
  if (!board) return;
  const refs = team.subjects.flatMap(({ model, id }) => (id ? { keyspace: model, key: id } : []));
  await world.sleep(pauseMs);
  const saved = await readValues(world, refs);
  const timeUs = Math.floor(world.gateways[0].process.clock.nowMs()) * 1_000;
  await world.sleep(pauseMs);
  await app.insist(app.client.delete({ user: board.owner, level: 'QUORUM' }, board));
  const audit = { level: 'ALL', withinMs: 25_000, subjects: team.subjects } as const;
  await app.audit('audit before a revert', audit);
  const left = await readValues(world, refs);
  const find = (gateway: Gateway) =>
    findPast(world, {
      ...{ names: modelNames, keys: new Set(refs.map(({ key }) => key)) },
      ...{ moment: new Moment(timeUs), gateway: () => gateway, caller },
    });
  const remote = world.gateways.find(({ region }) => region === 'us');
  const end = remote ? world.network.cutRegion('us', 'both') : crash(app.pick(world.servers));
  // A simulated connection learns of its server's restart only from a refused request.
  const found = (await find(world.gateways[0])) ?? (await find(world.gateways[0]));
  if (remote && (await find(remote))) world.problems.push('a revert ran in a cut-off region');
  end();
  const changed = [...saved].filter(([id, values]) => !isDeepStrictEqual(values, left.get(id)));
  if (changed.length < 2) world.problems.push('too few records to revert');
  for (const [id, values] of changed)
    if (!isDeepStrictEqual(found?.get(id), values))
      world.problems.push(`wrong past: ${id} is ${JSON.stringify(found?.get(id))}`);
};

function crash(server: World['servers'][number]): () => void {
  server.crash();
  return () => server.recover();
}

async function readValues({ gateways: [gateway] }: World, refs) {
  const values = new Map();
  for (const ref of refs) {
    const { entry } = await gateway.ask((store) => store.get(caller, ref, { level: 'QUORUM' }));
    values.set(
      nameOf(ref),
      entry.live.slice(0, 1).map(({ value }) => JSON.parse(value)),
    );
  }
  return values;
}
