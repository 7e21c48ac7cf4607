import { useEffect } from 'preact/hooks';
import { requestAsSelf } from '../api/client.ts';
import { KeyspaceNamesDocument } from '../api/operations.generated.ts';
import { linkTo, navigate } from './route.ts';

/**
 * Redirects from the home page to the Keyspaces page if the tenant is empty. The home page does not wait for this,
 * because an operator needs it most when the keyspaces cannot be listed.
 */
export function useFirstStep(isHome: boolean): void {
  useEffect(() => {
    if (!isHome) return;
    const { hash } = location;
    let isCurrent = true;
    requestAsSelf(KeyspaceNamesDocument, {}).then(
      ({ keyspaces }) => {
        if (isCurrent && location.hash === hash && keyspaces.length === 0)
          navigate(linkTo(['keyspaces']), { replace: true });
      },
      // The home page reports an outage itself.
      () => undefined,
    );
    return () => void (isCurrent = false);
  }, [isHome]);
}
