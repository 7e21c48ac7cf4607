import { selects } from '../../packages/client/src/store/key-order.ts';

/** An unsigned JWT. Each user is a tenant, unless `claims` says otherwise. */
export function tokenOf(user: string, claims = {}): string {
  const payload = {
    iss: 'test',
    sub: user,
    tenant: user,
    exp: Date.now() / 1000 + 86_400,
    jti: Math.random(),
    ...claims,
  };
  return `e30.${Buffer.from(JSON.stringify(payload)).toString('base64url')}.x`;
}

function tenantOf(authorization = ''): string | undefined {
  const payload = authorization.split('.')[1];
  const claims = payload && JSON.parse(Buffer.from(payload, 'base64url').toString());
  return claims && claims.exp * 1000 > Date.now() ? claims.tenant : undefined;
}

const sleep = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));
const errorOf = (code: string) => ({
  message: code,
  extensions: { code, retryable: false, outcome: 'NONE' },
});

/** A `fetch` and a `WebSocket` that lead to a fake gateway, with the faults of a real network. */
export function createFakeNetwork(gateway) {
  const sockets = new Set();
  const network = {
    isDown: false,
    /** The `quorate-consistency` header that a proxy adds: a level, or `{ read, write }`. */
    level: undefined,
    socketDelayMs: 5,
    /** Decides the fate of a request: `status`, `requestMs`, `responseMs`, `isLost`. */
    fate: (_request) => ({}),
    requests: [],
    sockets,
    cut() {
      network.isDown = true;
      for (const socket of [...sockets]) socket.close(1006);
    },
    async fetch(_url, { body, headers }) {
      const request = { ...JSON.parse(body), tenant: tenantOf(headers.authorization) };
      const { status, requestMs = 5, responseMs = 5, isLost = false } = network.fate(request) ?? {};
      await sleep(requestMs);
      if (network.isDown) throw new TypeError('fetch failed');
      if (status) return responseOf(status, 'Bad Gateway', 'text/plain');
      network.requests.push(request);
      if (!request.tenant)
        return responseOf(401, JSON.stringify({ errors: [errorOf('UNAUTHENTICATED')] }));
      const result = await gateway.execute(request.tenant, request, network.level);
      await sleep(responseMs);
      if (isLost || network.isDown) throw new TypeError('fetch failed');
      return responseOf(200, JSON.stringify(result));
    },
    WebSocket: class {
      static CONNECTING = 0;
      static OPEN = 1;
      static CLOSING = 2;
      static CLOSED = 3;
      readyState = 0;
      tenant;
      feeds = new Map();
      #deliverAt = 0;

      constructor() {
        sockets.add(this);
        setTimeout(() => {
          if (network.isDown || this.readyState !== 0) return this.close(1006);
          this.readyState = 1;
          this.onopen?.();
        }, network.socketDelayMs);
      }

      send(text) {
        const { type, id, payload } = JSON.parse(text);
        if (type === 'ping') this.#emit({ type: 'pong' }, 0);
        if (type === 'complete') gateway.followers.delete(this.feeds.get(id));
        if (type === 'subscribe') void this.#follow(id, payload.variables);
        if (type !== 'connection_init') return;
        this.tenant = tenantOf(payload.authorization);
        if (this.tenant) this.#emit({ type: 'connection_ack' });
        else this.close(4403);
      }

      close(code) {
        if (this.readyState === 3) return;
        this.readyState = 3;
        sockets.delete(this);
        for (const follower of this.feeds.values()) gateway.followers.delete(follower);
        setTimeout(() => this.onclose?.({ code, reason: '' }));
      }

      async #follow(id, variables) {
        const { after, quorateAfter, keyspace } = variables;
        let position = Number(after ?? quorateAfter ?? gateway.log.length);
        const event = (changes) =>
          this.#emit({
            id,
            type: 'next',
            payload: { data: { changes: { ...changes, cursor: `${position}` } } },
          });
        const gone = () => {
          gateway.followers.delete(follower);
          this.#emit({ id, type: 'error', payload: [errorOf('KEYSPACE_NOT_FOUND')] });
        };
        const follower = () => {
          while (position < gateway.log.length) {
            const { tenant, keyspace: changed, entry, isGone } = gateway.log[position++];
            if (tenant !== this.tenant || changed !== keyspace) continue;
            if (isGone) return gone();
            if (!entry) event({ __typename: 'FeedGap' });
            else if (selects(variables, entry.key)) event({ __typename: 'EntryChanged', entry });
          }
        };
        const found = await gateway.run(this.tenant, `{ keyspace(name: "${keyspace}") { name } }`);
        if (!found.keyspace) return gone();
        this.feeds.set(id, follower);
        gateway.followers.add(follower);
        event({ __typename: 'FeedBookmark' });
        follower();
      }

      #emit(message, delayMs = network.socketDelayMs) {
        const deliver = () =>
          this.readyState === 1 && this.onmessage?.({ data: JSON.stringify(message) });
        if (delayMs === 0) return void setTimeout(deliver);
        this.#deliverAt = Math.max(this.#deliverAt, Date.now() + delayMs);
        setTimeout(deliver, this.#deliverAt - Date.now());
      }
    },
  };
  return network;
}

/** A real `Response` reads its body outside of the fake timers. */
function responseOf(status: number, text: string, type = 'application/graphql-response+json') {
  return {
    status,
    ok: status < 300,
    headers: new Headers({ 'content-type': type }),
    text: async () => text,
  };
}
