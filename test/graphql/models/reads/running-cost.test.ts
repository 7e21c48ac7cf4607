import { expect, test } from '@jest/globals';
import { derive } from '../../../../src/api/graphql/derived/derive.ts';
import { createEngine } from '../../../../src/api/graphql/engine.ts';
import { createRequestContext } from '../../../../src/api/graphql/request-context.ts';
import { stringifyResult } from '../../../../src/base/json/raw.ts';
import { Admission } from '../../../../src/security/quotas/admission.ts';
import { admin, user, withModels } from '../support.ts';

const sdl = `
  type Ticket @model @allow(to: [READ], when: "true") {
    id: ID! title: String span: Span labels: LabelConnection! @hasMany(index: "byTicket")
  }
  type Label @model @index(name: "byTicket", fields: ["ticketId"]) @allow(to: [READ], when: "value.name != 'hidden'") {
    id: ID! name: String ticketId: ID! ticket: Ticket @belongsTo(field: "ticketId")
  }
  type Span { from: Int }`;
const limits = { documentBytes: 100_000, tokens: 10_000, depth: 15, cost: 100 };

/** Ten tickets have `labels` labels each. `ask` adds the cost that the tenant was charged to its reply. */
function withTickets({ labels, compiled = true, quota = {} }, body) {
  return withModels(sdl, async (world) => {
    const admission = new Admission({ clock: world.services.clock, quotaOf: () => quota });
    const services = { ...world.services, admission };
    const policy = { trusted: 'off' };
    const engine = createEngine(services, limits, {
      introspection: 'everything',
      policy,
      compiled,
    });
    const label = (name, count, tickets = 10) => {
      const items = Array.from({ length: count * tickets }, (_, n) => ({
        key: `${name}${n}`,
        value: JSON.stringify({ name, ticketId: `t${n % tickets}` }),
      }));
      return world.store.putMany(admin, { keyspace: 'Label', items }, {});
    };
    for (let n = 0; n < 10; n++) await world.put('Ticket', `t${n}`, {});
    await label('bug', labels);
    const prepare = async (query, principal = admin, variables = {}, quorate?) => {
      const document = engine.parse(query);
      const models = await engine.selectSchema(document, principal);
      expect(engine.validate(document, principal, { models })).toEqual([]);
      const request = {
        principal,
        transport: 'http',
        preferences: { quorate },
        variablesSource() {},
      };
      return derive({
        document,
        models,
        variables,
        context: createRequestContext(services, request),
      });
    };
    const ask = async (query, as, variables, quorate?) => {
      const { totals } = admission.of('t');
      const before = totals.cost;
      const result = await engine.execute(await prepare(query, as, variables, quorate));
      return { ...JSON.parse(stringifyResult(result)), cost: Math.round(totals.cost - before) };
    };
    const follow = async (query) => engine.subscribe(await prepare(query));
    await body({ ...world, ask, follow, label, totals: admission.of('t').totals });
  });
}

const page = (labels) => `{ tickets(first: 10) { nodes { ${labels} } } }`;

test.each([true, false])('a nested page costs its visible records (compiled: %s)', (compiled) =>
  withTickets({ labels: 3, compiled }, async ({ ask, label }) => {
    const query = page('id labels { nodes { ticket { id } } }');
    const reply = await ask(query, user('ada'));
    expect(reply.cost).toBe(1 + 10 * (2 + 3 * 2));
    for (const { id, labels } of reply.data.tickets.nodes)
      expect(labels.nodes).toEqual(Array(3).fill({ ticket: { id } }));
    await label('hidden', 5);
    expect(await ask(query, user('ada'))).toEqual(reply);
    expect((await ask(query)).errors).toHaveLength(1);
  }),
);

test.each([true, false])('a query that is too large stops early (compiled: %s)', (compiled) =>
  withTickets({ labels: 30, compiled }, async ({ ask, reads }) => {
    const labels = (size) => `labels(first: ${size}) { nodes { name } }`;
    for (const selection of [labels(30), `a: ${labels(30)} b: ${labels(30)} c: ${labels(30)}`]) {
      const { data, errors } = await ask(page(selection));
      expect([data, errors]).toMatchObject([
        undefined,
        [{ extensions: { code: 'BAD_USER_INPUT', field: 'query', limit: 100 } }],
      ]);
      expect(errors[0].message.includes('at line 1, column')).toBe(selection.startsWith('a:'));
      const pages = reads.splice(0).flatMap(({ queries = [] }) => queries);
      expect(30 * pages.length).toBeLessThanOrEqual(2 * limits.cost);
    }
    expect((await ask(page(labels(8)))).errors[0].message).toMatch(/"Ticket.labels".*"first: 7"/);
    expect((await ask(page(labels(7)))).errors).toBeUndefined();
  }),
);

test.each([
  [{ documentCost: 40 }, admin, 'documentCost'],
  [{ costPerSecond: 80 }, user('ada'), 'userDocumentCost'],
])('the quota %j limits what is read', (quota, as, name) =>
  withTickets({ labels: 3, quota }, async ({ ask }) => {
    const { errors } = await ask(page('labels { nodes { name } }'), as);
    expect(errors).toMatchObject([{ extensions: { code: 'LIMIT_EXCEEDED', quota: name } }]);
    expect(errors[0].message).toContain('"first: 1"');
  }),
);

