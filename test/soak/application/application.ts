import { seededRandom } from '../../../src/base/runtime/random.ts';
import {
  activityOf,
  applicationCheckers,
} from '../../simulation/checkers/application/application.ts';
import type { Subject } from '../../simulation/checkers/application/history.ts';
import { Model } from '../../simulation/checkers/application/model.ts';
import { Application } from '../../simulation/workloads/application/application.ts';
import {
  addKeepsake,
  readInEveryWay,
  work,
} from '../../simulation/workloads/application/operations.ts';
import { Team, users } from '../../simulation/workloads/application/team.ts';
import { runChecker, type Verdict } from '../checks.ts';
import { pause, repeat, type RoundContext } from '../client.ts';
import type { Activity, FinishedRound, Part } from '../part.ts';
import { eventually } from '../recovery.ts';
import { HttpDriver } from './driver.ts';

/** A team's records fill up or are deleted, so a new team takes over after this many steps of each device. */
const stepsPerTeam = 25;
const maxPushDelayMs = 8_000;
/** Longer than a gateway caches a model. */
const adoptionMs = 3_000;
const cascadeWithinMs = 90_000;

const signIn = 'mutation ($claims: JSON!) { result: createUserToken(claims: $claims) { token } }';

/** Runs the simulator's typed application and its checkers for one round. */
export class ApplicationSoak implements Part {
  readonly #arena: RoundContext;
  readonly #driver: HttpDriver;
  readonly #app: Application;
  #keepsake: Subject | undefined;

  constructor(arena: RoundContext, round: number, hasRegions: boolean) {
    this.#arena = arena;
    this.#driver = new HttpDriver(arena);
    this.#app = new Application(this.#driver, seededRandom(arena.seed * 5_003), {
      ...{ hasRegions, draftField: `draft${round}` },
      minimumWriteLevel: round % 2 === 0 ? 'QUORUM' : 'ONE',
    });
  }

  async prepare(): Promise<void> {
    const { http, gateways } = this.#arena;
    for (const sub of users) {
      const { result } = await eventually(`${sub} cannot sign in`, () =>
        http.run(gateways[0]!.port, signIn, { claims: { sub } }),
      );
      this.#driver.tokens.set(sub, (result as { token: string }).token);
    }
    await this.#app.insistOnPush('first');
    await pause(adoptionMs);
    this.#keepsake = await addKeepsake(this.#app);
  }

  async run(): Promise<void> {
    const app = this.#app;
    const runTeam = async (): Promise<void> => {
      const team = new Team(app);
      await team.fill(2);
      await work(team, stepsPerTeam);
    };
    const evolve = async (): Promise<void> => {
      for (const stage of ['withRank', 'withoutDraft'] as const) {
        await app.think(maxPushDelayMs);
        while (!this.#arena.isOver() && !(await app.push(stage))) await pause(1_000);
      }
    };
    await Promise.all([repeat(this.#arena, runTeam), evolve()]);
  }

  async check({ faults }: FinishedRound): Promise<readonly Verdict[]> {
    const app = this.#app;
    app.history.mayLoseDisks = faults.some(({ kind }) => kind.includes('disk'));
    await app.insistOnPush('withoutDraft');
    await pause(adoptionMs);
    app.confirmRemoval();
    if (this.#keepsake) await readInEveryWay(app, this.#keepsake);
    await app.audit('final audit', { level: 'ALL', withinMs: cascadeWithinMs });
    const model = new Model(app.history);
    const operations = model.subjects.flatMap(({ writes, views }) => [...writes, ...views]).length;
    const verdicts: Verdict[] = [];
    for (const [name, check] of Object.entries(applicationCheckers))
      verdicts.push(
        await runChecker({ group: 'application', operations }, name, () => check(model)),
      );
    return verdicts;
  }

  activity(): Activity {
    const counts = [...activityOf(this.#app.history)];
    return new Map(counts.map(([name, count]) => [`application: ${name}`, count]));
  }
}
