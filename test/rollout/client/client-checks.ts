/** Checks that the clients and gateways of the two releases work with each other. */
import assert from 'node:assert/strict';
import { featureLevels } from '../../../src/replication/replica/gateway-level.ts';
import { runProgram } from '../../support/process.ts';
import { eventually } from '../../support/store.ts';
import { createTenant, request } from '../api.ts';
import { checkDetected } from '../checks.ts';
import type { Gateway } from '../deployment.ts';
import { buildClient, currentClient, type ClientEntries } from '../release.ts';
import type { Report } from '../report.ts';
import type { PageOptions, PageResult } from './page.ts';
import type { Scenario } from './scenarios.ts';

interface Feature {
  readonly scenario: Scenario;
  readonly title: string;
  /** The lowest gateway level whose release has the feature. */
  readonly level: number;
  /** The start of the violation that a broken tab causes. */
  readonly violation: string;
}

const live = "another client's write";
const features: readonly Feature[] = [
  { scenario: 'keys', title: 'the key hooks', level: 0, violation: live },
  { scenario: 'find', title: 'useFind', level: featureLevels.indexes, violation: live },
  {
    scenario: 'transactions',
    title: 'transaction()',
    level: featureLevels.transactions,
    violation: 'Cannot query field',
  },
  {
    scenario: 'models',
    title: 'live typed queries and optimistic mutations',
    level: featureLevels.models,
    violation: live,
  },
];

const schema = (taskFields: string) => `
  type Person @model @allow(to: [READ], when: "has(auth.sub)") { id: ID! name: String! }
  type Task @model @index(name: "byOwner", fields: ["ownerId", "title"])
    @allow(to: [READ, UPDATE, DELETE], when: "value.ownerId == auth.sub")
    @allow(to: [CREATE], when: "newValue.ownerId == auth.sub") {
    id: ID!
    votes: Int! @counter
    owner: Person @belongsTo(field: "ownerId")
    ${taskFields}
  }`;
const oldSchema = schema('ownerId: ID! title: String!');
/** Has features that the old client may not know, and still accepts the operations of `oldSchema`. */
const evolvedSchema = schema(`
  ownerId: ID! @immutable
  heading: String! @renamed(from: "title") @check(maxLength: 20)
  price: Decimal @default(value: "1.50")
  updatedAt: DateTime @updatedAt`).replace('"title"]', '"heading"]');

const push = (gateway: Gateway, apiKey: string, sdl: string) =>
  request(
    gateway,
    apiKey,
    'mutation ($sdl: String!) { pushSchema(sdl: $sdl, force: true) { version } }',
    { sdl },
  );

/** Creates the keyspaces and models of the scenarios, as far as a gateway of this level has their features. */
async function createApplication(old: Gateway, level: number): Promise<string> {
  const rules =
    level >= featureLevels.users
      ? 'rules: [{ keys: "{user}/**", allow: [READ, CREATE, UPDATE, DELETE], when: "auth.sub == user" }]'
      : '';
  const apiKey = await createTenant(old, 'application', [
    `name: "texts" ${rules}`,
    `name: "documents" conflicts: MERGE ${rules}`,
    `name: "accounts" minimumWriteLevel: LINEARIZABLE ${rules}`,
  ]);
  if (level < featureLevels.indexes) return apiKey;
  const index = 'keyspace: "documents", input: { name: "ranks", fields: ["/owner", "/rank"] }';
  await request(old, apiKey, `mutation { createIndex(${index}) { name } }`);
  if (level >= featureLevels.models) await push(old, apiKey, oldSchema);
  await eventually(async () => {
    const keyspaces = await request(old, apiKey, '{ keyspaces { indexes { state } } }');
    assert.ok(keyspaces.flatMap(({ indexes }) => indexes).every(({ state }) => state === 'READY'));
  });
  return apiKey;
}

export class ClientChecks {
  readonly #report: Report;
  readonly #level: number;
  readonly #oldClient: ClientEntries;
  readonly #apiKey: string;
  #pages = 0;

  private constructor(report: Report, level: number, oldClient: ClientEntries, apiKey: string) {
    this.#report = report;
    this.#level = level;
    this.#oldClient = oldClient;
    this.#apiKey = apiKey;
  }