test("what a query reads delays the tenant's next one, but does not fail it", () =>
  withTickets({ labels: 7, quota: { costPerSecond: 40 } }, async ({ ask }) => {
    expect((await ask(page('labels { nodes { name } }'))).errors).toBeUndefined();
    expect((await ask('{ ticket(id: "t0") { id } }')).errors[0].extensions.quota).toBe(
      'costPerSecond',
    );
  }));

test('a result that is too large neither hides a write nor ends a subscription', () =>
  withTickets({ labels: 1 }, async ({ ask, follow, label, put }) => {
    await label('many', 120, 1);
    const ticket = 'ticket { labels(first: 200) { nodes { id } } }';
    const events = await follow(
      `subscription { ticketsChanged { ... on TicketChanged { ${ticket} } } }`,
    );
    const next = async () => {
      const { value } = await events.next();
      return value.errors?.[0].message ?? value.data.ticketsChanged.ticket ?? next();
    };
    await events.next();
    const { data, errors } = await ask(
      `mutation { updateTicket(id: "t0", input: { title: "a" }) { id ${ticket} } }`,
    );
    expect(data.updateTicket).toEqual({ id: 't0', ticket: null });
    expect(errors[0].message).toMatch(/^The mutation has run.*cost is too high/);
    expect(errors[0].extensions.outcome).not.toBe('NONE');
    expect(await next()).toMatch(/cost is too high/);
    await put('Ticket', 't1', { title: 'b' });
    expect((await next()).labels.nodes).toHaveLength(1);
    await events.return();
  }));

test('whole records cost nothing more', () =>
  withTickets({ labels: 2 }, async ({ ask }) => {
    for (const query of [
      page('labels { nodes { ticket { id } } }'),
      page('labels { edges { cursor } totalCount }'),
      page('labels { pageInfo { hasNextPage } }'),
      page('labels { ... on LabelConnection { nodes { id } } }'),
      'mutation { updateTicket(id: "t0", input: { title: "a" }) { id } }',
    ]) {
      const { cost, errors } = await ask(query, admin, {}, { records: true });
      expect([query, cost, errors]).toEqual([query, (await ask(query)).cost, undefined]);
    }
  }));

test('a subscription pays for its largest event, and reads nothing until it has paid for a refused one', () =>
  withTickets({ labels: 3, quota: { costPerSecond: 10 } }, async (tickets) => {
    const { follow, label, put, reads, world, totals } = tickets;
    await label('many', 150, 1);
    const events = await follow(
      'subscription { ticketsChanged { ... on TicketChanged { ticket { labels(first: 200) { nodes { id } } } } } }',
    );
    await events.next();
    const change = async (id) => {
      const before = totals.cost;
      await put('Ticket', id, {});
      let value;
      do ({ value } = await events.next());
      while (!value.errors && !value.data.ticketsChanged.ticket);
      const hasRead = reads.splice(0).some(({ index }) => index);
      return [Math.round(totals.cost - before), hasRead, value.errors?.[0].extensions.code];
    };
    expect(await change('t1')).toEqual([2, true, undefined]);
    expect(await change('t2')).toEqual([0, true, undefined]);
    expect(await change('t0')).toEqual([152, true, 'BAD_USER_INPUT']);
    expect(await change('t0')).toEqual([0, false, 'LIMIT_EXCEEDED']);
    await world.sleep(20_000);
    expect(await change('t1')).toEqual([1, true, undefined]);
    await events.return();
  }));

test.each([true, false])('a bad size of a nested page is one error (compiled: %s)', (compiled) =>
  withTickets({ labels: 1, compiled }, async ({ ask }) => {
    for (const [field, selection] of [
      ['first', 'labels(first: -1) { nodes { id } }'],
      ['first', 'labels(first: 1001, where: {}) { nodes { id } }'],
      ['first', 'labels(first: -1) { totalCount }'],
      ['last', 'labels(first: 1, last: 1) { nodes { id } }'],
      ['offset', 'labels(offset: -1) { nodes { id } }'],
    ])
      expect((await ask(page(selection))).errors).toMatchObject([
        { locations: [{ column: 32 }], extensions: { code: 'BAD_USER_INPUT', field } },
      ]);
    expect((await ask(page('labels(first: 1001) { totalCount }'))).errors).toBeUndefined();
  }),
);

test('a document is measured again when its variables change its size', () =>
  withTickets({ labels: 1 }, async ({ ask }) => {
    const query = `query ($n: Int, $q: String) { tickets(first: $n, where: { title: { matches: $q } }) { nodes { id } } }`;
    const costs = [];
    for (const [n, q] of [
      [5, 'a'],
      [5, 'b'],
      [5, 'c'.repeat(1_001)],
      [9, 'a'],
      [undefined, 'a'],
    ])
      costs.push((await ask(query, admin, { n, q })).cost);
    expect(costs).toEqual([6, 6, 0, 10, 0]);
  }));
