import { useEffect } from 'preact/hooks';
import { requestAsSelf } from '../api/client.ts';
import { KeyspaceNamesDocument } from '../api/operations.generated.ts';
import { linkTo, navigate } from './route.ts';

/** Takes an operator from the home page to the Cluster page if the keyspaces cannot be listed. */
export function useOutageRedirect(isEnabled: boolean): void {
  useEffect(() => {
    if (!isEnabled) return;
    const { hash } = location;
    let isCurrent = true;
    requestAsSelf(KeyspaceNamesDocument, {}).catch(() => {
      if (isCurrent && location.hash === hash) navigate(linkTo(['cluster']), { replace: true });
    });
    return () => void (isCurrent = false);
  }, [isEnabled]);
}
