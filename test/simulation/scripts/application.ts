/** Orders of events that the users of the typed application seldom produce by chance. */
import { bestPoint } from '../../../src/replication/placement/range-points.ts';
import { rangesIn } from '../../../src/data/topology/range-edits.ts';
import { OpenPages } from '../workloads/application/pages.ts';
import { applicationOf, purgeTombstones } from '../workloads/application/scenario.ts';
import { importOf } from '../workloads/application/operations.ts';
import { Team } from '../workloads/application/team.ts';
import type { Script, Stage } from './stage.ts';

/** A list must have a child whose creation was acknowledged, and that nobody has moved or deleted. */
export const listOfOnlyChild: Script = async ({ world }) => {
  const app = applicationOf(world);
  const team = new Team(app);
  const task = (await team.add('Task', await team.add('Board')))!;
  await app.client.read({ user: task.owner, level: 'QUORUM' }, task, 'list by parent');
  // The scenario's later checks need its last schema.
  await app.insistOnPush('withoutDraft');
};

/** A task's move has reached one replica when its old board is deleted. Its comment must share its fate. */
export const cascadeBesideMove: Script = async (stage) => {
  const { world } = stage;
  const app = applicationOf(world);
  const team = new Team(app);
  const [board, other] = [(await team.add('Board'))!, (await team.add('Board'))!];
  const task = (await team.add('Task', board))!;
  await team.add('Comment', task);
  const [first, second, last] = stage.replicasOf('Task', task.id!);
  const accepts = [first, second].map((to) => stage.hold({ to, call: 'swap', key: task.id }));
  await app.client
    .update({ user: task.owner, level: 'QUORUM' }, task, { boardId: other.id })
    .attempt(0);
  await stage.losing({ to: last }, async () => {
    for (const hold of accepts) hold.lose();
    await app.insist(app.client.delete({ user: board.owner, level: 'QUORUM' }, board));
    await world.sleep(10_000);
  });
  await app.insistOnPush('withoutDraft');
};

/** A purge that misses a replica must not leave an edit there that only the deletion hides. */
export const importAfterPartialPurge: Script = async (stage) => {
  const { world } = stage;
  const app = applicationOf(world);
  const team = new Team(app);
  const board = (await team.add('Board'))!;
  const owner = { user: board.owner, level: 'QUORUM' } as const;
  const exported = (await app.client.read({ ...owner, level: 'ALL' }, board, 'get'))!;
  // A deletion by consensus stays beside the version that it replaces, which has a vote.
  await app.insist(app.client.update(owner, board, { votes: { increment: 1 } }));
  await app.insist(app.client.delete({ ...owner, level: 'LINEARIZABLE' }, board));
  // A later round would remove that version.
  const rounds = stage.hold({ call: 'prepare', key: board.id });
  // The scenario's later checks need its last schema.
  await app.insistOnPush('withoutDraft');
  await world.sleep(1_000);
  await purgeTombstones(world, app);
  rounds.lose();
  // The board is imported again, without one replica. If the purge has missed any, it is that one.
  const replicas = stage.replicasOf('Board', board.id!);
  const missed = replicas.find((name) => stage.cell(name, 'Board', board.id!)?.siblings.length);
  await stage.losing({ to: missed ?? replicas[0], key: board.id }, () =>
    app.insist(importOf(team, board, exported)),
  );
};

/** Grows the cluster, and then moves the tasks from `key` on as far from the others as the ring allows. */
async function moveTasksAway(stage: Stage, key: string): Promise<void> {
  const { world, moves } = stage;
  await moves.grow(world.servers.length);
  await moves.settle();
  const tasks = stage.keyspace('Task');
  const { topology } = world.gateways[0]!.assembled.cluster;
  const [first] = rangesIn(topology, tasks);
  const home = stage.replicasOf('Task', key);
  const distance = (ids: readonly string[]) => ids.filter((id) => !home.includes(id)).length;
  const point = bestPoint(topology.members, tasks.regions ?? tasks.replicationFactor, distance)!;
  await moves.recut([[tasks, [first!, { from: key, point }]]]);
  await moves.settle();
}

/** A list must have the tasks of both halves of a range. */
export const listAcrossSplit: Script = async (stage) => {
  const app = applicationOf(stage.world);
  const team = new Team(app);
  const task = (await team.add('Task', await team.add('Board')))!;
  await moveTasksAway(stage, task.id!);
  await app.client.read({ user: task.owner, level: 'QUORUM' }, task, 'list by parent');
  await app.insistOnPush('withoutDraft');
};

/** A page that was opened before its tasks moved must show an edit after that. */
export const editAfterMove: Script = async (stage) => {
  const app = applicationOf(stage.world);
  const pages = new OpenPages(app, stage.world);
  await stage.moves.grow(stage.world.servers.length);
  await stage.moves.settle();
  await pages.open();
  await moveTasksAway(stage, '0');
  await pages.close();
  await app.insistOnPush('withoutDraft');
};
