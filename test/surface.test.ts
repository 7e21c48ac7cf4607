import { readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { buildSchema, findBreakingChanges } from 'graphql';
import { parse as parseYaml } from 'yaml';
import * as apollo from '../packages/client/src/quorate-link.ts';
import { commands } from '../src/app/cli/help.ts';
import { parseConfig } from '../src/base/config/config.ts';
import { GatewayBudget, registerBudgetMetrics } from '../src/security/quotas/gateway-budget.ts';
import { createMetrics } from '../src/base/runtime/metrics.ts';
import * as server from '../src/app/server/server.ts';
import { appApi, mainApi } from './surface/generated-api.ts';
import { startSurfaceGateway } from './surface/observed.ts';
import { sections } from './surface/sections.ts';

/**
 * Everything that programs, operators and dashboards rely on may grow, but nothing may be removed. `fixtures/offered`
 * holds the first published surface, and one directory for each later commit (see surface/record.ts). A fixture never
 * loses a fact, and gains only facts that were recorded from its commit.
 */
const commits = ['b7a170a', '759c249', '9b841c0f', 'afb2d206'];
const directories = ['.', ...commits];

const read = (path) => readFileSync(new URL(path, import.meta.url), 'utf8');
const offered = (name) => read(`./fixtures/offered/${name}`);
const names = JSON.parse(offered('names.json'));
const schema = read('../schema.graphql');

const broken = (text, directory = '.') =>
  findBreakingChanges(buildSchema(offered(`${directory}/schema.graphql`)), buildSchema(text)).map(
    ({ description }) => description,
  );

/** A JSON member that was null when it was recorded may have any type now. */
const removed = (recorded, current) =>
  recorded.filter((fact) => !current.some((now) => now === fact || now.startsWith(`${fact}: `)));

const leaves = (value, path = []) =>
  value !== null && typeof value === 'object' && Object.keys(value).length > 0
    ? Object.entries(value).flatMap(([name, inner]) => leaves(inner, [...path, name]))
    : [path.join('.')];

test.each(directories)('the schema has no breaking changes (%s)', (directory) => {
  expect(broken(schema, directory)).toEqual([]);
});

test.each([
  ['9b841c0f/models', 'Task', ['api']],
  ['9b841c0f/every-directive', 'Seat', ['api']],
  ['afb2d206/models', 'Task', ['api', 'app']],
  ['afb2d206/conduit', 'Comment', ['api', 'app']],
  ['afb2d206/every-directive', 'Seat', ['api', 'app']],
])(
  '%s.graphql still generates the API that it did, and a renamed %s is detected',
  (file, model, endpoints) => {
    const models = offered(`${file}.graphql`);
    const base = offered(`${dirname(file)}/schema.graphql`);
    for (const endpoint of endpoints) {
      const api = offered(`${file}-${endpoint}.graphql`);
      const recorded = buildSchema(endpoint === 'app' ? api : base + api);
      const breaks = (sdl) =>
        findBreakingChanges(
          recorded,
          buildSchema(endpoint === 'app' ? appApi(sdl) : schema + mainApi(sdl)),
        );
      expect(breaks(models)).toEqual([]);
      expect(breaks(models.replaceAll(model, 'Card'))).not.toEqual([]);
    }
  },
);

test('control: a removed field is detected, and an added one is allowed', () => {
  const without = schema.replace('hasNextPage: Boolean!', 'hasMore: Boolean!');
  expect(broken(without)).toEqual(['PageInfo.hasNextPage was removed.']);
  expect(broken(schema.replace('type PageInfo {', 'type PageInfo {\n  more: Int'))).toEqual([]);
});

test.each(directories)('every published setting is still parsed (%s)', (directory) => {
  const text = offered(`${directory}/quorate.yaml`);
  const env = { QUORATE_PG_PASSWORD: 'secret', QUORATE_SIGNING_KEY: 'k'.repeat(32) };
  const known = new Set(leaves(parseConfig(text, 'quorate.yaml', env)));
  expect(leaves(parseYaml(text)).filter((path) => !known.has(path))).toEqual([]);
});

test('every command keeps its options', () => {
  for (const [command, options] of Object.entries(names.commands))
    expect(Object.keys(commands[command].options)).toEqual(expect.arrayContaining(options));
});

test('every metric keeps its name and labels', async () => {
  const metrics = createMetrics();
  registerBudgetMetrics(new GatewayBudget({ operations: 1, bytes: 1 }), metrics);
  const { registry } = metrics;
  for (const [name, labels] of Object.entries(names.metrics)) {
    const metric = registry.getSingleMetric(name);
    expect([name, metric?.labelNames ?? []]).toEqual([name, expect.arrayContaining(labels)]);
    expect(metric).toBeDefined();
  }
});

test('quorate/apollo keeps its exports', () => {
  expect(Object.keys(apollo)).toEqual(expect.arrayContaining(names.apollo));
});

test('quorate/server keeps its entry point and exports', () => {
  expect(JSON.parse(read('../package.json')).exports).toHaveProperty(['./server']);
  const exported = ['ConfigError', 'GraphQLError', 'StoreError', 'createQuorate'];
  expect(Object.keys(server)).toEqual(expect.arrayContaining(exported));
});

test('the package keeps its entry points', () => {
  const { exports: doors, bin } = JSON.parse(read('../package.json'));
  expect(Object.keys(doors)).toEqual(expect.arrayContaining(names.doors));
  expect(Object.keys(bin)).toContain('quorate');
});

describe('the public surface of each recorded commit is preserved', () => {
  const surfaces = commits.map((commit) => JSON.parse(offered(`${commit}/surface.json`)));
  /** Limits that have been raised. Every request that the old default accepted is still accepted. */
  const raised = [
    'limits.bodyBytes: default 1048576',
    'limits.readCacheTenantBytes: default 16777216',
  ];
  let edge;
  beforeAll(async () => void (edge = await startSurfaceGateway({ shared: true })));
  afterAll(() => edge.close());

  test.each([...new Set(surfaces.flatMap(Object.keys))])('%s', async (section) => {
    const recorded = [...new Set(surfaces.flatMap((surface) => surface[section] ?? []))];
    expect(recorded.length).toBeGreaterThan(10);
    const kept = recorded.filter((fact) => !raised.includes(fact));
    expect(removed(kept, await sections[section](edge))).toEqual([]);
  });
});

test('control: a removed flag and a changed type are found, and additions are not', () => {
  const recorded = ['get --text', 'get .exists: boolean', 'get .zone'];
  const current = ['get --texts', 'get .exists: string', 'get .zone: string', 'get .more: number'];
  expect(removed(recorded, current)).toEqual(['get --text', 'get .exists: boolean']);
});
