import { useState } from 'preact/hooks';
import type { Caller, Tenant } from '../api/models.ts';
import { ConnectGuide } from '../connect/connect-guide.tsx';
import { hasRole } from '../shell/roles.ts';
import { linkTo } from '../shell/route.ts';
import { formatBytes, formatCount, plural } from '../ui/format.ts';
import { RelativeTime } from '../ui/relative-time.tsx';
import { ApiKeys } from './api-keys.tsx';
import { IdentityProviders } from './identity-providers.tsx';
import { LimitsForm } from './limits-form.tsx';

type MetricName = keyof Tenant['usage'] & keyof Tenant['quota'];

const formatRounded = (value: number): string => formatCount(Math.round(value));

const metrics: readonly (readonly [
  title: string,
  name: MetricName,
  format: (value: number) => string,
])[] = [
  ['Requests per second', 'requestsPerSecond', formatRounded],
  ['Query cost per second', 'costPerSecond', formatRounded],
  ['Concurrent requests', 'concurrentRequests', formatCount],
  ['Storage', 'storedBytes', formatBytes],
  ['Keys', 'keys', formatCount],
  ['Keyspaces', 'keyspaces', formatCount],
  ['Indexes', 'indexes', formatCount],
  ['WebSocket connections', 'sockets', formatCount],
  ['Subscriptions', 'subscriptions', formatCount],
];

interface TenantViewProps {
  readonly caller: Caller;
  readonly tenant: Tenant;
  readonly showBackLink: boolean;
  readonly onChanged: () => void;
}

export function TenantView({ caller, tenant, showBackLink, onChanged }: TenantViewProps) {
  const [isEditing, setEditing] = useState(false);
  const { name, createdAt, quota, usage } = tenant;
  return (
    <>
      <div class="headline">
        {showBackLink && <a href={linkTo(['tenants'])}>All tenants</a>}
        <h1>{name}</h1>
        <p class="muted">
          Created <RelativeTime at={createdAt} />. Requests rejected by limits:{' '}
          {formatCount(usage.refused)}.
        </p>
      </div>
      {usage.keyspaces === 0 && <GetStarted caller={caller} tenant={name} />}
      <dl class="meters">
        {metrics.map(([title, metric, format]) => (
          <UsageMeter
            key={title}
            title={title}
            format={format}
            used={usage[metric]}
            limit={quota[metric]}
          />
        ))}
      </dl>
      <UserLimits quota={quota} />
      {isEditing ? (
        <LimitsForm
          tenant={tenant}
          onDone={() => {
            setEditing(false);
            onChanged();
          }}
        />
      ) : (
        hasRole(caller, 'OPERATOR') && (
          <p class="actions">
            <button type="button" onClick={() => setEditing(true)}>
              Edit limits
            </button>
          </p>
        )
      )}
      {hasRole(caller, 'ADMIN') && <ApiKeys caller={caller} tenant={name} />}
      {hasRole(caller, 'ADMIN') && <IdentityProviders caller={caller} tenant={name} />}
    </>
  );
}

function GetStarted({ caller, tenant }: { readonly caller: Caller; readonly tenant: string }) {
  return (
    <section class="connect-section">
      <h2>Connect to this tenant</h2>
      <ConnectGuide caller={caller} tenant={tenant} hasKeysBelow />
    </section>
  );
}

function UserLimits({ quota }: Pick<Tenant, 'quota'>) {
  const { userRequestsPerSecond: rate, userSubscriptions: subscriptions } = quota;
  if (rate === null && subscriptions === null)
    return <p class="user-limits">Each user has the default limits.</p>;
  return (
    <p class="user-limits">
      Each user is limited to{' '}
      {rate === null ? 'the default request rate' : `${plural(rate, 'request')} per second`} and{' '}
      {subscriptions === null
        ? 'the default number of subscriptions'
        : plural(subscriptions, 'subscription')}
      .
    </p>
  );
}

interface UsageMeterProps {
  readonly title: string;
  readonly used: number;
  readonly limit: number | null;
  readonly format: (value: number) => string;
}

function UsageMeter({ title, used, limit, format }: UsageMeterProps) {
  const fraction = limit === null ? 0 : Math.min(1, used / Math.max(1, limit));
  return (
    <div class={fraction > 0.9 ? 'near-limit' : undefined}>
      <dt>{title}</dt>
      <dd>
        <span class="stat">{format(used)}</span>{' '}
        <span class="limit">{limit === null ? 'no limit' : `of ${format(limit)}`}</span>
        <span class="bar" style={{ '--fraction': fraction }} aria-hidden="true" />
      </dd>
    </div>
  );
}
