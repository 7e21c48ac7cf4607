import type { LevelName } from '../../../../src/data/metadata/levels.ts';
import { grants, type RecordWrite } from '../../checkers/user-writes.ts';
import type { World } from '../../world/world.ts';
import { Device, sessionLevels, type Request, type Run } from './device.ts';
import { creation, deletion, importing, update } from './requests.ts';

const authors = ['ada', 'bob', 'cyd'];
export const localLevels: readonly LevelName[] = [
  'ONE',
  'READ_YOUR_WRITES',
  'SESSION',
  'LOCAL_QUORUM',
];
const allLevels: readonly LevelName[] = [
  ...localLevels,
  ...sessionLevels,
  ...(['ONE', 'LOCAL_QUORUM', 'QUORUM', 'QUORUM', 'LINEARIZABLE'] as const),
];

/** The devices that compete for one record. Gateway 0 is in `eu`, and gateway 1 in `us`. */
export class Race {
  readonly #world: World;
  readonly #run: Run;
  readonly #writer: Device;
  readonly #author: string;
  readonly #rival: string;
  readonly #guest: keyof typeof grants;
  readonly #here: Device;
  readonly #there: Device;
  /** Work that runs beside the edits. */
  readonly #pending: unknown[] = [];
  #creation: Request | undefined;
  #id: string | undefined;
  /** Set if a later title would hide what became of an earlier one. */
  #keepsTitle = false;

