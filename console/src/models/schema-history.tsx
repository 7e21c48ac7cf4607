import { useState } from 'preact/hooks';
import { request, RequestError } from '../api/client.ts';
import {
  SchemaHistoryDocument,
  SchemaVersionDocument,
  type SchemaHistoryQuery,
} from '../api/operations.generated.ts';
import { useAction } from '../api/use-action.ts';
import { useLoader } from '../api/use-query.ts';
import { ErrorMessage } from '../ui/error-message.tsx';
import { RelativeTime } from '../ui/relative-time.tsx';
import { Table, type Column } from '../ui/table.tsx';
import { UserText } from '../ui/user-text.tsx';
import type { Schema } from './push-schema.ts';

type Version = NonNullable<SchemaHistoryQuery['pushedSchema']>['history'][number];

interface SchemaHistoryProps {
  readonly saved: Schema;
  readonly draft: Schema;
  readonly onLoad: (sdl: string, version: number) => void;
}

/** Lists the kept versions, and loads one into the editor unless that would discard edits. */
export function SchemaHistory({ saved, draft, onLoad }: SchemaHistoryProps) {
  const list = useLoader(String(saved.version), () => request(SchemaHistoryDocument, {}));
  const [loaded, setLoaded] = useState<string>();
  const load = useAction('load the version', async (version: number) => {
    const [file] = (await request(SchemaVersionDocument, { version })).pushedSchema?.history ?? [];
    if (!file) throw new RequestError('NOT_FOUND', `Version ${version} is no longer kept.`);
    setLoaded(file.sdl);
    onLoad(file.sdl, version);
  });
  const hasEdits = draft.sdl !== saved.sdl && draft.sdl !== loaded;
  const loadButton = ({ version }: Version) => (
    <button type="button" disabled={hasEdits} onClick={() => void load.run(version)}>
      Load version {version}
    </button>
  );
  const columns: readonly Column<Version>[] = [
    { title: 'Version', isNumber: true, cell: ({ version }) => version },
    {
      title: 'Pushed',
      cell: ({ pushedAt }) => (pushedAt ? <RelativeTime at={pushedAt} /> : 'Unknown'),
    },
    { title: 'Author', cell: ({ author }) => (author ? <UserText>{author}</UserText> : 'Unknown') },
    { title: 'File', cell: (row) => (row.version === saved.version ? 'Current' : loadButton(row)) },
  ];
  const rows = list.data?.pushedSchema?.history ?? [];
  return (
    <details class="panel">
      <summary>History</summary>
      <p class="muted">
        To return to a version, load it, preview it and push it.
        {hasEdits && ' Push or discard your edits first.'}
      </p>
      {list.error && <ErrorMessage error={list.error} onRetry={list.refetch} />}
      {load.error && <ErrorMessage error={load.error} />}
      <Table
        label="Schema history"
        columns={columns}
        rows={rows}
        keyOf={(row) => String(row.version)}
      />
    </details>
  );
}
