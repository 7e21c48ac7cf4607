import { server } from '../../checkers/application/history.ts';
import { Api, type ApiOptions, type GraphQLRequest } from '../../world/api.ts';
import { GatewayKilled, type Gateway } from '../../world/gateway.ts';
import type { World } from '../../world/world.ts';
import { rootFieldOf } from './documents.ts';
import { connectionLost, type Driver, type Request, type Response } from './driver.ts';

export const tenant = 't';

/** Sends requests to the GraphQL engines of a world's gateways, and adds them to its trace. */
export class SimulatedDriver implements Driver {
  readonly gateways: number;
  readonly #world: World;
  readonly #options: ApiOptions;
  readonly #apis = new Map<Gateway, Api>();

  constructor(world: World, options: ApiOptions = {}) {
    this.#options = options;
    this.gateways = world.gateways.length;
    this.#world = world;
    for (const gateway of world.gateways) this.apiOf(gateway);
    // As in a real gateway, the mover must know the API's system keyspaces before any request.
    world.onGatewayStarted = (gateway) => void this.apiOf(gateway);
  }

  async send(request: Request): Promise<Response> {
    const gateway = this.#world.gateways[request.gateway]!;
    const note = this.#begin(request, gateway);
    const response = await gateway
      .ask(() => this.apiOf(gateway).execute(signedIn(request)))
      .catch((error: unknown) => {
        if (error instanceof GatewayKilled) return connectionLost;
        throw error;
      });
    note(response);
    return response;
  }

  subscribe(request: Request, onEvent: (event: Response) => void): () => void {
    const gateway = this.#world.gateways[request.gateway]!;
    const note = this.#begin(request, gateway);
    return this.apiOf(gateway).subscribe(signedIn(request), (event) => {
      note(event);
      onEvent(event);
    });
  }

  tick(): number {
    return this.#world.history.tick();
  }

  sleep(delayMs: number): Promise<void> {
    return this.#world.sleep(delayMs);
  }

  admit(): boolean {
    return this.#world.admit();
  }

  newId(): number {
    return this.#world.newValue();
  }

  report(problem: string): void {
    this.#world.problems.push(problem);
  }

  /** Traces a request, and returns a function that traces its responses. */
  #begin({ user, document, variables }: Request, { name }: Gateway): (response: object) => void {
    const world = this.#world;
    if (world.options.trace === 'none') return () => undefined;
    const label = `request ${world.newProcess()} of ${user} at ${name}`;
    world.note(`${label}: ${rootFieldOf(document)} ${JSON.stringify(variables)}`);
    return (response) => world.note(`${label} gets ${JSON.stringify(response)}`);
  }

  apiOf(gateway: Gateway): Api {
    if (!this.#apis.has(gateway))
      this.#apis.set(gateway, new Api(this.#world, gateway, this.#options));
    return this.#apis.get(gateway)!;
  }
}

function signedIn({ user, document, variables, extension }: Request): GraphQLRequest {
  const access = user === server ? { role: 'ADMIN' } : { role: 'USER', claims: { sub: user } };
  return { principal: { tenant, ...access }, document, variables, extension };
}
