import {
  InMemorySpanExporter,
  SimpleSpanProcessor,
  TracerProvider,
} from '@opentelemetry/sdk-trace';
import { beforeEach, expect, test } from '@jest/globals';
import { StoreError } from '../../src/base/errors.ts';
import { createTracing } from '../../src/app/assembly/open-telemetry.ts';
import { noTracing, type Tracing } from '../../src/base/runtime/tracing.ts';

let exporter: InMemorySpanExporter;
let tracing: Tracing;
beforeEach(() => {
  exporter = new InMemorySpanExporter();
  const provider = new TracerProvider({ spanProcessors: [new SimpleSpanProcessor({ exporter })] });
  tracing = createTracing(provider.getTracer('test'));
});

/** Returns the name, parent name and attributes of each span, in order of completion. */
function spans(): readonly (readonly [string, string | undefined, object])[] {
  const finished = exporter.getFinishedSpans();
  const names = new Map(finished.map((span) => [span.spanContext().spanId, span.name]));
  return finished.map(({ name, parentSpanContext, attributes }) => [
    name,
    names.get(parentSpanContext?.spanId ?? ''),
    attributes,
  ]);
}

test('spans nest under their request across awaits', async () => {
  await tracing.request({ name: 'request' }, async (span) => {
    span.set({ 'quorate.tenant': 'shop' });
    await Promise.all([
      tracing.span('a', { n: 1 }, async () => {
        await Promise.resolve();
        await tracing.span('a1', {}, () => Promise.resolve());
      }),
      tracing.span('b', {}, () => Promise.resolve()),
    ]);
  });
  expect(spans()).toEqual([
    ['b', 'request', {}],
    ['a1', 'a', {}],
    ['a', 'request', { n: 1 }],
    ['request', undefined, { 'quorate.tenant': 'shop' }],
  ]);
});

test('a failed span records the error code but not the message', async () => {
  const refused = new StoreError('READ_TIMEOUT', 'a message with a name in it');
  const work = tracing.request({ name: 'request' }, () =>
    tracing.span('read', {}, () => Promise.reject(refused)),
  );
  await expect(work).rejects.toBe(refused);
  const [read] = exporter.getFinishedSpans();
  expect(read?.attributes).toEqual({
    'quorate.outcome': 'READ_TIMEOUT',
    'error.type': 'READ_TIMEOUT',
  });
  expect(read?.status).toEqual({ code: 2 });
  expect(JSON.stringify([read?.attributes, read?.events])).not.toContain('a message');
});

test('background work outside a request creates no spans', async () => {
  await tracing.span('probe', {}, () => Promise.resolve());
  expect(spans()).toEqual([]);
});

test('continues a valid caller trace and ignores a malformed one', async () => {
  const traceId = '0af7651916cd43dd8448eb211c80319c';
  const parent = 'b7ad6b7169203331';
  await tracing.request(
    { name: 'followed', from: { traceparent: `00-${traceId}-${parent}-01`, tracestate: 'a=b' } },
    () => Promise.resolve(),
  );
  for (const traceparent of [
    '',
    'nonsense',
    `00-${'0'.repeat(32)}-${parent}-01`,
    'x'.repeat(9_999),
  ])
    await tracing.request({ name: 'fresh', from: { traceparent } }, () => Promise.resolve());
  const [followed, ...fresh] = exporter.getFinishedSpans();
  expect([followed?.spanContext().traceId, followed?.parentSpanContext?.spanId]).toEqual([
    traceId,
    parent,
  ]);
  expect(fresh).toHaveLength(4);
  expect(fresh.every(({ parentSpanContext }) => parentSpanContext === undefined)).toBe(true);
});

test('with tracing disabled, the work runs unwrapped', async () => {
  const work = Promise.resolve(1);
  expect(noTracing.span('a', {}, () => work)).toBe(work);
  expect(noTracing.request({ name: 'a' }, () => work)).toBe(work);
  await work;
});
