import type { LevelName } from '../../../../src/data/metadata/levels.ts';
import {
  links,
  type Fields,
  type ModelName,
  type Subject,
} from '../../checkers/application/history.ts';
import { incrementBase, maxIncrements } from '../../checkers/application/slots.ts';
import type { Application } from './application.ts';

/** The first two are always members. The third comes and goes. */
export const members = ['ada', 'bob', 'cyd'] as const;
export const guest = members[2];
/** Never a member. */
export const stranger = 'eve';
export const users = [...members, stranger];

/** A few boards with their records. Few, so that writes collide. */
export class Team {
  readonly app: Application;
  /** The records whose creation was acknowledged. Some have been deleted since. */
  readonly subjects: Subject[] = [];
  /** The records that the team has tried to delete. */
  readonly discarded = new Set<Subject>();
  readonly #increments = new Map<Subject, number>();

  constructor(app: Application) {
    this.app = app;
  }

  /** Creates two boards. The first has `size` tasks with a comment each, and as many pins. */
  async fill(size: number): Promise<void> {
    const [board] = await Promise.all([this.add('Board'), this.add('Board')]);
    if (!board) return;
    const addTask = async (): Promise<void> => {
      const task = await this.add('Task', board, { fields: this.app.draft() });
      if (task) await this.add('Comment', task);
    };
    await Promise.all(
      Array.from({ length: size }).flatMap(() => [addTask(), this.add('Pin', board)]),
    );
  }

  /** Creates a record. Do not use the level ONE: a lost disk could then take a parent away without deleting it. */
  async add(
    model: ModelName,
    parent?: Subject,
    { level = 'QUORUM', fields }: { level?: LevelName; fields?: Fields } = {},
  ): Promise<Subject | undefined> {
    const { app } = this;
    const user = app.pick(members.filter((name) => name !== guest));
    const place = parent ? { [links[model]!.field]: parent.id } : { members };
    const input = { ...place, labels: ['first'], ...fields };
    const creation = app.client.create({ user, level }, model, input);
    if (!(await app.insist(creation))) return undefined;
    this.subjects.push(creation.subject);
    return creation.subject;
  }

  all(...models: readonly ModelName[]): Subject[] {
    return this.subjects.filter(({ model }) => models.includes(model));
  }

  /** Picks a record, and seldom one that the team has deleted. */
  any(...models: readonly ModelName[]): Subject | undefined {
    const all = this.all(...models);
    const kept = all.filter((subject) => !this.discarded.has(subject));
    return this.app.pick(this.app.chance(0.1) ? all : kept);
  }

  /** Returns the input of an update. No other write has its title, note, new label or increment. */
  edit(subject: Subject): Fields {
    const { app } = this;
    const number = app.driver.newId();
    const earlier = subject.writes.flatMap(({ input }) => input['labels']?.add ?? []);
    const remove = app.chance(0.4) ? [app.pick(['first', ...earlier])] : [];
    return {
      title: `title ${number}`,
      ...(app.chance(0.4) && { note: app.chance(0.3) ? null : `note ${number}` }),
      ...(app.chance(0.6) && { labels: { add: [`label ${number}`], remove } }),
      ...(app.chance(0.6) && this.#increment(subject)),
    };
  }

  #increment(subject: Subject): Fields {
    const count = this.#increments.get(subject) ?? 0;
    this.#increments.set(subject, count + 1);
    return count < maxIncrements ? { votes: { increment: incrementBase ** count } } : {};
  }
}
