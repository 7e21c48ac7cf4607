import {
  HealthDocument,
  type ClusterQuery,
  type HealthQuery,
  type HealthStatus,
  type KeyAvailability,
} from '../api/operations.generated.ts';
import { useQuery } from '../api/use-query.ts';
import { linkTo } from '../shell/route.ts';
import { listFormat } from '../ui/format.ts';

type Health = HealthQuery['cluster']['health'];
type Replicas = ClusterQuery['cluster']['replicas'];
type Label = readonly [label: string, tone: string];

const statusLabels: Readonly<Record<HealthStatus, Label>> = {
  HEALTHY: ['Healthy', 'good'],
  DEGRADED: ['Degraded', 'warn'],
  UNAVAILABLE: ['Unavailable', 'bad'],
};

const availabilityLabels: Readonly<Record<KeyAvailability, Label>> = {
  ALL_KEYS: ['All keys', 'good'],
  SOME_KEYS: ['Some keys', 'warn'],
  NO_KEYS: ['No keys', 'bad'],
  NOT_ALLOWED: ['Not offered', 'off'],
};

const pollIntervalMs = 2_000;
const noVariables = {};

/** Says which levels work now, what one more failure would break, and what to do. */
export function Verdict({ replicas }: { readonly replicas: Replicas }) {
  const { data, error } = useQuery(HealthDocument, noVariables, pollIntervalMs);
  // An earlier verdict must not stay on the page, because it may no longer be true.
  if (error) return <BasicVerdict replicas={replicas} code={error.code} />;
  if (!data)
    return (
      <section class="verdict loading" aria-label="Health" aria-busy="true">
        <p class="muted">Checking the replicas…</p>
      </section>
    );
  const { status, headline, summary, levels, nextFailures, advice } = data.cluster.health;
  const [label, tone] = statusLabels[status];
  const hasRegions = replicas.some(({ region }) => region !== null);
  return (
    <section class={`verdict ${tone}`} aria-label="Health">
      <div class="verdict-text">
        <div class="verdict-headline" role="status">
          <span class={`state ${tone}`}>{label}</span>
          <h2>{headline}</h2>
          <p>{summary}</p>
        </div>
        {nextFailures.length > 0 && (
          <div>
            <h3>{status === 'HEALTHY' ? 'After a failure' : 'After one more failure'}</h3>
            <ul>
              {nextFailures.map(({ description }) => (
                <li key={description}>{description}</li>
              ))}
            </ul>
          </div>
        )}
        <Advice advice={advice} />
      </div>
      {/* Without regions, the regional levels are the same as QUORUM. */}
      <LevelMatrix
        levels={levels.filter(({ level }) => hasRegions || !level.endsWith('_QUORUM'))}
      />
    </section>
  );
}

function Advice({ advice }: Pick<Health, 'advice'>) {
  if (advice.length === 0) return null;
  return (
    <div>
      <h3>What to do</h3>
      <ul>
        {advice.map(({ text, command }) => (
          <li key={text}>
            {text}
            {command?.startsWith('quorate topology') && (
              <>
                {' '}
                Use the <a href={linkTo(['topology'])}>Topology page</a>, or run:
              </>
            )}
            {command !== null && <code>{command}</code>}
          </li>
        ))}
      </ul>
    </div>
  );
}

function LevelMatrix({ levels }: Pick<Health, 'levels'>) {
  const cell = (availability: KeyAvailability) => {
    const [label, tone] = availabilityLabels[availability];
    return (
      <td>
        <span class={`state ${tone}`}>{label}</span>
      </td>
    );
  };
  return (
    <table class="level-matrix" aria-label="Availability by level">
      <thead>
        <tr>
          <th scope="col">Level</th>
          <th scope="col">Reads</th>
          <th scope="col">Writes</th>
        </tr>
      </thead>
      <tbody>
        {levels.map(({ level, reads, writes }) => (
          <tr key={level}>
            <th scope="row">{level}</th>
            {cell(reads)}
            {cell(writes)}
          </tr>
        ))}
      </tbody>
    </table>
  );
}

/** Shows what the replicas' states alone can tell. */
function BasicVerdict({ replicas, code }: { readonly replicas: Replicas; readonly code: string }) {
  const isOlderGateway = code === 'GRAPHQL_VALIDATION_FAILED';
  return (
    <section class="verdict" aria-label="Health">
      <div class="verdict-headline" role="status">
        <h2>
          {isOlderGateway ? summarizeReplicas(replicas) : 'The health of the cluster is unknown'}
        </h2>
        <p class="muted">
          {isOlderGateway
            ? 'Upgrade this gateway to see which consistency levels are available.'
            : `The health check failed (${code}). The console keeps trying.`}
        </p>
      </div>
    </section>
  );
}

function summarizeReplicas(replicas: Replicas): string {
  const members = replicas.filter(({ isMember }) => isMember);
  const unreachable = members.filter(({ state }) => state === 'DOWN' || state === 'SUSPECT');
  if (unreachable.length === 0)
    return members.length === 1
      ? 'The replica is responding'
      : `All ${members.length} replicas are responding`;
  const names = listFormat.format(unreachable.map(({ id }) => id));
  return `${names} ${unreachable.length === 1 ? 'is' : 'are'} not responding`;
}
