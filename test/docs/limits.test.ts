import { globSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { expect, test } from '@jest/globals';

/** Checks that the limits page has the numbers of the source, and that no guide repeats them. */
const root = fileURLToPath(new URL('../../', import.meta.url));
const read = (path: string): string => readFileSync(root + path, 'utf8');

const units = {
  ...{ KiB: 1_024, MiB: 1_048_576, million: 1_000_000 },
  ...{ seconds: 1_000, minutes: 60_000, hour: 3_600_000, days: 86_400_000 },
};
const quantity = `\\b(\\d+(?:,\\d{3})*)(?: (${Object.keys(units).join('|')}))?\\b`;

/** Returns the numbers in a text. Sizes are in bytes, and times in milliseconds. */
const numbersIn = (text: string): number[] =>
  [...text.matchAll(new RegExp(quantity, 'g'))].map(
    ([, digits, unit]) => Number(digits!.replaceAll(',', '')) * (units[unit!] ?? 1),
  );

/** The numbers in each table row of the page, by the row's first cell. */
const stated = new Map(
  [...read('docs/reference/limits.md').matchAll(/^\| (.*?) +\| (.*?) +\|/gm)].map(
    ([, item, limit]) => [item!, numbersIn(limit!)],
  ),
);

/** Reads a constant or a member from the text of a file, because most limits are not exported. */
function constant(file: string, name: string): number {
  const found = new RegExp(`\\b${name}(?::| =) (\\d[\\d_]*(?: \\* [\\d_]+)*)`).exec(read(file));
  if (!found) throw new Error(`${file} does not give "${name}" a number.`);
  return found[1]!.split(' * ').reduce((product, n) => product * Number(n.replaceAll('_', '')), 1);
}

/** For each source file: the start of a row, and the constants that its first numbers state. */
const sources: Record<string, Record<string, string>> = {
  'src/api/compiler/limits.ts': {
    'Schema file': 'bytes nesting',
    'Generated API': 'compiledBytes',
    Models: 'models',
    Fields: 'fields shapeMembers depth',
    'Rules in a schema': 'rules',
    'Named conditions': 'conditions bytes',
    'Default value': 'defaultBytes',
    Patterns: 'patterns',
    'Message of a check': 'messageLength',
    Name: 'nameLength',
  },
  'src/api/graphql/documents/variable-size.ts': { 'Input objects': 'maxObjects' },
  'src/api/graphql/models/reads/live-filter.ts': { 'Conditions on relations': 'maxRelations' },
  'src/api/graphql/models/reads/live-sources.ts': { 'Values of an `in`': 'maxRanges' },
  'src/api/graphql/models/writes/batch-plan.ts': { 'Records in a': 'maxBatchRecords' },
  'src/api/compiler/stored-names.ts': { 'Earlier names': 'maxFormerNames' },
  'src/app/assembly/store.ts': { Timeout: 'requestMaxMs' },
  'src/app/cli/transfer/csv/records.ts': { 'A CSV row': 'maxColumns maxRowChars' },
  'src/app/cli/transfer/json/object-splitter.ts': { 'A JSON': 'maxObjectChars maxContainers' },
  'src/base/json/decimal.ts': { '`Decimal`': 'maxDecimalDigits' },
  'src/data/feed/conflicts.ts': { 'Keys that the `conflicts`': 'maxTrackedKeys' },
  'src/data/feed/feed-options.ts': { 'Changes that a resumed': 'maxCatchUpRows' },
  'src/data/feed/selector.ts': { '`keys` of one': 'maxListedKeys' },
  'src/data/feed/subscription/repair-budget.ts': { 'Old keys': 'readsPerPeriod' },
  'src/data/metadata/keyspaces/default-bound.ts': { 'Staleness bound': 'stalenessLimitMs' },
  'src/data/metadata/keyspaces/key-checks.ts': { Key: 'maxKeyBytes' },
  'src/data/models/field-rules.ts': { 'Rules on the fields': 'maxPrivateFields' },
  'src/data/models/validation/field-checker.ts': { 'Failed checks': 'maxErrors' },
  'src/data/queries/summarizer.ts': { 'Groups that one': 'maxGroups' },
  'src/data/rules/compile.ts': { 'Rules of one model': 'maxRules' },
  'src/data/rules/condition.ts': { 'One condition': 'maxConditionLength' },
  'src/data/rules/scope.ts': { 'Deciding one key': 'maxLookups maxLoopItems maxCost' },
  'src/data/schemas/triggers/causes.ts': { 'Calls in a row': 'maxDepth' },
  'src/data/schemas/triggers/run-task.ts': { 'Duration of a call': 'handlerTimeoutMs' },
  'src/data/schemas/triggers/unseen-deletions.ts': { 'Time for which a deletion': 'maxAbsenceMs' },
  'src/data/service/request/validation.ts': {
    'Keys in `getMany`': 'maxBatchSize',
    'Records that a `@belongsTo`': 'maxBatchSize',
    'Idempotency key': 'maxIdempotencyKeyLength',
  },
  'src/data/service/sessions/session-size.ts': {
    'Keys that one request': 'listingLimit.*keys listingLimit.*bytes',
  },
  'src/data/topology/partitioner-queue.ts': { 'Ranges of a model': 'maxRangesToHash' },
  'src/data/topology/range-edits.ts': { 'Ranges in a keyspace': 'maxRanges' },
  'src/replication/causality/outcomes.ts': { 'Writes to a key that': 'maxFences' },
  'src/replication/causality/record-retention.ts': { 'Writes to one record': 'maxOutcomes' },
  'src/security/access/feed/held-keys.ts': { 'Matches that it tracks': 'maxKeys' },
  'src/security/access/feed/view.ts': {
    'Matches that it reads': 'maxSeedRows',
    "Lookups of a USER's": 'maxLookups',
  },
  'src/security/access/store/check-references.ts': { 'Records that one request': 'maxParents' },
  'src/security/access/store/visible-page.ts': { 'Scan for one page': 'rows lookups' },
  'packages/client/src/outbox/outbox.ts': {
    'Writes in the outbox': 'maxWrites',
    'Keys in `useOutbox()': 'maxDenied',
  },
  'packages/client/src/outbox/resending.ts': { 'Time for which any write': 'safeRetryMs' },
  'packages/client/src/react/use-presence.ts': { 'Members that `usePresence`': 'maxMembers' },
  'src/data/service/transactions/transaction-api.ts': { 'A transaction or': 'keys bytes' },
  'src/data/service/sessions/session-token.ts': { 'Session tokens': 'perRequest keys bytes' },
  'src/data/models/validation/pattern.ts': { Matching: 'steps' },
  'src/api/graphql/models/queries/filter-size.ts': {
    'Objects in one': 'objects depth',
    'Values in its': 'values',
    'Its strings': 'textCharacters',
    'Its searches': 'searchCharacters searchBytes',
    'Fields in `orderBy`': 'fields',
  },
  'src/replication/indexing/definition.ts': {
    'Indexes in a keyspace': 'perKeyspace',
    'Fields in an index': 'fields pathBytes',
    'Unique values': 'claims',
    'Indexed values': 'termBytes',
    'Elements of a list': 'listElements',
    'Index entries': 'listEntries listChars',
    'Different words': 'words',
  },
};

const rows = Object.entries(sources).flatMap(([file, items]) =>
  Object.entries(items).map(([item, names]) => ({ file, item, names: names.split(' ') })),
);

test.each(rows)('the limits page has the number of the source: $item', ({ file, item, names }) => {
  const numbers = stated.get(item) ?? [...stated].find(([cell]) => cell.startsWith(item))?.[1];
  expect(numbers?.slice(0, names.length)).toEqual(names.map((name) => constant(file, name)));
});

/** Returns the phrases such as "up to 1,000 records" that have a number of the limits page. */
function repeatedLimits(markdown: string): string[] {
  // Small numbers and times have too many other meanings.
  const limits = new Set([...stated.values()].flat().filter((number) => number >= 100));
  const phrase = `\\b(?:up to|at most|more than|over|beyond|limited to|first|latest) ${quantity}( \\w+)?`;
  return (markdown.replaceAll(/^```[^]*?^```$/gm, '').match(new RegExp(phrase, 'gi')) ?? [])
    .filter((text) => !/\d (ms|seconds|minutes|hour|days)\b/.test(text))
    .filter((text) => limits.has(numbersIn(text)[0]!));
}

/** Phrases about something else that happen to have the number of a limit. */
const coincidences = new Set([
  'docs/guides/apollo.md: up to 4,000 characters',
  'docs/guides/server-code.md: Beyond 1,000 records',
]);

test('the guides link to the limits page instead of repeating its numbers', () => {
  const repeated = globSync(['README.md', 'docs/*.md', 'docs/guides/*.md'], { cwd: root }).flatMap(
    (path) => repeatedLimits(read(path)).map((phrase) => `${path}: ${phrase}`),
  );
  expect(repeated.filter((found) => !coincidences.has(found))).toEqual([]);
});

test('control: a repeated limit is detected', () => {
  const text = 'It takes up to 1,000 records of at most 256 KiB each, and up to 77 others.';
  expect(repeatedLimits(text)).toEqual(['up to 1,000 records', 'at most 256 KiB each']);
});
