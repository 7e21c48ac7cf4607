import type { Random } from '../../../../src/base/runtime/random.ts';
import { server } from '../../checkers/application/history.ts';
import { countPath } from '../../paths.ts';
import { AntiEntropy } from '../../world/anti-entropy.ts';
import { Browser } from '../../world/browser/browser.ts';
import { Cuts } from '../../world/cuts.ts';
import { Moves } from '../../world/moves.ts';
import { Nemesis } from '../../world/nemesis.ts';
import type { World } from '../../world/world.ts';
import { pushSchema } from '../application/documents.ts';
import { recover } from '../application/scenario.ts';
import { SimulatedDriver, tenant } from '../application/simulated-driver.ts';
import { pick } from '../indexes/data.ts';
import { initialCopies } from '../regions/geography.ts';
import { queries as allQueries, trustOnly } from './documents.ts';
import { awaitPages, type Page } from './page.ts';
import { Records, timedMs, users } from './records.ts';
import { models, schemaOf, type Model } from './schema.ts';
import { Visitor } from './visitor.ts';

/** After a fault, the client may be in its longest backoff. */
const reconnectMs = 40_000;
/** The time in which a live page must catch up, and in which the user must learn that it cannot. */
const [settleMs, reportMs] = [10_000, 10_000];

const isReported = ({ browser }: Page): boolean => browser.status.state === 'interrupted';

/** The users and the server of one run. It draws a few queries, and writes only the models that those show. */
export class Site {
  readonly #world: World;
  readonly #random: Random;
  readonly #driver: SimulatedDriver;
  readonly #records: Records;
  readonly #visitors: readonly Visitor[];
  readonly #models: readonly Model[];
  readonly #levels: readonly string[];
  #quota: { readonly userSubscriptions?: number };
  readonly #findings: string[] = [];

  constructor(world: World) {
    this.#world = world;
    this.#random = world.randomFor('site');
    const queries = Array.from({ length: 4 }, () => this.#pick(allQueries));
    const { regions } = world.options;
    this.#models = queries.flatMap((query) => query.models);
    const isTrusted = this.#chance(0.3);
    this.#quota = this.#chance(0.1) ? { userSubscriptions: 2 } : {};
    this.#driver = new SimulatedDriver(world, {
      policy: isTrusted ? trustOnly(queries, this.#models) : undefined,
      quotaOf: () => this.#quota,
    });
    countPath('runs with trusted documents', Number(isTrusted));
    const records = (this.#records = new Records(world, this.#driver));
    this.#levels = ['ONE', 'QUORUM', ...(regions ? ['LOCAL_QUORUM'] : [])];
    this.#visitors = users.map((user, index) => {
      const browser = new Browser(world, {
        ...{ tenant, user, region: regions?.gateways[index] },
        apiOf: (gateway) => this.#driver.apiOf(gateway),
        onText: (text) => records.secrets.inspect(user, text, Date.now()),
      });
      const levels = [undefined, ...this.#levels];
      return new Visitor(browser, { world, records, queries, levels });
    });
  }

  get violations(): string[] {
    return [
      ...this.#findings,
      ...this.#records.secrets.violations,
      ...this.#visitors.flatMap((visitor) => visitor.inexactCounts()),
    ];
  }

