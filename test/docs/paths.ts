import { globSync } from 'node:fs';

const folders = '{src,test,bench,scripts,console/src,packages/client/src,examples/*/{src,dev}}';

/** Returns a function that lists the source files that a page names in code spans, but that do not exist. */
export function missingSourceFiles(root: string): (text: string) => readonly string[] {
  const files = globSync(`${folders}/**/*.{ts,tsx}`, { cwd: root }).map((path) => `/${path}`);
  // A page may leave out the start of a path.
  const exists = (path: string): boolean => files.some((file) => file.endsWith(`/${path}`));
  return (text) =>
    (text.match(/(?<=`)[\w-][\w./-]*\.tsx?(?=`)/g) ?? []).filter((path) => !exists(path));
}
