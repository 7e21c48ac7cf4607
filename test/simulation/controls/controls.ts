import { consensusRules } from '../../../src/replication/paxos/proposer.ts';
import { deathBeforeHint, twoOutages } from '../scripts/fallbacks.ts';
import {
  acceptOnEndedPromise,
  forgottenAccept,
  lostWithoutRetag,
  refusalOnCachedValue,
  refusalOnHalfAccepted,
  repairPastPromise,
  replacedByLostProposal,
} from '../scripts/paxos.ts';
import type { Script } from '../scripts/stage.ts';
import { commitOutOfOrder, secondSubscriber } from '../scripts/feeds.ts';
import type { Process } from '../world/process.ts';
import { lateMint, mintOnNewDisk } from '../scripts/minting.ts';
import { fencedWriteReturns, readDuringResolution } from '../scripts/resolving.ts';
import { readAfterUnlistedVersion, readOfSecondDependency } from '../scripts/sessions.ts';
import type { Defects } from './defects.ts';
import { forgetfulFeed, losingFeed, onOldReplicas, reorderingFeed, unsteadyFeed } from './feeds.ts';
import {
  AbsentLink,
  CollectingLink,
  ConfidentLink,
  EchoingLink,
  ForgettingLink,
  GatewayNamedLink,
  HastyAccepts,
  HintingLink,
  LastPageLink,
  OneTenantLink,
  OverwritingAccepts,
  OverwritingLink,
  RepairMarkingLink,
  ShortPageLink,
  SilentSumsLink,
  TruncatingLink,
} from './links.ts';
import {
  readingPastTheOldestRunning,
  silentAboutTrimming,
  withoutRecall,
  withFirstKeyFilter,
} from './logs.ts';
import { clockControls } from './clocks.ts';
import { cuttingControls } from './cuts.ts';
import { documentControls } from './documents.ts';
import { livePageControls } from './live-pages.ts';
import { erasureControls } from './erasure.ts';
import { loneWriterControls } from './lone-writer.ts';
import { movingControls } from './moves.ts';
import {
  AnyNameReplica,
  CarelessReplica,
  ForgetfulReplica,
  HastyReplica,
  LastArrivalReplica,
  ObligingReplica,
  StubbornReplica,
  UnawareReplica,
  UnruledReplica,
  ZombieReplica,
} from './replicas.ts';
import {
  ForgottenFences,
  LyingLogs,
  SilentLogs,
  UnrenewedLink,
  UnsettledReads,
  UnstampedFences,
} from './settlement-links.ts';
import {
  downgrading,
  neverRefusing,
  withForgetfulWrites,
  withHintsCounted,
  withoutIdempotency,
  withoutSession,
  withoutWriteBack,
  withStaleReads,
  withWholeTokens,
} from './stores.ts';
import { accessControls } from './access.ts';
import { applicationControls } from './application.ts';
import { attemptControls } from './attempts.ts';
import { indexControls } from './indexes.ts';
import { lossControls } from './losses.ts';
import { leaderControls } from './leaders.ts';
import { pushControls } from './pushes.ts';
import { regionControls } from './regions.ts';
import { replacedKeyspaceControls } from './replaced-keyspaces.ts';
import { stalenessControls } from './staleness.ts';
import { backupControls } from './backups.ts';
import { undoControls } from './undo.ts';
import { transactionControls } from './transactions.ts';
import { uniqueControls } from './unique.ts';
import { userWriteControls } from './user-writes.ts';
import { validatedReadControls } from './validated-reads.ts';
import { sharedReadControls } from './shared-reads.ts';

/** A deliberate defect and the scenario whose checker must catch it. */
export interface Control {
  readonly name: string;
  readonly scenario: string;
  /** Needed if random faults catch the defect on fewer than one seed in ten. */
  readonly script?: Script;
  /**
   * The violation that counts as catching it. Default: any broken guarantee that the scenario's `check` finds, but not
   * a late response, an unexplained error or a run in which too little happened.
   */
  readonly violation?: RegExp;
  /** Called once per run, because some defects are stateful. */
  readonly defects: () => Defects;
}

const isGateway = ({ name }: Process): boolean => name.startsWith('g');

