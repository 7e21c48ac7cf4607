import type { Random } from '../../../../src/base/runtime/random.ts';
import type { LevelName } from '../../../../src/data/metadata/levels.ts';
import { findOrphans } from '../../checkers/application/cascades.ts';
import {
  modelNames,
  newHistory,
  server,
  type ApplicationHistory,
  type Audit,
  type Fields,
  type Subject,
} from '../../checkers/application/history.ts';
import { pick } from '../indexes/data.ts';
import { Client, type Sender, type Submission } from './client.ts';
import { exportPage, fromEntry, pushSchema } from './documents.ts';
import type { Driver } from './driver.ts';
import { schemaAt, type SchemaOptions, type Stage } from './schema.ts';

export interface ApplicationOptions extends SchemaOptions {
  readonly hasRegions: boolean;
}

const maxAttempts = 4;
const maxPushAttempts = 60;
const retryMs = 150;
const auditEveryMs = 700;

/** What the users and the server of the application share during one run: its history, outbox and schema. */
export class Application {
  readonly driver: Driver;
  readonly random: Random;
  readonly options: ApplicationOptions;
  readonly history: ApplicationHistory;
  readonly client: Client;
  /** The writes that a fault has interrupted. */
  #outbox: Pick<Submission, 'attempt'>[] = [];
  #isPushing = false;

  constructor(driver: Driver, random: Random, options: ApplicationOptions) {
    this.driver = driver;
    this.random = random;
    this.options = options;
    this.history = newHistory({ hasRegions: options.hasRegions });
    this.client = new Client(driver, this.history, random);
  }

  pick<T>(items: readonly T[]): T {
    return pick(this.random, items);
  }

  chance(probability: number): boolean {
    return this.random.next() < probability;
  }

  think(maxMs: number): Promise<void> {
    return this.driver.sleep(this.random.next() * maxMs);
  }

  writer(user: string): Sender {
    const weak: LevelName[] =
      this.options.minimumWriteLevel === 'ONE' ? ['ONE', 'LOCAL_QUORUM'] : [];
    return { user, level: this.pick([...weak, 'QUORUM', 'QUORUM', 'QUORUM', 'LINEARIZABLE']) };
  }

  reader(user: string): Sender {
    return { user, level: this.pick(['ONE', 'LOCAL_QUORUM', 'QUORUM', 'QUORUM']) };
  }

  /** Returns a value for the field that a push will remove, until the first push has begun. */
  draft(): Fields {
    return this.#isPushing ? {} : { [this.options.draftField]: 'private' };
  }

  /** Attempts a write once. It enters the outbox if a fault interrupts it, or if the client pretends so. */
  async submit(submission: Pick<Submission, 'attempt'>): Promise<void> {
    const isDone = await submission.attempt();
    if (!isDone || this.chance(0.1)) this.#outbox.push(submission);
  }

  /** Retries a write a few times. Returns whether it was acknowledged. */
  async insist(submission: Submission): Promise<boolean> {
    for (let done = 1; !(await submission.attempt()) && done < maxAttempts; done += 1)
      await this.driver.sleep(retryMs);
    return submission.write.acknowledged !== undefined;
  }

  /** Retries the whole outbox at once, in any order and at any gateway. Some writes are sent twice, and some given up. */
  async retryAll(): Promise<void> {
    const retry = async (submission: Pick<Submission, 'attempt'>): Promise<void> => {
      await this.think(60);
      const [isDone] = await Promise.all([
        submission.attempt(),
        this.chance(0.2) && submission.attempt(),
      ]);
      if (!isDone && this.chance(0.7)) this.#outbox.push(submission);
    };
    await Promise.all(this.#outbox.splice(0).map(retry));
  }

  /** Gives up the remaining writes, as a client must before their idempotency keys expire. */
  clearOutbox(): void {
    this.#outbox = [];
  }

  /** Attempts a push once, and returns whether it was acknowledged. */
  async push(stage: Stage, gateway?: number): Promise<boolean> {
    this.#isPushing = stage !== 'first';
    const variables = { sdl: schemaAt(stage, this.options) };
    const response = await this.client.send({
      user: server,
      gateway,
      document: pushSchema,
      variables,
    });
    return response.errors === undefined;
  }

  /** Repeats a push for longer than an interrupted one can block it. Throws if it still fails. */
  async insistOnPush(stage: Stage): Promise<void> {
    for (let done = 1; !(await this.push(stage)); done += 1) {
      if (done === maxPushAttempts) throw new Error(`the schema "${stage}" cannot be pushed`);
      await this.driver.sleep(1_000);
    }
  }

  /** Call once every gateway has had a few seconds without faults after the last push. No user may see the field again. */
  confirmRemoval(): void {
    this.history.removedFields.set(this.options.draftField, this.driver.tick());
  }

  /** Reads the records until their cascades have finished or the time is up, and adds the result to the history. */
  async audit(
    name: string,
    options: { level: LevelName; withinMs: number; subjects?: readonly Subject[] },
  ): Promise<void> {
    const { level, withinMs, subjects = [...this.history.subjects.values()] } = options;
    const deadline = this.driver.tick() + withinMs * 1e6;
    let audit: Audit | undefined;
    for (; ; await this.driver.sleep(auditEveryMs)) {
      audit = (await this.#readAll(name, level, subjects)) ?? audit;
      if ((audit && findOrphans(audit).length === 0) || this.driver.tick() > deadline) break;
    }
    if (audit) this.history.audits.push(audit);
    else this.driver.report(`the ${name} cannot read the records at ${level}`);
  }

  async #readAll(name: string, level: LevelName, subjects: readonly Subject[]) {
    const found = new Map<Subject | undefined, Fields>();
    const view = { user: server, via: name, level, start: this.driver.tick() };
    for (const model of modelNames.toReversed())
      for (let after, hasMore = true; hasMore;) {
        const variables = { model, level, after };
        const { data } = await this.client.send({ user: server, document: exportPage, variables });
        if (!data) return undefined;
        const end = this.driver.tick();
        for (const record of data.result.nodes.map(fromEntry))
          found.set(this.client.observe(record, { ...view, end }), record);
        ({ endCursor: after, hasNextPage: hasMore } = data.result.pageInfo);
      }
    const end = this.driver.tick();
    for (const subject of subjects)
      if (!found.has(subject)) subject.views.push({ ...view, end, record: null });
    return { name, records: new Map(subjects.map((item) => [item, found.get(item) ?? null])) };
  }
}
