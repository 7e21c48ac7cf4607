/**
 * Runs a search in several ways, which take turns until one has the result: by each of a few words, and as it would run
 * without a word index. Nothing says beforehand which is cheapest. See docs/internals/queries.md.
 */
import { StoreError } from '../../base/errors.ts';
import { planQuery, scansWords } from '../../data/queries/plan.ts';
import type { Query } from '../../data/queries/query.ts';
import { planWithRules } from '../../data/queries/rule-plan.ts';
import { allSearchTermsOf } from '../../data/queries/search-terms.ts';
import type { Call } from '../../data/service/store.ts';
import type { PlanReport } from './plan-reports.ts';
import { readableOf } from './readable.ts';
import type { QueryRunnerDeps } from './run.ts';
import { Contender, Turns, withdrawal, type Contest, type Search } from './contenders.ts';

const maxWords = 4;
/** A shorter prefix starts a word of most texts. */
const minRarePrefix = 3;
/** The records that a USER's narrow plan reads first, because a word index also lists everyone else's. */
const userHeadStart = 250;
/** The part of a request's own timeout that the words leave to the ordinary plan, since one read can take all of theirs. */
const reservedShare = 0.25;

/** Returns undefined unless a word index can serve the query. */
export function searchOf(models: QueryRunnerDeps['models'], query: Query): Search | undefined {
  const model = models.get(query.model);
  if (!model?.shape.fields.some(({ isSearchable }) => isSearchable)) return undefined;
  const terms = allSearchTermsOf(model, query.filter);
  const isServed = terms.length > 0 && scansWords(planQuery(model, query, { wordRank: 0 }));
  return isServed ? { model, query, terms } : undefined;
}

interface SearchScope {
  readonly deps: QueryRunnerDeps;
  readonly call: Call;
  /** Receives the plans of all contenders that have run, the winner's first. */
  readonly plans: PlanReport[];
}

/** Returns the first complete result, or else a short page. A word that is too common or cannot be read only drops out. */
export async function runSearch<Result extends object>(
  search: Search,
  scope: SearchScope,
  attempt: (contender: Contender, call: Call) => Promise<readonly Result[]>,
): Promise<readonly Result[]> {
  const { deps, call, plans } = scope;
  const startMs = deps.clock.monotonicMs() - (call.waitedMs ?? 0);
  const contest: Contest = { ...search, turns: new Turns(), unavailable: [] };
  const contenders = contendersFor(contest, await headStartOf(search, scope));
  const outcome: { winner?: Contender; results?: readonly Result[]; error?: unknown } = {};
  const fail = (error: unknown, isWord: boolean): void => {
    if (isWord && isOutage(error)) {
      // The other words would wait for the same replicas.
      for (const index of new Set(search.terms.map((term) => term.index)))
        contest.unavailable.push({ model: search.model.name, index });
      outcome.error = error;
      return;
    }
    if (!isExcess(error)) contest.turns.end();
    if (!(error instanceof StoreError)) throw error;
    if (!isExcess(error)) outcome.error = error;
    else if (!isWord) outcome.error ??= error;
  };
  const run = async (contender: Contender): Promise<void> => {
    if (!(await contender.start())) return;
    const isWord = contender.wordRank !== undefined;
    try {
      const reservedMs = isWord ? reservedShare * (call.options.timeoutMs ?? 0) : 0;
      const waitedMs = deps.clock.monotonicMs() - startMs + reservedMs;
      const results = await attempt(contender, { ...call, waitedMs });
      const isShort = results.some((page) => 'endCursor' in page || 'startCursor' in page);
      // A word's short page gets further than the ordinary plan's.
      if (!isShort || outcome.winner?.wordRank === undefined)
        Object.assign(outcome, { winner: contender, results });
      if (!isShort) contest.turns.end();
    } catch (error) {
      if (error !== withdrawal) fail(error, isWord);
    } finally {
      contest.turns.pass();
    }
  };
  const running = contenders.map(run);
  contest.turns.pass();
  await Promise.all(running);
  const { winner, results, error } = outcome;
  for (const one of new Set([winner, ...contenders]))
    for (const plan of one?.plans ?? []) {
      // The ordinary plan reads no further than the words do.
      const isBounded = plan.model === search.model.name && contest.unavailable.length === 0;
      plans.push(isBounded ? { ...plan, isFullScan: false } : plan);
    }
  if (!results) throw error;
  deps.metrics?.searches.inc({ plan: winner?.wordRank === undefined ? 'ordinary' : 'words' });
  return results;
}

function isOutage(error: unknown): boolean {
  return error instanceof StoreError && ['READ_TIMEOUT', 'QUORUM_UNAVAILABLE'].includes(error.code);
}

function isExcess(error: unknown): boolean {
  return error instanceof StoreError && ['LIMIT_EXCEEDED', 'OVERLOADED'].includes(error.code);
}

/** The words together get as much work as the ordinary plan, which follows the first of them at the latest. */
function contendersFor(contest: Contest, headStart: number): readonly Contender[] {
  const weight = Math.min(maxWords, new Set(contest.terms.map(({ text }) => text)).size);
  return Array.from(
    { length: weight },
    (_, wordRank) => new Contender(contest, { wordRank, weight, effort: 0 }),
  ).toSpliced(1, 0, new Contender(contest, { weight: 1, effort: -headStart }));
}

/** Returns how many records the ordinary plan reads before any word is tried. 1 gives it the first read. */
async function headStartOf({ model, query, terms }: Search, scope: SearchScope): Promise<number> {
  const { store, caller } = scope.deps;
  const isUser = caller.role === 'USER';
  const own = { query, plan: planQuery(model, query) };
  const implied = isUser && (await readableOf(store, scope.call, model));
  const { plan } = (implied ? planWithRules(model, own, implied, {}) : undefined) ?? own;
  if (plan.narrowing >= 1) return isUser ? userHeadStart : 1;
  return Number(terms.every(({ isPrefix, text }) => isPrefix && text.length < minRarePrefix));
}
