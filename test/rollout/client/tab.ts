import assert from 'node:assert/strict';
import type { StoredWrite } from '../../../packages/client/src/quorate-link.ts';
import { renderHook } from '../../support/react.ts';
import { eventually } from '../../support/store.ts';
import { waitTimeoutMs } from '../../support/timeouts.ts';
import type { ClientEntries } from '../release.ts';

export interface TabOptions {
  readonly client: ClientEntries;
  readonly url: string;
  /** The signed-in user, who owns the keys under `USER/` and the records that name them. */
  readonly user: string;
  readonly credential: string;
  /** An API key with which scenarios act as another client. */
  readonly apiKey: string;
  /** The writes that an earlier tab has left in the outbox. */
  readonly stored?: readonly StoredWrite[];
  /** For controls: changes never arrive over the socket, the gateway has no `transact`, and stored writes are nobody's. */
  readonly isBroken?: boolean;
}

/** How long a control waits for something that never happens. */
const controlWaitMs = 1_500;
const realFetch = fetch;

/** One release's client, with a network that scenarios control and an outbox that outlives the process. */
export class Tab {
  readonly options: TabOptions;
  /** `lossy` delivers each mutation, and loses its response. */
  network: 'online' | 'lossy' | 'offline' = 'online';
  dropsEvents = false;
  /** Documents that the gateway has refused. The client may hide those, by falling back to what older gateways accept. */
  readonly refusals = new Set<string>();
  client;
  /** The exports of all of the package's entry points. */
  api;
  readonly #rows: Map<string, StoredWrite>;
  readonly #sockets = new Set<WebSocket>();

  private constructor(options: TabOptions) {
    this.options = options;
    this.#rows = new Map(options.stored?.map((row) => [row.id, row]));
  }

  static async open(options: TabOptions): Promise<Tab> {
    const tab = new Tab(options);
    globalThis.fetch = (url, init) => tab.#fetch(url, init);
    globalThis.WebSocket = tab.#socketClass();
    tab.api = Object.assign({}, ...(await Promise.all(options.client.map((url) => import(url)))));
    const credential = () => options.credential;
    tab.client = tab.api.connect(options.url, { credential, outbox: tab.#outbox() });
    return tab;
  }

  get stored(): readonly StoredWrite[] {
    return [...this.#rows.values()];
  }

  render = <T>(hook: () => T) => renderHook(this.client, hook);

  /** Sends an operation as another client, and returns its first field. */
  async other(query: string) {
    const { url, apiKey } = this.options;
    const headers = { 'content-type': 'application/json', authorization: `Bearer ${apiKey}` };
    const body = JSON.stringify({ query });
    const { data, errors } = await (await realFetch(url, { method: 'POST', headers, body })).json();
    assert.equal(errors, undefined, `${query}: ${errors?.[0].message}`);
    return Object.values(data)[0];
  }

  /** Waits until `read` returns `expected`. The error starts with `step`. */
  async expect(step: string, read: () => unknown, expected: unknown, maxMs = waitTimeoutMs) {
    await eventually(async () => {
      const actual = await read();
      const message = `${step}: expected ${JSON.stringify(expected)}, got ${JSON.stringify(actual)}.`;
      assert.deepEqual(actual, expected, message);
    }, maxMs);
  }

  /** Like `expect`, for a result that a broken tab never gets. */
  expectUnlessBroken(step: string, read: () => unknown, expected: unknown): Promise<void> {
    return this.expect(step, read, expected, this.options.isBroken ? controlWaitMs : undefined);
  }

  /** Runs a mutation as another client, and waits until the change has arrived over the socket. */
  async expectLive(mutation: string, read: () => unknown, expected: unknown): Promise<void> {
    this.dropsEvents = this.options.isBroken === true;
    await this.other(`mutation { ${mutation} { __typename } }`);
    await this.expectUnlessBroken("another client's write", read, expected);
  }

  closeSockets(): void {
    for (const socket of this.#sockets) socket.close();
  }

  async #fetch(url, init): Promise<Response> {
    const { network } = this;
    if (network === 'offline') throw new TypeError('fetch failed');
    const body = this.options.isBroken ? init.body.replace('transact(', 'gone(') : init.body;
    const response = await realFetch(url, { ...init, body });
    const text = await response.text();
    this.#noteRefusal(text);
    if (network === 'lossy' && JSON.parse(body).query.startsWith('mutation'))
      throw new TypeError('fetch failed');
    return new Response(text, response);
  }

  #noteRefusal(text: string): void {
    if (text.includes('GRAPHQL_VALIDATION_FAILED')) this.refusals.add(`refused document: ${text}`);
  }

  #socketClass(): typeof WebSocket {
    const onOpen = (socket: WebSocket): void => {
      this.#sockets.add(socket);
      socket.addEventListener('message', (event) => {
        this.#noteRefusal(event.data);
        const isLost = this.dropsEvents || this.network !== 'online';
        if (isLost && JSON.parse(event.data).type === 'next') event.stopImmediatePropagation();
      });
    };
    return class extends WebSocket {
      constructor(url, protocols) {
        super(url, protocols);
        onOpen(this);
      }
    };
  }

  #outbox() {
    const rows = this.#rows;
    const unclaimed = new Set(this.options.isBroken ? [] : rows.values());
    return {
      add: async (write) => void rows.set(write.id, write),
      replace: async (write) => rows.has(write.id) && Boolean(rows.set(write.id, write)),
      remove: async (id) => void rows.delete(id),
      clear: async () => rows.clear(),
      claim: async (user) =>
        [...unclaimed].filter((row) => row.user === user && unclaimed.delete(row)),
    };
  }
}
