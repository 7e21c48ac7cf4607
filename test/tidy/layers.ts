/** The layers from top to bottom. Each entry is a folder or file in `src`. Entries in one row are peers. */
export const layers: readonly (readonly string[])[] = [
  ['main'],
  ['gateway'],
  ['graphql'],
  ['access', 'quotas', 'audit'],
  ['tenancy', 'feed', 'topology'],
  ['service'],
  ['coordinator'],
  ['repair', 'gossip'],
  ['replica', 'local-cluster'],
  ['queries'],
  ['indexing'],
  ['transactions', 'models'],
  ['paxos', 'merging', 'rules'],
  ['causality', 'placement', 'json'],
  ['runtime', 'errors.ts', 'config'],
  ['client'],
];

/** Folders in `packages/`. They run in users' programs and share no code with `src`. */
export const packages: readonly string[] = ['client'];

/** Package entry points, which may consist only of re-exports. */
export const entryPoints: readonly string[] = [
  'packages/client/src/react.ts',
  'src/server/server.ts',
];

/** Folders that count as one. */
const aliases: Readonly<Record<string, string>> = {
  'main.ts': 'main',
  assembly: 'main',
  cli: 'main',
  server: 'main',
};

/** Returns a path's top-level folder in `src`, or its package name. */
export function folderOf(path: string): string | undefined {
  const [top, first = ''] = path.split('/');
  if (top === 'packages') return first;
  if (top !== 'src') return undefined;
  return Object.hasOwn(aliases, first) ? aliases[first] : first;
}

/** Returns a folder's layer index (0 is the top), or -1 if it has none. */
export function layerOf(folder: string | undefined): number {
  return layers.findIndex((layer) => folder !== undefined && layer.includes(folder));
}
