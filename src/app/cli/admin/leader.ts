import type { LeadersView } from '../../../data/topology/leaders/leader-administration.ts';
import { stringFlag, UsageError, type Flags } from '../args.ts';
import { runAction, type Action } from '../client/action.ts';
import type { CliContext } from '../context.ts';
import { alignRight, formatTable } from '../output/table.ts';

export function leaderCommand(
  flags: Flags,
  ctx: CliContext,
  operands: readonly string[],
): Promise<number> {
  const [verb = 'list', replica = ''] = operands;
  const to = stringFlag(flags, 'to');
  if (to !== undefined && verb !== 'move')
    throw new UsageError('--to applies only to "leader move".');
  return runAction(actions[verb as keyof typeof actions](replica, to), flags, ctx);
}

const fields = 'term replicas { id partitions away moved }';

const actions = {
  list: (): Action<{ cluster: { leaders: LeadersView } }> => ({
    query: `{ cluster { leaders { ${fields} } } }`,
    variables: {},
    format: ({ cluster }) => formatLeaders(cluster.leaders),
  }),
  move: (from: string, to: string | undefined): Action<{ moveLeaders: LeadersView }> => ({
    query: `mutation ($from: ID!, $to: ID) { moveLeaders(from: $from, to: $to) { ${fields} } }`,
    variables: { from, to },
    format: ({ moveLeaders }) =>
      `${formatLeaders(moveLeaders)}\nAll gateways apply the change within a second. To undo it, run "quorate leader return ${from}".\n`,
  }),
  return: (to: string): Action<{ returnLeaders: LeadersView }> => ({
    query: `mutation ($to: ID!) { returnLeaders(to: $to) { ${fields} } }`,
    variables: { to },
    format: ({ returnLeaders }) => formatLeaders(returnLeaders),
  }),
};

function formatLeaders({ term, replicas }: LeadersView): string {
  const rows = replicas.map(({ id, partitions, away, moved }) => {
    const notes = [
      away && 'unavailable',
      moved && 'moved by an operator',
      (away || moved) && partitions > 0 && 'no other replica can lead these partitions',
    ];
    return [id, String(partitions), notes.filter(Boolean).join('; ')];
  });
  const isUnused = replicas.every(({ partitions }) => partitions === 0);
  const heading = `Term ${term}.${isUnused ? ' No keyspace uses LEADER replication.' : ''}`;
  return `${heading}\n\n${formatTable(['REPLICA', alignRight('PARTITIONS LED'), ''], rows)}`;
}
