import { EventEmitter, on } from 'node:events';
import { selects } from '../../packages/client/src/sync/key-order.ts';
import { parseExact } from '../../src/base/json/exact-values.ts';
import { toFilter } from '../../src/api/graphql/models/queries/arguments.ts';
import { foldCase } from '../../src/replication/indexing/fold-case.ts';
import { positionIn, select } from '../../src/replication/indexing/selection.ts';
import { matches } from '../../src/data/queries/matches.ts';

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

/** Distinguishes the client's own reads from the application's operations, whose documents they use. */
export const nameOf = ({ operationName, extensions }) =>
  extensions?.quorate?.read ? 'reread' : operationName;

function claimsOf(authorization = '') {
  const payload = authorization.split('.')[1];
  return payload && JSON.parse(Buffer.from(payload, 'base64url').toString());
}

function tenantOf(authorization = ''): string | undefined {
  const claims = claimsOf(authorization);
  return claims && claims.exp * 1000 > Date.now() ? claims.tenant : undefined;
}

const sleep = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));
const errorOf = (code: string) => ({
  message: code,
  extensions: { code, retryable: code === 'QUORUM_UNAVAILABLE', outcome: 'NONE' },
});

/** Returns a function that turns each state of a key into the event of a feed over an index, if it causes one. */
async function indexEvents(gateway, tenant, { keyspace, index, equal = [], from, to, prefix }) {
  const query = `{ keyspace(name: "${keyspace}") { conflicts indexes { id: name name fields } } }`;
  const { conflicts, indexes } = (await gateway.run(tenant, query)).keyspace;
  const definition = indexes.find(({ name }) => name === index);
  if (!definition) return undefined;
  const text = (value) => JSON.stringify(value);
  const bounds = { equal: equal.map(text), from: text(from), to: text(to), prefix };
  const selection = select(definition, bounds);
  const isSelected = ({ key, current }) => {
    const versions = current.siblings.slice(0, conflicts === 'MERGE' ? 1 : undefined);
    const values = versions.filter(({ value }) => value !== null).map(({ value }) => text(value));
    return positionIn(selection, key, values) !== undefined;
  };
  return (entry, position) => {
    if (isSelected(entry)) return { __typename: 'EntryChanged', entry };
    const previous = gateway.log
      .slice(0, position)
      .findLast((one) => one.tenant === tenant && one.entry?.id === entry.id);
    return previous && isSelected(previous.entry) && { __typename: 'EntryLeft', key: entry.key };
  };
}

/** Returns whether a typed subscription selects a record, or undefined if that depends on a relation. */
function selectorOf(models, model, { where, ...equal }) {
  const scope = {
    models: new Map(models.map((one) => [one.name, one])),
    principal: { role: 'ADMIN' },
  };
  const filter = toFilter(model, where, scope);
  const isEqual = (record, [name, value]) =>
    model.shape.fields.find((field) => field.name === name)?.isCaseInsensitive
      ? record[name] !== null && foldCase(record[name]) === foldCase(value)
      : record[name] === value;
  return (record) =>
    Boolean(record) &&
    Object.entries(equal).every((condition) => isEqual(record, condition)) &&
    matches(filter, { id: record.id, values: record }, () => undefined);
}

