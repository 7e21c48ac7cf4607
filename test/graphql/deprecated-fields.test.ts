import { expect, test } from '@jest/globals';
import { isObjectType } from 'graphql';
import { createExecutableSchema } from '../../src/api/graphql/schema.ts';
import { send, startMemoryEdge } from '../support/edge.ts';
import { memoryTopology } from '../support/memory-records.ts';

const query = `{
  topologyPlan { minutesMost maxMinutes }
  topologyChange { toldAt reportedAt waitsFor blockedReason }
  cluster { leaders { replicas { away unavailable } } }
}`;

test('the query below covers every deprecated field and its replacement', () => {
  const deprecated = Object.values(createExecutableSchema().getTypeMap())
    .filter(isObjectType)
    .flatMap((type) => Object.values(type.getFields()))
    .filter(({ deprecationReason }) => deprecationReason);
  expect(deprecated).toHaveLength(4);
  for (const { name, deprecationReason } of deprecated)
    expect(query).toContain(`${name} ${/`(\w+)`/.exec(deprecationReason)[1]}`);
});

test.each([
  [{ waitsFor: 'replica-2', progress: { atMs: 0 } }, 'replica-2', '1970-01-01T00:00:00.000Z', true],
  [{}, null, null, false],
])('deprecated fields equal their replacements: %j', async (change, reason, time, unavailable) => {
  const edge = await startMemoryEdge({
    topology: {
      ...memoryTopology,
      plan: () => Promise.resolve({ minutesMost: 12 }),
      change: () => Promise.resolve(change),
      leaders: { view: () => Promise.resolve({ replicas: [{ away: unavailable }] }) },
    },
  });
  const { data } = await send(edge, query).finally(() => edge.close());
  expect(data).toEqual({
    topologyPlan: { minutesMost: 12, maxMinutes: 12 },
    topologyChange: { toldAt: time, reportedAt: time, waitsFor: reason, blockedReason: reason },
    cluster: { leaders: { replicas: [{ away: unavailable, unavailable }] } },
  });
});
