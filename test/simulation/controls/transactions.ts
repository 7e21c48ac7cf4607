import { consensusRules } from '../../../src/replication/paxos/proposer.ts';
import {
  transactionRules,
  type TransactionRules,
} from '../../../src/replication/transactions/rules.ts';
import type { Control } from './controls.ts';
import type { Defects } from './defects.ts';

export function without(...names: readonly (keyof TransactionRules)[]): () => Defects {
  const rules = { ...transactionRules, ...Object.fromEntries(names.map((name) => [name, false])) };
  return () => ({ parts: { transactions: { rules } } });
}

export const transactionControls: readonly Control[] = [
  {
    name: 'a key that is only checked gets no intent',
    ...{ scenario: 'list-append', violation: /^dependency cycle: .*-rw .*-rw / },
    defects: without('lockChecked'),
  },
  {
    name: "a reader ignores an intent and its transaction's record",
    ...{ scenario: 'bank', violation: /^wrong total/ },
    defects: without('readIntents'),
  },
  {
    name: 'an intent is dropped before the abort is recorded',
    ...{ scenario: 'bank', violation: /^wrong total: the final state/ },
    defects: without('recordAborts'),
  },
  {
    name: 'a commit takes a new ballot after its early prepare',
    scenario: 'bank',
    violation: /^wrong total/,
    defects: () => ({ parts: { rules: { ...consensusRules, keepEarlyBallot: false } } }),
  },
  {
    name: 'a prepare replaces a committed intent without applying it',
    scenario: 'bank',
    violation: /^wrong total/,
    defects: without('finishFirst'),
  },
  {
    name: 'a snapshot reads its keys once',
    ...{ scenario: 'bank', violation: /^wrong total/ },
    defects: without('readTwice'),
  },
  {
    name: 'a reader that finds no record does not confirm the intent',
    ...{ scenario: 'list-append', violation: /^(stale read|dependency cycle)/ },
    defects: without('confirmIntent'),
  },
];
