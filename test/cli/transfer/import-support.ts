import { afterAll, beforeAll, expect } from '@jest/globals';
import { runAt } from '../../support/command.ts';
import { startRealEdge } from '../../support/real-edge.ts';
import { temporaryFiles } from '../rules/files.ts';

/** Starts a gateway with these models for the tests of a file. */
export function useImports(sdl) {
  const { save } = temporaryFiles();
  let edge;
  const run = (words, options) => runAt(edge, words, options);
  const push = async (text) => {
    const { code, out, err } = await run(['push', save('schema.graphql', text), '--force']);
    expect(code === 0 || out + err).toBe(true);
  };
  beforeAll(async () => {
    edge = await startRealEdge({}, { shared: true });
    await push(sdl);
  });
  afterAll(() => edge.close());
  return {
    run,
    save,
    edge: () => edge,
    push,
    /** Returns the import's counts and warnings, or the message of its error. */
    load: (model, content, ...options) =>
      run(['import', model, ...options], {
        input: typeof content === 'string' ? content : JSON.stringify(content, undefined, 1),
      }).then(
        ({ out, err }) => ({ ...JSON.parse(out), err }),
        ({ message }) => message,
      ),
    async stored(model, prefix = '') {
      const { out } = await run(['export', model, ...(prefix ? ['--prefix', prefix] : [])]);
      const rows = out.split('\n').flatMap((line) => (line ? JSON.parse(line) : []));
      return Object.fromEntries(rows.map(({ key, value }) => [key, value]));
    },
  };
}