/** A `fetch` and a `WebSocket` that lead to a fake gateway, with the faults of a real network. */
export function createFakeNetwork(gateway) {
  const sockets = new Set();
  const network = {
    isDown: false,
    /** The `quorate-consistency` header that a proxy adds: a level, or `{ read, write }`. */
    level: undefined,
    socketDelayMs: 5,
    /** The time between the opening bookmark of a feed of keys and its backlog. */
    catchUpMs: 0,
    /** Decides the fate of a request: `status`, an error's `code`, `requestMs`, `responseMs`, `isLost`. */
    fate: (_request) => ({}),
    /** The tenants whose tokens have the USER role, without any access rules. The others have ADMIN. */
    restricted: new Set(),
    requests: [],
    follows: [],
    /** The code with which the reads at the start of a typed feed fail. */
    startCode: undefined,
    sockets,
    cut() {
      network.isDown = true;
      for (const socket of [...sockets]) socket.close(1006);
    },
    async fetch(_url, { body, headers }) {
      const request = { ...parseExact(body), tenant: tenantOf(headers.authorization) };
      const {
        status,
        code,
        requestMs = 5,
        responseMs = 5,
        isLost = false,
      } = network.fate(request) ?? {};
      await sleep(requestMs);
      if (network.isDown) throw new TypeError('fetch failed');
      if (status) return responseOf(status, 'Bad Gateway', 'text/plain');
      network.requests.push(request);
      if (!request.tenant)
        return responseOf(401, JSON.stringify({ errors: [errorOf('UNAUTHENTICATED')] }));
      const claims = network.restricted.has(request.tenant) && claimsOf(headers.authorization);
      const result = code
        ? { data: null, errors: [errorOf(code)] }
        : await gateway.execute(request.tenant, request, network.level, claims);
      await sleep(responseMs);
      if (isLost || network.isDown) throw new TypeError('fetch failed');
      const response = responseOf(200, JSON.stringify(result));
      if (gateway.catalogs.has(request.tenant)) response.headers.set('quorate-schema-version', '1');
      return response;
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
        if (type === 'complete') {
          this.feeds.get(id)?.return?.();
          gateway.followers.delete(this.feeds.get(id));
          this.feeds.delete(id);
        }
        if (type === 'subscribe' && payload.variables.keyspace)
          void this.#follow(id, payload.variables);
        else if (payload?.extensions?.quorate?.follow) void this.#followParts(id, payload);
        else if (type === 'subscribe') this.#subscribe(id, payload);
        if (type !== 'connection_init') return;
        this.tenant = tenantOf(payload.authorization);
        if (this.tenant) this.#emit({ type: 'connection_ack' });
        else this.close(4403);
      }

      close(code) {
        if (this.readyState === 3) return;
        this.readyState = 3;
        sockets.delete(this);
        for (const results of this.feeds.values()) results.return?.();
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
        const gone = (code = 'KEYSPACE_NOT_FOUND') => {
          gateway.followers.delete(follower);
          this.#emit({ id, type: 'error', payload: [errorOf(code)] });
        };
        const follower = () => {
          while (position < gateway.log.length) {
            const { tenant, keyspace: changed, entry, isGone } = gateway.log[position++];
            if (tenant !== this.tenant || changed !== keyspace) continue;
            if (isGone) return gone();
            const next = entry ? eventOf(entry, position - 1) : { __typename: 'FeedGap' };
            if (next) event(next);
          }
        };
        const found = await gateway.run(this.tenant, `{ keyspace(name: "${keyspace}") { name } }`);
        if (!found.keyspace) return gone();
        const eventOf = variables.index
          ? await indexEvents(gateway, this.tenant, variables)
          : (entry) => selects(variables, entry.key) && { __typename: 'EntryChanged', entry };
        if (!eventOf) return gone('BAD_USER_INPUT');
        this.feeds.set(id, follower);
        gateway.followers.add(follower);
        event({ __typename: 'FeedBookmark' });
        if (network.catchUpMs) await sleep(network.catchUpMs);
        follower();
      }

      async #followParts(id, request) {
        network.follows.push(request);
        this.feeds.set(id, {});
        const results = await gateway.follow(this.tenant, request, {
          subscribe: async (one) => this.#feedOf(one),
          errors: network.startCode && [errorOf(network.startCode)],
        });
        if (!this.feeds.has(id) || this.readyState !== 1) return results.return?.();
        this.feeds.set(id, results);
        for await (const payload of results) this.#emit({ id, type: 'next', payload });
        if (this.feeds.delete(id)) this.#emit({ id, type: 'complete' });
      }

      #feedOf({ query, variables, hasRecords }) {
        const args = [...query.matchAll(/(\w+): \$(\w+)/g)]
          .filter(([, name]) => name !== 'consistency')
          .map(([, name, variable]) => [name, variables[variable]]);
        const emitter = new EventEmitter();
        const queue = on(emitter, 'event');
        const follower = this.#followRecords(query, Object.fromEntries(args), (event) =>
          emitter.emit('event', hasRecords ? event : { __typename: event.__typename }),
        );
        if (!follower) return { errors: [errorOf('BAD_USER_INPUT')] };
        const events = {
          next: () =>
            queue
              .next()
              .then(({ done, value }) => ({ done, value: { data: { event: value?.[0] } } })),
          return: () => gateway.followers.delete(follower) && queue.return(),
        };
        return { [Symbol.asyncIterator]: () => events };
      }

      #subscribe(id, { query, variables }) {
        const follower = this.#followRecords(query, variables, (event, field) =>
          this.#emit({ id, type: 'next', payload: { data: { [field]: event } } }),
        );
        if (follower) this.feeds.set(id, follower);
        else this.#emit({ id, type: 'error', payload: [errorOf('BAD_USER_INPUT')] });
      }

      /**
       * Serves a typed subscription that has equalities and `where`. Departures have no revision, as for a USER. Whatever
       * depends on a relation is a gap.
       */
      #followRecords(query, variables, onEvent) {
        const [, field] = /(\w+Changed)/.exec(query);
        const event = (data) => onEvent(data, field);
        const models = gateway.catalogs.get(this.tenant) ?? [];
        const own = models.find(({ names }) => field.startsWith(names.one));
        const related = own?.relations.filter(({ name }) =>
          JSON.stringify(variables.where ?? {}).includes(`"${name}":`),
        );
        let isSelected;
        try {
          isSelected = selectorOf(models, own, variables);
        } catch {
          return undefined;
        }
        let position = gateway.log.length;
        const follower = () => {
          for (; position < gateway.log.length; position++) {
            const { tenant, model, id: key, record, isGap } = gateway.log[position];
            if (tenant === this.tenant && isGap) event({ __typename: 'FeedGap' });
            if (tenant !== this.tenant || !model) continue;
            if (related.some((one) => one.model === model.name)) event({ __typename: 'FeedGap' });
            if (model.name !== own.name) continue;
            const isSame = (one) => one.tenant === tenant && one.model === model && one.id === key;
            const previous = gateway.log.slice(0, position).findLast(isSame)?.record;
            if (isSelected(record) === undefined) event({ __typename: 'FeedGap' });
            else if (isSelected(record))
              event({ __typename: `${model.name}Changed`, [model.names.one]: record });
            else if (isSelected(previous) !== false)
              event({ __typename: `${model.name}Left`, id: key, revision: null });
          }
        };
        gateway.followers.add(follower);
        event({ __typename: 'FeedBookmark' });
        return follower;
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
