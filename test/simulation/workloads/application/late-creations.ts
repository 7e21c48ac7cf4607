import { hash } from 'node:crypto';
import { server } from '../../checkers/application/history.ts';
import type { World } from '../../world/world.ts';
import type { Application } from './application.ts';
import type { Sender } from './client.ts';
import type { Episode } from './episodes.ts';
import { tenant } from './simulated-driver.ts';
import { users } from './team.ts';

const variablesOfWrite = '$id: ID!, $key: String!, $level: ConsistencyLevel';
const options = 'idempotencyKey: $key, consistency: $level';
const documents = {
  create: `mutation (${variablesOfWrite}, $user: ID!) { result: createNote(input: { id: $id, ownerId: $user }, ${options}) { id } }`,
  delete: `mutation (${variablesOfWrite}) { result: deleteNote(id: $id, ${options}) { id } }`,
};
const read = 'query ($id: ID!) { result: note(id: $id, consistency: ALL) { id } }';
/** Longer than a gateway keeps an idempotency record. */
const waitMs = 20 * 60_000;
const maxAttempts = 10;

/**
 * A user's client resends two creations after 20 minutes. One was applied and its record deleted, and the other never
 * arrived. A replica is down, or the smaller region is cut off, either from the start or only for the resending.
 */
export const resendLateCreations: Episode = async (app, world) => {
  await app.insistOnPush('withNotes');
  await world.sleep(5_000);
  const user = app.pick(users);
  const [deleted, unsent] = [new Note(app, user), new Note(app, user)];
  let endOutage = app.chance(0.5) ? startOutage(app, world) : undefined;
  const isDeleted = (await deleted.insist('create')) && (await deleted.insist('delete'));
  if (!isDeleted) world.problems.push('too few deleted notes');
  await forgetIdempotencyKeys(world);
  endOutage ??= startOutage(app, world);
  for (const gateway of world.gateways.keys()) await deleted.send('late', gateway);
  if (!(await unsent.insist('late'))) world.problems.push('a late creation was refused');
  endOutage();
  if (await deleted.exists()) world.problems.push('a late creation undid a deletion');
  if (!(await unsent.exists())) world.problems.push('a late creation is missing');
};

type Action = 'create' | 'delete' | 'late';

/** A record whose ID the client has made up from a seed. */
class Note {
  readonly #app: Application;
  readonly #sender: Sender;
  readonly #seed: string;
  readonly #id: string;

  constructor(app: Application, user: string) {
    this.#app = app;
    this.#sender = app.writer(user);
    this.#seed = `seed ${app.driver.newId()}`;
    const digest = hash('sha256', this.#seed);
    this.#id = `01900000-0000-7000-8${digest.slice(0, 3)}-${digest.slice(3, 15)}`;
  }

  /** Returns whether the write was acknowledged. */
  async send(action: Action, gateway: number): Promise<boolean> {
    const [id, name] = [this.#id, action === 'delete' ? action : 'create'];
    const { user, level } = this.#sender;
    const { errors } = await this.#app.client.send({
      ...{ user, gateway, document: documents[name] },
      variables: { id, user, level, key: `${name} ${id}` },
      ...(action === 'late' && {
        extension: { unused: { Note: [id] }, seeds: { [id]: this.#seed } },
      }),
    });
    return errors === undefined;
  }

  /** The first gateway always reaches a majority. */
  async insist(action: Action): Promise<boolean> {
    for (let done = 0; done < maxAttempts; done += 1) {
      if (await this.send(action, 0)) return true;
      await this.#app.driver.sleep(500);
    }
    return false;
  }

  async exists(): Promise<boolean> {
    const request = { user: server, document: read, variables: { id: this.#id } };
    for (; ; await this.#app.driver.sleep(500)) {
      const { data, errors } = await this.#app.client.send(request);
      if (data && !errors) return data.result !== null;
    }
  }
}

/** Returns a function that ends the outage. */
function startOutage(app: Application, world: World): () => void {
  if (world.options.regions) return world.network.cutRegion('us', 'both');
  const down = app.pick(world.servers);
  down.crash();
  return () => down.recover();
}

/** The first pass makes the replicas equal, and the second trims their records. Neither does so during an outage. */
async function forgetIdempotencyKeys(world: World): Promise<void> {
  await world.sleep(1_000);
  world.schedule.skippedMs += waitMs;
  const { directory, repair } = world.gateways[0].assembled;
  const view = repair.viewOf(await directory.reload(tenant, 'Note'));
  const upToUs = repair.trimmer.expiredUpToUs();
  const trim = (tokens) =>
    repair.trimmer.trim(view, { tokens, upToUs, proceed: () => Promise.resolve(true) });
  for (let pass = 0; pass < 2; pass += 1)
    await repair.antiEntropy.pass(view, { trimming: { upToUs, trim } });
}
