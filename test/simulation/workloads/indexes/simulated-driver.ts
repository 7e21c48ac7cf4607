import { StoreError } from '../../../../src/base/errors.ts';
import type {
  ConsistencyOptions,
  Entry,
  OperationScope,
  Store,
} from '../../../../src/data/service/store.ts';
import type { Document } from '../../checkers/indexes/filter.ts';
import { isMajorityWrite } from '../../checkers/indexes/history.ts';
import type { Operation } from '../../history.ts';
import { GatewayKilled, type Gateway } from '../../world/gateway.ts';
import type { World } from '../../world/world.ts';
import { caller } from '../writer.ts';
import { byKeys, byRange } from './data.ts';
import { Failure, type Driver, type Request, type WriteRequest } from './driver.ts';
import type { IndexFaults } from './faults.ts';

export interface Route {
  readonly gateway: Gateway;
  readonly scope?: OperationScope;
}
type Send<T> = (store: Store, options: ConsistencyOptions, route: Route) => Promise<T>;

/** Sends one client's requests to the gateways in turn, so that concurrent writes and the next query all differ. */
export class SimulatedDriver implements Driver {
  readonly #world: World;
  readonly #faults: IndexFaults;
  #turn: number;

  constructor(world: World, faults: IndexFaults) {
    this.#world = world;
    this.#faults = faults;
    this.#turn = world.newProcess();
  }

  get: Driver['get'] = (request) =>
    this.#send('read', request, async (store, options, { scope }) => {
      const { entry, session } = await store.get(caller, request, options, scope);
      return { values: valuesOf(entry), context: store.contextOf(entry, caller), session };
    });

  write: Driver['write'] = (request) =>
    this.#send('write', request, (store, options) =>
      sessionOf(this.apply(store, request, options)),
    );

  find: Driver['find'] = (request) =>
    this.#send('read', request, async (store, options, { scope }) => {
      const { keyspace, query, keys, page } = request;
      if (query.index === byKeys) {
        const { entries, session, receipt } = await store.getMany(
          caller,
          { keyspace, keys },
          options,
          scope,
        );
        const rows = entries.map(toRow).filter(({ values }) => values.length > 0);
        return { rows, next: undefined, session, isValidated: receipt.validated === true };
      }
      const args = {
        ...{ keyspace, index: query.index.name, prefix: query.prefix, ...page },
        equal: query.equal.map((value) => JSON.stringify(value)),
        ...{ from: JSON.stringify(query.from), to: JSON.stringify(query.to) },
      };
      const result = await (query.index === byRange
        ? store.range(caller, { keyspace, ...page }, options, scope)
        : (page.first ?? page.last) !== 4
          ? store.find(caller, args, options, scope)
          : findBesideOther(store, args, options, scope));
      const { edges, session, receipt } = result;
      const [hasMore, cursor] =
        'last' in page
          ? [result.hasPreviousPage, result.startCursor ?? edges[0]?.cursor ?? page.before]
          : [result.hasNextPage, result.endCursor ?? edges.at(-1)?.cursor ?? page.after];
      if (hasMore && !cursor) throw new Error('the page has a successor, but no cursor');
      const rows = edges.map(({ entry }) => toRow(entry));
      const isValidated = receipt.validated === true;
      return { rows, next: hasMore ? cursor : undefined, session, isValidated };
    });

  /** Sends a read that the `Driver` interface does not have. */
  read = <T>(request: Request, send: Send<T>): Promise<T | Failure> =>
    this.#send('read', request, send);

  tick = (): number => this.#world.history.tick();
  sleep = (delayMs: number): Promise<void> => this.#world.sleep(delayMs);
  admit = (): boolean => this.#world.admit();
  newId = (): number => this.#world.newValue();
  report = (problem: string): void => void this.#world.problems.push(problem);

  /** Chooses the gateway of the next request, and the operation that it belongs to. */
  protected route(): Route {
    const { gateways } = this.#world;
    return { gateway: gateways[this.#turn++ % gateways.length]! };
  }

  protected apply(
    store: Store,
    request: WriteRequest,
    options: ConsistencyOptions,
  ): Promise<{ session: string }> {
    const { change } = request;
    if (change.kind === 'delete') return store.delete(caller, request, options);
    if (change.kind === 'put')
      return store.put(caller, { ...request, value: JSON.stringify(change.document) }, options);
    const changes = change.edits.map(({ kind, member, value }) => {
      return { kind, path: `/${member}`, value: JSON.stringify(value) };
    });
    return store.update(caller, { ...request, changes }, options);
  }

  async #send<T>(
    op: Operation['op'],
    request: Request & { key?: string },
    send: Send<T>,
  ): Promise<T | Failure> {
    const world = this.#world;
    const { keyspace, key = 'index', level, session } = request;
    const route = this.route();
    const { gateway } = route;
    const timeoutMs = world.options.requestMs;
    const process = world.newProcess();
    const line = { process, op, key: `${keyspace}/${key}`, level, timeoutMs };
    const operation = world.history.begin({ ...line, gateway: gateway.name });
    const startMs = world.schedule.nowMs;
    this.#note(`client ${process} at ${gateway.name}:`, request);
    const isWeakWrite = op === 'write' && !isMajorityWrite(request);
    const endFault = isWeakWrite
      ? this.#faults.dropForwards(gateway.name, keyspace, key)
      : undefined;
    const result = await gateway
      .ask((store) => send(store, { level, session, timeoutMs }, route))
      .catch(toFailure);
    endFault?.();
    operation.tookMs = world.schedule.nowMs - startMs;
    if (result instanceof Failure) operation.code = result.code;
    else Object.assign(operation, { status: 'ok', end: this.tick() });
    this.#note(`client ${process} receives`, result);
    return result;
  }

  #note(label: string, message: unknown): void {
    if (!this.#world.trace.isOn) return;
    const tokens = ['keys', 'session', 'context', 'next', 'after', 'before'];
    const text = JSON.stringify(message, (name, value) =>
      tokens.includes(name) ? undefined : value,
    );
    this.#world.note(`${label} ${text}`);
  }
}

export function toFailure(error: unknown): Failure {
  if (error instanceof StoreError)
    return new Failure(error.code, error.outcome === 'NONE', error.message);
  const code = error instanceof GatewayKilled ? 'CONNECTION_LOST' : 'UNEXPECTED';
  return new Failure(code, false, String(error));
}

const toRow = (entry: Entry) => ({ key: entry.key, values: valuesOf(entry) });

const valuesOf = ({ keyspace, live }: Entry): readonly Document[] =>
  // In a MERGE keyspace, the versions after the first are alternatives that lost.
  live
    .slice(0, keyspace.conflicts === 'MERGE' ? 1 : undefined)
    .map(({ value }) => JSON.parse(value!));

const sessionOf = async (result: Promise<{ session: string }>) => ({
  session: (await result).session,
});

/** Reads the page together with another, as for one of the parents of a relation. */
async function findBesideOther(store, { keyspace, index, ...query }, options, scope) {
  const queries = [{ first: query.first, last: query.last }, query];
  const { pages, session } = await store.findEach(
    caller,
    { keyspace, index, queries },
    options,
    scope,
  );
  return { ...pages[1], session };
}
