/**
 * Usage: `node serve-example.ts NAME FOLDER GATEWAY…`. Builds an example against the client's sources, and serves it
 * behind one proxy per gateway. It is a separate program because Jest cannot load Vite.
 */
import type { AddressInfo } from 'node:net';
import { fileURLToPath } from 'node:url';
import { build, preview } from 'vite';

const path = (name: string): string => fileURLToPath(new URL(`../../${name}`, import.meta.url));
const [example, outDir = '', ...gateways] = process.argv.slice(2);
const endpoint = example === 'shop' ? '/graphql' : '/app/graphql';
const shared = { root: path(`examples/${example}`), logLevel: 'error' } as const;

await build({
  ...shared,
  define: { 'import.meta.env.VITE_GATEWAY': `"${endpoint}"` },
  resolve: {
    alias: ['connect', 'react'].map((name) => ({
      find: `quorate-client/${name}`,
      replacement: path(`packages/client/src/${name}.ts`),
    })),
  },
  build: { outDir, emptyOutDir: false, minify: false },
});

const addresses = gateways.map(async (target) => {
  const { httpServer } = await preview({
    ...shared,
    build: { outDir },
    preview: { host: '127.0.0.1', port: 0, proxy: { '^(/app)?/graphql': { target, ws: true } } },
  });
  return `http://127.0.0.1:${(httpServer.address() as AddressInfo).port}`;
});
process.stdout.write(`serving ${(await Promise.all(addresses)).join(' ')} \n`);
