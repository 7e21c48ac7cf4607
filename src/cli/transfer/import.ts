import { createReadStream, statSync } from 'node:fs';
import { UsageError, numberOf, textOf, type GivenOptions } from '../command-line.ts';
import { dataGatewayOf, type DataGateway } from '../data/data-gateway.ts';
import { isForPerson } from '../data/entry-text.ts';
import { keyspaceRules } from '../data/keyspace-rules.ts';
import type { Surroundings } from '../surroundings.ts';
import type { Spelling } from './cells.ts';
import { csvRows } from './csv-rows.ts';
import { decoded, encodingNamed } from './decode.ts';
import { jsonRows } from './json-rows.ts';
import { counted, progressLine } from './progress.ts';
import type { Row } from './row.ts';
import type { Destination } from './store-batch.ts';
import { storeRows, type Progress } from './store-rows.ts';

const firstQuery = `query ($name: String!) {
  range(keyspace: $name, first: 1) { nodes { key } pageInfo { hasNextPage } }
}`;

/** `quorate import`: brings keys to what a file says. Repeated, it writes only what is not as the file says. */
export async function importCommand(
  given: GivenOptions,
  around: Surroundings,
  [keyspace = '', file = '-']: readonly string[],
): Promise<number> {
  const skip = numberOf(given, 'skip', { min: 0, max: Number.MAX_SAFE_INTEGER }) ?? 0;
  const source = sourceOf(file, around);
  const read = rowReaderOf(given);
  const gateway = dataGatewayOf(given, around);
  const found = await lookAt(gateway, keyspace);
  const line = progressLine(around);
  const stop = stopAtSignal();
  line.show({ rows: 0, done: source.done() });
  let reached: Progress | undefined;
  const onProgress = (progress: Progress): void => {
    reached = progress;
    line.show({ rows: progress.through, done: source.done() });
  };
  try {
    const rows = without(skip, read(source.chunks()));
    const to = { gateway, keyspace, ...found, clock: around.clock };
    const progress = await storeRows(rows, to, { isStopped: stop.isStopped, onProgress });
    line.clear();
    report(progress, { given, around });
    if (!stop.isStopped()) return 0;
    around.tell(goOn(skip + progress.through));
    return 130;
  } catch (error) {
    line.clear();
    if (reached) around.tell(goOn(skip + reached.through));
    throw error;
  } finally {
    stop.forget();
  }
}

function goOn(rows: number): string {
  return `The first ${counted(rows)} rows are stored. Go on with --skip ${rows}, or with the same command: what is there is not written again.\n`;
}

function report(
  progress: Progress,
  { given, around }: { readonly given: GivenOptions; readonly around: Surroundings },
): void {
  const { written, kept, expired, replaced } = progress;
  if (!isForPerson(given, around)) {
    around.print(`${JSON.stringify({ written, kept, expired, replaced })}\n`);
    return;
  }
  const parts = [
    `${counted(written)} keys written`,
    ...(kept > 0 ? [`${counted(kept)} were there already`] : []),
    ...(expired > 0 ? [`${counted(expired)} had expired`] : []),
    ...(replaced > 0 ? [`${counted(replaced)} rows gave way to a later one of the same key`] : []),
  ];
  around.print(`${parts.join(', ')}.\n`);
}

interface Source {
  readonly chunks: () => AsyncIterable<Uint8Array>;
  /** The part that was read; undefined for a pipe, which does not say how much will come. */
  readonly done: () => number | undefined;
}

function sourceOf(file: string, { streams }: Surroundings): Source {
  if (file === '-') {
    if (!streams || streams.isTyped)
      throw new UsageError('There is nothing to import: give a FILE, or send it by a pipe.');
    return { chunks: () => streams.input as AsyncIterable<Uint8Array>, done: () => undefined };
  }
  const { size } = statSync(file);
  const stream = createReadStream(file, { highWaterMark: 262_144 });
  return { chunks: () => stream, done: () => (size === 0 ? 1 : stream.bytesRead / size) };
}

/** How the options have the file read. Its first character tells JSON from CSV, unless `--format` does. */
export function rowReaderOf(
  given: GivenOptions,
): (chunks: AsyncIterable<Uint8Array>) => AsyncIterable<Row> {
  const named = textOf(given, 'encoding');
  const encoding = named === undefined ? undefined : encodingNamed(named);
  const format = oneOf(given, 'format', ['json', 'csv']);
  const keyColumn = textOf(given, 'key');
  const spelling: Spelling = {
    decimal: oneOf(given, 'decimal', ['comma', 'point']),
    dates: oneOf(given, 'dates', ['dmy', 'mdy', 'ymd', 'text']),
  };
  const textColumns = textOf(given, 'text')?.split(',') ?? [];
  return async function* (chunks) {
    const text = decoded(chunks, encoding);
    let start = '';
    while (start.trim() === '') {
      const next = await text.next();
      if (next.done) break;
      start += next.value;
    }
    const whole = async function* () {
      yield start;
      yield* text;
    };
    const isJson = format === undefined ? /^\s*[{[]/.test(start) : format === 'json';
    yield* isJson
      ? jsonRows(whole(), keyColumn)
      : csvRows(whole(), { ...spelling, keyColumn, textColumns });
  };
}

/** An option that is one of a few words. */
export function oneOf<T extends string>(
  given: GivenOptions,
  name: string,
  words: readonly T[],
): T | undefined {
  const text = textOf(given, name);
  const word = words.find((one) => one === text);
  if (text === undefined || word !== undefined) return word;
  throw new UsageError(`--${name} must be ${words.join(', ')}, and it is "${text}".`);
}

/** What an import must know of the keyspace. */
async function lookAt(
  gateway: DataGateway,
  name: string,
): Promise<Pick<Destination, 'hasExpiry' | 'whyOneVersion' | 'isNew'>> {
  const { merges, ...rules } = await keyspaceRules(gateway, name);
  const { range } = await gateway.ask<{
    range: { nodes: readonly unknown[]; pageInfo: { hasNextPage: boolean } };
  }>(firstQuery, { name });
  const wasEmpty = range.nodes.length === 0 && !range.pageInfo.hasNextPage;
  // Documents that merge tell no conflict: two rows of one key would be mixed unseen.
  return { ...rules, isNew: wasEmpty && !merges };
}

async function* without(count: number, rows: AsyncIterable<Row>): AsyncGenerator<Row, void, void> {
  let left = count;
  for await (const row of rows) {
    if (left > 0) left -= 1;
    else yield row;
  }
}

/** At the first Ctrl-C what is under way is finished; the second one ends the process. */
function stopAtSignal(): { readonly isStopped: () => boolean; readonly forget: () => void } {
  let stopped = false;
  const stop = (): void => void (stopped = true);
  process.once('SIGINT', stop);
  return { isStopped: () => stopped, forget: () => void process.off('SIGINT', stop) };
}
