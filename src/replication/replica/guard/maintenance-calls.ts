import type { CallOptions, Replica } from '../replica.ts';

/** The calls of `GuardedReplica` that are off the data path. They pass the circuit breaker, but no in-flight limit. */
export abstract class MaintenanceCalls {
  protected readonly inner: Replica;

  constructor(inner: Replica) {
    this.inner = inner;
  }

  /** `call` names the call in metrics and traces. */
  protected abstract guard<T>(call: string, send: () => Promise<T>): Promise<T>;
  /** Like `guard`, and also rejects the call unless the replica counts toward quorums. */
  protected abstract guardVote<T>(
    call: string,
    options: CallOptions,
    send: () => Promise<T>,
  ): Promise<T>;

  deleteKeyspace: Replica['deleteKeyspace'] = (request, options) =>
    this.guard('delete_keyspace', () => this.inner.deleteKeyspace(request, options));
  claimHints: Replica['claimHints'] = (claim, options) =>
    this.guard('claim_hints', () => this.inner.claimHints(claim, options));
  removeHints: Replica['removeHints'] = (removal, options) =>
    this.guard('remove_hints', () => this.inner.removeHints(removal, options));
  countHints: Replica['countHints'] = (options) =>
    this.guard('count_hints', () => this.inner.countHints(options));
  hasHintFor: Replica['hasHintFor'] = (ref, options) =>
    this.guard('find_hints', () => this.inner.hasHintFor(ref, options));
  expireHints: Replica['expireHints'] = (limit, options) =>
    this.guard('expire_hints', () => this.inner.expireHints(limit, options));
  bucketDigests: Replica['bucketDigests'] = (request, options) =>
    this.guardVote('bucket_digests', options, () => this.inner.bucketDigests(request, options));
  keyDigests: Replica['keyDigests'] = (request, options) =>
    this.guardVote('key_digests', options, () => this.inner.keyDigests(request, options));
  sampleSizes: Replica['sampleSizes'] = (requests, options) =>
    this.guardVote('sample_sizes', options, () => this.inner.sampleSizes(requests, options));
  summarizeKeyspaces: Replica['summarizeKeyspaces'] = (request, options) =>
    this.guardVote('summarize_keyspaces', options, () =>
      this.inner.summarizeKeyspaces(request, options),
    );
  fillTokens: Replica['fillTokens'] = (limit, options) =>
    this.guard('fill_tokens', () => this.inner.fillTokens(limit, options));
  listTombstones: Replica['listTombstones'] = (request, options) =>
    this.guard('gone_keys', () => this.inner.listTombstones(request, options));
  collect: Replica['collect'] = (ref, expected, options) =>
    this.guard('collect', () => this.inner.collect(ref, expected, options));
  trimRecords: Replica['trimRecords'] = (ref, request, options) =>
    this.guard('trim_records', () => this.inner.trimRecords(ref, request, options));
  listEmptyRows: Replica['listEmptyRows'] = (request, options) =>
    this.guard('empty_rows', () => this.inner.listEmptyRows(request, options));
  raisePromiseFloor: Replica['raisePromiseFloor'] = (ballot, options) =>
    this.guard('raise_floor', () => this.inner.raisePromiseFloor(ballot, options));
  reapEmptyRow: Replica['reapEmptyRow'] = (ref, verdict, options) =>
    this.guard('reap_empty_row', () => this.inner.reapEmptyRow(ref, verdict, options));
  listDeadCells: Replica['listDeadCells'] = (request, options) =>
    this.guardVote('ended_cells', options, () => this.inner.listDeadCells(request, options));
  retire: Replica['retire'] = (dead, options) =>
    this.guard('retire', () => this.inner.retire(dead, options));
  listIntents: Replica['listIntents'] = (request, options) =>
    this.guardVote('list_intents', options, () => this.inner.listIntents(request, options));
  claimRepair: Replica['claimRepair'] = (request, options) =>
    this.guard('claim_repair', () => this.inner.claimRepair(request, options));
  reportRepair: Replica['reportRepair'] = (progress, options) =>
    this.guard('note_repair', () => this.inner.reportRepair(progress, options));
  copyOut: Replica['copyOut'] = (request, options) =>
    this.guardVote('copy_out', options, () => this.inner.copyOut(request, options));
  readIndexes: Replica['readIndexes'] = (keyspace, options) =>
    this.guard('read_indexes', () => this.inner.readIndexes(keyspace, options));
  installIndexes: Replica['installIndexes'] = (keyspace, catalog, options) =>
    this.guard('install_indexes', () => this.inner.installIndexes(keyspace, catalog, options));
  readTerms: Replica['readTerms'] = (request, options) =>
    this.guard('read_terms', () => this.inner.readTerms(request, options));
  writeTerms: Replica['writeTerms'] = (batch, options) =>
    this.guard('write_terms', () => this.inner.writeTerms(batch, options));
  countEntries: Replica['countEntries'] = (request, options) =>
    this.guard('count_entries', () => this.inner.countEntries(request, options));
  history: Replica['history'] = (ref, request, options) =>
    this.guard('history', () => this.inner.history(ref, request, options));
}
