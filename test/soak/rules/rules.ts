import { seededRandom } from '../../../src/base/runtime/random.ts';
import { runChecker, type Verdict } from '../checks.ts';
import { repeat, type RoundContext } from '../client.ts';
import { createIndex, createKeyspace } from '../keyspaces.ts';
import { count, type Activity, type Part } from '../part.ts';
import { eventually } from '../recovery.ts';
import { checkDecisions, checkReads, checkWrites } from './checkers.ts';
import { documents, shownIn, type Payload } from './documents.ts';
import { requestKinds, type Shown, type UserRequest } from './history.ts';
import { byOwner, looseRules, ownedKeyspaces, ownerRules, prefixOf } from './keyspaces.ts';
import { subscribeOnce } from './subscriber.ts';
import { User, type UserDeps } from './user.ts';

/** One name is a prefix of another, so a sloppy comparison would mix them up. */
const users = ['ada', 'adam', 'bob', 'eve'];
/** Keeps this workload a small share of the load. */
const pauseMs = 100;

/** Runs end users on keyspaces with owner rules for one round. */
export class RulesSoak implements Part {
  readonly #arena: RoundContext;
  readonly #round: number;
  readonly #isLoose: boolean;
  readonly #requests: UserRequest[] = [];
  readonly #tokens = new Map<string, string>();

  /** `isLoose` installs rules that let users access each other's data, as a control. */
  constructor(arena: RoundContext, round: number, isLoose: boolean) {
    this.#arena = arena;
    this.#round = round;
    this.#isLoose = isLoose;
  }

  async prepare(): Promise<void> {
    for (const { name, decidesBy, settings } of this.#round === 1 ? ownedKeyspaces : []) {
      const rules = this.#isLoose ? looseRules : ownerRules[decidesBy];
      await createKeyspace(this.#arena, { name, rules, ...settings });
      await createIndex(this.#arena, name, byOwner);
      for (const { port } of this.#arena.gateways)
        await this.#query(documents.find, { keyspace: name, index: byOwner.name }, port);
    }
    const signIn =
      'mutation ($claims: JSON!) { result: createUserToken(claims: $claims) { token } }';
    for (const sub of users) {
      const { token } = await this.#query<{ token: string }>(signIn, { claims: { sub } });
      this.#tokens.set(sub, token);
    }
  }

  async run(): Promise<void> {
    const arena = this.#arena;
    const loops = users.flatMap((name, index) => {
      const deps: UserDeps = {
        ...{ arena, name, round: this.#round, requests: this.#requests },
        random: seededRandom(arena.seed * 4_001 + index),
        token: this.#tokens.get(name)!,
        others: users.filter((other) => other !== name),
      };
      const user = new User(deps);
      return [() => user.step(), () => subscribeOnce(deps)];
    });
    await Promise.all(loops.map((step) => repeat(arena, step, pauseMs)));
  }

  async check(): Promise<readonly Verdict[]> {
    const requests = this.#requests;
    const final: Shown[] = [];
    for (const { name: keyspace } of ownedKeyspaces)
      for (const user of users) {
        const input = { keyspace, prefix: `${prefixOf(user)}${this.#round}-`, level: 'ALL' };
        final.push(...shownIn(await this.#query<Payload>(documents.range, input)));
      }
    const subject = { group: 'rules', operations: requests.length };
    return [
      await runChecker(subject, 'users read only their own data', () => checkReads(requests)),
      await runChecker(subject, 'users change only their own data', () =>
        checkWrites(requests, final),
      ),
      await runChecker(subject, 'decisions match the rules', () => checkDecisions(requests)),
    ];
  }

  activity(): Activity {
    const activity = new Map<string, number>();
    for (const kind of requestKinds) {
      const all = this.#requests.filter((request) => request.kind === kind);
      const served = count(all, ({ isForeign, status }) => !isForeign && status === 'ok');
      const blocked = count(
        all,
        ({ isForeign, status }) => isForeign && (status === 'ok' || status === 'denied'),
      );
      activity.set(`user ${kind}: own data`, served);
      activity.set(`user ${kind}: others' data, denied or filtered`, blocked);
    }
    const events = this.#requests.flatMap(({ kind, shown }) =>
      kind === 'subscription' ? shown : [],
    );
    return activity.set('user subscription events', events.length);
  }

  /** Sends a request that bypasses the rules, until it succeeds. */
  #query<T>(document: string, input: object, port = this.#arena.gateways[0]!.port): Promise<T> {
    return eventually(`the request for ${JSON.stringify(input)} fails`, async () => {
      const { result } = await this.#arena.http.run(port, document, input);
      return result as T;
    });
  }
}
