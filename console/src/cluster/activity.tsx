import { useState } from 'preact/hooks';
import { ActivityDocument, type ActivityQuery } from '../api/operations.generated.ts';
import { useQuery } from '../api/use-query.ts';
import { ErrorMessage } from '../ui/error-message.tsx';
import { plural } from '../ui/format.ts';
import { Chart } from './chart.tsx';
import { trimIdleStart } from './plot.ts';

type History = ActivityQuery['cluster']['activity'];

const pollIntervalMs = 5_000;
/** The time axis grows in steps of two minutes, so that its middle is a whole minute. */
const axisStepSeconds = 120;
const noVariables = {};
const timeFormat = new Intl.DateTimeFormat('en', { timeStyle: 'medium', hourCycle: 'h23' });

export function Activity() {
  const { data, error, refetch } = useQuery(ActivityDocument, noVariables, pollIntervalMs);
  const isOlderGateway = error?.code === 'GRAPHQL_VALIDATION_FAILED';
  return (
    <section class="activity" aria-labelledby="activity-title" aria-busy={!data && !error}>
      <h2 id="activity-title">Activity</h2>
      {data && <Charts {...data.cluster.activity} />}
      {!data && !error && <p class="chart-idle">Loading…</p>}
      {!data && isOlderGateway && (
        <p class="muted">Upgrade this gateway to see its recent requests.</p>
      )}
      {!data && error && !isOlderGateway && <ErrorMessage error={error} onRetry={refetch} />}
    </section>
  );
}

function Charts({ processes, intervalSeconds, samples: history }: History) {
  const [pointed, setPointed] = useState<number>();
  const samples = trimIdleStart(history, Math.ceil(axisStepSeconds / intervalSeconds));
  const minutes = Math.round((samples.length * intervalSeconds) / 60);
  const total = samples.reduce((sum, { requests }) => sum + requests, 0);
  const gateway = `This gateway${processes > 1 ? ` (${processes} workers)` : ''}`;
  if (total === 0)
    return (
      <p class="chart-idle">
        {gateway} has received no reads or writes in the last {minutes} minutes.
      </p>
    );
  const latest = samples.findLastIndex(({ requests }) => requests > 0);
  const selected = Math.min(pointed ?? latest, samples.length - 1);
  const shared = { minutes, selected, isPointedAt: pointed !== undefined, onPoint: setPointed };
  const rates = (name: 'requests' | 'serverErrors' | 'clientErrors') =>
    samples.map((sample) => sample[name] / intervalSeconds);
  const latencies = (name: 'latencyP50Ms' | 'latencyP99Ms') =>
    samples.map((sample) => sample[name]);
  return (
    <>
      <p class="muted">
        {gateway} received {plural(total, 'data request')} in the last {minutes} minutes. The
        legends show the values at {timeFormat.format(new Date(samples[selected]?.startedAt ?? 0))}.
      </p>
      <div class="charts">
        <Chart
          {...shared}
          title="Requests"
          unit="per second"
          idleText="No requests"
          series={[{ name: 'Reads and writes', tone: 'busy', values: rates('requests') }]}
        />
        <Chart
          {...shared}
          title="Latency"
          unit="in milliseconds"
          idleText="No successful requests"
          series={[
            { name: 'Median', tone: 'busy', values: latencies('latencyP50Ms') },
            { name: 'p99', tone: 'warn', values: latencies('latencyP99Ms') },
          ]}
        />
        <Chart
          {...shared}
          title="Errors"
          unit="per second"
          idleText="No errors"
          series={[
            { name: 'Server', tone: 'bad', values: rates('serverErrors') },
            { name: 'Client', tone: 'warn', values: rates('clientErrors') },
          ]}
        />
      </div>
    </>
  );
}
