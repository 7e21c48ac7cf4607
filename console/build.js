import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import process from 'node:process';
import { URL, fileURLToPath } from 'node:url';
import { build, context } from 'esbuild';
import { isOutdated } from '../scripts/is-outdated.js';

const consoleDir = fileURLToPath(new URL('.', import.meta.url));
const outDir = fileURLToPath(new URL('../dist/console', import.meta.url));

/**
 * Bundles the console into one HTML page and content-hashed assets. Files from the previous build
 * are deleted last, so a gateway that serves this directory always finds a complete page.
 *
 * @type {import('esbuild').BuildOptions}
 */
const options = {
  absWorkingDir: consoleDir,
  entryPoints: { console: 'src/main.tsx', icon: 'src/icon.svg' },
  outdir: outDir,
  entryNames: '[name]-[hash]',
  chunkNames: 'part-[hash]',
  assetNames: '[name]-[hash]',
  bundle: true,
  splitting: true,
  format: 'esm',
  target: ['chrome123', 'firefox120', 'safari17.5'],
  minify: true,
  metafile: true,
  legalComments: 'none',
  loader: { '.woff2': 'file', '.svg': 'copy' },
  logLevel: 'warning',
  plugins: [
    {
      name: 'page',
      setup({ onEnd }) {
        onEnd(({ metafile }) => {
          if (metafile) writePage(Object.entries(metafile.outputs));
        });
      },
    },
  ],
};

/** Third-party packages included in the bundle. */
const bundledPackages = [
  'preact',
  'graphql-ws',
  '@fontsource-variable/atkinson-hyperlegible-next',
  '@fontsource-variable/atkinson-hyperlegible-mono',
];

/** @param {[string, import('esbuild').Metafile['outputs'][string]][]} outputs */
function writePage(outputs) {
  const [script, { cssBundle = '' } = {}] =
    outputs.find(([, { entryPoint }]) => entryPoint === 'src/main.tsx') ?? [];
  const names = outputs.map(([path]) => basename(path));
  const icon = names.find((name) => name.startsWith('icon-'));
  writeFileSync(
    join(outDir, 'index.html'),
    `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<title>Quorate</title>
<link rel="icon" href="/console/${icon}">
<link rel="stylesheet" href="/console/${basename(cssBundle)}">
<script type="module" src="/console/${basename(script ?? '')}"></script>
</head>
<body>
<noscript>The console requires JavaScript. Enable it, or use the CLI or the API at /graphql.</noscript>
<div id="root"></div>
</body>
</html>
`,
  );
  // Redistributing these packages requires their license texts.
  const licenses = bundledPackages.map((name) => {
    const folder = new URL(`../node_modules/${name}/`, import.meta.url);
    const file = readdirSync(folder).find((entry) => entry.startsWith('LICENSE'));
    return readFileSync(new URL(file ?? 'LICENSE', folder), 'utf8');
  });
  writeFileSync(
    join(outDir, 'LICENSES.txt'),
    bundledPackages.map((name, index) => `${name}\n\n${licenses[index]}`).join('\n\n'),
  );
  const currentFiles = new Set([...names, 'index.html', 'documents.json', 'LICENSES.txt']);
  for (const name of readdirSync(outDir)) if (!currentFiles.has(name)) rmSync(join(outDir, name));
}

/** Builds the console into `dist/console`. */
export async function buildConsole() {
  mkdirSync(outDir, { recursive: true });
  await writeDocuments();
  await build(options);
}

/** Builds the console unless `dist/console` is newer than its source. */
export async function updateConsole() {
  if (isOutdated(join(outDir, 'index.html'))) await buildConsole();
}

/** Writes a manifest of the console's operations, for gateways that only run trusted documents. */
async function writeDocuments() {
  const operations = await import('./src/api/operations.generated.ts');
  const documents = Object.entries(operations).flatMap(([name, text]) =>
    name.endsWith('Document') ? [[`console/${name.replace(/Document$/, '')}`, String(text)]] : [],
  );
  const text = JSON.stringify(Object.fromEntries(documents), null, 2);
  writeFileSync(join(outDir, 'documents.json'), `${text}\n`);
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  await buildConsole();
  if (process.argv.includes('--watch')) await (await context(options)).watch();
}
