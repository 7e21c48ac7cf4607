import { server } from '../../checkers/application/history.ts';
import type { Application } from './application.ts';

const owner = 'ada';
/** The first half always ranks below the second. Cards that come and go rank above both. */
const movingCount = 6;
const half = movingCount / 2;
const maxCards = 24;

interface Card {
  readonly bit: number;
  id?: string;
  created?: number;
  isLeaving?: boolean;
  deleted?: number;
}

const own = `ownerId: { eq: "${owner}" }`;
const inColumns = `where: { ${own}, column: { in: [0, 1, 2] } }`;
const inEither = `where: { ${own}, or: [{ column: { lt: 1 } }, { column: { gte: 1 } }, { rank: { lt: 50 } }] }`;
const byRank = `${inColumns}, orderBy: [{ rank: ASC }], first: ${half}`;
const search = `where: { title: { matches: "mov" } }`;

const list = { selection: 'nodes { bit }', read: ({ nodes }) => nodes.map(({ bit }) => bit) };
const count = { selection: 'totalCount', read: ({ totalCount }) => totalCount };
const sum = {
  selection: 'aggregate { sum { bit } }',
  read: ({ aggregate }) =>
    Array.from({ length: 31 }, (_, n) => 2 ** n).filter((bit) => aggregate.sum.bit & bit),
};
const groups = {
  selection: 'groups(by: [column]) { count }',
  read: (result) => result.groups.reduce((total, group) => total + group.count, 0),
};

/** Every state of a card matches these. A `part` is the range of the cards that a page must have. */
const queries = [
  ...[inColumns, inEither, search].flatMap((args) =>
    [list, count, sum].map((kind) => ({ ...kind, args })),
  ),
  ...[count, groups].map((kind) => ({ ...kind, args: `where: { ${own} }` })),
  ...[list, count].map((kind) => ({ ...kind, args: 'orderBy: [{ rank: DESC }]' })),
  { ...list, args: byRank, part: [0, half] },
  { ...list, args: `${byRank}, offset: ${half}`, part: [half, movingCount] },
  { ...list, field: 'cardsByRank', args: `ownerId: "${owner}", first: ${half}`, part: [0, half] },
];

const mutation = (parameters: string, call: string): string =>
  `mutation (${parameters}, $level: ConsistencyLevel) { result: ${call}, consistency: $level) { id } }`;
const create = mutation('$input: CreateCardInput!', 'createCard(input: $input');
const update = mutation('$id: ID!, $input: UpdateCardInput!', 'updateCard(id: $id, input: $input');
const remove = mutation('$id: ID!', 'deleteCard(id: $id');

/** Cards that keep moving within their indexes and between the ranges of a query, while they are listed and counted. */
export class Cards {
  readonly #app: Application;
  readonly #cards: Card[] = [];

  constructor(app: Application) {
    this.#app = app;
  }

  /** Call it before the faults start. */
  async fill(): Promise<void> {
    await Promise.all(Array.from({ length: movingCount }, () => this.#create('ALL')));
  }

  /** The ID of a card that is never deleted. */
  get lastingId(): string {
    return this.#cards[0]!.id!;
  }

  /** Each round sends queries and writes at about the same time. */
  async work(rounds: number): Promise<void> {
    const app = this.#app;
    for (let done = 0; done < rounds && app.driver.admit(); done += 1) {
      await app.think(300);
      const steps = [
        ...[0, 1, 2].flatMap(() => [() => this.#query(), () => this.#move()]),
        () => (app.chance(0.6) ? this.#create('QUORUM') : this.#delete()),
      ];
      await Promise.all(steps.map((step) => app.think(20).then(step)));
    }
  }

  #place(n: number) {
    const app = this.#app;
    const rank = 100 * Math.min(2, Math.floor(n / half)) + Math.floor(100 * app.random.next());
    return {
      rank,
      column: app.pick([0, 1, 2]),
      title: app.pick(['Move', 'moved movie', 'Moving']),
    };
  }

  async #send(document: string, variables: object, user: string = owner) {
    const { data, errors } = await this.#app.client.send({ user, document, variables });
    return errors ? undefined : data!.result;
  }

  async #create(level: string): Promise<void> {
    const n = this.#cards.length;
    if (n === maxCards) return;
    const card: Card = { bit: 2 ** n };
    this.#cards.push(card);
    card.id = (await this.#send(create, { input: { ...card, ...this.#place(n) }, level }))?.id;
    if (card.id) card.created = this.#app.driver.tick();
  }

  async #delete(): Promise<void> {
    const card = this.#cards.slice(movingCount).find(({ id, isLeaving }) => id && !isLeaving);
    if (!card) return;
    card.isLeaving = true;
    if (await this.#send(remove, { id: card.id, level: 'QUORUM' }))
      card.deleted = this.#app.driver.tick();
  }

  async #move(): Promise<void> {
    const n = Math.floor(this.#app.random.next() * movingCount);
    const { level } = this.#app.writer(owner);
    await this.#send(update, { id: this.#cards[n]!.id, input: this.#place(n), level });
  }

  async #query(): Promise<void> {
    const app = this.#app;
    const { field = 'cards', args, selection, read, part = [] } = app.pick(queries);
    const [user, level] = [
      app.pick([owner, server]),
      app.pick(['QUORUM', 'QUORUM', 'LOCAL_QUORUM']),
    ];
    const text = `${field}(${args}, consistency: ${level}) { ${selection} }`;
    const start = app.driver.tick();
    const result = await this.#send(`query { result: ${text} }`, {}, user);
    if (!result) return;
    const isSeen = (tick = Infinity): boolean =>
      tick < start && (level === 'QUORUM' || !app.options.hasRegions);
    const cards = this.#cards.slice(...part);
    const isCertain = ({ bit, created, isLeaving }: Card): boolean =>
      bit < 2 ** movingCount || (isSeen(created) && !isLeaving);
    app.history.tallies.push({
      description: `${text} by ${user} (from ${(start / 1e6).toFixed(1)} ms)`,
      certain: cards.filter(isCertain).map(({ bit }) => bit),
      possible: cards.filter(({ deleted }) => !isSeen(deleted)).map(({ bit }) => bit),
      found: read(result),
    });
  }
}
