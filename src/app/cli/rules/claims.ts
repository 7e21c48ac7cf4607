import type { Claims } from '../../../data/rules/rule.ts';
import { type Flags, UsageError, repeatedFlag, stringFlag } from '../args.ts';

/** Parses `--sub` and `--claim`. Returns undefined if there are neither, which stands for a visitor. */
export function parseClaims(flags: Flags): Claims | undefined {
  const sub = stringFlag(flags, 'sub');
  const pairs = repeatedFlag(flags, 'claim');
  if (sub === undefined && pairs.length === 0) return undefined;
  if (sub === undefined) throw new UsageError("--claim requires --sub, the user's ID.");
  const claims = new Map<string, unknown>([['sub', sub]]);
  for (const pair of pairs) {
    const [, name, text] = /^([^=]+)=(.*)$/s.exec(pair) ?? [];
    if (name === undefined || text === undefined)
      throw new UsageError(`--claim must be NAME=VALUE, such as plan=pro; got "${pair}".`);
    if (claims.has(name))
      throw new UsageError(
        `The claim "${name}" is set twice. For a list, write ${name}='["a","b"]'.`,
      );
    claims.set(name, parseClaimValue(name, text));
  }
  return Object.fromEntries(claims);
}

/** Digits that a number would change, such as `007`, `1.10` or a 20-digit ID, stay text. */
function parseClaimValue(name: string, text: string): unknown {
  if (Number.isFinite(Number(text)) && String(Number(text)) === text) return Number(text);
  if (!/^(?:[[{"]|(?:true|false|null)$)/.test(text)) return text;
  try {
    return JSON.parse(text);
  } catch {
    throw new UsageError(
      `The value of --claim ${name} is not valid JSON: ${text}. Quote it for the shell, as in --claim '${name}=["a","b"]'.`,
    );
  }
}
