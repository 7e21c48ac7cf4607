import { UsageError, listFlag, type Flags } from '../args.ts';
import { runAction, getGatewayAddress, type Action } from '../client/action.ts';
import { queryGateway } from '../client/graphql-client.ts';
import type { CliContext } from '../context.ts';
import { clearLine } from '../output/progress.ts';
import {
  changeFields,
  formatStartedChange,
  planFields,
  formatPlan,
  formatChangeProgress,
  type ChangeData,
  type PlanData,
} from './topology-format.ts';
import { rangeActions } from './topology-ranges.ts';
import { sizesAction } from './topology-sizes.ts';

export function topologyCommand(
  flags: Flags,
  ctx: CliContext,
  operands: readonly string[],
): Promise<number> {
  const [verb = '', id, key] = operands;
  if (Object.hasOwn(rangeActions, verb)) {
    const action = rangeActions[verb as keyof typeof rangeActions](flags, id, key);
    return runAction(action, flags, ctx);
  }
  if (verb === 'sizes') return runAction(sizesAction(flags), flags, ctx);
  if (verb === 'watch') return watchChange(flags, ctx);
  return runAction(actions[verb as keyof typeof actions](id ?? '', flags), flags, ctx);
}

const planQuery = `query ($add: [ID!], $remove: [ID!], $replace: [ReplacementInput!], $acceptLoss: Boolean) {
  topologyPlan(add: $add, remove: $remove, replace: $replace, acceptLoss: $acceptLoss) { ${planFields} } }`;

const actions = {
  plan: (_id: string, flags: Flags): Action<{ topologyPlan: PlanData }> => ({
    query: planQuery,
    variables: {
      add: listFlag(flags, 'add'),
      remove: listFlag(flags, 'remove'),
      replace: listFlag(flags, 'replace').map(parseReplacement),
      acceptLoss: flags['accept-loss'] === true,
    },
    format: ({ topologyPlan }) => formatPlan(topologyPlan),
  }),
  commit: (plan: string): Action<{ commitTopology: ChangeData }> => ({
    query: `mutation ($plan: ID!) { commitTopology(plan: $plan) { ${changeFields} } }`,
    variables: { plan },
    format: ({ commitTopology }) =>
      `${formatStartedChange(commitTopology)}Run "quorate topology watch" to follow the progress.\n`,
  }),
  pause: () =>
    controlAction(
      'pauseTopology',
      'Paused the topology change. Run "quorate topology resume" to continue.',
    ),
  resume: () => controlAction('resumeTopology', 'Resumed the topology change.'),
  cancel: () =>
    controlAction(
      'cancelTopology',
      'Canceled the topology change. The data stays on its previous replicas.',
    ),
} as const;

function controlAction(
  field: string,
  doneMessage: string,
): Action<Readonly<Record<string, ChangeData | null>>> {
  return {
    query: `mutation { ${field} { ${changeFields} } }`,
    variables: {},
    format: ({ [field]: change }) =>
      change ? `${doneMessage}\n` : 'No topology change is in progress.\n',
    isNoop: ({ [field]: change }) => !change,
  };
}

const pollIntervalMs = 1_000;
/** `watch` tolerates an outage of this length, so that it survives a gateway restart. */
const maxOutageMs = 60_000;

async function watchChange(flags: Flags, ctx: CliContext): Promise<number> {
  const { clock, color, print } = ctx;
  const gateway = getGatewayAddress(flags, ctx);
  const query = `{ topologyChange { ${changeFields} } cluster { replicas { id isMember } } }`;
  let lastLine = '';
  let lastChange: ChangeData | undefined;
  let lastResponseMs = clock.monotonicMs();
  const printedNotes = new Set<string>();
  for (;;) {
    const state = await queryGateway<WatchData>(gateway, query, {}).catch((error: unknown) => {
      if (!lastChange || clock.monotonicMs() - lastResponseMs > maxOutageMs) throw error;
      return undefined;
    });
    if (!state) {
      await clock.sleep(pollIntervalMs);
      continue;
    }
    lastResponseMs = clock.monotonicMs();
    const { topologyChange: change, cluster } = state;
    if (!change) {
      print(`${color && lastLine !== '' ? clearLine : ''}${formatResult(lastChange, cluster)}\n`);
      return 0;
    }
    const hasRolledBack = lastChange?.cancelled && lastChange.plan !== change.plan;
    const notes = hasRolledBack
      ? ['The previous change was canceled', ...change.notes]
      : change.notes;
    lastChange = change;
    for (const note of notes) {
      if (!printedNotes.has(note))
        print(`${color && lastLine !== '' ? clearLine : ''}! ${note}.\n`);
      printedNotes.add(note);
    }
    const line = formatChangeProgress(change);
    // A file or pipe gets a new line only when the progress changes.
    if (color) print(`${clearLine}${line}`);
    else if (line !== lastLine) print(`${line}\n`);
    lastLine = line;
    await clock.sleep(pollIntervalMs);
  }
}

function formatResult(
  lastChange: ChangeData | undefined,
  { replicas }: WatchData['cluster'],
): string {
  // The gateway's member list may lag behind a change that has just finished.
  const members =
    lastChange?.members ?? replicas.filter(({ isMember }) => isMember).map(({ id }) => id);
  const verdict = lastChange?.cancelled ? 'Canceled' : 'Done';
  // A queued change that is gone may have finished without moving data, or have been canceled.
  const heading = lastChange && !lastChange.queued ? verdict : 'No topology change is in progress';
  return `${heading}. The data is on ${members.join(', ')}.`;
}

interface WatchData {
  readonly topologyChange: ChangeData | null;
  readonly cluster: { readonly replicas: readonly { id: string; isMember: boolean }[] };
}

function parseReplacement(text: string): { old: string; new: string } {
  const [old = '', replacement = '', ...rest] = text.split('=');
  if (old !== '' && replacement !== '' && rest.length === 0) return { old, new: replacement };
  throw new UsageError(`--replace must be OLD=NEW, such as replica-2=replica-4; got "${text}".`);
}
