import type { Status } from './api.generated.ts';

export const statuses: readonly { status: Status; label: string; action: string; next: Status }[] =
  [
    { status: 'TODO', label: 'To do', action: 'Start', next: 'DOING' },
    { status: 'DOING', label: 'In progress', action: 'Finish', next: 'DONE' },
    { status: 'DONE', label: 'Done', action: 'Reopen', next: 'TODO' },
  ];
