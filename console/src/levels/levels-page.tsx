import { LevelStatisticsDocument, type LevelStatisticsQuery } from '../api/operations.generated.ts';
import { useQuery } from '../api/use-query.ts';
import { KeyspacePage, UnknownKeyspace } from '../keys/keyspace-page.tsx';
import type { PageProps } from '../shell/page-props.ts';
import { linkTo } from '../shell/route.ts';
import { ErrorMessage } from '../ui/error-message.tsx';
import { listFormat, plural } from '../ui/format.ts';
import { LevelTable } from './level-table.tsx';

type Keyspace = NonNullable<LevelStatisticsQuery['keyspace']>;

const pollIntervalMs = 2_000;

export function LevelsPage({ route }: PageProps) {
  return (
    <KeyspacePage
      page="levels"
      class="levels"
      title="Levels"
      description="Latency and stale reads by consistency level, at this gateway in the last five minutes."
      selected={route.path[0]}
    >
      {({ name }) => <KeyspaceLevels key={name} name={name} />}
    </KeyspacePage>
  );
}

function KeyspaceLevels({ name }: { readonly name: string }) {
  const query = useQuery(LevelStatisticsDocument, { keyspace: name }, pollIntervalMs);
  const keyspace = query.data?.keyspace;
  if (keyspace === null) return <UnknownKeyspace />;
  return (
    <>
      {query.error && <ErrorMessage error={query.error} onRetry={query.refetch} />}
      {!keyspace && !query.error && (
        <p class="muted" aria-busy="true">
          Loading…
        </p>
      )}
      {keyspace && <Facts keyspace={keyspace} />}
      {keyspace?.levelStatistics.length === 0 && (
        <div class="empty">
          <h2>No recent requests</h2>
          <p>
            This gateway has served no request to this keyspace in the last five minutes.{' '}
            <a href={linkTo(['keys', name])}>Read a key</a> at several levels to compare them here.
          </p>
        </div>
      )}
      {keyspace?.levelStatistics[0] && (
        <>
          <LevelTable rows={keyspace.levelStatistics} />
          <p class="muted footnote">
            A read is stale if another replica held a version that its result lacked. The sample is
            the keys that read repair compared, which excludes ranges, index queries and bounded
            reads.
            {keyspace.regions.length > 1 && ' LOCAL_QUORUM is compared only within its region.'}
          </p>
        </>
      )}
    </>
  );
}

function Facts({ keyspace }: { readonly keyspace: Keyspace }) {
  const { regions, targetRegions, leaderRegion, defaultReadLevel, defaultWriteLevel } = keyspace;
  const copies =
    regions.length === 0
      ? plural(keyspace.replicationFactor, 'copy', 'copies')
      : describeRegions(regions);
  const facts = [
    ['Each key has', copies],
    ['Moving to', targetRegions?.[0] && describeRegions(targetRegions)],
    ['Leaders prefer', leaderRegion],
    ['Default reads', defaultReadLevel],
    ['Default writes', defaultWriteLevel],
  ].filter(([, value]) => value);
  return (
    <dl class="level-facts">
      {facts.map(([name, value]) => (
        <div key={name}>
          <dt>{name}</dt>
          <dd>{value}</dd>
        </div>
      ))}
    </dl>
  );
}

function describeRegions(regions: Keyspace['regions']): string {
  return listFormat.format(
    regions.map(({ region, copies }) => `${plural(copies, 'copy', 'copies')} in ${region}`),
  );
}
