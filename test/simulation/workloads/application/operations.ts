/** What the application's users and its server do. The simulator and the soak test both run these. */
import { links, modelNames, server, type Subject } from '../../checkers/application/history.ts';
import type { Application } from './application.ts';
import { queries, subscriptions } from './documents.ts';
import { fieldsOf } from './schema.ts';
import { guest, members, Team, users } from './team.ts';

interface Operation {
  /** Its frequency, relative to the others. */
  readonly weight: number;
  run(team: Team): Promise<unknown>;
}

const queryNames = Object.keys(queries) as (keyof typeof queries)[];
const subscriptionNames = Object.keys(subscriptions) as (keyof typeof subscriptions)[];

/** Runs on a record of one of the models, if the team has one. */
function on(models: readonly Subject['model'][], run: (team: Team, subject: Subject) => unknown) {
  return async (team: Team): Promise<void> => {
    const subject = team.any(...models);
    if (subject) await run(team, subject);
  };
}

/** Prefers the owner, whose writes need no consensus. */
function authorOf({ app }: Team, { owner }: Subject) {
  return app.writer(app.chance(0.6) ? owner : app.pick([...users, server]));
}

function edit(team: Team, subject: Subject): Promise<void> {
  const { app } = team;
  return app.submit(app.client.update(authorOf(team, subject), subject, team.edit(subject)));
}

function editTogether(team: Team, subject: Subject): Promise<unknown> {
  return Promise.all([edit(team, subject), edit(team, subject), edit(team, subject)]);
}

async function move(team: Team, child: Subject): Promise<void> {
  const { app } = team;
  const board = team.any('Board');
  if (!board) return;
  const input = { ...(app.chance(0.5) && team.edit(child)), boardId: board.id };
  await app.submit(app.client.update(authorOf(team, child), child, input));
}

function addChild(team: Team, parent: Subject): Promise<unknown> {
  const models = modelNames.filter((model) => links[model]?.parent === parent.model);
  const { level } = team.app.writer(parent.owner);
  return team.add(team.app.pick(models), parent, { level: level === 'ONE' ? 'QUORUM' : level });
}

function discard(team: Team, subject: Subject): Promise<void> {
  const { app } = team;
  team.discarded.add(subject);
  return app.submit(app.client.delete(authorOf(team, subject), subject));
}

/** Deletes a board while children leave it and arrive, and opens another. */
async function replaceBoard(team: Team, board: Subject): Promise<void> {
  const soon = (action: () => Promise<unknown>) => team.app.think(500).then(action);
  const children = team
    .all('Task', 'Pin')
    .filter(({ writes }) => writes.some(({ input }) => input['boardId'] === board.id));
  await Promise.all([
    discard(team, board),
    team.add('Board'),
    soon(() => addChild(team, board)),
    ...children.slice(-3).map((child) => soon(() => move(team, child))),
  ]);
}

function read({ app }: Team, subject: Subject): Promise<unknown> {
  return app.client.read(app.reader(app.pick(users)), subject, app.pick(queryNames));
}

async function follow(team: Team, subject: Subject): Promise<void> {
  const { app } = team;
  const end = app.client.subscribe(app.pick(users), subject, app.pick(subscriptionNames));
  await app.think(400);
  await edit(team, subject);
  await app.think(400);
  end();
}

/** Removes a member whose access a gateway has just looked up, and at once edits a record that they keep using. */
async function removeMember(team: Team, subject: Subject): Promise<void> {
  const { app } = team;
  const { client } = app;
  const board = await boardOf(team, subject);
  if (!board) return;
  const gateway = Math.floor(app.random.next() * app.driver.gateways);
  const peek = () => client.read({ ...app.reader(guest), gateway }, subject, app.pick(queryNames));
  const change = (input: object) =>
    client.update({ user: board.owner, level: 'QUORUM' }, board, { members: input });
  const end = client.subscribe(guest, subject, app.pick(subscriptionNames));
  await app.think(400);
  await peek();
  await app.insist(change({ remove: [guest] }));
  await app.submit(client.update(app.writer(subject.owner), subject, team.edit(subject)));
  const intrusion = client.update(app.writer(guest), subject, team.edit(subject));
  await Promise.all([peek(), peek(), intrusion.attempt(gateway), app.think(400)]);
  end();
  if (app.chance(0.8)) await app.submit(change({ add: [guest] }));
}

