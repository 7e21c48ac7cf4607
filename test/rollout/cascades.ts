import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { featureLevels } from '../../src/replication/replica/gateway-level.ts';
import { eventually } from '../support/store.ts';
import { createTenant, request } from './api.ts';
import type { Gateway } from './deployment.ts';
import type { Report } from './report.ts';

const sdl = `type Board @model { id: ID! name: String }
type Card @model @index(name: "byBoard", fields: ["boardId"]) {
  id: ID! boardId: ID! board: Board @belongsTo(field: "boardId", onDelete: CASCADE)
}`;
const push = `mutation { pushSchema(sdl: ${JSON.stringify(sdl)}) { changes { breaking } } }`;
const cardCount = 12;
/** Another gateway must first take over the cascades, and others then load the settings that it changes. */
const takeoverMs = 15_000;

/** Checks the cascades of a schema that only the old release has pushed. */
export class CascadeChecks {
  readonly #report: Report;
  readonly #apiKey: string;
  #boards = 0;

  /** Returns undefined if the old release has no cascades. */
  static async prepare(report: Report, old: Gateway, oldLevel: number) {
    if (oldLevel < featureLevels.modelEvolution) return undefined;
    const apiKey = await createTenant(old, 'cascades', []);
    await request(old, apiKey, push);
    await request(old, apiKey, 'mutation { createBoard(input: { id: "kept" }) { id } }');
    return new CascadeChecks(report, apiKey);
  }

  constructor(report: Report, apiKey: string) {
    this.#report = report;
    this.#apiKey = apiKey;
  }

  async checkSideBySide(old: Gateway, gateway: Gateway): Promise<void> {
    this.#report.section('Cascades, side by side');
    for (const [one, other] of [
      [old, gateway],
      [gateway, old],
    ])
      await this.#report.check(
        `moves through the ${other.name} gateway survive a deletion through the ${one.name}`,
        () => this.#race(one, other),
      );
  }

  /** Must run before a newer feature has locked the old release out. */
  async checkAfterUpgrade(gateway: Gateway, startOld: () => Promise<Gateway>): Promise<void> {
    await this.#report.check('the new gateway takes over the cascades', () =>
      this.#race(gateway, gateway),
    );
    await this.#report.check('without a push, a new parent inherits no child', async () => {
      await sleep(takeoverMs);
      const { board } = await this.#fill(gateway);
      const again = `deleteBoard(id: "${board}") { id } createBoard(input: { id: "${board}" }) { id }`;
      await this.#send(gateway, `mutation { ${again} }`);
      return this.#cardsOf(gateway, board);
    });
    await this.#report.check('the old release can still return, push and cascade', async () => {
      const old = await startOld();
      try {
        const { changes } = await this.#send(old, push);
        assert.ok(changes.every(({ breaking }: { breaking: boolean }) => !breaking));
        return await this.#race(old, old);
      } finally {
        await old.stop();
      }
    });
  }

  /** Deletes a board while its cards are moved away. Passes once none is left on it, and every move is visible. */
  async #race(deleting: Gateway, moving: Gateway): Promise<undefined> {
    const { board, cards } = await this.#fill(deleting);
    const move = (id: string) =>
      this.#send(
        moving,
        `mutation { updateCard(id: "${id}", input: { boardId: "kept" }, consistency: ONE) { id } }`,
      );
    // The first card moves before the deletion, and the last one stays.
    await move(cards[0]);
    await this.#send(deleting, `mutation { deleteBoard(id: "${board}") { id } }`);
    const moves = cards.slice(1, -1).map(async (id, at) => {
      await sleep(at * 50);
      return move(id).then(
        () => id,
        (error) => (['NOT_FOUND', 'CONTENDED'].includes(error.code) ? [] : Promise.reject(error)),
      );
    });
    const moved = [cards[0], ...(await Promise.all(moves)).flat()];
    await eventually(async () => {
      assert.deepEqual(await this.#cardsOf(moving, board), []);
      const kept = await this.#cardsOf(moving, 'kept');
      assert.deepEqual(
        moved.filter((id) => !kept.includes(id)),
        [],
      );
    });
  }

  async #fill(gateway: Gateway) {
    const board = `b${++this.#boards}`;
    const cards = Array.from({ length: cardCount }, (_, at) => `${board}-${at}`);
    const creations = cards.map(
      (id, at) => `c${at}: createCard(input: { id: "${id}", boardId: "${board}" }) { id }`,
    );
    const fields = `createBoard(input: { id: "${board}" }) { id } ${creations.join(' ')}`;
    await this.#send(gateway, `mutation { ${fields} }`);
    return { board, cards };
  }

  async #cardsOf(gateway: Gateway, board: string): Promise<string[]> {
    const query = `{ find(keyspace: "Card", index: "byBoard", equal: ["${board}"], first: 100) { nodes { key } } }`;
    return (await this.#send(gateway, query)).nodes.map(({ key }: { key: string }) => key);
  }

  #send(gateway: Gateway, query: string) {
    return request(gateway, this.#apiKey, query);
  }
}
