import { expect, test } from '@jest/globals';
import {
  coverageOf,
  noFindings,
  withTopology,
} from '../../../src/data/feed/history/log-coverage.ts';

const sinceMs = 1_000_000;
const members = (ids: string) => [...ids].map((id) => ({ id }));
const record = (epoch: number, ids: string, more = {}) => ({
  epoch,
  members: members(ids),
  ...more,
});
const change = (stage: string, ids: string) => ({ move: { stage, members: members(ids) } });
const replacing = (from: string, to: string) => [
  record(2, from, change('FILL', to)),
  record(5, to),
];

/** `read` lists the logs that were read, in capitals if the replica was admitted after the time. */
test.each([
  { name: 'all logs', read: 'abc', unread: '' },
  { name: 'one is down', read: 'ab', unread: 'c' },
  { name: 'two are down', read: 'a', unread: 'bc', problem: 'b cannot be read' },
  { name: 'one is down and one wiped', read: 'aB', unread: 'bc', problem: 'b was wiped' },
  {
    name: 'two of different keys are down',
    now: 'abcdef',
    groups: ['abc', 'def'],
    read: 'abde',
    unread: 'cf',
  },
  { name: 'one without the keys is down', now: 'abcd', groups: ['a'], read: 'a', unread: '' },
  {
    name: 'the cluster is new',
    logged: [record(1, 'abc', { isInitial: true })],
    read: 'ABC',
    unread: '',
  },
  {
    name: 'all were wiped, and a leader elected',
    logged: [record(1, 'abc')],
    read: 'ABC',
    unread: 'abc',
    problem: 'wiped',
  },
  {
    name: 'the cluster has grown',
    now: 'abcdef',
    logged: replacing('abc', 'abcdef'),
    read: 'abcDEF',
    unread: '',
  },
  {
    name: 'one was replaced',
    now: 'abd',
    logged: replacing('abc', 'abd'),
    read: 'abD',
    unread: 'c',
  },
  {
    name: 'two were replaced',
    now: 'ade',
    logged: replacing('abc', 'ade'),
    read: 'aDE',
    unread: 'bc',
    problem: 'b left the cluster',
  },
  {
    name: 'one is down, and the copies have changed',
    logged: replacing('abc', 'abc'),
    hasOtherCopies: true,
    read: 'ab',
    unread: 'c',
    problem: 'c cannot be read',
  },
])(
  '$name',
  ({ now = 'abc', groups = ['abc'], logged = [], read, unread, problem, hasOtherCopies }) => {
    const admitted = [...read].map((id) => [id.toLowerCase(), id < 'a' ? sinceMs + 1_000 : 0]);
    const findings = logged.reduce(
      (all, one) => withTopology(all, one, { atMs: sinceMs + 500, hasOtherCopies }),
      { ...noFindings, admittedAtMs: Object.fromEntries(admitted) },
    );
    const topology = record(logged.at(-1)?.epoch ?? 1, now);
    const period = {
      sinceMs,
      topology,
      groups: groups.map((ids) => [...ids]),
      copies: groups[0].length,
    };
    expect(coverageOf(findings, period)).toEqual({
      unread: [...unread],
      problem: problem && expect.stringContaining(problem),
    });
  },
);
