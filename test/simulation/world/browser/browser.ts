import type { ApolloClient } from '@apollo/client';
import { connect } from '../../../../packages/client/src/connect.ts';
import {
  watchLiveStatus,
  type LiveStatus,
} from '../../../../packages/client/src/sync/live-status.ts';
import type { Random } from '../../../../src/base/runtime/random.ts';
import { countPath } from '../../paths.ts';
import type { Api } from '../api.ts';
import type { Gateway } from '../gateway.ts';
import { calm } from '../network.ts';
import type { World } from '../world.ts';
import { replaceMembers, useVirtualGlobals } from './globals.ts';
import { GatewaySocket, tokenOf } from './transports.ts';

export interface BrowserOptions {
  readonly tenant: string;
  readonly user: string;
  /** The browser uses only this region's gateways. Default: all. */
  readonly region?: string | undefined;
  readonly apiOf: (gateway: Gateway) => Api;
  /** Called with each response and socket message that a gateway sends. */
  readonly onText?: (text: string) => void;
}

const browsersByWorld = new WeakMap<World, Map<string, Browser>>();
const [connecting, open, closing, closed] = [0, 1, 2, 3];

/** Each browser has its own host name, by which the global `fetch` and `WebSocket` find it. */
function browsersOf(world: World): Map<string, Browser> {
  if (browsersByWorld.has(world)) return browsersByWorld.get(world)!;
  const browsers = new Map<string, Browser>();
  browsersByWorld.set(world, browsers);
  useVirtualGlobals(world);
  function WebSocket(url: string) {
    const { host, pathname } = new URL(url);
    return browsers.get(host)!.openSocket(pathname);
  }
  const states = { CONNECTING: connecting, OPEN: open, CLOSING: closing, CLOSED: closed };
  replaceMembers(world, globalThis, {
    WebSocket: Object.assign(WebSocket, states),
    fetch(url: string, init: RequestInit) {
      const { host, pathname } = new URL(url);
      return browsers.get(host)!.fetch(pathname, init);
    },
  });
  return browsers;
}

/** One user's `quorate-client`, behind a load balancer that sends each request and socket to any gateway. */
export class Browser {
  readonly user: string;
  readonly client: ApolloClient;
  /** The status that the application has received. */
  status: LiveStatus = { state: 'live' };
  /** Added to the delay of each message. */
  latencyMs = 0;
  /** A proxy may block WebSockets alone. */
  #blocked: 'nothing' | 'sockets' | 'everything' = 'nothing';
  readonly #world: World;
  readonly #options: BrowserOptions;
  readonly #random: Random;
  readonly #sockets = new Set<GatewaySocket>();
  readonly #keyTimes = new Map<string, string>();
  #connections = 0;

  constructor(world: World, options: BrowserOptions) {
    const browsers = browsersOf(world);
    const host = `browser${browsers.size}.invalid`;
    browsers.set(host, this);
    this.user = options.user;
    this.#world = world;
    this.#options = options;
    this.#random = world.randomFor(host);
    const credential = tokenOf(options.tenant, options.user);
    this.client = connect(`http://${host}/graphql`, { credential });
    watchLiveStatus(this.client, (status) => {
      world.note(`browser of ${this.user}: is ${status.state} ${status.error ?? ''}`);
      this.status = status;
    });
  }

  block(traffic: 'nothing' | 'sockets' | 'everything'): void {
    this.#world.note(`browser of ${this.user}: the network blocks ${traffic}`);
    this.#blocked = traffic;
    if (traffic !== 'nothing') for (const socket of this.#sockets) socket.terminate();
  }

  async fetch(path: string, init: RequestInit) {
    const body = this.#withOwnKeyTimes(init.body as string);
    const { gateway, transports, note } = this.#route('request');
    const travel = async (): Promise<void> => {
      await this.#world.sleep(this.#delayMs());
      if (this.#blocked === 'everything') throw new Error('offline');
    };
    note(`sends ${body}`);
    try {
      await travel();
      const response = await gateway.ask(() => transports.post(path, init.headers!, body));
      this.#options.onText?.(response.text);
      await travel();
      note(`gets ${response.text}`);
      const text = this.#world.options.defects.response?.(response.text) ?? response.text;
      return { ...response, text: async () => text };
    } catch (cause) {
      note(`fails: ${String(cause)}`);
      throw new TypeError('fetch failed', { cause });
    }
  }

  openSocket(path: string): object {
    const { gateway, transports, note } = this.#route('socket');
    const [up, down] = [this.#orderedChannel(), this.#orderedChannel()];
    const far = new GatewaySocket();
    const near = {
      readyState: connecting,
      send(text: string) {
        note(`sends ${text}`);
        up(() => far.readyState === open && far.emit('message', Buffer.from(text)));
      },
      close(code: number, reason: string) {
        near.readyState = Math.max(near.readyState, closing);
        up(() => far.close(code, reason));
      },
    };
    far.on('sent', (data: string) => {
      this.#options.onText?.(data);
      down(() => {
        if (near.readyState !== open || this.#blocked !== 'nothing') return;
        note(`gets ${data}`);
        near.onmessage?.({ data });
      });
    });
    far.on('close', (code: number, reason: string) => {
      this.#sockets.delete(far);
      down(() => {
        note(`closes with ${code}`);
        near.readyState = closed;
        near.onclose?.({ code, reason });
      });
    });
    up(() => {
      if (this.#blocked !== 'nothing' || !gateway.process.alive) return far.terminate();
      this.#sockets.add(far);
      gateway.ask(() => new Promise(() => transports.accept(path, far))).catch(() => far.close());
      down(() => {
        if (near.readyState !== connecting) return;
        near.readyState = open;
        near.onopen?.();
      });
    });
    return near;
  }

  #route(kind: 'request' | 'socket') {
    const { region, apiOf } = this.#options;
    const gateways = this.#world.gateways.filter((item) => !region || item.region === region);
    const gateway = gateways[Math.floor(this.#random.next() * gateways.length)]!;
    const label = `browser of ${this.user}: ${kind} ${++this.#connections} at ${gateway.name}`;
    countPath(`browser ${kind}`);
    const note = (line: string) => this.#world.note(`${label} ${line}`);
    return { gateway, transports: apiOf(gateway).transports, note };
  }

  /** Returns a function that runs tasks after a network delay, in the order of its calls. */
  #orderedChannel(): (task: () => void) => void {
    const tasks: (() => void)[] = [];
    return (task) => {
      tasks.push(task);
      this.#world.schedule.after(this.#delayMs(), () => tasks.shift()!());
    };
  }

  #delayMs(): number {
    const isSlow = this.#world.network.weather !== calm && this.#random.next() < 0.2;
    return this.latencyMs + 1 + this.#random.next() * (isSlow ? 500 : 20);
  }

  /** The times in the client's idempotency keys never decrease within a process, so they depend on earlier runs. */
  #withOwnKeyTimes(body: string): string {
    return body.replaceAll(/\w{8}-\w{4}(-7\w{3}-\w{4}-\w{12})/g, (_, rest: string) => {
      const time = this.#keyTimes.get(rest) ?? Date.now().toString(16).padStart(12, '0');
      this.#keyTimes.set(rest, time);
      return `${time.slice(0, 8)}-${time.slice(8)}${rest}`;
    });
  }
}
