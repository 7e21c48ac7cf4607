/** Runs the scenario that the command line names, and prints as JSON what the product still refers to. */
import { setImmediate } from 'node:timers/promises';
import { getHeapSnapshot, queryObjects } from 'node:v8';
import { json } from 'node:stream/consumers';
import { buildSchema, parse } from 'graphql';
import { rootSource } from '../../src/base/json/source.ts';
import { withRawJson } from '../../src/api/graphql/execution/json-variables.ts';
import { SchemaCache } from '../../src/api/graphql/tenant-schemas/schema-cache.ts';

const sdl = 'type Task @model { id: ID! title: String }';
const markerClasses = new Map();

/** Attaches an instance of a class of its own to `target`, which is then found by its class. */
function mark(name: string, target: object): void {
  const Marker = class {
    name = name;
  };
  markerClasses.set(name, Marker);
  Object.assign(target, { marker: new Marker() });
}

/** Returns the names of the marked objects that are reachable. */
async function reachable(): Promise<string[]> {
  // A WeakRef holds its target until the end of the task that last read it.
  await setImmediate();
  const isReachable = (name) => queryObjects(markerClasses.get(name), { format: 'count' }) > 0;
  return [...markerClasses.keys()].filter(isReachable);
}

async function documents() {
  const { baseSchema, compile } = await import('../graphql/models/support.ts');
  const pushed = { version: 1, sdl, compiled: compile(sdl) };
  const options = { introspection: 'by role', compiled: true, isExtended: false, maxCost: 5_000 };
  const oneSchema = new SchemaCache(2 ** 30, options).get('a', pushed, baseSchema).bytes;
  const cache = new SchemaCache(Math.ceil(1.5 * oneSchema), options);
  const get = (tenant) => cache.get(tenant, pushed, baseSchema);
  const texts = ['query ($id: ID!) { task(id: $id) { title } }', '{ tsk }'];
  const parsed = texts.map((text) => parse(text));
  ['evicted', 'cached'].forEach((tenant) => {
    const built = get(tenant);
    for (const document of parsed) built.validate(document);
    built.measure(parsed[0], {});
    const context = { principal: { role: 'ADMIN' }, progress: {} };
    built.runner.run({ document: parsed[0], variables: {}, context });
    mark(tenant, built.schema);
  });
  return {
    reachable: await reachable(),
    errors: parsed.map((document) => get('cached').validate(document).length),
  };
}

async function subscription() {
  const { openModels } = await import('../gateway/models/models-edge.ts');
  const { defaultLimits } = await import('../support/edge.ts');
  const { get } = SchemaCache.prototype;
  SchemaCache.prototype.get = function (tenant, ...rest) {
    const built = get.call(this, tenant, ...rest);
    mark(tenant, built.schema);
    return built;
  };
  const limits = { ...defaultLimits, schemaCacheBytes: 1 };
  const { edge, ask, connect, put } = await openModels({ evicted: sdl, cached: sdl }, { limits });
  const socket = await connect('evicted');
  const query = 'subscription { tasksChanged { ... on TaskChanged { task { title } } } }';
  socket.send({ type: 'subscribe', id: 'feed', payload: { query } });
  // If this first event came after the eviction, it would bring the schema back into the cache.
  await socket.next();
  const eventFor = async (title) => {
    await put('evicted', 'Task', '1', { title });
    for (;;) {
      const { payload } = await socket.next();
      if (payload.errors || payload.data.tasksChanged.task) return payload;
    }
  };
  const before = await eventFor('before');
  await ask('cached', '{ task(id: "1") { title } }');
  const result = { before, reachable: await reachable(), after: await eventFor('after') };
  await edge.close();
  return result;
}

/** A slice of a string refers to the whole string, so this looks for strings of the size of a body. */
async function bodies() {
  const bodyChars = 3_000_000;
  const schema = buildSchema('scalar JSON type Query { a(value: JSON): Int }');
  const [operation] = parse('query ($value: JSON) { a(value: $value) }').definitions;
  const body = (nth) =>
    JSON.stringify({ value: `the value number ${nth}`, more: 'x'.repeat(bodyChars) });
  const extract = (text) =>
    withRawJson(schema, operation, { parsed: { value: '' }, source: () => rootSource(text) }).value;
  const slice = (text) => ({ text: text.slice(9, 29) });
  const values = [0, 1, 2].map(body).map(process.argv[3] === 'control' ? slice : extract);
  // The engine keeps the last string that a regular expression matched.
  /./.exec('.');
  await setImmediate();
  const { snapshot, nodes } = await json(getHeapSnapshot());
  const fields = snapshot.meta.node_fields;
  const [type, size] = [fields.indexOf('type'), fields.indexOf('self_size')];
  const string = snapshot.meta.node_types[type].indexOf('string');
  let count = 0;
  for (let at = 0; at < nodes.length; at += fields.length)
    if (nodes[at + type] === string && nodes[at + size] >= bodyChars) count += 1;
  return { bodies: count, value: values[1].text };
}

const scenarios = { documents, subscription, bodies };
const result = await scenarios[process.argv[2]]();
process.stdout.write(JSON.stringify(result));
