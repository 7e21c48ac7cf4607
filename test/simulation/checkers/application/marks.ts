import { describeWrite, type Mark, type View, type Write } from './history.ts';
import type { Model } from './model.ts';
import { incrementBase } from './slots.ts';

export const defaultColor = 'none';
export const missingCard = 'never-created';

/** Checks the records with derived IDs, which upserts and batches create, change and delete again and again. */
export function checkMarks(model: Model): readonly string[] {
  return model.history.marks.flatMap((mark) => {
    const name = `the mark ${mark.topic} of ${mark.owner}`;
    return [
      ...(mark.ids.size > 1 ? [`${name} has several IDs: ${[...mark.ids].join()}`] : []),
      ...mark.writes
        .filter(({ input, acknowledged }) => acknowledged && input['cardId'] === missingCard)
        .map((write) => `${name} refers to a missing card after ${describeWrite(write)}`),
      ...mark.views.flatMap((view) =>
        problemsOf(model, mark, view).map(
          (problem) =>
            `${name} is ${JSON.stringify(view.record)} in the ${view.via} at ${view.level}, and ${problem}`,
        ),
      ),
    ];
  });
}

function problemsOf(model: Model, { owner, writes }: Mark, view: View): readonly string[] {
  const { record } = view;
  const possible = writes.filter((write) => write.possibleAttempts > 0 && write.start < view.end);
  const visible = possible.filter((write) => model.mustSee(view, write));
  const follows = (later: Write, earlier: Write) =>
    model.mustSee({ start: later.start, level: later.acknowledged!.level }, earlier);
  const isDeletion = ({ action }: Write) => action === 'delete';
  /** The writes that must show, because they have seen every deletion. */
  const standing = visible.filter((write) =>
    possible.filter(isDeletion).every((deletion) => follows(write, deletion)),
  );
  if (!record) return standing.map((write) => `misses ${describeWrite(write)}`);

  const remaining = possible.filter(
    (write) => !visible.some((later) => isDeletion(later) && follows(later, write)),
  );
  const isCurrent = (field: string) =>
    remaining.some(
      (write) =>
        write.input[field] === record[field] &&
        !visible.some((later) => field in later.input && follows(later, write)),
    );
  const colored = standing.find(({ input }) => 'color' in input);
  const hasDefault = record['color'] === defaultColor;
  const miscounted = writes.filter((write) =>
    countsOf(write, record).some(
      (count) =>
        count < Number(standing.includes(write)) || count > Number(remaining.includes(write)),
    ),
  );
  return [
    !remaining.some(({ action }) => action === 'upsert' || action === 'create') && 'was deleted',
    !isCurrent('title') && 'its title was replaced',
    view.user === owner
      ? !isCurrent('secret') && 'its owner misses its secret'
      : record['secret'] !== null && `${view.user} sees its secret`,
    record['cardId'] === missingCard && 'refers to a missing card',
    !hasDefault && !isCurrent('color') && 'its color was replaced',
    hasDefault && colored && `a default has replaced ${describeWrite(colored)}`,
    ...miscounted.map((write) => `miscounts ${describeWrite(write)}`),
  ].filter((problem) => typeof problem === 'string');
}

/** Returns how often the write's label and its increment are in the record. */
function countsOf({ input: { labels, votes } }: Write, record): readonly number[] {
  return [
    ...(labels ? [Number(record.labels.includes(labels.add[0]))] : []),
    ...(votes ? [Math.floor(record.votes / votes.increment) % incrementBase] : []),
  ];
}
