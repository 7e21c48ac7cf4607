import type { RawJson } from '../../../base/json/raw.ts';
import { plural } from '../../../base/runtime/plural.ts';
import { levels } from '../../../data/metadata/levels.ts';
import { UsageError, integerFlag, stringFlag, type Flags } from '../args.ts';
import { RejectedError } from '../client/graphql-client.ts';
import type { CliContext } from '../context.ts';
import { exitCodes } from '../exit-codes.ts';
import type { EntryData } from './data-client.ts';
import {
  dimStyle,
  flattenResult,
  isHumanOutput,
  keyLabel,
  printJson,
  formatReceipt,
  formatVersions,
} from './entry-format.ts';
import { readValue } from './input-value.ts';
import { KeyWriter, type WrittenKey, type WriteArguments } from './key-writer.ts';
import { hasStrictContext, fetchWriteSettings, type WriteSettings } from './write-settings.ts';

/** The largest GraphQL Int. */
const maxTtlSeconds = 2_147_483_647;

export function parseExpiry(flags: Flags): {
  readonly ttlSeconds: number | undefined;
  readonly keepExpiry: true | undefined;
} {
  return {
    ttlSeconds: integerFlag(flags, 'ttl', { min: 1, max: maxTtlSeconds }),
    keepExpiry: flags['keep-expiry'] === true || undefined,
  };
}

export function setsExpiry(flags: Flags): boolean {
  return flags['ttl'] !== undefined || flags['keep-expiry'] === true;
}

/** Returns the name of the option that selects which versions a put replaces, if one is set. */
function parseWriteMode(flags: Flags): string | undefined {
  const modes = ['beside', 'resolve', 'context', 'overwrite'].filter(
    (name) => flags[name] !== undefined,
  );
  if (modes.length > 1) throw new UsageError(`--${modes.join(' and --')} cannot be used together.`);
  return modes[0];
}

/**
 * Runs `quorate put`. By default it reads the key and replaces the version it read. It does not replace conflicting
 * versions, which the user has not seen, unless an option says so.
 */
export async function putCommand(
  flags: Flags,
  ctx: CliContext,
  [keyspace = '', key = '', valueArg]: readonly string[],
): Promise<number> {
  const mode = parseWriteMode(flags);
  const expiry = parseExpiry(flags);
  const writer = new KeyWriter({ keyspace, key }, flags, ctx);
  const value = await readValue(valueArg, flags, ctx);
  const settings = await writer.prepare(() => fetchWriteSettings(writer.client, keyspace));
  if (mode === 'beside' && settings.singleVersionReason !== undefined)
    throw new Error(
      `Nothing was written: --beside cannot keep the existing value, because ${settings.singleVersionReason}.`,
    );
  let context = stringFlag(flags, 'context');
  let before: EntryData | undefined;
  if (mode === undefined || mode === 'resolve') {
    // A weaker read could be stale, and the write would then be rejected needlessly.
    const level = settings.level === 'LINEARIZABLE' ? settings.level : undefined;
    ({ entry: before } = await writer.prepare(() => writer.read(level)).catch(explainDeniedRead));
    if (before.current.inConflict && mode !== 'resolve') {
      const versions = formatVersions(before.current.siblings, ctx);
      ctx.printErr(
        `Nothing was written: ${keyLabel(before)} has conflicting versions.\n${versions}Use --resolve to replace them all, or --beside to add another version.\n`,
      );
      return exitCodes.conflict;
    }
    ({ context } = before.current);
  }
  const dropsExpiry = mode !== 'beside' && !setsExpiry(flags);
  const expiring = dropsExpiry ? (before ?? (await writer.peek())) : undefined;
  const args = { ...expiry, overwrite: mode === 'overwrite' || undefined };
  const result = await replaceSeen(writer, { keyspace, settings, value, context, before, args });
  if (result.applied !== false) writer.reportDroppedExpiry(expiring, result.entry);
  return reportWrite(result, value, { flags, ctx });
}

/** Access rules can let a user write a key without reading it. */
function explainDeniedRead(error: unknown): never {
  if (!(error instanceof RejectedError) || error.code !== 'FORBIDDEN') throw error;
  throw new Error(
    `${error.message}\nNothing was written, because put reads the key first. Use --overwrite to write without reading.`,
    { cause: error },
  );
}