  get #isQuotaLow(): boolean {
    return this.#quota.userSubscriptions !== undefined;
  }

  async setup(): Promise<void> {
    const world = this.#world;
    const variables = { sdl: schemaOf(world.options.regions && initialCopies(world).regions) };
    const request = { user: server, gateway: 0, document: pushSchema, variables };
    const { errors } = await this.#driver.send(request);
    if (errors) throw new Error(errors[0]!.message);
    const used = [...new Set(this.#models)];
    for (const name of models.filter((model) => ['Board', 'Item', ...used].includes(model)))
      world.keyspaces.push(await world.gateways[0]!.assembled.directory.reload(tenant, name));
    await this.#records.fill(used);
  }

  /** A fault makes the client read again, which would hide a lost event. Some rounds therefore have only delays. */
  async run(): Promise<void> {
    for (const visitor of this.#visitors) visitor.open();
    if (this.#chance(0.3)) this.#visitors[0]!.openItemCount();
    for (const [round, hasFaults] of [this.#chance(0.3), true, this.#chance(0.4)].entries()) {
      this.#world.note(`round ${round} starts ${hasFaults ? 'with' : 'without'} faults`);
      if (round === 2 && this.#chance(0.4)) await this.#records.expel('ben', 'red');
      await (round === 2 && hasFaults ? this.#obstruct() : this.#work(hasFaults));
      await this.#settle();
      if (this.#findings.length > 0) break;
    }
    this.#close();
  }

  /** Obstructs idle pages. A failed read or a low quota would report an interruption even if the feed did not. */
  async runIdle(): Promise<void> {
    this.#quota = {};
    for (const visitor of this.#visitors) visitor.open(['QUORUM']);
    for (let round = 0; round < 8 && this.#findings.length === 0; round++) {
      await this.#world.sleep(2 * settleMs);
      await this.#obstruct(20);
      // The next socket may reach the other gateway.
      await this.#disconnect();
      await this.#settle();
    }
    this.#close();
  }

  #close(): void {
    for (const { pages, browser } of this.#visitors) {
      for (const page of pages) page.close();
      browser.client.stop();
    }
  }

  async #work(hasFaults: boolean): Promise<void> {
    const world = this.#world;
    world.startFaults();
    if (!hasFaults) world.network.weather = { ...world.options.weather, loss: 0 };
    const background = [hasFaults ? this.#startNemesis() : undefined, this.#startMoves()];
    await Promise.all([
      this.#repeat(6, 700, () => this.#write()),
      this.#repeat(6, 700, () => this.#write()),
      this.#chance(0.5) && this.#repeat(2, 1_500, () => this.#flipAccess()),
      hasFaults && this.#chance(0.5) && this.#repeat(1, 2_000, () => this.#disconnect()),
      ...this.#visitors.map((visitor) => this.#repeat(3, 1_400, () => visitor.act())),
      this.#clickQuickly(this.#visitors[0]!),
    ]);
    for (const activity of background) activity?.stop();
  }

  #startNemesis(): Nemesis {
    const world = this.#world;
    const faults = {
      ...{ crash: 2, freeze: 1, isolate: 1, strand: 2, oneWay: 1, gatewayCrash: 0.5 },
      ...(world.options.regions && { regionCut: 3, regionOneWay: 1 }),
      ...{ everyMs: 2_000 / world.servers.length, lastMs: 2_000 },
    };
    const nemesis = new Nemesis(world, faults, new AntiEntropy(world));
    void nemesis.run();
    return nemesis;
  }

  #startMoves(): Moves | Cuts | undefined {
    const world = this.#world;
    if (world.options.initialMembers === undefined) return undefined;
    const keysOf = ({ name }) => this.#records.idsOf(name);
    const operator = this.#chance(0.3) ? new Moves(world) : new Cuts(world, keysOf);
    void operator.run(300);
    return operator;
  }

  #write(level = this.#pick(this.#levels), gateway?: number): Promise<unknown> {
    const write = this.#records.draw(this.#pick(['Board', ...this.#models]));
    return this.#records.send(write, level, gateway);
  }

  async #flipAccess(): Promise<void> {
    const writes = this.#records.flipAccess();
    if (this.#chance(0.3)) writes.reverse();
    for (const write of writes) {
      await this.#records.send(write, this.#pick(this.#levels));
      await this.#world.sleep(this.#random.next() * 600);
    }
  }

  /** On a slow network, every read of the count overlaps a write. */
  async #clickQuickly(visitor: Visitor): Promise<void> {
    if (!visitor.seesItemCount) return;
    visitor.browser.latencyMs = this.#pick([0, 150, 300]);
    await this.#repeat(12, 700, () => void visitor.click());
    visitor.browser.latencyMs = 0;
  }

  /** Keeps the changes from the pages for long. Each page must be current all the same, or report that it is not. */
  async #obstruct(writes = 6): Promise<void> {
    const world = this.#world;
    world.note('round with an obstacle starts');
    let pages = this.#pages;
    if (this.#chance(0.3)) for (const { browser } of this.#visitors) browser.block('sockets');
    else if (world.options.regions) {
      world.network.cutRegion('us', 'both');
      // A weaker level promises nothing about the other region's writes.
      pages = pages.filter(({ level }) => level === 'QUORUM');
    } else for (const { id } of world.servers) world.network.cut(world.gateways[1]!.name, id);
    await this.#repeat(writes, 100, () => this.#write('QUORUM', 0));
    await world.sleep(1_000);
    const stale = await awaitPages(this.#driver, pages, reportMs, isReported);
    this.#findings.push(...stale.map((sentence) => `no status reports that ${sentence}`));
    countPath('pages reported as not live', this.#pages.filter(isReported).length);
    for (const { browser } of this.#visitors) browser.block('nothing');
  }

  async #disconnect(): Promise<void> {
    const { browser } = this.#pick(this.#visitors);
    browser.block(this.#pick(['sockets', 'everything']));
    await this.#world.sleep(this.#random.next() * 1_500);
    browser.block('nothing');
  }

  /** Ends the faults, lets the writes reach every replica, and compares the pages. */
  async #settle(): Promise<void> {
    const world = this.#world;
    const timersDone = world.sleep(timedMs + world.options.skewMaxMs);
    await recover(world);
    while (this.#visitors.some(({ pending }) => pending > 0)) await world.sleep(200);
    await world.sleep(world.options.requestMs);
    await new Moves(world).settle();
    await this.#repair();
    await timersDone;
    world.note('round has settled');
    if (!this.#isQuotaLow) await this.#awaitLive();
    const isExcused = (page: Page) => this.#isQuotaLow && isReported(page);
    this.#findings.push(...(await awaitPages(this.#driver, this.#pages, settleMs, isExcused)));
  }

  async #awaitLive(): Promise<void> {
    for (const { browser } of this.#visitors) {
      const isLive = () => browser.status.state === 'live';
      for (let ms = 0; !isLive() && ms < reconnectMs; ms += 500) await this.#world.sleep(500);
      const { state, error = '' } = browser.status;
      if (!isLive()) this.#findings.push(`the client of ${browser.user} stays ${state} ${error}`);
    }
  }

  get #pages(): Page[] {
    return this.#visitors.flatMap((visitor) => visitor.pages);
  }

  /** A read at ALL spreads the writes that have failed or lost their hints, as anti-entropy would. */
  async #repair(): Promise<void> {
    for (const keyspace of new Set(['Board', ...this.#models])) {
      const args = { keyspace, keys: this.#records.idsOf(keyspace) };
      const read = (store) => store.getMany({ tenant }, args, { level: 'ALL' });
      while (!(await this.#world.gateways[0]!.ask(read).catch(() => false)))
        await this.#world.sleep(200);
    }
  }

  async #repeat(times: number, thinkMs: number, action: () => unknown): Promise<void> {
    for (let done = 0; done < times; done += 1) {
      await this.#world.sleep(10 + this.#random.next() * thinkMs);
      if (this.#world.admit()) await action();
    }
  }

  #pick<T>(items: readonly T[]): T {
    return pick(this.#random, items);
  }

  #chance(probability: number): boolean {
    return this.#random.next() < probability;
  }
}
