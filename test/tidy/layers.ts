/**
 * The parts of `src` from top to bottom, each with its layers from top to bottom. A layer lists folders or files that
 * are peers. ARCHITECTURE.md shows the same table.
 */
export const parts: Readonly<Record<string, readonly (readonly string[])[]>> = {
  app: [['server'], ['cli'], ['assembly', 'local-cluster']],
  api: [['gateway'], ['graphql'], ['compiler', 'query-runner']],
  security: [['access', 'quotas', 'audit'], ['tenancy']],
  data: [
    ['feed', 'topology', 'schemas', 'cuts'],
    ['service'],
    ['metadata'],
    ['queries'],
    ['models'],
    ['rules'],
  ],
  replication: [
    ['coordinator'],
    ['repair', 'gossip'],
    ['replica'],
    ['indexing'],
    ['transactions'],
    ['paxos', 'merging'],
    ['causality', 'placement'],
  ],
  base: [
    ['json', 'config'],
    ['runtime', 'errors.ts'],
  ],
};

/** Folders in `packages/`. They run in users' programs and share no code with `src`. */
export const packages: readonly string[] = ['client'];

/** Package entry points, which may consist only of re-exports. */
export const entryPoints: readonly string[] = [
  'packages/client/src/react.ts',
  'src/app/server/server.ts',
];

const layers: readonly (readonly string[])[] = [
  ['main.ts'],
  ...Object.entries(parts).flatMap(([part, rows]) =>
    rows.map((peers) => peers.map((name) => `${part}/${name}`)),
  ),
  packages,
];

/** Returns a path's part and folder in `src`, such as `data/service`, or its package name. */
export function folderOf(path: string): string | undefined {
  const [top, ...rest] = path.split('/');
  if (top === 'packages') return rest[0];
  return top === 'src' ? rest.slice(0, 2).join('/') : undefined;
}

/** Returns a folder's layer index (0 is the top), or -1 if it has none. */
export function layerOf(folder: string | undefined): number {
  return layers.findIndex((layer) => folder !== undefined && layer.includes(folder));
}
