import { tenantNameOf } from '../../tenancy/principal.ts';
import type { TopologyRequest } from '../../topology/plan.ts';
import type { KeyspaceName } from '../../topology/range-administration.ts';
import type { RequestContext } from '../request-context.ts';
import { given } from './arguments.ts';
import type {
  MutationResolvers,
  QueryResolvers,
  QueryTopologyPlanArgs,
  Resolvers,
} from '../resolver-types.generated.ts';

/** How a change of the replicas looks from outside. */
export const topologyResolvers: Pick<
  Resolvers,
  'TopologyPlan' | 'ReplicaPlan' | 'TopologyChange' | 'Cluster' | 'KeyRange'
> = {
  TopologyPlan: {
    expiresAt: ({ expiresAtMs }) => new Date(expiresAtMs).toISOString(),
  },
  ReplicaPlan: {
    zone: ({ zone }) => zone ?? null,
  },
  Cluster: {
    leaders: (_cluster, _args, { topology }) => topology.leaders.view(),
    ranges: async (_cluster, { keyspace, tenant }, context) =>
      context.topology.ranges.list(
        given(keyspace) === undefined
          ? undefined
          : await meant(context, { keyspace: keyspace ?? '', tenant }),
      ),
  },
  KeyRange: {
    tenant: ({ tenant }) => tenantNameOf(tenant),
    bytes: ({ bytes }) => bytes ?? null,
    requestsPerSecond: ({ requestsPerSecond }) => requestsPerSecond ?? null,
  },
  TopologyChange: {
    paused: ({ isPaused }) => isPaused,
    cancelled: ({ isCancelled }) => isCancelled,
    done: ({ done }) => done ?? null,
    minutesLeft: ({ minutesLeft }) => minutesLeft ?? null,
    keysCopied: ({ progress }) => progress?.copiedKeys ?? null,
    bytesCopied: ({ progress }) => progress?.copiedBytes ?? null,
    waitsFor: ({ waitsFor }) => waitsFor ?? null,
    gateway: ({ progress }) => progress?.gateway ?? null,
    toldAt: ({ progress }) => (progress ? new Date(progress.atMs).toISOString() : null),
  },
};

export const topologyQueries: Required<Pick<QueryResolvers, 'topologyPlan' | 'topologyChange'>> = {
  topologyPlan: (_root, args, { topology }) => topology.plan(requestOf(args)),
  topologyChange: async (_root, _args, { topology }) => (await topology.change()) ?? null,
};

type Acts =
  | 'commitTopology'
  | 'pauseTopology'
  | 'resumeTopology'
  | 'cancelTopology'
  | 'splitRange'
  | 'mergeRange'
  | 'moveRange'
  | 'moveLeaders'
  | 'returnLeaders';

export const topologyMutations: Required<Pick<MutationResolvers, Acts>> = {
  commitTopology: (_root, { plan }, { topology }) => topology.commit(plan),
  pauseTopology: async (_root, _args, { topology }) => (await topology.pause(true)) ?? null,
  resumeTopology: async (_root, _args, { topology }) => (await topology.pause(false)) ?? null,
  cancelTopology: async (_root, _args, { topology }) => (await topology.cancel()) ?? null,
  splitRange: async (_root, args, context) =>
    context.topology.ranges.split(await meant(context, args), args.at),
  mergeRange: async (_root, args, context) =>
    context.topology.ranges.merge(await meant(context, args), args.at),
  moveRange: async (_root, args, context) =>
    context.topology.ranges.move(await meant(context, args), args.from, args.to),
  moveLeaders: (_root, { from, to }, { topology }) => topology.leaders.move(from, given(to)),
  returnLeaders: (_root, { to }, { topology }) => topology.leaders.bringBack(to),
};

/** The keyspace that an operator names; another tenant's is filed under a name of its own. */
async function meant(
  { principal, tenants }: RequestContext,
  named: { readonly keyspace: string; readonly tenant?: string | null | undefined },
): Promise<KeyspaceName> {
  const { keyspace } = named;
  const tenant = given(named.tenant);
  if (tenant === undefined) return { tenant: principal.tenant, keyspace };
  return { tenant: (await tenants.tenants.find(tenant))?.filed ?? tenant, keyspace };
}

function requestOf({ add, remove, replace, acceptLoss }: QueryTopologyPlanArgs): TopologyRequest {
  return {
    add: given(add) ?? [],
    remove: given(remove) ?? [],
    replace: given(replace) ?? [],
    acceptLoss: given(acceptLoss) ?? false,
  };
}