  /** Sets up an application on the old gateway. Returns undefined if the old release has no client package. */
  static async prepare(report: Report, old: Gateway, oldRelease: string, level: number) {
    const client = buildClient(oldRelease);
    return client && new ClientChecks(report, level, client, await createApplication(old, level));
  }

  async checkSideBySide(old: Gateway, gateway: Gateway): Promise<void> {
    const report = this.#report;
    const client = this.#oldClient;
    const role = this.#level >= featureLevels.users ? 'a USER' : 'an OPERATOR';
    report.section(`Clients, as ${role}`);
    const offered = features.filter(({ level }) => level <= this.#level);
    const scenarios = offered.map(({ scenario }) => scenario);
    const titles = offered.map(({ title }) => title).join(', ');
    await report.check(`the old client works against the new gateway: ${titles}`, async () => {
      return (await this.#open(gateway, { client, scenarios })).violations;
    });
    await report.check('control: each of these fails if the gateway stops serving it', async () => {
      const { violations } = await this.#open(gateway, { client, scenarios, isBroken: true });
      const expected = offered.map(({ scenario, violation }) => `${scenario}: ${violation}`);
      return checkDetected(violations, expected);
    });
    await report.check(
      'the new client works against the old gateway, or says that it is not live',
      async () => {
        const possible = scenarios.map((one) =>
          one === 'models' && this.#level < 12 ? 'modelsWithoutFollowing' : one,
        );
        const { violations } = await this.#open(old, {
          client: currentClient,
          scenarios: possible,
        });
        // The new client learns from a refusal that the gateway is older.
        return violations.filter((violation) => !violation.startsWith('refused document'));
      },
    );
    if (this.#level >= featureLevels.models) await this.#checkOutbox(old, gateway);
  }

  /** Uses features that lock older gateways out, so it must run after the check of the first lockout. */
  async checkEvolvedSchema(gateway: Gateway): Promise<void> {
    if (this.#level < featureLevels.models) return;
    await this.#report.check(
      'the old client works with a schema that has newer features',
      async () => {
        await push(gateway, this.#apiKey, evolvedSchema);
        return (await this.#open(gateway, { client: this.#oldClient, scenarios: ['models'] }))
          .violations;
      },
    );
  }

  async #checkOutbox(old: Gateway, gateway: Gateway): Promise<void> {
    const user = 'offline';
    let stored: PageResult['stored'] = [];
    await this.#report.check('the old client stores an outbox', async () => {
      const page = { client: this.#oldClient, scenarios: ['storeOutbox'], user } as const;
      const result = await this.#open(old, page);
      ({ stored } = result);
      return result.violations;
    });
    const deliver = async (isBroken: boolean) => {
      const page = { client: currentClient, scenarios: ['deliverOutbox'], user } as const;
      return (await this.#open(gateway, { ...page, stored, isBroken })).violations;
    };
    await this.#report.check('control: an outbox that the new client ignores is found', async () =>
      checkDetected(await deliver(true), ['deliverOutbox: stored writes']),
    );
    await this.#report.check('the new client delivers each of its writes once', () =>
      deliver(false),
    );
  }

  /** Runs a page in another process. By default, its user is a new one. */
  async #open(
    gateway: Gateway,
    options: Pick<PageOptions, 'client' | 'scenarios'> & Partial<PageOptions>,
  ): Promise<PageResult> {
    const apiKey = this.#apiKey;
    const { user = `user-${++this.#pages}` } = options;
    const signIn = `mutation { createUserToken(claims: { sub: "${user}" }) { token } }`;
    const hasUsers = this.#level >= featureLevels.users;
    const credential = hasUsers ? (await request(gateway, apiKey, signIn)).token : apiKey;
    const url = `http://127.0.0.1:${gateway.port}/graphql`;
    const page: PageOptions = { ...options, url, user, credential, apiKey };
    const program = runProgram('test/rollout/client/page.ts', [JSON.stringify(page)]);
    try {
      const [, result] = await program.waitForOutput(/^Result: (.*)\n/m, 180_000);
      return JSON.parse(result);
    } finally {
      program.child.kill('SIGKILL');
    }
  }
}
