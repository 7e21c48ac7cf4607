import type { Clock } from '../../../base/runtime/clock.ts';
import { isAutomatic } from '../../../data/topology/record.ts';
import { changeFields, type ChangeData } from '../admin/topology-format.ts';
import { queryGateway, RejectedError } from '../client/graphql-client.ts';

export interface ResizeOptions {
  /** URL of a gateway that needs no API key. */
  readonly url: string;
  readonly clock: Clock;
  readonly members: readonly string[];
  readonly print: (text: string) => void;
  /** Called once if data has to move, or if a previous run left a change in progress. */
  readonly onStart: () => void;
  /** Returns true during shutdown. The move then resumes at the next start. */
  readonly isStopping: () => boolean;
}

const timeoutMs = 30_000;
const pollIntervalMs = 500;
const retryDelayMs = 1_000;
/** A gateway with a slightly stale topology can reject a valid change, so rejections are retried. */
const maxRejections = 5;

/**
 * The result of a resize.
 *
 * - `unchanged`: the data was already on the requested replicas.
 * - `moved`: the data has been moved to them.
 * - `rejected`: the gateway rejected the change, and the reason was printed.
 * - `interrupted`: the process is shutting down.
 */
export type ResizeOutcome = 'unchanged' | 'moved' | 'rejected' | 'interrupted';

/**
 * Moves a local cluster's data to `members` while it serves requests. Resumes or cancels a change left over from a
 * previous run.
 */
export async function resize(options: ResizeOptions): Promise<ResizeOutcome> {
  const { clock, members, print, isStopping } = options;
  const state = { hasStarted: false };
  const reportStart = (): void => {
    if (!state.hasStarted) options.onStart();
    state.hasStarted = true;
  };
  let rejections = 0;
  let waitsFor: string | null = null;
  while (!isStopping()) {
    try {
      const change = await fetchActiveChange(options);
      // A queued or automatic change keeps the members, and yields to this move. Canceling it could undo a push.
      if (change && !change.queued && !isAutomatic(change)) {
        reportStart();
        if (change.waitsFor && change.waitsFor !== waitsFor)
          print(`The data move is blocked: ${change.waitsFor}\n`);
        ({ waitsFor } = change);
        await cancelIfOutdated(options, change);
        await clock.sleep(pollIntervalMs);
        continue;
      }
      const current = await fetchMembers(options);
      if (hasSameMembers(current, members)) return state.hasStarted ? 'moved' : 'unchanged';
      reportStart();
      await startChange(options, current);
      rejections = 0;
    } catch (error) {
      if (isStopping()) break;
      const isPermanent = error instanceof RejectedError && !error.isRetryable;
      rejections = isPermanent ? rejections + 1 : 0;
      if (rejections >= maxRejections) {
        print(`Cannot move the data: ${(error as RejectedError).message}\n`);
        return 'rejected';
      }
      await clock.sleep(retryDelayMs);
    }
  }
  return 'interrupted';
}

async function fetchActiveChange(options: ResizeOptions): Promise<ChangeData | null> {
  const query = `{ topologyChange { ${changeFields} } }`;
  return (await request<{ topologyChange: ChangeData | null }>(options, query)).topologyChange;
}

async function fetchMembers(options: ResizeOptions): Promise<readonly string[]> {
  const { cluster } = await request<{
    cluster: { replicas: readonly { id: string; isMember: boolean }[] };
  }>(options, '{ cluster { replicas { id isMember } } }');
  return cluster.replicas.filter(({ isMember }) => isMember).map(({ id }) => id);
}

/**
 * Cancels a leftover change to a different set of replicas. After the COPYING stage it cannot be canceled and has to
 * finish.
 */
async function cancelIfOutdated(options: ResizeOptions, change: ChangeData): Promise<void> {
  const isWanted = hasSameMembers(change.members, options.members);
  if (isWanted || change.cancelled || change.stage !== 'COPYING') return;
  await request(options, 'mutation { cancelTopology { plan } }');
  options.print(
    `Canceled the unfinished move to ${change.members.join(', ')}, because this run uses ${options.members.join(', ')}.\n`,
  );
}

async function startChange(options: ResizeOptions, current: readonly string[]): Promise<void> {
  const { members } = options;
  const add = members.filter((id) => !current.includes(id));
  const remove = current.filter((id) => !members.includes(id));
  const { topologyPlan } = await request<{ topologyPlan: { id: string } }>(
    options,
    'query ($add: [ID!], $remove: [ID!]) { topologyPlan(add: $add, remove: $remove) { id } }',
    { add, remove },
  );
  const commit = 'mutation ($plan: ID!) { commitTopology(plan: $plan) { plan } }';
  await request(options, commit, { plan: topologyPlan.id });
}

function request<T>({ url, clock }: ResizeOptions, query: string, variables = {}): Promise<T> {
  return queryGateway<T>({ url, clock, apiKey: undefined, timeoutMs }, query, variables);
}

function hasSameMembers(a: readonly string[], b: readonly string[]): boolean {
  return a.length === b.length && a.every((id) => b.includes(id));
}
