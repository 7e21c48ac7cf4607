import { gql } from '@apollo/client';
import { afterAll, afterEach, beforeAll, expect } from '@jest/globals';
import { connect } from '../../../packages/client/src/connect.ts';
import { storeOf } from '../../../packages/client/src/keys/client-store.ts';
import { startRealEdge } from '../../support/real-edge.ts';
import { eventually } from '../../support/store.ts';
import { mustSend, userToken } from '../../support/user-requests.ts';
import { nameOf } from '../fake-network.ts';

const isMember = (value) => `"auth.sub in get('Board', ${value}.boardId).members"`;

export const sdl = `
  type Board @model @index(name: "byMember", fields: ["members"])
    @allow(to: [READ, UPDATE], when: "auth.sub in value.members")
    @allow(to: [CREATE], when: "auth.sub in newValue.members") {
    id: ID!
    name: String!
    members: [ID!]!
    tasks: TaskConnection! @hasMany(index: "byBoard")
  }
  type Task @model @index(name: "byBoard", fields: ["boardId", "status", "rank"])
    @allow(to: [READ, UPDATE, DELETE], when: ${isMember('value')})
    @allow(to: [CREATE], when: ${isMember('newValue')}) {
    id: ID!
    title: String!
    status: Status! @default(value: "OPEN")
    rank: Int
    due: DateTime
    place: Place
    votes: Int! @counter
    tags: [String!]! @set
    boardId: ID!
    board: Board @belongsTo(field: "boardId")
    labelId: ID
    label: Label @belongsTo(field: "labelId")
  }
  type Label @model @allow(to: [READ], when: "true") { id: ID!  text: String! }
  type Place { city: String!  floor: Int @default(value: 1) }
  enum Status { OPEN DONE }
`;

export const documents = {
  column: gql`
    query Column($boardId: ID!, $status: Status = OPEN, $first: Int, $after: Cursor) {
      tasksByBoard(boardId: $boardId, status: $status, first: $first, after: $after) {
        nodes {
          title
          votes
          tags
        }
        pageInfo {
          hasNextPage
          endCursor
        }
      }
    }
  `,
  task: gql`
    query Task($id: ID!) {
      task(id: $id) {
        title
        votes
      }
    }
  `,
  create: gql`
    mutation Create($input: CreateTaskInput!) {
      createTask(input: $input) {
        id
      }
    }
  `,
  update: gql`
    mutation Update($id: ID!, $input: UpdateTaskInput!) {
      updateTask(id: $id, input: $input) {
        task {
          votes
        }
      }
    }
  `,
  remove: gql`
    mutation Remove($id: ID!) {
      deleteTask(id: $id) {
        id
      }
    }
  `,
};

export const until = (check) => eventually(async () => check(), 40_000);

const realFetch = fetch;
const RealWebSocket = WebSocket;
const devices = new Map();
const cleanups = [];
let count = 0;

/** Starts two gateways over Postgres. Clients reach one with their requests and the other with their sockets. */
export function useGateways(schema = sdl) {
  const world = {
    admin: (query, variables) => mustSend(world.edge.url, query, variables),
    push: (text) =>
      world.admin('mutation ($sdl: String!) { pushSchema(sdl: $sdl, force: true) { version } }', {
        sdl: text,
      }),
    open: (sub, options, device) => openTab(world, sub, options, device),
    /** Creates a board with an open task for each title. Its methods write as an administrator. */
    board: (titles = '') => createBoard(world, titles),
  };
  beforeAll(async () => {
    world.edge = await startRealEdge({}, { shared: true });
    await world.push(schema);
    const other = await world.edge.another();
    for (const { url } of [world.edge, other])
      await until(() =>
        mustSend(url, '{ tasksByBoard { nodes { id } } boardsByMember { nodes { id } } }'),
      );
    globalThis.fetch = (url, init) => {
      const device = deviceOf(url);
      return device
        ? device.fetch(new URL(new URL(url).pathname, other.url), init)
        : realFetch(url, init);
    };
    globalThis.WebSocket = DeviceSocket;
  }, 120_000);
  afterEach(() => {
    for (const cleanup of cleanups.splice(0).reverse()) cleanup();
  });
  afterAll(async () => {
    Object.assign(globalThis, { fetch: realFetch, WebSocket: RealWebSocket });
    await world.edge?.close();
  });
  return world;
}

const deviceOf = (url) => devices.get(new URL(url).searchParams.get('device'));

class DeviceSocket extends RealWebSocket {
  subscriptions = new Set();

  constructor(url, protocol) {
    const device = deviceOf(url);
    const isRefused = device.isDown || !device.hasSockets;
    // The gateway refuses the handshake on another path, which fails a socket as a network outage does.
    super(new URL(isRefused ? '/unreachable' : new URL(url).pathname, url), protocol);
    this.device = device;
    this.device.sockets.add(this);
    this.addEventListener('close', () => this.device.sockets.delete(this));
  }

  send(text) {
    const { type, id } = JSON.parse(text);
    if (type === 'subscribe') this.subscriptions.add(id);
    if (type === 'complete') this.subscriptions.delete(id);
    super.send(text);
  }
}

/** A browser: its network, and the storage that outlives a tab. */
class Device {
  id = String(++count);
  isDown = false;
  hasSockets = true;
  sockets = new Set();
  sent = [];
  rows = new Map();
  items = new Map();
  /** Runs after a gateway has responded. It can delay the response, or lose it by throwing. */
  intercept = async () => undefined;

