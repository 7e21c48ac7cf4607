/** Several devices of one user race upserts, deletions and batches of records with derived IDs. */
import type { LevelName } from '../../../../src/data/metadata/levels.ts';
import type { Fields, Mark, Write } from '../../checkers/application/history.ts';
import { missingCard } from '../../checkers/application/marks.ts';
import { incrementBase, maxIncrements } from '../../checkers/application/slots.ts';
import type { Application } from './application.ts';
import type { Submission } from './client.ts';
import { guest } from './team.ts';

const fields = 'id topic title secret cardId color labels votes';
const one = 'id receipt { level }';
const many = 'receipt { level } results { index id error { code message outcome } }';

function mutation(field: string, parameters: Fields, selection: string): string {
  const declared = Object.entries(parameters).map(([name, type]) => `$${name}: ${type}`);
  const given = Object.keys(parameters).map((name) => `${name}: $${name}`);
  return `mutation ($key: String, $level: ConsistencyLevel, ${declared.join()}) {
    result: ${field}(${given.join()}, idempotencyKey: $key, consistency: $level) { ${selection} }
  }`;
}

const selectors = { ids: '[ID!]', where: 'MarkFilter' };
const documents = {
  upsert: mutation('upsertMark', { input: 'UpsertMarkInput!' }, one),
  delete: mutation('deleteMark', { id: 'ID!' }, one),
  createMany: mutation('createMarks', { inputs: '[CreateMarkInput!]!' }, many),
  updateMany: mutation('updateMarks', { ...selectors, input: 'UpdateMarkInput!' }, many),
  deleteMany: mutation('deleteMarks', selectors, many),
  list: `query ($where: MarkFilter, $level: ConsistencyLevel) {
    result: marks(where: $where, consistency: $level) { nodes { ${fields} } }
  }`,
};

const [devices, stepsPerDevice] = [3, 3];
const owner = 'ada';
const idOf = ({ ids }: Mark): string | undefined => [...ids][0];

/** Three new marks. The first is never deleted, so that each of its writes must stay. */
export class Marks {
  readonly #app: Application;
  readonly #marks: readonly Mark[];
  readonly #cardId: string;
  #increments = 0;

