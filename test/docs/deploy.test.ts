import { existsSync, readFileSync } from 'node:fs';
import { expect, test } from '@jest/globals';
import { parse } from 'yaml';
import { parseFlags } from '../../src/app/cli/args.ts';
import { commands } from '../../src/app/cli/help.ts';
import { parseConfig } from '../../src/base/config/config.ts';

const root = new URL('../../', import.meta.url);
const read = (path) => readFileSync(new URL(path, root), 'utf8');

test('the compose file has a valid gateway configuration', () => {
  const compose = parse(read('deploy/compose.yaml'), { merge: true });
  const { source } = compose.services.gateway.configs[0];
  const content = compose.configs[source].content.replaceAll('$$', '$');
  const env = { QUORATE_PG_PASSWORD: 'secret', QUORATE_SIGNING_KEYS: 'k'.repeat(64) };
  const { replicas } = parseConfig(content, 'compose.yaml', env);
  expect(replicas.map(({ url }) => new URL(url).hostname)).toEqual(
    Object.keys(compose.services).filter((name) => name !== 'gateway'),
  );
});

test('the systemd unit runs a valid command and allows enough time for the gateway to drain', () => {
  const unit = read('deploy/quorate.service');
  const [, name, options] = /^ExecStart=\/usr\/bin\/env quorate (\w+) (.*)$/m.exec(unit);
  expect(parseFlags(options.split(' '), commands[name].options)).toHaveProperty('config');
  const [, seconds] = /^TimeoutStopSec=(\d+)$/m.exec(unit);
  const { shutdown } = parseConfig(read('deploy/quorate.yaml'), 'quorate.yaml', {
    QUORATE_PG_PASSWORD: 'secret',
    QUORATE_SIGNING_KEY: 'k'.repeat(64),
  });
  expect(Number(seconds) * 1_000).toBeGreaterThan(shutdown.withinMs + shutdown.notReadyMs);
});

test('the Containerfile copies only files that exist', () => {
  const copied = [...read('deploy/Containerfile').matchAll(/^COPY (?!--from)(.*) \S+$/gm)];
  const files = copied.flatMap(([, names]) => names.split(' '));
  expect(files.length).toBeGreaterThan(5);
  expect(files.filter((file) => !existsSync(new URL(file, root)))).toEqual([]);
});
