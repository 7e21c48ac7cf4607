import type { TaskFieldsFragment } from './api.generated.ts';

const dayMs = 86_400_000;
const format = new Intl.DateTimeFormat('en-US', {
  month: 'short',
  day: 'numeric',
  timeZone: 'UTC',
});

/** A due date is a calendar day, stored as midnight UTC so that it is the same day for everyone. */
export function daysFromToday(days: number): string {
  const now = new Date();
  return new Date(Date.UTC(now.getFullYear(), now.getMonth(), now.getDate() + days)).toISOString();
}

export function Due({ task: { due, status } }: { task: TaskFieldsFragment }) {
  const days = Math.floor((Date.parse(due) - Date.parse(daysFromToday(0))) / dayMs);
  const date = ['Today', 'Tomorrow'][days] ?? format.format(new Date(due));
  const isDone = status === 'DONE';
  const isLate = !isDone && days < 0;
  const urgency = isLate ? 'late' : !isDone && days <= 1 ? 'soon' : '';
  return (
    <time className={`due ${urgency}`} dateTime={due.slice(0, 10)}>
      {isLate ? `Overdue, ${date}` : date}
    </time>
  );
}
