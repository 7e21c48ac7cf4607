/** Short stories that combine the application's operations with a fault at the worst moment. */
import type { Subject } from '../../checkers/application/history.ts';
import type { World } from '../../world/world.ts';
import type { Application } from './application.ts';
import { Team } from './team.ts';
import { trapsOf } from './traps.ts';
import { triggersOf } from './triggers.ts';

export type Episode = (app: Application, world: World) => Promise<void>;

const atQuorum = ({ owner }: Subject) => ({ user: owner, level: 'QUORUM' }) as const;

/** Edits of one record reach only one replica. It goes down, and they are retried in the opposite order. */
export const crossRetries: Episode = async (app, world) => {
  const team = new Team(app);
  const board = await team.add('Board');
  if (!board) return;
  const edits = Array.from({ length: app.pick([2, 2, 3]) }, () =>
    app.client.update(atQuorum(board), board, team.edit(board)),
  );
  const replica = await trapsOf(world).strand(board.id!, () =>
    Promise.all(edits.map((edit) => edit.attempt(0))),
  );
  replica?.crash();
  for (const edit of edits.toReversed()) await app.insist(edit);
  replica?.recover();
};

/** The move of a task with a comment reaches only one replica. It goes down, and the task's old board is deleted. */
export const strandMove: Episode = async (app, world) => {
  const team = new Team(app);
  await team.fill(1);
  const [task] = team.all('Task');
  const { from, to } = boardsOf(team);
  if (!task || !from || !to) return;
  const move = app.client.update(atQuorum(task), task, { boardId: to.id });
  const replica = await trapsOf(world).strand(task.id!, () => move.attempt());
  replica?.crash();
  await app.insist(app.client.delete(atQuorum(from), from));
  await world.sleep(2_000);
  replica?.recover();
  if (app.chance(0.7)) await app.insist(move);
};

/**
 * A board is deleted while a replica is down, and most of its children are moved just as the cascade reaches them. It
 * must finish without that replica, so no other fault may be active.
 */
export const raceCascade: Episode = async (app, world) => {
  const team = new Team(app);
  await team.fill(2);
  const { from, to } = boardsOf(team);
  if (!from || !to) return;
  const down = app.pick(world.servers);
  down.crash();
  const moves: Promise<unknown>[] = [];
  for (const child of team.all('Task', 'Pin').filter(() => app.chance(0.7)))
    trapsOf(world).duringNextRound(child.id!, () => {
      const sender = app.writer(child.owner);
      moves.push(app.insist(app.client.update(sender, child, { boardId: to.id })));
    });
  await app.insist(app.client.delete(atQuorum(from), from));
  const audit = { level: 'QUORUM', withinMs: 25_000, subjects: team.subjects } as const;
  await app.audit('audit with a replica down', audit);
  trapsOf(world).clear();
  await Promise.all(moves);
  down.recover();
};

/** The gateway that runs the triggers is killed. Records change, and every log is trimmed before another takes over. */
export const trimUnreadLogs: Episode = async (app, world) => {
  const team = new Team(app);
  const [edited, removed] = await Promise.all([team.add('Board'), team.add('Board')]);
  if (!edited || !removed) return;
  await app.think(300);
  const { leader } = triggersOf(world);
  if (leader >= 0) await world.replaceGateway(leader);
  await Promise.all([
    team.add('Task', edited),
    app.insist(app.client.update(atQuorum(edited), edited, team.edit(edited))),
    app.insist(app.client.delete(atQuorum(removed), removed)),
  ]);
  // The last replica's copy of a write would otherwise be logged after the gap.
  await world.sleep(500);
  world.note('every change log is trimmed');
  for (const { log } of world.servers) log.trim(Infinity);
};

/** Returns the board of a new team that has its children, and the empty one. */
function boardsOf(team: Team): { from: Subject | undefined; to: Subject | undefined } {
  const [from, to] = team.all('Board').toSorted((a, b) => a.serial - b.serial);
  return { from, to };
}
