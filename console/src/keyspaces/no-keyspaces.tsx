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
      <h2>No models or keyspaces yet</h2>
      <p>
        A model is a GraphQL type whose records get a typed API. A keyspace stores plain keys and
        JSON values.{' '}
        {isAdmin
          ? 'Most applications start with models.'
          : 'Creating either requires the ADMIN role.'}
      </p>
      {caller.role !== 'USER' && (
        <div class="actions">
          {isAdmin && (
            <>
              <a class="button primary" href={linkTo(['models'])}>
                Define models
              </a>
              <a class="button" href={createKeyspaceLink}>
                Create a keyspace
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
