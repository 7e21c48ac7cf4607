import type { Caller } from '../api/models.ts';
import { hasRole } from '../shell/roles.ts';
import { linkTo } from '../shell/route.ts';

/** The form's route has no second segment, so it cannot collide with a keyspace's name. */
export const createKeyspaceLink = linkTo(['keyspaces'], { create: 'true' });

interface NoKeyspacesProps {
  readonly caller: Pick<Caller, 'role'>;
}

/** The empty state of every page that needs a keyspace. It goes below the page's own heading. */
export function NoKeyspaces({ caller }: NoKeyspacesProps) {
  const isAdmin = hasRole(caller, 'ADMIN');
  return (
    <section class="empty no-keyspaces">
      <h2>No keyspaces yet</h2>
      <p>
        A keyspace is a collection of keys with shared settings, like a table.{' '}
        {isAdmin
          ? 'Create one to store JSON values, or define typed models, which create their own keyspaces.'
          : 'Creating one requires the ADMIN role.'}
      </p>
      {caller.role !== 'USER' && (
        <div class="actions">
          {isAdmin && (
            <>
              <a class="button primary" href={createKeyspaceLink}>
                Create a keyspace
              </a>
              <a class="button" href={linkTo(['models'])}>
                Define models
              </a>
            </>
          )}
          <a class="button" href={linkTo(['connect'])}>
            Connect an application
          </a>
        </div>
      )}
    </section>
  );
}