  async fetch(url, init) {
    if (this.isDown) throw new TypeError('fetch failed');
    const request = JSON.parse(init.body);
    this.sent.push(request);
    const response = await realFetch(url, init);
    const text = await response.text();
    await this.intercept(request);
    return new Response(text, response);
  }

  get subscriptions() {
    return [...this.sockets].reduce((sum, socket) => sum + socket.subscriptions.size, 0);
  }

  named(name) {
    return this.sent.filter((request) => nameOf(request) === name);
  }

  disconnect() {
    this.isDown = true;
    for (const socket of this.sockets)
      if (socket.readyState === RealWebSocket.OPEN) socket.close();
      else socket.addEventListener('open', () => socket.close());
  }

  /** Holds the response to the next operation of this name. `arrived` resolves once a gateway has run it. */
  hold(name) {
    const [arrival, gate] = [Promise.withResolvers(), Promise.withResolvers()];
    const previous = this.intercept;
    let isTaken = false;
    this.intercept = async (request) => {
      if (isTaken || nameOf(request) !== name) return previous(request);
      isTaken = true;
      arrival.resolve();
      await gate.promise;
    };
    const lose = () => gate.reject(new TypeError('fetch failed'));
    return { arrived: arrival.promise, release: gate.resolve, lose };
  }

  outboxFor(tab) {
    const { rows } = this;
    return {
      add: async (write) => void rows.set(write.id, { ...write, tab }),
      replace: async (write) =>
        rows.get(write.id)?.tab === tab && !!rows.set(write.id, { ...write, tab }),
      remove: async (id) => void (tab.isClosed || rows.delete(id)),
      clear: async () => rows.clear(),
      claim: async (user) =>
        [...rows.values()]
          .filter((row) => row.user === user && row.tab.isClosed && !tab.isClosed)
          .map((row) => Object.assign(row, { tab })),
    };
  }
}

async function openTab(
  world,
  sub,
  { path = '/graphql', release = { connect }, ...options } = {},
  device = new Device(),
) {
  devices.set(device.id, device);
  const tokenOf = (name) => userToken(world.edge.url, { sub: name });
  const tab = { device, tokenOf, token: await tokenOf(sub), isClosed: false };
  const { items } = device;
  const storage = {
    getItem: (key) => items.get(key) ?? null,
    setItem: (key, value) => items.set(key, value),
    removeItem: (key) => items.delete(key),
  };
  const client = release.connect(`${world.edge.origin}${path}?device=${device.id}`, {
    credential: () => (tab.isClosed ? undefined : tab.token),
    outbox: device.outboxFor(tab),
    retry: { firstDelayMs: 10 },
    ...options,
    models: options.models !== false && { storage, ...options.models },
  });
  const mutate = (mutation, variables, more) => client.mutate({ mutation, variables, ...more });
  const close = () => {
    tab.isClosed = true;
    client.stop();
  };
  cleanups.push(close);
  return Object.assign(tab, {
    ...{ client, mutate, close },
    outbox: () => storeOf(client).current().outbox.state,
    watch: (query, variables, more) => watch(client.watchQuery({ query, variables, ...more })),
    column: (variables, more) => tab.watch(documents.column, variables, more),
    create: (input, more) => mutate(documents.create, { input }, more),
    update: (id, input, more) => mutate(documents.update, { id, input }, more),
    remove: (id, more) => mutate(documents.remove, { id }, more),
  });
}

const titlesOf = (data) => data?.tasksByBoard.nodes.map(({ title }) => title).join('');

function watch(query) {
  const seen = [];
  const subscription = query.subscribe((result) => seen.push(result));
  const view = {
    ...{ query, seen },
    close: () => subscription.unsubscribe(),
    data: () => seen.at(-1)?.data,
    titles: () => titlesOf(view.data()),
    shows: (titles) => until(() => expect(view.titles()).toBe(titles)),
    matches: (data) => until(() => expect(view.data()).toMatchObject(data)),
    /** Returns the distinct values that the view has shown, in order. */
    history: (pick = titlesOf) =>
      seen
        .filter(({ data }) => data)
        .map(({ data }) => pick(data))
        .filter((value, at, all) => value !== all[at - 1]),
    forgetHistory: () => seen.splice(0, seen.length - 1),
    more: () =>
      query.fetchMore({ variables: { after: view.data().tasksByBoard.pageInfo.endCursor } }),
  };
  return view;
}

async function createBoard({ admin }, titles) {
  const boardId = `board${++count}`;
  const write = (document, variables) => admin(document.loc.source.body, variables);
  await admin(
    `mutation { createBoard(input: { id: "${boardId}", name: "Plans", members: ["ada", "bob"] }) { id } }`,
  );
  const board = {
    boardId,
    id: (title) => `${boardId}-${title}`,
    add: (title, rank, more) =>
      write(documents.create, { input: { id: board.id(title), boardId, title, rank, ...more } }),
    update: (title, input) => write(documents.update, { id: board.id(title), input }),
    remove: (title) => write(documents.remove, { id: board.id(title) }),
    stored: async (title) => (await write(documents.task, { id: board.id(title) })).task,
    column: (status) => write(documents.column, { boardId, status }),
    change: (input) =>
      admin(
        `mutation ($input: UpdateBoardInput!) { updateBoard(id: "${boardId}", input: $input) { id } }`,
        { input },
      ),
  };
  for (const [at, title] of [...titles].entries()) await board.add(title, 10 * (at + 1));
  return board;
}
