import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { request } from '../api/client.ts';
import { DropKeyspaceDocument, type KeyspaceDetailsQuery } from '../api/operations.generated.ts';
import { useAction } from '../api/use-action.ts';
import { chooseKeyspace } from '../shell/chosen-keyspace.ts';
import { linkTo, navigate } from '../shell/route.ts';
import { ErrorMessage } from '../ui/error-message.tsx';
import { listFormat, plural } from '../ui/format.ts';
import { TextField } from '../ui/text-field.tsx';

export type KeyspaceDetails = NonNullable<KeyspaceDetailsQuery['keyspace']>;

interface DropKeyspaceProps {
  readonly keyspace: KeyspaceDetails;
}

export function DropKeyspace({ keyspace }: DropKeyspaceProps) {
  const [isOpen, setOpen] = useState(false);
  return (
    <section class="panel">
      <div class="title-row">
        <div class="headline">
          <h2>Drop this keyspace</h2>
          <p class="muted">
            {keyspace.storesModel
              ? 'Remove its model from the schema first. That keeps the data, and you can then drop the keyspace here.'
              : 'Permanently deletes the keyspace and all its data.'}
          </p>
        </div>
        {!keyspace.storesModel && (
          <button type="button" class="danger" aria-haspopup="dialog" onClick={() => setOpen(true)}>
            Drop keyspace
          </button>
        )}
      </div>
      {isOpen && <DropDialog keyspace={keyspace} onClose={() => setOpen(false)} />}
    </section>
  );
}

function DropDialog({ keyspace, onClose }: DropKeyspaceProps & { readonly onClose: () => void }) {
  const { name, configured } = keyspace;
  const dialog = useRef<HTMLDialogElement>(null);
  const [typed, setTyped] = useState('');
  useLayoutEffect(() => dialog.current?.showModal(), []);
  const drop = useAction('drop the keyspace', async () => {
    await request(DropKeyspaceDocument, { name });
    chooseKeyspace(undefined);
    navigate(linkTo(['keyspaces']), { replace: true });
  });
  const submit = (event: Event): void => {
    event.preventDefault();
    if (typed === name) void drop.run();
  };
  return (
    <dialog ref={dialog} aria-labelledby="drop-title" onClose={onClose}>
      <form onSubmit={submit}>
        <h2 id="drop-title">Drop keyspace “{name}”?</h2>
        <p>
          This permanently deletes {describeLoss(keyspace)}. Requests to the keyspace will fail.
          Only a backup can bring the data back.
        </p>
        {configured && (
          <p class="caution">
            The gateway’s configuration lists this keyspace. Unless it is removed there, the next
            start creates it again, empty.
          </p>
        )}
        <TextField label={`Type “${name}” to confirm`} value={typed} onChange={setTyped} />
        {drop.error && <ErrorMessage error={drop.error} />}
        <p class="actions">
          <button class="danger" disabled={typed !== name || drop.isRunning}>
            Drop keyspace and data
          </button>
          <button type="button" class="quiet" onClick={() => dialog.current?.close()}>
            Cancel
          </button>
        </p>
      </form>
    </dialog>
  );
}

function describeLoss({ indexes, rules = [] }: KeyspaceDetails): string {
  return listFormat.format([
    'every key and value in it',
    'their history',
    ...(indexes.length > 0 ? [plural(indexes.length, 'index', 'indexes')] : []),
    ...(rules.length > 0 ? [plural(rules.length, 'access rule')] : []),
  ]);
}