  constructor(app: Application, cardId: string) {
    this.#cardId = cardId;
    this.#app = app;
    this.#marks = [0, 1, 2].map(() => ({
      owner,
      topic: app.driver.newId(),
      ids: new Set(),
      writes: [],
      views: [],
    }));
    app.history.marks.push(...this.#marks);
  }

  async work(): Promise<void> {
    const app = this.#app;
    const act = async (device: number): Promise<void> => {
      await Promise.all(
        this.#marks.map((mark) => app.chance(0.7) && app.submit(this.#upsert(mark, device === 0))),
      );
      for (let done = 0; done < stepsPerDevice && app.driver.admit(); done += 1) {
        await app.think(200);
        await app.submit(this.#anyWrite());
        if (app.chance(0.5))
          await readMarks(app, this.#marks, app.reader(app.pick([owner, guest])));
      }
      if (device === 0) await app.submit(this.#orphan(app.pick(this.#marks)));
    };
    await Promise.all(Array.from({ length: devices }, (_, device) => act(device)));
    await app.retryAll();
  }

  #anyWrite() {
    const app = this.#app;
    const known = this.#marks.filter(idOf);
    const deletable = known.filter((mark) => mark !== this.#marks[0]);
    const select = (marks: readonly Mark[]) =>
      app.chance(0.5) ? { ids: marks.map(idOf) } : { where: whereOf(app, marks) };
    const kind = app.pick([
      'upsert',
      'upsert',
      'upsert',
      'delete',
      'createMany',
      'updateMany',
      'updateMany',
      'deleteMany',
    ]);
    if (kind === 'upsert' || deletable.length === 0)
      return this.#upsert(app.pick(this.#marks), app.chance(0.2));
    if (kind === 'deleteMany') return this.#write(kind, deletable, {}, select(deletable));
    if (kind === 'delete')
      return this.#write(kind, deletable.slice(0, 1), {}, { id: idOf(deletable[0]) });
    const input = this.#edit(false);
    if (kind === 'updateMany') return this.#write(kind, known, input, { ...select(known), input });
    const { title, secret } = input;
    return this.#write(
      kind,
      this.#marks,
      { title, secret },
      { inputs: this.#marks.map(({ topic }) => ({ topic, title, secret })) },
    );
  }

  #upsert(mark: Mark, hasColor: boolean) {
    const input = this.#edit(hasColor);
    return this.#write('upsert', [mark], input, { input: { ...input, topic: mark.topic } });
  }

  #orphan(mark: Mark) {
    const input = { topic: mark.topic, title: 'orphan', cardId: missingCard };
    return this.#app.chance(0.5)
      ? this.#write('upsert', [mark], input, { input })
      : this.#write('createMany', [mark], input, { inputs: [input] });
  }

  #edit(hasColor: boolean): Fields {
    const number = this.#app.driver.newId();
    const isRelative = this.#increments < maxIncrements && this.#app.chance(0.7);
    return {
      title: `title ${number}`,
      secret: `secret ${number}`,
      ...(number % 4 === 0 && { cardId: this.#cardId }),
      ...(hasColor && { color: `color ${number}` }),
      ...(isRelative && {
        labels: { add: [`label ${number}`] },
        votes: { increment: incrementBase ** this.#increments++ },
      }),
    };
  }

  /** A batch counts as one write of each record. */
  #write(
    kind: string,
    marks: readonly Mark[],
    input: Fields,
    args: Fields,
  ): Pick<Submission, 'attempt'> {
    const { client, driver } = this.#app;
    const action = kind.replace('Many', '') as Write['action'];
    const writes = marks.map((mark) => client.begin(mark, { action, user: owner, input }));
    const variables = {
      ...args,
      key: `marks-${driver.newId()}`,
      level: this.#app.writer(owner).level,
    };
    const request = { user: owner, document: documents[kind], variables };
    const attempt = async (): Promise<boolean> => {
      for (const write of writes) write.possibleAttempts += 1;
      const { data, errors } = await client.send(request);
      const { receipt, results = [data?.result] } = data?.result ?? {};
      const settled = marks.map((mark, at) => {
        const result =
          'where' in args ? results.find((item) => mark.ids.has(item?.id)) : results[at];
        if (result?.id) mark.ids.add(result.id);
        const error = result?.error && { message: result.error.message, extensions: result.error };
        if (error) client.classify(request, error);
        return client.settle(
          writes[at],
          result && !error ? receipt.level : undefined,
          error ?? errors?.[0],
        );
      });
      return settled.every(Boolean);
    };
    return { attempt };
  }
}

/** Lets the query find the marks by their IDs, or by a scan. */
function whereOf(app: Application, marks: readonly Mark[]): Fields {
  const topics = marks.map(({ topic }) => topic);
  return app.chance(0.5)
    ? { ownerId: { eq: owner }, topic: { in: topics } }
    : { or: topics.map((topic) => ({ topic: { gte: topic, lte: topic } })) };
}

/** Returns false if a fault got in the way. */
export async function readMarks(
  app: Application,
  marks: readonly Mark[],
  { user = owner, level }: { user?: string; level: LevelName },
): Promise<boolean> {
  const start = app.driver.tick();
  const variables = { where: whereOf(app, marks), level };
  const { data, errors } = await app.client.send({
    user,
    document: documents.list,
    variables,
  });
  if (!data || errors) return false;
  const view = { user, via: 'list', level, start, end: app.driver.tick() };
  for (const mark of marks) {
    const records = data.result.nodes.filter(({ topic }) => topic === mark.topic);
    for (const { id } of records) mark.ids.add(id);
    mark.views.push({ ...view, record: records[0] ?? null });
  }
  return true;
}
