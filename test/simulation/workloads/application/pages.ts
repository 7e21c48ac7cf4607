import type { Page } from '../../checkers/application/history.ts';
import type { World } from '../../world/world.ts';
import type { Application } from './application.ts';
import { subscriptions } from './documents.ts';
import { Team } from './team.ts';

/** Time for an event to arrive while there are no faults. */
const deliveryMs = 2_500;

/** Subscriptions that stay open while their records move. Nobody else uses those records. */
export class OpenPages {
  readonly #team: Team;
  readonly #world: World;
  readonly #open: { page: Page; end: () => void; isAlive: () => boolean }[] = [];

  constructor(app: Application, world: World) {
    this.#team = new Team(app);
    this.#world = world;
  }

  /** Creates a record of each model, and follows it in every way. */
  async open(): Promise<void> {
    const { app } = this.#team;
    await this.#team.fill(1);
    for (const subject of this.#team.subjects)
      for (const via of Object.keys(subscriptions) as (keyof typeof subscriptions)[]) {
        const gateway = Math.floor(app.random.next() * app.driver.gateways);
        const page: Page = { subject, via, events: [], end: undefined };
        const onEvent = (type, records) => {
          const record = records.find(({ id }) => id === subject.id);
          page.events.push({ type, record, at: app.driver.tick() });
        };
        const end = app.client.subscribe(subject.owner, subject, via, { gateway, onEvent });
        const { process } = this.#world.gateways[gateway]!;
        this.#open.push({ page, end, isAlive: () => process.alive });
        app.history.pages.push(page);
      }
    await this.#world.sleep(500);
  }

  /** Adds labels to random records, one at a time. */
  async edit(count: number): Promise<void> {
    const { app, subjects } = this.#team;
    for (let done = 0; done < count && app.driver.admit(); done += 1) {
      await app.think(800);
      await this.#label(app.pick(subjects));
    }
  }

  /** Edits every record once more, and waits for the events. Call it after the faults and moves have ended. */
  async close(): Promise<void> {
    await Promise.all(this.#team.subjects.map((subject) => this.#label(subject)));
    await this.#world.sleep(deliveryMs);
    for (const { page, end, isAlive } of this.#open.splice(0)) {
      if (isAlive()) page.end = this.#team.app.driver.tick();
      end();
    }
  }

  #label(subject: Page['subject']): Promise<boolean> {
    const { app } = this.#team;
    const input = { labels: { add: [`label ${app.driver.newId()}`], remove: [] } };
    return app.insist(app.client.update({ user: subject.owner, level: 'QUORUM' }, subject, input));
  }
}
