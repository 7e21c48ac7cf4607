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
      description="What each consistency level cost in the last five minutes, as measured by this gateway."
      selected={route.path[0]}
    >
      {(name) => <KeyspaceLevels key={name} name={name} />}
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
      {keyspace && <p>{describeKeyspace(keyspace)}</p>}
      {keyspace?.levelStatistics.length === 0 && (
        <p>
          This gateway has served no request to this keyspace in the last five minutes.{' '}
          <a href={linkTo(['keys', name])}>Read a key</a> at several levels to compare them here.
        </p>
      )}
      {keyspace?.levelStatistics[0] && (
        <>
          <LevelTable rows={keyspace.levelStatistics} />
          <p class="muted">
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

function describeKeyspace(keyspace: Keyspace): string {
  const { regions, targetRegions, leaderRegion, defaultReadLevel, defaultWriteLevel } = keyspace;
  const copies =
    regions.length === 0
      ? plural(keyspace.replicationFactor, 'copy', 'copies')
      : describeRegions(regions);
  return [
    `Each key has ${copies}.`,
    targetRegions?.[0] && `The data is moving to ${describeRegions(targetRegions)}.`,
    leaderRegion && `Leaders prefer ${leaderRegion}.`,
    `Reads default to ${defaultReadLevel}, and writes to ${defaultWriteLevel}.`,
  ]
    .filter(Boolean)
    .join(' ');
}

function describeRegions(regions: Keyspace['regions']): string {
  return listFormat.format(
    regions.map(({ region, copies }) => `${plural(copies, 'copy', 'copies')} in ${region}`),
  );
}
