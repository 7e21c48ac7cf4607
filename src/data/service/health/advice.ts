import type { Topology } from '../../../replication/placement/membership.ts';
import type { HealthAdvice, ReplicaCondition } from '../../metadata/cluster/cluster-health.ts';
import { namesOf, wholeRegions } from './wording.ts';

interface Situation {
  readonly topology: Topology;
  readonly members: readonly ReplicaCondition[];
  /** The configured replicas that are not members. */
  readonly spares: readonly ReplicaCondition[];
  /** Whether a quorum of the system records is reachable. Topology changes need one. */
  readonly hasSystemQuorum: boolean;
}

const admitCommand = 'quorate admit --accept-loss --config FILE';

/** Returns the operator's next steps, the most urgent first. It follows docs/operate/runbooks.md. */
export function adviceFor(situation: Situation): readonly HealthAdvice[] {
  const { members } = situation;
  const about = (
    applies: (replica: ReplicaCondition) => boolean,
    advise: (replicas: readonly ReplicaCondition[]) => readonly HealthAdvice[],
  ): readonly HealthAdvice[] => {
    const affected = members.filter(applies);
    return affected.length === 0 ? [] : advise(affected);
  };
  return [
    ...about(
      ({ state }) => state === 'DOWN',
      (down) => [restartAdvice(down, members), lossAdvice(down, situation)],
    ),
    ...about(
      ({ state }) => state === 'UNCONFIGURED',
      (missing) => [
        { text: `Add ${namesOf(missing)} under "replicas" in this gateway's configuration.` },
      ],
    ),
    ...about(
      ({ state }) => state === 'REPAIRING',
      (repairing) => [repairAdvice(repairing, members)],
    ),
    ...about(
      ({ writeBlock }) => writeBlock === 'paused',
      () => [
        {
          text: 'Writes were paused with "quorate pause". Finish moving the databases, or resume writes.',
          command: 'quorate resume --config FILE',
        },
      ],
    ),
    ...about(
      ({ writeBlock }) => writeBlock === 'readOnly',
      (readOnly) => [
        {
          text: `Check the URL of ${namesOf(readOnly)}: it must lead to a writable primary, not to a standby.`,
        },
      ],
    ),
    ...about(
      ({ state, writeBlock }) => state === 'SUSPECT' && !writeBlock,
      (suspect) => [
        {
          text: `Check the load, the free disk space and the Postgres log of ${namesOf(suspect)}.`,
        },
      ],
    ),
  ];
}

function restartAdvice(
  down: readonly ReplicaCondition[],
  members: readonly ReplicaCondition[],
): HealthAdvice {
  const isPartition = down.length === members.length || wholeRegions(down, members).length > 0;
  const action = isPartition
    ? `Check the network first: ${namesOf(down)} may only be cut off from this gateway, and still take writes from others. Otherwise, restart Postgres there`
    : `Restart Postgres on ${namesOf(down)}, or restore the connection`;
  return { text: `${action}. Missed writes are repaired automatically.` };
}

function lossAdvice(
  down: readonly ReplicaCondition[],
  { topology, spares, hasSystemQuorum }: Situation,
): HealthAdvice {
  if (!hasSystemQuorum)
    return {
      text: 'Only if the data is permanently lost: configure an empty database under each lost ID, restart the gateways, and accept the loss of the writes that no other replica has.',
      command: admitCommand,
    };
  if (topology.move)
    return {
      text: 'A topology change is in progress. Check whether it is waiting for a replica.',
      command: 'quorate topology watch',
    };
  const unused = spares.filter(({ state }) => state === 'UP');
  const replacements = down.map(({ id, region }, index) => {
    const position = unused.findIndex((spare) => spare.region === region);
    const [spare] = position < 0 ? [] : unused.splice(position, 1);
    const placeholder = down.length === 1 ? 'NEW_ID' : `NEW_ID_${index + 1}`;
    return `--replace ${id}=${spare?.id ?? placeholder}`;
  });
  return {
    text: "Only if the data is permanently lost: plan a replacement with an empty database that is in every gateway's configuration.",
    command: `quorate topology plan ${replacements.join(' ')} --accept-loss`,
  };
}

function repairAdvice(
  repairing: readonly ReplicaCondition[],
  members: readonly ReplicaCondition[],
): HealthAdvice {
  const names = namesOf(repairing);
  if (repairing.length > 1)
    return {
      text: `${names} lost data at the same time. If a disk still has that data, bring it back. If they do not recover, accept the loss of the writes that no other replica has.`,
      command: admitCommand,
    };
  return members.some(({ state }) => state === 'DOWN')
    ? { text: `${names} cannot finish catching up until every other replica responds.` }
    : {
        text: `Wait for ${names} to catch up. It rejoins automatically; keep the other replicas running until then.`,
      };
}
