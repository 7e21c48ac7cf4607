import { runAt } from '../../support/command.ts';

/** Runs `quorate restore --revert` with a file or `--to=TIME`. Returns the keys that it listed, and the counts that are not 0. */
export async function revert(edge, file, args, options) {
  const { code, out, err } = await runAt(
    edge,
    ['restore', file, '--revert', ...args.split(' ')],
    options,
  );
  const lines = out
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line));
  const counts = Object.fromEntries(
    Object.entries(lines.pop()).filter(
      ([, count]) => count !== 0 && count !== false && count !== true,
    ),
  );
  return { code, err, counts, lines };
}

/** Runs `body`, and lets `hook` handle the first request that matches `pattern`. `hook` receives a function that sends it. */
export async function intercepting(pattern, hook, body) {
  const realFetch = fetch;
  let first;
  globalThis.fetch = async (url, init) => {
    const send = () => realFetch(url, init);
    if (!pattern.test(init.body)) return send();
    if (!first) return (first = hook(send));
    await first.catch(() => undefined);
    return send();
  };
  try {
    return await body();
  } finally {
    globalThis.fetch = realFetch;
  }
}
