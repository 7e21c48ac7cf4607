import { axisMax, dotPath, linePath, peakOf, type Values } from './plot.ts';

export interface Series {
  readonly name: string;
  readonly tone: 'busy' | 'warn' | 'bad';
  readonly values: Values;
}

interface ChartProps {
  readonly title: string;
  readonly unit: string;
  readonly series: readonly Series[];
  /** The length of the time axis. */
  readonly minutes: number;
  /** The sample whose values the legend shows. */
  readonly selected: number;
  readonly isPointedAt: boolean;
  /** Called with the sample under the pointer, or with no argument when the pointer leaves. */
  readonly onPoint: (index?: number) => void;
  /** Replaces the plot if there is nothing to draw. */
  readonly idleText: string;
}

const numberFormat = new Intl.NumberFormat('en', {
  notation: 'compact',
  maximumSignificantDigits: 3,
});

/** Draws a line chart. The axis labels are HTML, so that they keep their size while the plot stretches. */
export function Chart(props: ChartProps) {
  const { title, unit, series, selected, idleText } = props;
  const isIdle = series.every(({ values }) => peakOf(values) === 0);
  return (
    <figure class="chart">
      <figcaption>
        <strong>{title}</strong> <span class="muted">{unit}</span>
      </figcaption>
      {isIdle ? (
        <p class="chart-idle">{idleText}</p>
      ) : (
        <>
          <Plot {...props} />
          <ul class="legend">
            {series.map(({ name, tone, values }) => {
              const value = values[selected] ?? null;
              return (
                <li key={name} class={tone}>
                  {name} <strong>{value === null ? '–' : numberFormat.format(value)}</strong>
                </li>
              );
            })}
          </ul>
        </>
      )}
    </figure>
  );
}

function Plot({ title, unit, series, minutes, selected, isPointedAt, onPoint }: ChartProps) {
  const max = axisMax(Math.max(...series.map(({ values }) => peakOf(values))));
  const lastIndex = (series[0]?.values.length ?? 1) - 1;
  const peaks = series.map(
    ({ name, values }) => `${name}: at most ${numberFormat.format(peakOf(values))}`,
  );
  const onPointerMove = ({ currentTarget, clientX }: PointerEvent): void => {
    const { left, width } = (currentTarget as Element).getBoundingClientRect();
    onPoint(Math.round(Math.min(1, Math.max(0, (clientX - left) / width)) * lastIndex));
  };
  return (
    <div
      class="plot"
      role="img"
      aria-label={`${title} in the last ${minutes} minutes, ${unit}. ${peaks.join('. ')}.`}
    >
      <div class="y-axis">
        {[max, max / 2, 0].map((tick) => (
          <span key={tick}>{numberFormat.format(tick)}</span>
        ))}
      </div>
      <svg
        viewBox="0 0 100 100"
        preserveAspectRatio="none"
        onPointerMove={onPointerMove}
        onPointerLeave={() => onPoint()}
      >
        <path class="gridline" d="M0 0H100M0 50H100M0 100H100" />
        {isPointedAt && <path class="pointer" d={`M${(100 * selected) / lastIndex} 0V100`} />}
        {series.toReversed().map(({ name, tone, values }) =>
          peakOf(values) === 0 ? null : (
            <g key={name} class={`series ${tone}`}>
              <path d={linePath(values, max)} />
              <path class="dots" d={dotPath(values, max)} />
            </g>
          ),
        )}
      </svg>
      <div class="x-axis">
        <span>{minutes} min ago</span>
        <span>{minutes / 2} min ago</span>
        <span>now</span>
      </div>
    </div>
  );
}
