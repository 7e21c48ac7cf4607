import { globSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { startDevCluster } from '../support/dev-cluster.ts';
import { type RealEdge, startRealEdge } from '../support/real-edge.ts';
import { type Example, parseExamples } from './examples/parse.ts';
import { findMissingPrograms, gatewaySetupOf, runExamples } from './examples/runner.ts';

const root = fileURLToPath(new URL('../../', import.meta.url));
const read = (path: string): string => readFileSync(root + path, 'utf8');
const pages = globSync('docs/**/*.md', { cwd: root })
  .filter(
    (path) =>
      /^docs\/(quick-start|guides\/.*)\.md$/.test(path) ||
      /^<!-- test: page -->$/m.test(read(path)),
  )
  // It starts its own gateway; see production.ts.
  .filter((path) => path !== 'docs/guides/production.md')
  .toSorted();

function missingProgramsOf(page: string): string[] {
  try {
    return findMissingPrograms(parseExamples(read(page)));
  } catch {
    return []; // The page's own test reports the parse error.
  }
}

/** Gives a page that takes backups a `quorate.yaml` with its gateway's databases. */
function configFileFor(examples: readonly Example[], { cluster }: RealEdge): Example[] {
  if (!examples.some(({ code }) => code.includes('quorate backup '))) return [];
  const code = JSON.stringify({
    replicas: cluster.replicas.map(({ id, url }) => ({ id, url })),
    signingKeys: ['a signing key for tests, long enough'],
    auth: { anonymousTenant: 'demo' },
  });
  return [{ line: 0, language: 'yaml', directive: 'file', argument: 'quorate.yaml', code }];
}

for (const page of pages) {
  const missing = missingProgramsOf(page);
  const reason = missing.length > 0 ? ` (skipped: needs ${missing.join(' and ')})` : '';
  (reason ? test.skip : test)(
    `the examples of ${page} work${reason}`,
    async () => {
      const examples = parseExamples(read(page));
      const { settings, extensions } = await gatewaySetupOf(examples);
      const gateway = await startRealEdge(settings, { shared: true, extensions });
      try {
        await runExamples([...configFileFor(examples, gateway), ...examples], gateway.origin);
      } finally {
        await gateway.close();
      }
    },
    180_000,
  );
}

test('the example that resumes a subscription works if the feed sends a gap', async () => {
  const examples = parseExamples(read('docs/guides/subscriptions.md'));
  const at = examples.findIndex(({ language }) => language === 'python');
  const resume = examples[at]!;
  // A cursor ends with the digest of its filter, and resumes with a gap if that differs.
  const code = resume.code.replace('<cursor>', `<cursor>~${'0'.repeat(12)}`);
  const gateway = await startRealEdge({}, { shared: true });
  try {
    await runExamples([...examples.slice(0, at), { ...resume, code }], gateway.origin);
  } finally {
    await gateway.close();
  }
}, 180_000);

// The README's last example stops two databases, so it gets its own cluster.
test('the examples of README.md work', async () => {
  const dev = await startDevCluster();
  try {
    const link = {
      line: 0,
      language: 'sh',
      directive: '',
      argument: '',
      code: `ln -s '${dev.data}' .quorate`,
    };
    const examples = parseExamples(read('README.md'));
    expect(examples.at(-1)?.expected).toContain('QUORUM_UNAVAILABLE');
    await runExamples([link, ...examples], dev.origin);
  } finally {
    await dev.stop();
  }
}, 180_000);

describe('control: a broken example fails', () => {
  let gateway: RealEdge;
  beforeAll(async () => {
    gateway = await startRealEdge({}, { shared: true });
  });
  afterAll(() => gateway.close());

  const fence = (language: string, code: string): string =>
    `\`\`\`${language}\n${code}\n\`\`\`\n\n`;
  const run = async (markdown: string) => runExamples(parseExamples(markdown), gateway.origin);
  const get = fence(
    'graphql',
    '{ get(keyspace: "demo", key: "k") { entry { current { exists } } } }',
  );

  test('a correct one passes', async () => {
    await run(get + fence('json', '{ … "exists": false … }'));
    await run(fence('sh', 'echo a1') + fence('text', '<id>') + fence('sh', 'test <id> = a1'));
  });

  test('hidden blocks, variables and terminal mode work', async () => {
    const setup = `<!-- test: hidden\n${fence('sh', 'KEY=n\nquorate put demo $KEY 7')}-->\n`;
    const transcript = fence('console', '$ quorate get demo $KEY\n7\n… QUORUM …');
    const query = fence('graphql', 'query ($name: String!) { keyspace(name: $name) { name } }');
    const variables = `<!-- test: variables -->\n${fence('json', '{ "name": "demo" }')}`;
    await run(`${setup}<!-- test: terminal -->\n${transcript}${query}${variables}`);
    await expect(run(setup + transcript)).rejects.toThrow(/but the output is/);
  });

  test.each([
    ['a wrong response', get + fence('json', '{ … "exists": true … }'), /but the output is/],
    ['a GraphQL error', fence('graphql', '{ nothing }'), /unexpected errors/],
    ['a failing command', fence('sh', 'false\necho ok'), /exit code 1/],
    ['a failing CLI call', fence('sh', 'npx quorate get demo k'), /exit code 3/],
    ['a command that should fail', `<!-- test: fails -->\n${fence('sh', 'true')}`, /exit code 0/],
    ['extra output', fence('sh', 'echo a b') + fence('text', 'a'), /but the output is/],
    ['a wrong number', fence('js', 'console.log(2)') + fence('text', '3'), /but the output is/],
    ['a wrong transcript', fence('console', '$ echo a\nb'), /but the output is/],
    ['a block that cannot run', fence('tsx', '<App />'), /cannot run/],
    ['a skip without a reason', `<!-- test: skip -->\n${get}`, /needs an argument/],
    ['a misspelled directive', `<!-- test: skp x -->\n${get}`, /unknown directive/],
  ])('%s', async (_, markdown, message) => {
    await expect(run(markdown)).rejects.toThrow(message);
  });
});