/** Runs `quorate delete`, which deletes all versions, or only those covered by `--context`. */
export async function deleteCommand(
  flags: Flags,
  ctx: CliContext,
  [keyspace = '', key = '']: readonly string[],
): Promise<number> {
  const context = stringFlag(flags, 'context');
  const writer = new KeyWriter({ keyspace, key }, flags, ctx);
  const settings = await writer.prepare(() => fetchWriteSettings(writer.client, keyspace));
  return reportWrite(await replaceSeen(writer, { keyspace, settings, context }), undefined, {
    flags,
    ctx,
  });
}

interface Replacement {
  readonly keyspace: string;
  readonly settings: WriteSettings;
  /** Undefined for a deletion. */
  readonly value?: RawJson;
  readonly context: string | undefined;
  /** The read that `context` came from, if this command made it. */
  readonly before?: EntryData | undefined;
  readonly args?: WriteArguments;
}

/** Writes or deletes the key. With a context, it replaces only the versions that the context covers. */
async function replaceSeen(
  writer: KeyWriter,
  { keyspace, settings, value, context, before, args }: Replacement,
): Promise<WrittenKey> {
  if (context !== undefined && settings.level === 'LINEARIZABLE') {
    // Only a strict MERGE keyspace can apply a write with a stale context without losing another write.
    const merges =
      settings.merges && (await writer.prepare(() => hasStrictContext(writer.client, keyspace)));
    if (!merges) {
      const result = await writer.write('compareAndSet', { ...args, value, expect: { context } });
      return { ...result, overwritten: 0 };
    }
  }
  // LAST_WRITE_WINS has no compare-and-set, so a read just before the write is the closest check.
  if (context !== undefined && settings.isLastWriteWins && !before) {
    const latest = await writer.prepare(() => writer.read());
    if (latest.entry.current.context !== context)
      return { ...latest, writeId: null, applied: false };
  }
  const isApplied = ({ current }: EntryData): boolean =>
    value === undefined
      ? !current.exists
      : current.context !== context &&
        current.siblings.some((sibling) => sibling.value?.text === value.text);
  const needsOneReplica = levels[settings.level].writeNeed(3) === 1;
  const mutation = value === undefined ? 'delete' : 'put';
  return writer.write(
    mutation,
    { ...args, value, context },
    needsOneReplica ? isApplied : undefined,
  );
}

function reportWrite(
  { applied, ...result }: WrittenKey,
  value: RawJson | undefined,
  { flags, ctx }: { readonly flags: Flags; readonly ctx: CliContext },
): number {
  const { entry, receipt, overwritten = 0 } = result;
  if (applied === false) {
    ctx.printErr(formatStaleError(entry, value === undefined, ctx));
    return exitCodes.conflict;
  }
  // A delete without a context is supposed to remove every version, so it needs no warning.
  if (overwritten > 0 && (value !== undefined || flags['context'] !== undefined))
    ctx.printErr(`This write replaced ${plural(overwritten, 'version')} that it had not read.\n`);
  if (!isHumanOutput(flags, ctx)) {
    printJson(flattenResult(result), ctx);
    return exitCodes.ok;
  }
  const verb = value === undefined ? 'Deleted' : 'Wrote';
  ctx.print(`${verb} ${keyLabel(entry)}. ${dimStyle(ctx)(formatReceipt(receipt))}\n`);
  const { siblings } = entry.current;
  const ownIndex = value ? siblings.findIndex((sibling) => sibling.value?.text === value.text) : -1;
  const others = siblings.filter((_sibling, index) => index !== ownIndex);
  if (others.length > 0 && (entry.current.inConflict || !value))
    ctx.print(
      `The key also has ${plural(others.length, 'concurrent version')}:\n${formatVersions(others, ctx)}`,
    );
  return exitCodes.ok;
}

function formatStaleError(entry: EntryData, isDeletion: boolean, ctx: CliContext): string {
  const { exists, siblings } = entry.current;
  const currentState = exists
    ? `It now has:\n${formatVersions(siblings, ctx)}`
    : 'It no longer exists.\n';
  const force = isDeletion ? 'omit --context to delete' : 'use --overwrite to replace';
  return `Nothing was ${isDeletion ? 'deleted' : 'written'}: ${keyLabel(entry)} changed after it was read. ${currentState}Read it again and retry, or ${force} it unconditionally.\n`;
}
