import type { Random } from '../../../../src/base/runtime/random.ts';
import { server } from '../../checkers/application/history.ts';
import { Secrets } from '../../checkers/live-pages.ts';
import type { World } from '../../world/world.ts';
import type { Driver } from '../application/driver.ts';
import { pick } from '../indexes/data.ts';
import { mutations } from './documents.ts';
import type { Model } from './schema.ts';

export const users = ['ada', 'ben'];
/** Users come and go on these boards. No user is ever a member of the board `vault`. */
export const sharedBoards = ['red', 'red', 'blue'];
/** Records expire, and offers start and end, within this time of their write. */
export const timedMs = 4_000;

export interface Write {
  readonly model: Model;
  readonly verb: 'create' | 'update' | 'delete';
  readonly variables: object;
}

/** Draws writes, and notes to whom each may reveal an ID or a title. */
export class Records {
  readonly secrets = new Secrets();
  readonly #world: World;
  readonly #driver: Driver;
  readonly #random: Random;
  readonly #ids = new Map<string, string[]>([['Board', ['red', 'blue', 'vault']]]);
  /** The users who are, or may yet become, members of each board. */
  readonly #audiences = { red: users, blue: users, vault: [] };
  #last: { model: Model; id: string } | undefined;

  constructor(world: World, driver: Driver) {
    this.#world = world;
    this.#driver = driver;
    this.#random = world.randomFor('records');
  }

  idsOf(model: string): string[] {
    return this.#ids.get(model) ?? [];
  }

  async fill(models: readonly Model[]): Promise<void> {
    const boards = Object.entries(this.#audiences).map(([id, members]): Write => {
      const input = { id, members, title: this.#title(members), ...this.#fields() };
      return { model: 'Board', verb: 'create', variables: { input } };
    });
    // Writes collide in a short list, and only a long one exceeds the window that a gateway tracks.
    const length = pick(this.#random, [8, 20]);
    const others = models.flatMap((model) => Array.from({ length }, () => this.create(model)));
    await Promise.all([...boards, ...others].map((write) => this.#require(write)));
  }

  /** Sends a write once, as the application's server. */
  async send(
    { model, verb, variables }: Write,
    level: string,
    gateway = this.#below(this.#driver.gateways),
  ) {
    const { errors } = await this.#driver.send({
      ...{ user: server, gateway },
      ...{ document: mutations[model]![verb].text, variables: { ...variables, level } },
    });
    return errors?.[0];
  }

  /** Removes a user from a board permanently. Call it without faults. Later titles there are hidden from that user. */
  async expel(user: string, board: string): Promise<void> {
    const members = this.#audiences[board].filter((member) => member !== user);
    await this.#require(update('Board', board, { members }));
    // The documented limit for a revocation is two seconds.
    await this.#world.sleep(2_000);
    this.#audiences[board] = members;
  }

  /** Returns two writes that change a board's members, and then admit everyone. */
  flipAccess(): [Write, Write] {
    const id = pick(this.#random, sharedBoards);
    const members: string[] = this.#audiences[id];
    const some = members.filter(() => this.#below(3) === 0);
    return [update('Board', id, { members: some }), update('Board', id, { members })];
  }

  /** Often returns another write of the last record, so that the two race. */
  draw(drawn: Model): Write {
    if (!this.#last || this.#below(3) > 0)
      this.#last = { model: drawn, id: pick(this.#random, this.idsOf(drawn)) };
    const { model, id } = this.#last;
    const roll = model === 'Board' ? 9 : this.#below(10);
    if (roll < 2) return this.create(model);
    if (roll < 3) return { model, verb: 'delete', variables: { id } };
    if (roll < 6 && model !== 'Message') return update(model, id, this.#place(model, id));
    return this.edit(model, id);
  }

  edit(model: Model, id: string): Write {
    const { rank, isDone } = this.#fields();
    return update(model, id, pick(this.#random, [{ rank }, { isDone }, { rank, isDone }]));
  }

  /** `author` is a user who creates the record, and so knows it. */
  create(model: Model, author?: string): Write {
    const id = `${model.toLowerCase()}_${this.#world.newValue()}`;
    this.#ids.set(model, [...this.idsOf(model), id]);
    const input = { id, ...this.#fields(), ...this.#place(model, id) };
    if (model === 'Offer') input.boardId = pick(this.#random, sharedBoards);
    if (author) for (const word of [id, input.title]) this.secrets.reveal(word, [author]);
    const ttl = !author && this.#below(5) === 0 ? 1 + this.#below(timedMs / 1_000) : undefined;
    return { model, verb: 'create', variables: { input, ttl } };
  }

  /** Draws the fields that decide who sees a record. A title is written only with them, so it has the same readers. */
  #place(model: Model, id: string) {
    const shownTo = (audience: readonly string[], fromMs = 0) => {
      this.secrets.reveal(id, audience, fromMs);
      return { title: this.#title(audience, fromMs) };
    };
    if (model === 'Note') {
      const ownerId = pick(this.#random, [...users, ...users, 'eve']);
      return { ownerId, ...shownTo([ownerId]) };
    }
    if (model === 'Offer') {
      const [soon, dayMs] = [() => this.#below(timedMs), 86_400_000];
      const startMs = Date.now() + pick(this.#random, [-dayMs, -dayMs, soon(), soon(), dayMs]);
      const endMs = Date.now() + pick(this.#random, [soon(), 2 * dayMs]);
      const [startsAt, endsAt] = [startMs, endMs].map((ms) => new Date(ms).toISOString());
      return { startsAt, endsAt, ...shownTo(users, startMs - this.#world.options.skewMaxMs - 1) };
    }
    const boardId = pick(this.#random, [...sharedBoards, ...sharedBoards, 'vault']);
    return { boardId, ...shownTo(this.#audiences[boardId]) };
  }

  #title(audience: readonly string[], fromMs = 0): string {
    const title = `title_${this.#world.newValue()}`;
    this.secrets.reveal(title, audience, fromMs);
    return title;
  }

  #fields() {
    return { rank: this.#below(10), isDone: this.#below(3) === 0, kind: this.#below(2) };
  }

  #below(limit: number): number {
    return Math.floor(this.#random.next() * limit);
  }

  async #require(write: Write): Promise<void> {
    const error = await this.send(write, 'ALL');
    if (error) throw new Error(`cannot ${write.verb} a ${write.model}: ${error.message}`);
  }
}

export function update(model: Model, id: string, input: object): Write {
  return { model, verb: 'update', variables: { id, input } };
}
