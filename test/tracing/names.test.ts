import {
  InMemorySpanExporter,
  SimpleSpanProcessor,
  TracerProvider,
} from '@opentelemetry/sdk-trace';
import { expect, test } from '@jest/globals';
import { createTracing } from '../../src/app/assembly/open-telemetry.ts';
import { tracedCall } from '../../src/replication/replica/guard/traced-call.ts';
import { send, startMemoryEdge } from '../support/edge.ts';

const exporter = new InMemorySpanExporter();
const provider = new TracerProvider({ spanProcessors: [new SimpleSpanProcessor({ exporter })] });
const tracing = createTracing(provider.getTracer('test'));

test('operation spans follow the GraphQL semantic conventions', async () => {
  const edge = await startMemoryEdge({ tracing });
  await send(edge, 'query Mine { keyspaces { name } }');
  await edge.close();
  const operation = exporter.getFinishedSpans().at(-1);
  expect([operation?.name, operation?.attributes]).toMatchObject([
    'query',
    { 'graphql.operation.type': 'query', 'graphql.operation.name': 'Mine' },
  ]);
});

test('the span of a snapshot names each of its keyspaces once', async () => {
  const edge = await startMemoryEdge({ tracing });
  const keys = ['demo', 'profiles', 'demo'].map((name) => `{ keyspace: "${name}", key: "k" }`);
  await send(edge, `{ snapshot(keys: [${keys.join()}]) { session } }`);
  await edge.close();
  const span = exporter.getFinishedSpans().find(({ name }) => name === 'Query.snapshot');
  expect(span?.attributes).toMatchObject({
    'quorate.keyspace': 'demo,profiles',
    'quorate.level': 'LINEARIZABLE',
  });
});

test('replica spans follow the database conventions and keep Quorate’s attributes', async () => {
  const replica = { id: 'replica-1', zone: 'a' };
  await tracing.request({ name: 'query' }, () =>
    tracedCall(tracing, { replica, call: 'read' }, () => Promise.resolve(1)),
  );
  const call = exporter.getFinishedSpans().find(({ name }) => name === 'replica read');
  expect([call?.kind, call?.attributes]).toEqual([
    2, // client
    {
      'db.system.name': 'postgresql',
      'db.operation.name': 'read',
      'db.query.summary': 'replica read',
      'quorate.replica': 'replica-1',
      'quorate.zone': 'a',
      'quorate.outcome': 'OK',
    },
  ]);
});
