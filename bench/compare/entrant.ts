import { openTransferring, type Clients } from '../datasets/bank-clients.ts';
import type { Contender, Running } from '../harness/contender.ts';
import { WrongResponsesError } from '../harness/load.ts';
import { measure, type MeasureOptions, type Sample } from '../harness/measure.ts';
import { operationsOf, smallCacheBytes, type Workload } from '../harness/operations.ts';

/** A started contender, which runs rounds of any workload that it has requests for. */
export class Entrant {
  readonly contender: Contender;
  readonly running: Running;
  readonly directory: string;
  /** The origins and operations that have had a round. */
  readonly #warm = new Set<string>();
  #smallCache: Running | undefined;
  #clients: Clients | undefined;

  constructor(contender: Contender, running: Running, directory: string) {
    this.contender = contender;
    this.running = running;
    this.directory = directory;
  }

  canRun(workload: Workload): boolean {
    const { operations, bank } = this.running;
    return operationsOf(workload).every((name) => (name === 'transfer' ? bank : operations[name]));
  }

  /** Runs one round. Round 0 warms up, for twice as long if a request is new to the server. */
  async run(
    workload: Workload,
    round: number,
    options: Omit<MeasureOptions, 'directory'>,
  ): Promise<Sample | WrongResponsesError> {
    const server = await this.#serverFor(workload);
    const known = this.#warm.size;
    for (const name of operationsOf(workload)) this.#warm.add(`${server.origin} ${name}`);
    const seconds = this.#warm.size > known ? 2 * options.seconds : options.seconds;
    const { bank } = this.running;
    const clients =
      workload.mix.transfer && bank ? (this.#clients ??= await openTransferring(bank)) : undefined;
    const args = { contender: this.contender.name, workload, round };
    try {
      const { directory } = this;
      const sample = await measure(server, args, {
        ...options,
        seconds,
        directory,
        run: clients?.run,
      });
      await clients?.verify();
      return sample;
    } catch (error) {
      if (error instanceof WrongResponsesError) return error;
      if (clients) return new WrongResponsesError(String(error));
      throw new Error(`${workload.name} at ${args.contender}`, { cause: error });
    }
  }

  async #serverFor({ hasSmallCache }: Workload): Promise<Running> {
    const { withCacheOf, operations } = this.running;
    if (hasSmallCache && withCacheOf)
      return (this.#smallCache ??= { ...(await withCacheOf(smallCacheBytes)), operations });
    // The second gateway's background work would count against the first.
    await this.#smallCache?.stop();
    this.#smallCache = undefined;
    return this.running;
  }
}
