import type { Sample } from '../harness/measure.ts';
import { median, whole } from '../harness/table.ts';
import { format, ratiosByRound } from './markdown.ts';

// The tables that `--manual` prints for docs/reference/performance.md and the README.

/** Maps each workload to the label of its row. */
type Rows = Readonly<Record<string, string>>;

const sections: Readonly<Record<string, Rows>> = {
  'Typed lists': {
    tasks: '50 tasks with their board and assignee, cached',
    'tasks cache off': '50 tasks, with the cache off',
    'tasks as USER': '50 tasks, cached, as a signed-in USER',
    'tasks 10x uniform': '50 tasks, with data ten times the cache',
    'tasks 50% writes': '50 tasks, with 50% writes',
    boards: '20 boards with 5 tasks each, cached',
    'boards 10x uniform': '20 boards, with data ten times the cache',
    'boards 50% writes': '20 boards, with 50% writes',
  },
  'Filters and counts': {
    'articles by index': '20 articles from a named index query',
    'articles where': 'With a `where` that the same index covers',
    'articles cache off': 'The same with the cache off',
    'articles 10x cache off': 'The same among ten times the records',
    'articles with likes': '20 articles, each with its author and a count of ten likes',
  },
  'Lists of keys': {
    ...keyList('getMany', 20),
    ...keyList('range', 50),
    ...keyList('find', 20),
  },
  'Single keys and transactions': {
    get: '`get`',
    put: '`put`, last write wins',
    'put SIBLINGS': '`put`, siblings',
    'put LINEARIZABLE': '`put` at LINEARIZABLE',
    'put LEADER': '`put` at LINEARIZABLE, with a leader',
    'YCSB A': 'YCSB A: half `get`, half `put`',
    update: 'Typed update',
    'update as USER': 'Typed update as a signed-in USER',
    transfer: 'Transfer between two accounts',
  },
};

const readme: Rows = {
  tasks: 'A typed list of 50 tasks, each with its board and assignee, from the cache',
  'tasks cache off': 'The same list with the cache off',
  'articles with likes': '20 articles, each with its author and a count of likes, from the cache',
  update: 'A typed update',
  get: 'A read of one key',
  put: 'A last-write-wins write of one key',
};

const peerTitles = { postgraphile: 'PostGraphile', mercurius: 'Mercurius', etcd: 'etcd' };

export const manualWorkloads = Object.values(sections).flatMap((rows) => Object.keys(rows));

function keyList(name: string, length: number): Rows {
  return {
    [name]: `\`${name}\` of ${length}, cached`,
    [`${name} 10x Zipfian`]: `\`${name}\`, with data ten times the cache`,
    [`${name} 50% writes`]: `\`${name}\`, with 50% writes`,
  };
}

/** Returns the sections of the performance page. A peer's cell also has Quorate's rate divided by the peer's. */
export function manualTables(samples: readonly Sample[]): string {
  return Object.entries(sections)
    .map(([heading, rows]) => `### ${heading}\n\n${tableOf(rows, samples, { hasRatios: true })}`)
    .join('\n\n');
}

export function readmeTable(samples: readonly Sample[]): string {
  return tableOf(readme, samples, { hasRatios: false });
}

function tableOf(
  rows: Rows,
  all: readonly Sample[],
  { hasRatios }: { hasRatios: boolean },
): string {
  const samples = all.filter(({ workload }) => workload in rows);
  const peers = Object.entries(peerTitles).filter(([peer]) =>
    samples.some(({ contender }) => contender === peer),
  );
  const lines = Object.entries(rows).map(([name, label]) => {
    const of = (wanted: string): readonly Sample[] =>
      samples.filter(({ workload, contender }) => workload === name && contender === wanted);
    const peerCells = peers.map(([peer]) => {
      const ratios = hasRatios ? ratiosByRound(of('quorate'), of(peer)) : [];
      return rateOf(of(peer)) + (ratios.length > 0 ? ` (${median(ratios).toFixed(2)})` : '');
    });
    return [label, rateOf(of('quorate')), ...peerCells];
  });
  return format(['Request', 'Quorate', ...peers.map(([, title]) => title)], lines);
}

function rateOf(rounds: readonly Sample[]): string {
  return rounds.length > 0 ? whole(median(rounds.map(({ perSecond }) => perSecond))) : '';
}
