import type { Random } from '../../../../src/base/runtime/random.ts';
import { inexactCounts, type TimedCount } from '../../checkers/live-pages.ts';
import type { Browser } from '../../world/browser/browser.ts';
import type { World } from '../../world/world.ts';
import { pick } from '../indexes/data.ts';
import { itemCount, mutations, type Query } from './documents.ts';
import { Page } from './page.ts';
import { sharedBoards, update, type Records, type Write } from './records.ts';

const openPages = 2;

interface Deps {
  readonly world: World;
  readonly records: Records;
  readonly queries: readonly Query[];
  readonly levels: readonly (string | undefined)[];
}

/** A user who opens pages, scrolls and edits. Few pages are open together, because one's feed can repair another. */
export class Visitor {
  readonly browser: Browser;
  readonly pages: Page[] = [];
  /** The number of mutations that have no outcome yet. */
  pending = 0;
  readonly #deps: Deps;
  readonly #random: Random;
  /** Whether each of the user's items is done. */
  readonly #items = new Map<string, boolean>();
  readonly #edits: TimedCount[] = [{ atMs: 0, count: 0 }];
  readonly #renders: TimedCount[] = [];
  /** After an edit of an item has failed, the true count is unknown. */
  #exactUntilMs = Infinity;

  constructor(browser: Browser, deps: Deps) {
    this.browser = browser;
    this.#deps = deps;
    this.#random = deps.world.randomFor(`visitor ${browser.user}`);
  }

  open(levels = this.#deps.levels): void {
    while (this.pages.length < openPages) this.pages.push(this.#newPage(levels));
  }

  openItemCount(): void {
    const { world } = this.#deps;
    const onRender = ({ result }) =>
      this.#renders.push({ atMs: world.schedule.nowMs, count: result.totalCount });
    const variables = { level: 'QUORUM' };
    this.pages.push(new Page(world, this.browser, { query: itemCount, variables, onRender }));
  }

  act(): void {
    const { records, queries } = this.#deps;
    const roll = this.#random.next();
    const model = this.#pick(this.#pick(queries).models);
    const id = this.#knownId(model);
    if (roll < 0.2) this.#navigate();
    else if (roll < 0.6 || model === 'Offer')
      for (const page of this.pages) page.fetchMore(() => this.pending > 0);
    else if (roll < 0.7) void this.#mutate(records.create(model, this.browser.user));
    else if (roll < 0.75) void this.#mutate({ model, verb: 'delete', variables: { id } });
    else void this.#mutate(records.edit(model, id));
  }

  get seesItemCount(): boolean {
    return this.#renders.length > 0;
  }

  /** Creates, toggles or deletes an item. */
  async click(): Promise<void> {
    const atMs = this.#deps.world.schedule.nowMs;
    const write = this.#changeItem();
    this.#edits.push({ atMs, count: [...this.#items.values()].filter((isDone) => !isDone).length });
    if (!(await this.#mutate(write))) this.#exactUntilMs = Math.min(this.#exactUntilMs, atMs);
  }

  inexactCounts(): string[] {
    const isKnown = ({ atMs }: TimedCount) => atMs < this.#exactUntilMs;
    return inexactCounts(this.#edits.filter(isKnown), this.#renders.filter(isKnown));
  }

  #changeItem(): Write {
    const roll = this.#random.next();
    if (this.#items.size === 0 || roll < 0.3) {
      const [id, ownerId] = [`item_${this.#deps.world.newValue()}`, this.browser.user];
      this.#items.set(id, false);
      const input = { id, ownerId, title: '', rank: 0, kind: 0, isDone: false };
      return { model: 'Item', verb: 'create', variables: { input } };
    }
    const [id, isDone] = this.#pick([...this.#items]);
    if (roll < 0.45) {
      this.#items.delete(id);
      return { model: 'Item', verb: 'delete', variables: { id } };
    }
    this.#items.set(id, !isDone);
    return update('Item', id, { isDone: !isDone });
  }

  #navigate(): void {
    const at = Math.floor(this.#random.next() * openPages);
    this.pages[at]!.close();
    this.pages[at] = this.#newPage();
  }

  #newPage(levels = this.#deps.levels): Page {
    const { world, queries } = this.#deps;
    const [board, level] = [this.#pick(sharedBoards), this.#pick(levels)];
    const variables = { board, level, task: this.#knownId('Task') };
    return new Page(world, this.browser, { query: this.#pick(queries), variables });
  }

  /** A response may repeat an ID of its request, so users name only those that they could have seen. */
  #knownId(model: string): string {
    const { records } = this.#deps;
    const isKnown = (id: string) => records.secrets.isRevealed(id, this.browser.user, Date.now());
    return this.#pick(records.idsOf(model).filter(isKnown)) ?? 'absent';
  }

  /** Returns whether the mutation succeeded. */
  #mutate({ model, verb, variables }: Write): Promise<boolean> {
    const { client, user } = this.browser;
    this.#deps.world.note(`browser of ${user}: ${verb}${model} ${JSON.stringify(variables)}`);
    const level = model === 'Item' ? 'QUORUM' : this.#pick(this.#deps.levels);
    this.pending += 1;
    return client
      .mutate({ mutation: mutations[model]![verb].node, variables: { ...variables, level } })
      .then(Boolean, () => false)
      .finally(() => (this.pending -= 1));
  }

  #pick<T>(items: readonly T[]): T {
    return pick(this.#random, items);
  }
}
