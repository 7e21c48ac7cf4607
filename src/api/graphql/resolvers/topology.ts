import { tenantNameOf } from '../../../security/tenancy/principal.ts';
import { withRecoveryAdvice } from '../../../data/topology/no-majority.ts';
import type { TopologyRequest } from '../../../data/topology/plan-request.ts';
import type { KeyspaceName } from '../../../data/topology/range-administration.ts';
import type { RequestContext } from '../request-context.ts';
import { activityOf } from './activity.ts';
import { orUndefined } from './arguments.ts';
import type {
  MutationResolvers,
  QueryResolvers,
  QueryTopologyPlanArgs,
  Resolvers,
} from '../resolver-types.generated.ts';
import { formatOptionalTime, formatTime } from './timestamps.ts';

export const topologyResolvers: Pick<
  Resolvers,
  | 'TopologyPlan'
  | 'ReplicaPlan'
  | 'TopologyChange'
  | 'Cluster'
  | 'HealthAdvice'
  | 'KeyRange'
  | 'LeaderInfo'
> = {
  TopologyPlan: {
    expiresAt: ({ expiresAtMs }) => formatTime(expiresAtMs),
    maxMinutes: ({ minutesMost }) => minutesMost,
  },
  ReplicaPlan: {
    region: ({ region }) => region ?? null,
    zone: ({ zone }) => zone ?? null,
  },
  Cluster: {
    clockSkewMs: ({ clockSkewMs }) => clockSkewMs ?? null,
    health: ({ checkHealth }) => checkHealth(),
    activity: (_cluster, _args, context) => activityOf(context),
    leaders: (_cluster, _args, context) => runWithAdvice(context, ({ leaders }) => leaders.view()),
    storage: (_cluster, { search, first }, context) =>
      runWithAdvice(context, ({ ranges }) =>
        ranges.storage({ search: orUndefined(search) ?? '', first: orUndefined(first) ?? 20 }),
      ),
    ranges: (_cluster, { keyspace, tenant }, context) =>
      runWithAdvice(context, async ({ ranges }) => {
        if (typeof keyspace === 'string')
          return ranges.list(await resolveKeyspaceName(context, { keyspace, tenant }));
        const all = await ranges.list();
        return tenant ? all.filter((range) => tenantNameOf(range.tenant) === tenant) : all;
      }),
  },
  HealthAdvice: {
    command: ({ command }) => command ?? null,
  },
  LeaderInfo: {
    unavailable: ({ away }) => away,
  },
  KeyRange: {
    tenant: ({ tenant }) => tenantNameOf(tenant),
    bytes: ({ bytes }) => bytes ?? null,
    requestsPerSecond: ({ requestsPerSecond }) => requestsPerSecond ?? null,
  },
  TopologyChange: {
    queued: ({ isQueued }) => isQueued,
    paused: ({ isPaused }) => isPaused,
    cancelled: ({ isCancelled }) => isCancelled,
    done: ({ done }) => done ?? null,
    minutesLeft: ({ minutesLeft }) => minutesLeft ?? null,
    keysCopied: ({ progress }) => progress?.copiedKeys ?? null,
    bytesCopied: ({ progress }) => progress?.copiedBytes ?? null,
    blockedReason: ({ waitsFor }) => waitsFor ?? null,
    waitsFor: ({ waitsFor }) => waitsFor ?? null,
    gateway: ({ progress }) => progress?.gateway ?? null,
    reportedAt: ({ progress }) => formatOptionalTime(progress?.atMs),
    toldAt: ({ progress }) => formatOptionalTime(progress?.atMs),
  },
};

export const topologyQueries: Required<Pick<QueryResolvers, 'topologyPlan' | 'topologyChange'>> = {
  topologyPlan: (_root, args, context) =>
    runWithAdvice(context, (topology) => topology.plan(toTopologyRequest(args))),
  topologyChange: async (_root, _args, context) =>
    (await runWithAdvice(context, (topology) => topology.change())) ?? null,
};

type TopologyMutationName =
  | 'commitTopology'
  | 'pauseTopology'
  | 'resumeTopology'
  | 'cancelTopology'
  | 'splitRange'
  | 'mergeRange'
  | 'moveRange'
  | 'moveLeaders'
  | 'returnLeaders';

export const topologyMutations: Required<Pick<MutationResolvers, TopologyMutationName>> = {
  commitTopology: (_root, { plan }, context) =>
    runWithAdvice(context, (topology) => topology.commit(plan)),
  pauseTopology: async (_root, _args, context) =>
    (await runWithAdvice(context, (topology) => topology.pause(true))) ?? null,
  resumeTopology: async (_root, _args, context) =>
    (await runWithAdvice(context, (topology) => topology.pause(false))) ?? null,
  cancelTopology: async (_root, _args, context) =>
    (await runWithAdvice(context, (topology) => topology.cancel())) ?? null,
  splitRange: (_root, args, context) =>
    runWithAdvice(context, async ({ ranges }) =>
      ranges.split(await resolveKeyspaceName(context, args), args.at),
    ),
  mergeRange: (_root, args, context) =>
    runWithAdvice(context, async ({ ranges }) =>
      ranges.merge(await resolveKeyspaceName(context, args), args.at),
    ),
  moveRange: (_root, args, context) =>
    runWithAdvice(context, async ({ ranges }) =>
      ranges.move(await resolveKeyspaceName(context, args), args.from, args.to),
    ),
  moveLeaders: (_root, { from, to }, context) =>
    runWithAdvice(context, ({ leaders }) => leaders.move(from, orUndefined(to))),
  returnLeaders: (_root, { to }, context) =>
    runWithAdvice(context, ({ leaders }) => leaders.reinstate(to)),
};

/** Runs an operator's request. If it fails for lack of a majority, the error says how to recover. */
async function runWithAdvice<T>(
  { topology, store }: RequestContext,
  request: (topology: RequestContext['topology']) => Promise<T>,
): Promise<T> {
  try {
    return await request(topology);
  } catch (error) {
    throw withRecoveryAdvice(
      error,
      store.cluster().replicas.filter(({ isMember }) => isMember),
    );
  }
}

/** Resolves the `tenant` argument to its stored name, defaulting to the caller's tenant. */
async function resolveKeyspaceName(
  { principal, tenants }: RequestContext,
  args: { readonly keyspace: string; readonly tenant?: string | null | undefined },
): Promise<KeyspaceName> {
  const { keyspace } = args;
  const tenant = orUndefined(args.tenant);
  if (tenant === undefined) return { tenant: principal.tenant, keyspace };
  return { tenant: (await tenants.tenants.find(tenant))?.storedName ?? tenant, keyspace };
}

function toTopologyRequest({
  add,
  remove,
  replace,
  acceptLoss,
}: QueryTopologyPlanArgs): TopologyRequest {
  return {
    add: orUndefined(add) ?? [],
    remove: orUndefined(remove) ?? [],
    replace: orUndefined(replace) ?? [],
    acceptLoss: orUndefined(acceptLoss) ?? false,
  };
}
