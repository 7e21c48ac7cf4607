import { parse, subscribe } from 'graphql';
import { createRequestContext } from '../../../../src/api/graphql/request-context.ts';
import { admin, withModels } from '../support.ts';

export const sdl = `
  type Board @model @allow(to: [READ], when: "value.name != 'hidden'") {
    id: ID!
    name: String!
    tasks: TaskConnection! @hasMany(index: "byBoard")
  }
  type Task @model
    @index(name: "byBoard", fields: ["boardId"])
    @allow(to: [READ], when: "value.title != 'hidden'") {
    id: ID!
    title: String!
    status: Status! @default(value: "OPEN")
    boardId: ID!
    board: Board @belongsTo(field: "boardId")
    comments: CommentConnection! @hasMany(index: "byTask")
  }
  type Comment @model
    @index(name: "byTask", fields: ["taskId"])
    @allow(to: [READ], when: "value.text != 'hidden'") {
    id: ID!
    taskId: ID!
    text: String!
  }
  enum Status { OPEN DONE }
`;

export const task = (changes = {}) => ({ title: 'T', status: 'OPEN', boardId: 'b1', ...changes });

/** Adds `write`, which deletes a record if the value is null, and `watch`, which starts a `Subscriber`. */
export function withTasks(body, { schema = sdl, ...options } = {}) {
  const extended = (models) => {
    const { put, store } = models;
    const write = (keyspace, key, value) =>
      value === null ? store.delete(admin, { keyspace, key }, {}) : put(keyspace, key, value);
    const watch = (request) => new Subscriber(models, request).connect();
    return body({ ...models, write, watch });
  };
  return withModels(schema, extended, options);
}

/** Keeps a list as the guide says: it reads after the first bookmark and each gap, and applies the other events. */
class Subscriber {
  list = new Map();
  lines = [];

  constructor(models, { where, field = 'tasksChanged', args = '', as = admin, ...rest }) {
    Object.assign(this, { models, where, field, args, as }, rest);
  }

  take = () => this.lines.splice(0);

  async query() {
    const document = `{ tasks(where: ${this.where}, ${this.page ?? 'first: 1000'}, consistency: QUORUM) { nodes { id title status } } }`;
    const { data, errors } = await this.models.there.run(document, { as: this.as });
    if (errors) throw new Error(JSON.stringify(errors));
    return new Map(data.tasks.nodes.map((node) => [node.id, node]));
  }

  async connect() {
    const { schema, services } = this.models;
    const after = this.cursor === undefined ? '' : `after: "${this.cursor}"`;
    const document = parse(`subscription {
      event: ${this.field}(where: ${this.where} ${this.args} ${after}) {
        __typename
        ... on TaskChanged { cursor task { id title status } }
        ... on TaskLeft { cursor id }
        ... on FeedBookmark { cursor }
        ... on FeedGap { cursor }
      }
    }`);
    const request = { principal: this.as, transport: 'http', preferences: {} };
    const contextValue = createRequestContext(services, request);
    contextValue.liveWindow = this.window;
    this.events = await subscribe({ schema, document, contextValue });
    contextValue.responseReservation.release();
    if (this.events.errors) throw this.events.errors[0].originalError;
    const { cursor } = (await this.events.next()).value.data.event;
    if (this.cursor === undefined && !this.args.includes('snapshot'))
      this.list = await this.query();
    this.cursor = cursor;
    this.ended = this.#follow().catch((error) => this.lines.push(error.code ?? String(error)));
    return this;
  }

  async disconnect() {
    await this.events.return();
    await this.ended;
  }

  async #follow() {
    for await (const { data } of this.events) {
      const { __typename, cursor, task: record, id } = data.event;
      if (__typename === 'TaskChanged') {
        this.list.set(record.id, { ...record });
        this.lines.push(`+${record.id}`);
      } else if (__typename === 'TaskLeft') {
        if (!this.ignores?.includes('TaskLeft')) this.list.delete(id);
        if (this.page) this.list = await this.query();
        this.lines.push(`-${id}`);
      } else if (__typename === 'FeedGap') {
        this.lines.push('gap');
        if (!this.ignores?.includes('FeedGap')) this.list = await this.query();
      }
      this.cursor = cursor;
    }
  }
}