/** All negative controls. Every guarantee has at least one. */
export const controls: readonly Control[] = [
  {
    name: 'no anti-entropy',
    scenario: 'repair',
    defects: () => ({ parts: { repair: { antiEntropyEveryMs: 0 } } }),
  },
  {
    name: 'each replica forgets deletions by itself, whatever the others hold',
    scenario: 'repair',
    defects: () => ({ link: (link) => new CollectingLink(link) }),
  },
  {
    name: 'repair overwrites instead of joining',
    scenario: 'one-siblings',
    defects: () => ({
      link: (link, { process }) => (isGateway(process) ? link : new OverwritingLink(link)),
    }),
  },
  {
    name: 'dots minted in the name of the gateway',
    scenario: 'one-siblings',
    defects: () => ({
      link: (link, { process }) =>
        isGateway(process) ? new GatewayNamedLink(link, process.name) : link,
    }),
  },
  {
    name: 'statements act after their deadline',
    scenario: 'one-siblings',
    script: lateMint,
    defects: () => ({ replica: (options) => new ZombieReplica(options) }),
  },
  {
    name: 'an unanswered mint is taken for a refused one',
    scenario: 'one-siblings',
    defects: () => ({ link: (link) => new ConfidentLink(link) }),
  },
  {
    name: 'tombstones are forgotten at once',
    scenario: 'one-siblings',
    defects: () => ({ replica: (options) => new ForgetfulReplica(options) }),
  },
  {
    name: 'a wiped replica comes back under its old name',
    scenario: 'one-siblings',
    defects: () => ({ keepsIncarnation: true, unnoticed: true, wipes: true }),
  },
  {
    name: 'a replica does not check in whose name a dot is minted',
    scenario: 'one-siblings',
    script: mintOnNewDisk,
    defects: () => ({
      replica: (options) => new AnyNameReplica(options),
      unnoticed: true,
    }),
  },
  {
    name: 'tenants share their keys',
    scenario: 'one-siblings',
    defects: () => ({ link: (link) => new OneTenantLink(link) }),
  },
  {
    name: 'no anti-entropy',
    scenario: 'one-siblings',
    defects: () => ({ noAntiEntropy: true }),
  },
  {
    name: 'the last arrival wins, not the last write',
    scenario: 'one-lww',
    defects: () => ({ replica: (options) => new LastArrivalReplica(options) }),
  },
  {
    name: 'no write-back: repair in the background only',
    scenario: 'quorum-partial',
    violation: /goes back behind/,
    defects: () => ({ store: withoutWriteBack }),
  },
  {
    name: 'hints counted as acknowledgements',
    scenario: 'quorum',
    defects: () => ({
      link: (link, { process }) =>
        isGateway(process) ? new HintingLink(link, process.clock) : link,
    }),
  },
  {
    name: 'a lost disk, or an older copy, is not noticed',
    scenario: 'quorum-disks',
    defects: () => ({ unnoticed: true }),
  },
  {
    name: 'a standby is taken for its primary',
    scenario: 'quorum-standbys',
    defects: () => ({ trustsStandbys: true }),
  },
  {
    name: 'hints counted as acknowledgements without "sloppy"',
    scenario: 'handoff',
    defects: () => ({ store: withHintsCounted }),
  },
  {
    name: 'hints that are acknowledged, and not kept',
    scenario: 'sloppy',
    defects: () => ({ replica: (options) => new CarelessReplica(options) }),
  },
  {
    name: 'a row that was handed over goes on under its old name',
    scenario: 'outages',
    script: twoOutages,
    defects: () => ({ replica: (options) => new UnawareReplica(options) }),
  },
  {
    name: 'no anti-entropy: what a gateway minted elsewhere before it died stays there',
    scenario: 'strays',
    script: deathBeforeHint,
    defects: () => ({ parts: { repair: { antiEntropyEveryMs: 0 } } }),
  },
  {
    name: '"not found" counted before a quorum has said so',
    scenario: 'quorum',
    defects: () => ({ link: (link) => new AbsentLink(link) }),
  },
  {
    name: 'session token not looked at',
    scenario: 'session',
    defects: () => ({ store: withoutSession }),
  },
  {
    name: 'what a token lists of a key is taken for all that was seen of it',
    scenario: 'session-bulk',
    script: readAfterUnlistedVersion,
    defects: () => ({ store: withWholeTokens }),
  },
  {
    name: 'a write does not know the token of its session',
    scenario: 'session-newest',
    defects: () => ({ store: withForgetfulWrites }),
  },
  {
    name: 'SESSION writes store no dependencies',
    scenario: 'session',
    defects: () => ({ link: (link) => new TruncatingLink(link, 0) }),
  },
  {
    name: 'dependency list truncated to one',
    scenario: 'causal',
    script: readOfSecondDependency,
    defects: () => ({ link: (link) => new TruncatingLink(link, 1) }),
  },
  {
    name: 'causal token not looked at',
    scenario: 'causal',
    defects: () => ({ store: withoutSession }),
  },
  {
    name: 'rule A off: repair goes past a promise',
    scenario: 'linearizable',
    script: repairPastPromise,
    defects: ruleAOff,
  },
  {
    name: 'rule B off: a round that changes nothing does not re-tag',
    scenario: 'linearizable',
    script: lostWithoutRetag,
    defects: () => ({ parts: { rules: { ...consensusRules, retag: false } } }),
  },
  {
    name: 'a refused compare-and-set does not finish its round',
    scenario: 'linearizable',
    script: refusalOnHalfAccepted,
    defects: () => ({ parts: { rules: { ...consensusRules, acceptOnDisagreement: false } } }),
  },
  {
    name: 'amnesia: a wiped replica takes part at once',
    scenario: 'linearizable',
    script: forgottenAccept,
    defects: () => ({ unnoticed: true }),
  },
  {
    name: 'a lost disk, or an older copy, is not noticed',
    scenario: 'linearizable-disks',
    defects: () => ({ unnoticed: true }),
  },
  {
    name: 'a promise that came with an accept serves twice',
    scenario: 'linearizable-alone',
    defects: () => ({ parts: { rules: { ...consensusRules, singleUsePromise: false } } }),
  },
  {
    name: 'an accept goes through although another proposer was met since',
    scenario: 'linearizable-alone',
    script: acceptOnEndedPromise,
    defects: () => ({ replica: (options) => new ObligingReplica(options) }),
  },
  {
    name: 'a refusal is answered on a promise that came with an accept',
    scenario: 'linearizable-alone',
    script: refusalOnCachedValue,
    defects: () => ({ parts: { rules: { ...consensusRules, prepareForNoOp: false } } }),
  },
  {
    name: 'LINEARIZABLE reads served at ONE',
    scenario: 'linearizable',
    defects: () => ({ store: withStaleReads }),
  },
  {
    name: 'a retry is applied again',
    scenario: 'linearizable',
    defects: () => ({ store: withoutIdempotency }),
  },
  {
    name: 'an accepted version overwrites what it has not read',
    scenario: 'mixed',
    defects: () => ({ link: (link) => new OverwritingAccepts(link) }),
  },
  {
    name: 'a re-tagged version is new to those who have replaced it',
    scenario: 'mixed',
    defects: () => ({ link: (link) => new ForgettingLink(link) }),
  },
  {
    name: 'a proposal removes what it has read before it is chosen',
    scenario: 'mixed',
    script: replacedByLostProposal,
    // Hints would mask the defect.
    defects: () => ({
      link: (link) => new HastyAccepts(link),
      parts: { hints: { enabled: false } },
    }),
  },
  {
    name: 'a fence is not looked at by reads',
    scenario: 'resolve',
    script: fencedWriteReturns,
    defects: () => ({
      link: (link, { process }) =>
        isGateway(process) ? new UnsettledReads(link, ['fenced']) : link,
    }),
  },
  {
    name: 'a fence is forgotten',
    scenario: 'resolve',
    defects: () => ({
      link: (link, { process }) => (isGateway(process) ? new ForgottenFences(link) : link),
    }),
  },
  {
    name: 'a read does not look whether what it shows is doubted',
    scenario: 'resolve',
    script: readDuringResolution,
    defects: () => ({
      link: (link, { process }) =>
        isGateway(process) ? new UnsettledReads(link, ['doubted', 'condemned']) : link,
    }),
  },
  {
    name: 'what a fenced write had replaced is not brought back',
    scenario: 'resolve',
    script: fencedWriteReturns,
    defects: () => ({
      link: (link, { process }) => (isGateway(process) ? new UnrenewedLink(link) : link),
    }),
  },
  {
    name: 'what no log knows never was',
    scenario: 'resolve',
    defects: () => ({ link: (link) => new SilentLogs(link) }),
  },
  {
    name: 'a fence leaves the stamp of what stands as it is',
    scenario: 'resolve-newest',
    script: fencedWriteReturns,
    defects: () => ({
      link: (link, { process }) => (isGateway(process) ? new UnstampedFences(link) : link),
    }),
  },
  {
    name: 'logs name another writer of every round',
    scenario: 'resolve-linearizable',
    defects: () => ({ link: (link) => new LyingLogs(link) }),
  },
  {
    name: 'pages that differ sum up to the same',
    scenario: 'quorum',
    defects: () => ({ link: (link) => new SilentSumsLink(link) }),
  },
  {
    name: 'cells that differ are told to be the same where they are asked for briefly',
    scenario: 'quorum',
    defects: () => {
      const whole = new Map<string, bigint>();
      return { link: (link) => new EchoingLink(link, whole) };
    },
  },
  {
    name: 'deleted keys eat a page',
    scenario: 'range',
    defects: () => ({ link: (link) => new ShortPageLink(link) }),
  },
  {
    name: 'a page that ended by its bytes is taken for the last',
    scenario: 'range',
    defects: () => ({ link: (link) => new LastPageLink(link) }),
  },
  {
    name: 'a write does not end the retirement of its key',
    scenario: 'range',
    defects: () => ({ replica: (options) => new StubbornReplica(options) }),
  },
  {
    name: 'ranges pass over a deletion that a minority holds',
    scenario: 'deletions',
    // Hints would mask the defect.
    defects: () => ({
      replica: (options) => new HastyReplica(options),
      parts: { hints: { enabled: false } },
    }),
  },
  {
    name: 'a change is dropped on its way to the subscriber',
    scenario: 'changes',
    defects: () => ({ feed: losingFeed }),
  },
  {
    name: 'the cursor is not looked at: a feed goes on from now',
    scenario: 'changes',
    defects: () => ({ feed: forgetfulFeed }),
  },
  {
    name: 'changes of a key are told out of order',
    scenario: 'changes',
    defects: () => ({ feed: reorderingFeed }),
  },
  {
    name: 'the last event before a reconnect is lost',
    scenario: 'changes',
    defects: () => ({ feed: unsteadyFeed }),
  },
  {
    name: 'a resumed feed does not know what was told before',
    scenario: 'changes',
    defects: () => ({ log: withoutRecall }),
  },
  {
    name: 'the log is read past the oldest running transaction',
    scenario: 'changes-of-keys',
    script: commitOutOfOrder,
    defects: () => ({ log: readingPastTheOldestRunning }),
  },
  {
    name: 'a trimmed log is passed over without a gap',
    scenario: 'changes',
    defects: () => ({ log: silentAboutTrimming }),
  },
  {
    name: 'what was not followed at the first read of a log is never sent',
    scenario: 'changes-of-keys',
    script: secondSubscriber,
    defects: () => ({ log: withFirstKeyFilter }),
  },
  {
    name: 'a subscription stays on the old replicas',
    scenario: 'changes-relocated',
    defects: () => ({ feedTopology: onOldReplicas }),
  },
  {
    name: 'a log that came with a dump is read as if its server had written it',
    scenario: 'changes-moved',
    defects: () => ({ trustsDumps: true }),
  },
  {
    name: 'what is refused is tried again without end',
    scenario: 'availability',
    violation: /^the run hangs: a request is still open/,
    defects: () => ({ store: neverRefusing }),
  },
  {
    name: 'levels downgraded in silence',
    scenario: 'availability',
    defects: () => ({ store: downgrading }),
  },
  ...leaderControls,
  ...movingControls,
  ...replacedKeyspaceControls,
  ...clockControls,
  ...documentControls,
  ...loneWriterControls,
  ...attemptControls,
  ...sharedReadControls,
  ...lossControls,
  ...erasureControls,
  ...cuttingControls,
  ...accessControls,
  ...indexControls,
  ...transactionControls,
  ...backupControls,
  ...undoControls,
  ...uniqueControls,
  ...regionControls,
  ...stalenessControls,
  ...validatedReadControls,
  ...pushControls,
  ...userWriteControls,
  ...applicationControls,
  ...livePageControls,
];

function ruleAOff(): Defects {
  const own = new Map<Process, Set<number>>();
  return {
    replica: (options) => new UnruledReplica(options),
    link: (link, { process }) => {
      const ballots = own.get(process) ?? new Set();
      own.set(process, ballots);
      return new RepairMarkingLink(link, ballots);
    },
  };
}
