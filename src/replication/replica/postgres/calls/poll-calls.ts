import { decodeCell } from '../../../causality/cell-codec.ts';
import type { PolledChange, PollRequest, PollResult } from '../../change-poller.ts';
import { memoize } from '../../../../base/runtime/memoize.ts';
import { byPosition, type CallKind } from '../batching/call-kind.ts';
import { detectGap, positionOfHead, unseenTransactions } from '../changes/log-position.ts';
import type { Row } from '../connection/connection.ts';
import { pollChanges, pollListedKeys } from '../statements/change-statements.ts';
import { missingIdentityError } from './cell-calls.ts';

type LoggedChange = readonly [keyspace: string, key: string, cell: [string, string, string] | null];

/** The polls of different tenants share a statement. */
export const pollKind: CallKind<PollRequest, PollResult> = {
  name: 'poll_changes',
  statement: pollChanges,
  writes: false,
  mayRepeatKeys: true,
  maxBatchSize: 32,
  incarnationColumn: 1,
  // Not the tenant's flow. A poll behind its scans would be overdue, and each read that it could save would add a scan.
  keyOf: () => 'poll',
  epochOf: ({ epoch }) => epoch,
  values: (polls) => {
    const unseen = polls.map(unseenBy);
    return [
      polls.map(({ tenant }) => tenant),
      polls.map(({ keyspaces }) => joinNames(keyspaces)),
      polls.map(({ keyspaces }) => joinNames(keyspaces.filter(({ needsCells }) => needsCells))),
      polls.map(({ keyspaces }) => joinNames(keyspaces.filter(({ prefixes }) => prefixes))),
      polls.map(({ keyspaces }) =>
        keyspaces.map(({ prefixes }) => (prefixes ? joinPrefixes(prefixes) : '')).join(''),
      ),
      unseen.map(({ from }) => from),
      unseen.map(({ running }) => running.join(',')),
      polls.map(rowsToExamine),
      polls.map(({ bytes }) => bytes),
    ];
  },
  replies: byPosition((row, poll) => (row ? parsePoll(row, poll) : missingIdentityError())),
};

/** For polls with `listedIn`. They can pass many more rows, so they wait in their tenant's flow. */
export const listedPollKind: CallKind<PollRequest, PollResult> = {
  ...pollKind,
  name: 'poll_listed_keys',
  statement: pollListedKeys,
  maxBatchSize: 8,
  keyOf: ({ tenant }) => `${tenant}\0poll`,
  values: (polls) => {
    const unseen = polls.map(unseenBy);
    return [
      polls.map(({ tenant }) => tenant),
      polls.map(({ keyspaces }) => joinNames(keyspaces)),
      unseen.map(({ from }) => from),
      unseen.map(({ running }) => running.join(',')),
      polls.map(rowsToExamine),
      polls.map(({ listedIn }) => JSON.stringify(listedIn?.bounds)),
      polls.map(({ listedIn }) => (listedIn?.maxKeys ?? 0) + 1),
    ];
  },
};

const unseenBy = ({ after }: PollRequest) => unseenTransactions(after?.seen ?? '3:3:');
const rowsToExamine = ({ after, limit }: PollRequest): number => (after ? limit + 1 : 0);

function joinNames(keyspaces: PollRequest['keyspaces']): string {
  return keyspaces.map(({ storageName }) => storageName).join('\u0001');
}

const joinPrefixes = memoize((prefixes: ReadonlySet<string>) => [...prefixes].join(''));

function parsePoll(row: Row, { after, limit, listedIn }: PollRequest): PollResult {
  const [, , scanned, text] = row as readonly [number, string, number, string | null];
  const head = row.slice(4);
  const position = positionOfHead(head);
  if (!after || scanned > limit || detectGap(after, head))
    return { position, changes: undefined, scanned };
  const logged = text === null ? [] : (JSON.parse(text) as readonly LoggedChange[]);
  const isComplete = logged.length <= (listedIn?.maxKeys ?? Infinity);
  return { position, changes: isComplete ? logged.map(toChange) : undefined, scanned };
}

function toChange([storageName, key, texts]: LoggedChange): PolledChange {
  if (!texts) return { storageName, key };
  const [siblings, context, outcomes] = texts;
  return { storageName, key, cell: decodeCell({ siblings, context, outcomes }) };
}
