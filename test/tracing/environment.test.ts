import { afterAll, beforeAll, beforeEach, expect, test } from '@jest/globals';
import { openTracing } from '../../src/app/assembly/tracing.ts';
import { parseConfig } from '../../src/base/config/config.ts';
import { configWarnings } from '../../src/base/config/warnings.ts';
import { capturedLog } from '../support/captured-log.ts';
import { eventually } from '../support/store.ts';
import { createHttpServer } from '../support/http-server.ts';

let collector, origin, batches, response;
beforeAll(async () => {
  collector = createHttpServer(async (request, reply) => {
    batches.push(JSON.parse(Buffer.concat(await request.toArray()).toString()));
    reply.writeHead(response.status).end(JSON.stringify(response.body ?? {}));
  });
  await new Promise((resolve) => collector.listen(0, '127.0.0.1', resolve));
  origin = `http://127.0.0.1:${collector.address().port}`;
});
afterAll(() => collector.close().closeAllConnections());
beforeEach(() => {
  batches = [];
  response = { status: 200 };
});

function configWith(env) {
  const file = {
    replicas: [{ id: 'r', url: 'postgres://h/d' }],
    signingKeys: ['k'.repeat(32)],
    tracing: { url: `${origin}/v1/traces`, serviceName: 'file', resourceAttributes: { a: 'file' } },
  };
  return parseConfig(JSON.stringify(file), 'q.json', env);
}

/** Traces a root request and one whose caller is sampled; resolves to the exported span names. */
async function exportedWith(env) {
  const { tracing, close } = await openTracing(configWith(env).tracing, capturedLog().log);
  const from = { traceparent: `00-${'a'.repeat(32)}-${'b'.repeat(16)}-01` };
  await tracing.request({ name: 'root' }, async () => undefined);
  await tracing.request({ name: 'child', from }, async () => undefined);
  await close();
  const spans = batches.flatMap((batch) => batch.resourceSpans[0].scopeSpans[0].spans);
  return spans.map(({ name }) => name);
}

test.each([
  [{}, ['root', 'child']],
  [{ OTEL_SDK_DISABLED: 'TRUE' }, []],
  [{ OTEL_SDK_DISABLED: '1' }, ['root', 'child']],
  [{ OTEL_TRACES_EXPORTER: 'none' }, []],
  [{ OTEL_TRACES_SAMPLER: 'always_off' }, []],
  [{ OTEL_TRACES_SAMPLER: 'PARENTBASED_ALWAYS_OFF' }, ['child']],
  [{ OTEL_TRACES_SAMPLER: 'traceidratio', OTEL_TRACES_SAMPLER_ARG: '0' }, []],
  [{ OTEL_TRACES_SAMPLER: 'parentbased_traceidratio', OTEL_TRACES_SAMPLER_ARG: '0' }, ['child']],
  [{ OTEL_TRACES_SAMPLER: 'always_on', OTEL_TRACES_SAMPLER_ARG: '0' }, ['root', 'child']],
])('with %j the collector receives %j', async (env, names) => {
  expect(await exportedWith(env)).toEqual(names);
});

test.each([
  [{}, { 'service.name': 'file', a: 'file' }],
  [
    { OTEL_RESOURCE_ATTRIBUTES: 'service.name=attr, a=x%2Cy,b=1' },
    { 'service.name': 'attr', a: 'x,y', b: '1' },
  ],
  [
    { OTEL_SERVICE_NAME: 'env', OTEL_RESOURCE_ATTRIBUTES: 'service.name=attr' },
    { 'service.name': 'env', a: 'file' },
  ],
])('with %j the resource is %j', async (env, expected) => {
  await exportedWith(env);
  const { attributes } = batches[0].resourceSpans[0].resource;
  const pairs = attributes.map(({ key, value }) => [key, value.stringValue]);
  expect(Object.fromEntries(pairs)).toEqual(expected);
});

test.each([
  ['OTEL_SDK_DISABLED', 'yes'],
  ['OTEL_TRACES_SAMPLER', 'xray'],
  ['OTEL_TRACES_SAMPLER_ARG', '0.5'],
  ['OTEL_TRACES_EXPORTER', 'zipkin'],
  ['OTEL_RESOURCE_ATTRIBUTES', 'b=1,oops'],
  ['OTEL_BSP_MAX_QUEUE_SIZE', '-1'],
  ['OTEL_EXPORTER_OTLP_PROTOCOL', 'grpc'],
  ['OTEL_PROPAGATORS', 'b3'],
  ['OTEL_ATTRIBUTE_COUNT_LIMIT', '4'],
])('%s=%s is ignored with a warning, and without one if empty', (name, value) => {
  const config = configWith({ [name]: value });
  expect(config).toEqual(configWith({}));
  expect(configWarnings(config, { [name]: value })).toEqual([expect.stringContaining(name)]);
  expect(configWarnings(config, { [name]: '' })).toEqual([]);
});

test('an empty traces endpoint falls back to the general one', () => {
  const env = {
    OTEL_EXPORTER_OTLP_TRACES_ENDPOINT: '',
    OTEL_EXPORTER_OTLP_ENDPOINT: `${origin}/o/`,
  };
  expect(configWith(env).tracing.url).toBe(`${origin}/o/v1/traces`);
});

test('a 401 from the collector, its recovery and rejected spans are logged', async () => {
  const { log, lines } = capturedLog();
  const config = configWith({ OTEL_BSP_SCHEDULE_DELAY: '0' });
  const { tracing, close } = await openTracing(config.tracing, log);
  const exportOne = async (reply, expected) => {
    response = reply;
    await tracing.request({ name: 'query' }, async () => undefined);
    await eventually(async () => expect(JSON.stringify(lines.at(-1))).toMatch(expected));
  };
  await exportOne({ status: 401 }, /HTTP 401 Unauthorized; check tracing.headers/);
  await exportOne({ status: 200 }, /succeeded again/);
  const partialSuccess = { rejectedSpans: 1, errorMessage: 'over quota' };
  await exportOne({ status: 200, body: { partialSuccess } }, /over quota/);
  await close();
  expect(lines).toHaveLength(3);
});
