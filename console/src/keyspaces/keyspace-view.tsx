import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { Caller } from '../api/models.ts';
import { KeyspaceDetailsDocument } from '../api/operations.generated.ts';
import { useQuery } from '../api/use-query.ts';
import { useChooseKeyspace } from '../shell/chosen-keyspace.ts';
import { hasRole } from '../shell/roles.ts';
import { linkTo } from '../shell/route.ts';
import { ErrorMessage } from '../ui/error-message.tsx';
import { plural } from '../ui/format.ts';
import { UserText } from '../ui/user-text.tsx';
import { DropKeyspace, type KeyspaceDetails } from './drop-keyspace.tsx';
import { EditSettings } from './edit-settings.tsx';
import { describe, valuesOf } from './settings-input.ts';
import { applies, settingNames, settings } from './settings.ts';

interface KeyspaceViewProps {
  readonly caller: Caller;
  readonly name: string;
}

const pollIntervalMs = 3_000;

export function KeyspaceView({ caller, name }: KeyspaceViewProps) {
  const isAdmin = hasRole(caller, 'ADMIN');
  const variables = { name, withRules: isAdmin };
  const { data, error, refetch } = useQuery(KeyspaceDetailsDocument, variables, pollIntervalMs);
  const keyspace = data?.keyspace;
  useChooseKeyspace(keyspace === null ? undefined : name);
  return (
    <div class="keyspaces" aria-busy={!data && !error}>
      <div class="headline">
        <a href={linkTo(['keyspaces'])}>All keyspaces</a>
        <h1>
          <UserText>{name}</UserText>
        </h1>
      </div>
      {error && <ErrorMessage error={error} onRetry={refetch} />}
      {keyspace === null && <p role="alert">This keyspace does not exist.</p>}
      {keyspace && (
        <>
          <Ownership keyspace={keyspace} />
          <Shortcuts keyspace={keyspace} />
          <Settings keyspace={keyspace} canEdit={isAdmin} onChanged={refetch} />
          {isAdmin && <DropKeyspace keyspace={keyspace} />}
        </>
      )}
    </div>
  );
}

interface SectionProps {
  readonly keyspace: KeyspaceDetails;
}

function Ownership({ keyspace: { storesModel, configured } }: SectionProps) {
  return (
    <>
      {storesModel && (
        <p class="caution">
          This keyspace stores a model, so its settings and rules come from the schema on the{' '}
          <a href={linkTo(['models'])}>Models page</a>. Only its copies and leader region can be
          changed here.
        </p>
      )}
      {configured && (
        <p class="caution">
          The gateway’s configuration lists this keyspace. Settings that you change here are kept.
          At each start, the gateway creates the keyspace and its configured indexes if they are
          missing, and restores its configured rules if <code>overwriteRules</code> is set.
        </p>
      )}
    </>
  );
}

function Shortcuts({ keyspace: { name, indexes, rules, storesModel } }: SectionProps) {
  const link = (path: readonly string[], title: string, summary: string) => (
    <li>
      <a href={linkTo(path)}>
        <strong>{title}</strong> <span>{summary}</span>
      </a>
    </li>
  );
  const describeRules = (count: number): string =>
    count === 0 ? 'None, so users have no access' : plural(count, 'access rule');
  return (
    <ul class="shortcuts" aria-label="Contents">
      {link(['data', name], 'Data', 'Browse and edit values')}
      {link(['indexes', name], 'Indexes', plural(indexes.length, 'index', 'indexes'))}
      {rules && link(['rules', name], 'Rules', describeRules(rules.length))}
      {storesModel && link(['models'], 'Model', 'Fields and relations')}
    </ul>
  );
}

interface SettingsProps extends SectionProps {
  readonly canEdit: boolean;
  readonly onChanged: () => void;
}

function Settings({ keyspace, canEdit, onChanged }: SettingsProps) {
  const [mode, setMode] = useState<'initial' | 'editing' | 'saved' | 'canceled'>('initial');
  const editButton = useRef<HTMLButtonElement>(null);
  useLayoutEffect(() => {
    if (mode !== 'initial') editButton.current?.focus();
  }, [mode]);
  const close = (isSaved: boolean): void => {
    setMode(isSaved ? 'saved' : 'canceled');
    onChanged();
  };
  const isMoving = (keyspace.targetReplicationFactor ?? keyspace.targetRegions) !== null;
  return (
    <section class="panel" aria-label="Settings">
      <div class="title-row">
        <h2>Settings</h2>
        <p role="status" class="muted">
          {mode === 'saved' && 'Saved. '}
          {isMoving && 'Data is moving to the new copies.'}
        </p>
        {canEdit && mode !== 'editing' && (
          <button ref={editButton} type="button" onClick={() => setMode('editing')}>
            Edit settings
          </button>
        )}
      </div>
      {mode === 'editing' ? (
        <EditSettings keyspace={keyspace} onClose={close} />
      ) : (
        <SettingList keyspace={keyspace} />
      )}
    </section>
  );
}

function SettingList({ keyspace }: SectionProps) {
  const values = valuesOf(keyspace);
  // The API does not return split keys. Settings that others imply, such as the sum of the copies, are still shown.
  const isShown = (name: (typeof settingNames)[number]): boolean =>
    name !== 'splitKeys' &&
    (applies(name, values) || name === 'replicationFactor' || name === 'minimumWriteLevel');
  return (
    <dl class="setting-list">
      {settingNames.filter(isShown).map((name) => (
        <div key={name}>
          <dt>{settings[name].label}</dt>
          <dd>{describe(name, values)}</dd>
        </div>
      ))}
    </dl>
  );
}
