/** The stored work of one link. The follower adds to it while a job removes from it, so both changes are pure merges. */
import { z } from 'zod';

const taskSchema = z.object({
  /** DELETED names a parent whose children may remain. MOVED names a child that may have to be written back. */
  kind: z.enum(['DELETED', 'MOVED']),
  key: z.string(),
  /** Changes whenever the task is added again, so that an attempt which began earlier cannot finish it. */
  stamp: z.string(),
  /** The cursor after the parent's children that are done. */
  after: z.string().optional(),
});

export const backlogSchema = z.object({
  tasks: z.array(taskSchema).readonly(),
  /** A pass over the child's index, which finds the deleted parents that no task names. */
  scan: z
    .object({ stamp: z.string(), after: z.string().optional(), repeats: z.boolean().optional() })
    .optional(),
  /** The stamp of the last addition. */
  stamp: z.string(),
  /** The number of children changed since the backlog was last empty. */
  processed: z.int(),
  obstacle: z.string().optional(),
});

export type Task = z.output<typeof taskSchema>;
export type Backlog = z.output<typeof backlogSchema>;

export interface Findings {
  readonly deleted?: readonly string[];
  readonly moved?: readonly string[];
  readonly needsScan?: boolean;
}

export interface Progress {
  /** The tasks that were attempted. Each has its successor, unless it is finished. */
  readonly attempts: readonly { readonly task: Task; readonly next: Task | undefined }[];
  /** Set if a page was scanned. `after` is undefined if it was the last one. */
  readonly scanned?:
    | { stamp: string; after: string | undefined; deleted: readonly string[] }
    | undefined;
  readonly processed: number;
}

/** The size of a backlog's tasks, in characters, beyond which a scan replaces further parents. */
const maxTaskChars = 131_072;
const charsPerTask = 48;

export function isFull({ tasks }: Pick<Backlog, 'tasks'>): boolean {
  return tasks.reduce((sum, { key }) => sum + key.length + charsPerTask, 0) > maxTaskChars;
}

export function withFindings(
  before: Backlog | undefined,
  { deleted = [], moved = [], needsScan = false }: Findings,
  stamp: string,
): Backlog {
  const backlog = { tasks: [], processed: 0, ...before, stamp };
  // No scan could find a moved record, so these are never dropped.
  const kept = withTasks(backlog.tasks, 'MOVED', { keys: moved, stamp });
  const tasks = withTasks(kept, 'DELETED', { keys: deleted, stamp });
  const overflows = deleted.length > 0 && isFull({ tasks });
  if (!needsScan && !overflows) return { ...backlog, tasks };
  // A restart could keep a long scan from ever ending.
  const scan = backlog.scan ? { ...backlog.scan, repeats: true } : { stamp };
  return { ...backlog, tasks: overflows ? kept : tasks, scan };
}

/** Unfinished tasks move to the back, so that a large parent does not delay the others. */
export function withProgress(before: Backlog, progress: Progress, stamp: string): Backlog {
  const { attempts, scanned, processed } = progress;
  const attemptOf = (stored: Task) =>
    attempts.find(({ task }) => isSameTask(task, stored) && task.stamp === stored.stamp);
  const tasks = [
    ...before.tasks.filter((task) => !attemptOf(task)),
    ...before.tasks.flatMap((task) => attemptOf(task)?.next ?? []),
  ];
  const backlog = {
    ...before,
    tasks,
    processed: before.processed + processed,
    obstacle: undefined,
  };
  const { scan } = before;
  if (!scanned || scan?.stamp !== scanned.stamp) return backlog;
  const { after, deleted } = scanned;
  const keys = deleted.filter(
    (key) => !tasks.some((task) => isSameTask(task, { kind: 'DELETED', key })),
  );
  const nextScan = scan.repeats ? { stamp } : undefined;
  return {
    ...backlog,
    tasks: withTasks(tasks, 'DELETED', { keys, stamp }),
    scan: after === undefined ? nextScan : { ...scan, after },
  };
}

export function isEmpty({ tasks, scan }: Backlog): boolean {
  return tasks.length === 0 && !scan;
}

/** A task that is added again starts over at the back. */
function withTasks(
  tasks: readonly Task[],
  kind: Task['kind'],
  { keys, stamp }: { readonly keys: readonly string[]; readonly stamp: string },
): readonly Task[] {
  const added = new Set(keys);
  return [
    ...tasks.filter((task) => task.kind !== kind || !added.has(task.key)),
    ...[...added].map((key) => ({ kind, key, stamp })),
  ];
}

function isSameTask(a: Task, b: Pick<Task, 'kind' | 'key'>): boolean {
  return a.kind === b.kind && a.key === b.key;
}
