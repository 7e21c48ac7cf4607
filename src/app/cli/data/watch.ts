import { UsageError, integerFlag, stringFlag, type Flags } from '../args.ts';
import { getGatewayAddress } from '../client/action.ts';
import type { CliContext } from '../context.ts';
import { printable } from '../output/printable.ts';
import { parseBounds } from './bounds.ts';
import { watchChanges, type Change, type WatchTarget } from './changes.ts';
import { parseConditions } from './conditions.ts';
import { parseLevel } from './data-client.ts';
import {
  dimStyle,
  flattenEntry,
  isHumanOutput,
  printJson,
  formatTime,
  formatValue,
  formatVersions,
} from './entry-format.ts';

export async function watchCommand(
  flags: Flags,
  ctx: CliContext,
  [keyspace = '', ...keys]: readonly string[],
): Promise<number> {
  const { clock, printErr } = ctx;
  const target = {
    ...{ keyspace, ...parseSelection(flags, keys), consistency: parseLevel(flags) },
    ...{ after: stringFlag(flags, 'after'), snapshot: flags['snapshot'] === true || undefined },
  };
  let remaining = integerFlag(flags, 'count', { min: 1, max: Number.MAX_SAFE_INTEGER }) ?? Infinity;
  const connection = { isLost: false };
  const onDisconnect = (reason: string): void => {
    if (!connection.isLost)
      printErr(`${printable(reason)}. Reconnecting to resume after the last event.\n`);
    connection.isLost = true;
  };
  const show = isHumanOutput(flags, ctx) ? printChangeText : printChangeJson;
  const options = { address: getGatewayAddress(flags, ctx), clock, onDisconnect };
  for await (const change of watchChanges(target, options)) {
    if (connection.isLost) printErr('Reconnected.\n');
    connection.isLost = false;
    show(change, ctx);
    if (change.__typename === 'EntryChanged' || change.__typename === 'EntryLeft') remaining -= 1;
    if (remaining === 0) break;
  }
  return 0;
}

function parseSelection(flags: Flags, keys: readonly string[]): Omit<WatchTarget, 'keyspace'> {
  const index = stringFlag(flags, 'index');
  if (index !== undefined) {
    if (keys.length > 0) throw new UsageError('KEY cannot be used with --index.');
    const { from: fromValue, to: toValue, ...conditions } = parseConditions(flags);
    return { index, ...conditions, fromValue, toValue };
  }
  const needsIndex = ['equal', 'text', 'key-prefix'].find((option) => flags[option] !== undefined);
  if (needsIndex !== undefined) throw new UsageError(`--${needsIndex} requires --index.`);
  const bounds = parseBounds(flags);
  if (keys.length === 0) return bounds;
  if (Object.values(bounds).some((bound) => bound !== undefined))
    throw new UsageError('KEY cannot be used with --prefix, --from or --to.');
  return keys.length === 1 ? { key: keys[0] } : { keys };
}

/** Prints an event as JSON. Bookmarks are included, because their cursors are valid for `--after`. */
function printChangeJson(change: Change, ctx: CliContext): void {
  if (change.__typename !== 'EntryChanged') return printJson(change, ctx);
  const { entry, ...rest } = change;
  printJson({ ...flattenEntry(entry), ...rest }, ctx);
}

/** Aligns an event that has no timestamp with those that do. */
const noTime = ' '.repeat('yyyy-mm-dd hh:mm:ss UTC'.length);

function printChangeText(change: Change, ctx: CliContext): void {
  if (change.__typename === 'FeedBookmark') return;
  const { print } = ctx;
  if (change.__typename === 'FeedGap')
    return print(
      `Some changes may have been missed (${printable(change.reason)}). Read the keys again.\n`,
    );
  if (change.__typename === 'EntryLeft')
    return print(`${noTime}  ${printable(change.key)}  left the selection\n`);
  const { key, current } = change.entry;
  const { updatedAt, inConflict, exists, value, siblings } = current;
  const time = dimStyle(ctx)(updatedAt === null ? '' : formatTime(updatedAt));
  const text = exists ? formatValue(value) : 'does not exist';
  if (!inConflict) return print(`${time}  ${printable(key)}  ${text}\n`);
  print(
    `${time}  ${printable(key)}  ${siblings.length} versions\n${formatVersions(siblings, ctx)}`,
  );
}