async function boardOf(team: Team, subject: Subject): Promise<Subject | undefined> {
  const link = links[subject.model];
  if (!link) return subject;
  const record = await team.app.client.read({ user: server, level: 'ONE' }, subject, 'get');
  const parent = team.subjects.find(({ id }) => id === record?.[link.field]);
  return parent && boardOf(team, parent);
}

/** Exports a record, and imports it with another title. The record may have been changed or deleted in between. */
async function reimport(team: Team, subject: Subject): Promise<void> {
  const { app } = team;
  const record = await app.client.read({ user: server, level: 'QUORUM' }, subject, 'get');
  if (!record) return;
  await app.think(300);
  await app.submit(importOf(team, subject, record));
}

export function importOf({ app }: Team, subject: Subject, exported: object) {
  const fields = Object.fromEntries(fieldsOf[subject.model].map((name) => [name, exported[name]]));
  return app.client.import('QUORUM', subject, { ...fields, title: `import ${app.driver.newId()}` });
}

/** Creates a task with the field that a push will remove. It belongs to no working team, so it keeps that field. */
export async function addKeepsake(app: Application): Promise<Subject | undefined> {
  const team = new Team(app);
  const board = await team.add('Board');
  return board && team.add('Task', board, { fields: app.draft() });
}

/** Sends one edit of a new record twice. */
export async function repeatWrite(team: Team): Promise<void> {
  const { app } = team;
  const board = await team.add('Board');
  if (!board) return;
  const update = app.client.update({ user: board.owner, level: 'QUORUM' }, board, team.edit(board));
  await app.insist(update);
  await app.insist(update);
}

export async function readInEveryWay(app: Application, subject: Subject): Promise<void> {
  const { client } = app;
  const ends = subscriptionNames.map((via) => client.subscribe(guest, subject, via));
  await Promise.all(queryNames.map((via) => client.read(app.reader(guest), subject, via)));
  await app.driver.sleep(300);
  for (const end of ends) end();
}

/** To extend the workload, add an operation here. */
const operations: readonly Operation[] = [
  { weight: 5, run: on(modelNames, edit) },
  { weight: 2, run: on(modelNames, editTogether) },
  { weight: 3, run: on(['Task', 'Pin'], move) },
  { weight: 2, run: on(['Board', 'Task'], addChild) },
  { weight: 0.7, run: on(['Task', 'Comment', 'Pin'], discard) },
  { weight: 0.7, run: on(['Board'], replaceBoard) },
  { weight: 8, run: on(modelNames, read) },
  { weight: 1, run: on(modelNames, follow) },
  { weight: 1.5, run: on(['Task', 'Comment', 'Pin'], removeMember) },
  { weight: 1.5, run: on(modelNames, reimport) },
  { weight: 3, run: ({ app }) => app.retryAll() },
];

const totalWeight = operations.reduce((sum, { weight }) => sum + weight, 0);

/** Runs random operations on several devices at once, until each has run `steps` or the run is over. */
export async function work(team: Team, steps: number): Promise<void> {
  const { app } = team;
  const act = async (): Promise<void> => {
    for (let done = 0; done < steps && app.driver.admit(); done += 1) {
      await app.think(100);
      let at = app.random.next() * totalWeight;
      await operations.find(({ weight }) => (at -= weight) < 0)?.run(team);
    }
  };
  await Promise.all(members.map(act));
  await app.retryAll();
}
