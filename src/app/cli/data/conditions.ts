import type { RawJson } from '../../../base/json/raw.ts';
import { UsageError, repeatedFlag, type Flags } from '../args.ts';
import { truncate } from '../output/printable.ts';
import { parseJsonOrText } from './input-value.ts';

/** The conditions of an index query. Values keep the text that was typed, so numbers are never rounded. */
export interface Conditions {
  readonly equal: readonly RawJson[];
  readonly from: RawJson | undefined;
  readonly to: RawJson | undefined;
  readonly prefix: string | undefined;
  readonly keyPrefix: string | undefined;
}

export function parseConditions(flags: Flags): Conditions {
  const isText = flags['text'] === true;
  // Unlike a key, an indexed string can be empty.
  const [from, to, prefix, keyPrefix] = ['from', 'to', 'prefix', 'key-prefix'].map((name) =>
    typeof flags[name] === 'string' ? flags[name] : undefined,
  );
  if (prefix !== undefined && (from ?? to) !== undefined)
    throw new UsageError('--prefix cannot be used with --from or --to.');
  const conditions = {
    equal: repeatedFlag(flags, 'equal').map((input) => parseScalar(input, isText, '--equal')),
    from: from === undefined ? undefined : parseScalar(from, isText, '--from'),
    to: to === undefined ? undefined : parseScalar(to, isText, '--to'),
    prefix,
    keyPrefix,
  };
  // The API reads a null bound as no bound. That is right for --from, but here it would match everything.
  if (conditions.to?.text === 'null')
    throw new UsageError(
      '--to null matches nothing, because null sorts first. Use --equal null to find null or missing values.',
    );
  return conditions;
}

function parseScalar(input: string, isText: boolean, option: string): RawJson {
  const value = parseJsonOrText(input, isText, option);
  if (!/^[[{]/.test(value.text)) return value;
  const isList = option === '--equal' && value.text.startsWith('[');
  const advice = isList
    ? ' Repeat --equal for each field. For a list field, pass one element.'
    : '';
  throw new UsageError(
    `${option} must be a string, number, boolean or null; got ${truncate(value.text, 40)}.${advice}`,
  );
}