  constructor(world: World, run: Run) {
    this.#world = world;
    this.#run = run;
    const writer = (this.#writer = new Device(world, run, undefined));
    if (writer.chance(0.8)) writer.home = 0;
    this.#author = writer.pick(authors);
    this.#rival = writer.pick(authors.filter((name) => name !== this.#author));
    this.#guest = writer.pick(['editor', 'editor', 'moderator']);
    this.#here = this.#device(this.#author, 0);
    this.#there = this.#device(this.#author, 1);
  }

  /** Of concurrent races, only one should cut the regions, or they would seldom be connected. */
  async play({ cuts }: { cuts: boolean }): Promise<void> {
    const writer = this.#writer;
    const cut = cuts && writer.pick(['creation', 'round', 'round']);
    if (cut === 'creation') this.#pending.push(this.#cut(writer.random.next() * 100));
    const id = (this.#id = await (writer.chance(0.2) ? this.#import() : this.#create()));
    if (id !== undefined) {
      if (cut === 'round') await this.#cutDuringRound(id);
      await Promise.all([
        this.#edit(this.#here, id, 4),
        this.#edit(this.#there, id, 4),
        this.#edit(this.#device(this.#guest, 1), id, 3),
        this.#edit(this.#device(this.#rival), id, 1),
        writer.chance(0.4) && this.#replace(id),
        this.#markLate(id),
      ]);
    }
    await Promise.all(this.#pending);
  }

  /** Repeats the creation after a long time. The update before it lets the idempotency record expire. */
  async replay(): Promise<void> {
    const device = this.#device(this.#author);
    if (!this.#creation || this.#id === undefined) return;
    await this.#send(device, update(device, this.#id, 'QUORUM', {}));
    await device.think(800);
    await this.#repeat(device, this.#creation);
  }

  /** Most devices stay at one gateway. */
  #device(user: string, home?: number): Device {
    const device = new Device(this.#world, this.#run, user);
    if (device.chance(0.8)) device.home = home;
    return device;
  }

  async #send(device: Device, request: Request): Promise<RecordWrite | undefined> {
    return this.#world.admit() ? device.submit(request) : undefined;
  }

  async #cut(delayMs: number): Promise<void> {
    await this.#world.sleep(delayMs);
    const heal = this.#world.network.cutRegion('us', 'both');
    this.#world.note('us is cut off');
    await this.#world.sleep(700 + this.#writer.random.next() * 900);
    heal();
  }

  /** Aims between the promises of a round and its accepts, which then reach only one region. */
  async #cutDuringRound(id: string): Promise<void> {
    const [here, there] = [this.#device(this.#author), this.#device(this.#author)];
    [here.home, there.home, this.#keepsTitle] = [0, 1, true];
    await this.#world.sleep(120);
    const request = update(there, id, 'ONE', { seats: 1, setsTitle: true });
    this.#pending.push(this.#send(there, request), this.#cut(70));
    await this.#world.sleep(120);
    this.#pending.push(this.#send(here, update(here, id, 'ONE', { seats: 1 })));
  }

  async #import(): Promise<string | undefined> {
    const request = importing(this.#writer, `old-${this.#world.newValue()}`, this.#author);
    return (await this.#send(this.#writer, request))?.id;
  }

  /** Two devices send one creation. Others use its idempotency key with another user or another input. */
  async #create(): Promise<string | undefined> {
    const [here, there] = [this.#here, this.#there];
    const key = here.chance(0.9) ? `key ${this.#world.newValue()}` : undefined;
    const ttlSeconds = here.chance(0.1) ? 1 : undefined;
    const args = { key, topic: 'a', level: here.pick(allLevels), ttlSeconds };
    const request = creation(here, args);
    if (key !== undefined && this.#run.hasGeneratedIds) {
      const [rival, twin] = [this.#device(this.#rival), this.#device(this.#author)];
      const again = there.chance(0.3) ? { ...request, level: there.pick(localLevels) } : request;
      this.#creation = request;
      this.#pending.push(
        here.chance(0.7) && there.think(300).then(() => this.#repeat(there, again)),
        here.chance(0.3) && this.#send(rival, creation(rival, args)),
        here.chance(0.3) && this.#send(twin, creation(twin, { ...args, topic: 'b' })),
      );
    }
    return (await this.#send(here, request))?.id;
  }

  /** Only a `@generated` ID makes a creation safe to repeat without a time limit. */
  async #repeat(device: Device, request: Request): Promise<void> {
    if (this.#run.hasGeneratedIds) await this.#send(device, request);
  }

  async #edit(device: Device, id: string, count: number): Promise<void> {
    const isAuthor = device.user === this.#author;
    const isGuest = device.user === this.#guest;
    for (let done = 0; done < count; done += 1) {
      await device.think(isGuest ? 450 : done === 0 ? 30 : 300);
      const revokes =
        device === this.#here && device.chance(done === 0 ? 0.4 : 0.15) && grants[this.#guest];
      const seats = !isGuest && device.chance(0.35) ? device.pick([1, 1, 2, -1]) : undefined;
      const setsTitle = !this.#keepsTitle && device.chance(0.4);
      const level = device.pick(isGuest ? localLevels : allLevels);
      if (revokes) await this.#send(device, update(device, id, 'QUORUM', { revokes }));
      else if (!isAuthor && device.chance(0.1))
        await this.#send(device, deletion(device, id, level));
      else await this.#send(device, update(device, id, level, { seats, setsTitle }));
    }
  }

  /** Does what anti-entropy does for a version that its gateway has not marked as chosen. */
  async #markLate(id: string): Promise<void> {
    const device = new Device(this.#world, this.#run, undefined);
    await device.think(1_200);
    const gateway = device.pick(this.#world.gateways);
    const { markChosen } = gateway.assembled.repair.viewOf(this.#world.keyspaces[0]!);
    await gateway.ask(async () => markChosen?.(id)).catch(() => undefined);
  }

  /** Usually deletes the record, and usually tries to give its ID to another user. */
  async #replace(id: string): Promise<void> {
    const writer = this.#writer;
    const device = writer.chance(0.5) ? writer : this.#device(this.#author, 0);
    await writer.think(300);
    if (writer.chance(0.8)) await this.#send(device, deletion(device, id, device.pick(allLevels)));
    if (writer.chance(0.2)) return;
    const load = async () =>
      (await this.#send(writer, importing(writer, id, this.#rival)))?.status === 'ok';
    // An import needs a majority, which a cut can take away, so the second try waits for its end.
    if ((await load()) || (await Promise.all(this.#pending).then(load)))
      await this.#edit(this.#device(this.#rival), id, 1);
  }
}
