import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { useAction } from '../api/use-action.ts';
import type { UserSession } from '../api/user-session.ts';
import { ErrorMessage } from '../ui/error-message.tsx';
import { IdentityFields } from './identity-fields.tsx';
import { lastIdentity, parseIdentity } from './identity.ts';
import { createSession } from './use-user-view.ts';

interface ViewAsDialogProps {
  readonly onStart: (session: UserSession) => void;
  readonly onClose: () => void;
}

export function ViewAsDialog({ onStart, onClose }: ViewAsDialogProps) {
  const dialog = useRef<HTMLDialogElement>(null);
  const [identity, setIdentity] = useState(lastIdentity.current);
  useLayoutEffect(() => dialog.current?.showModal(), []);
  const start = useAction('get a token for the user', async () => {
    const session = await createSession(identity);
    // The dialog may have been canceled while the request was in flight.
    if (!dialog.current?.open) return;
    dialog.current.close();
    onStart(session);
  });
  const submit = (event: Event): void => {
    event.preventDefault();
    void start.run();
  };
  return (
    <dialog ref={dialog} aria-labelledby="view-as-title" onClose={onClose}>
      <form onSubmit={submit}>
        <h2 id="view-as-title">View as user</h2>
        <p class="muted">
          Read and write with a token for this user, so that the saved access rules apply. Writes
          change real data. The token’s <code>iss</code> claim is always <code>quorate</code>, so
          test rules that check <code>auth.iss</code> on the Rules page.
        </p>
        <IdentityFields identity={identity} onChange={setIdentity} />
        {start.error && <ErrorMessage error={start.error} />}
        <p class="actions">
          <button
            class="primary"
            disabled={start.isRunning || 'problem' in parseIdentity(identity)}
          >
            Start viewing
          </button>
          <button type="button" class="quiet" onClick={() => dialog.current?.close()}>
            Cancel
          </button>
        </p>
      </form>
    </dialog>
  );
}
