import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import type { Caller } from '../api/models.ts';
import { hasRole } from '../shell/roles.ts';
import { linkTo } from '../shell/route.ts';
import { Copyable } from './copyable.tsx';
import {
  createKeyspaceCommand,
  exampleKey,
  exportKeyCommand,
  snippetsFor,
  type Model,
  type Target,
} from './snippets.ts';

interface ConnectGuideProps {
  readonly caller: Caller;
  readonly tenant: string;
  /** Undefined if the tenant has no keyspaces. */
  readonly keyspace?: string | undefined;
  readonly model?: Model | undefined;
  /** The control that chooses the keyspace. */
  readonly picker?: ComponentChildren;
  /** Set if the page shows the tenant's API keys below the guide. */
  readonly hasKeysBelow?: boolean;
}

const suggestedKeyspace = 'notes';

/** The steps from an empty tenant to a first request. */
export function ConnectGuide(props: ConnectGuideProps) {
  const { caller, tenant, keyspace, model, picker } = props;
  const isOwn = tenant === caller.tenant;
  const target: Target = {
    origin: location.origin,
    keyspace: keyspace ?? suggestedKeyspace,
    model,
    needsKey: !isOwn || caller.credential !== 'anonymous',
  };
  const keyspaceStep =
    keyspace === undefined ? (
      <Step title="Create a keyspace">
        <CreateKeyspace {...props} target={target} />
      </Step>
    ) : (
      <Step title="Choose a keyspace">{picker}</Step>
    );
  const keyStep = (
    <Step title="Create an API key">
      <CreateKey {...props} target={target} />
    </Step>
  );
  // An operator's key cannot create a keyspace in another tenant, so that tenant needs its own key first.
  return (
    <ol class="connect-steps">
      {isOwn ? keyspaceStep : keyStep}
      {isOwn ? keyStep : keyspaceStep}
      <Step title="Send a request">
        <Snippets target={target} />
      </Step>
    </ol>
  );
}

function Step({
  title,
  children,
}: {
  readonly title: string;
  readonly children: ComponentChildren;
}) {
  return (
    <li>
      <h3>{title}</h3>
      {children}
    </li>
  );
}

type StepProps = ConnectGuideProps & { readonly target: Target };

function CreateKeyspace({ caller, tenant, target }: StepProps) {
  return (
    <>
      <p>
        A keyspace is a collection of keys, like a table.{' '}
        {tenant !== caller.tenant && 'Sign in to this console with the new key to create one,'}
        {tenant === caller.tenant && hasRole(caller, 'ADMIN') && (
          <>
            Create one on the <a href={linkTo(['keyspaces'])}>Keyspaces page</a>,
          </>
        )}
        {!hasRole(caller, 'ADMIN') && 'Ask an administrator to create one,'} or run this
        {target.needsKey && ' with an admin key'}:
      </p>
      <Copyable label="the command that creates a keyspace" text={createKeyspaceCommand(target)} />
    </>
  );
}

function CreateKey({ caller, tenant, target, hasKeysBelow }: StepProps) {
  const ownRole = target.model ? 'a reader' : 'a writer';
  const role = tenant === caller.tenant ? ownRole : 'an admin';
  const place = hasKeysBelow ? (
    'in the form below'
  ) : (
    <>
      on the <a href={linkTo(['tenants', tenant])}>tenant’s page</a>
    </>
  );
  if (!target.needsKey)
    return (
      <p>
        You can skip this step, because this gateway accepts requests without a key.
        {hasRole(caller, 'OPERATOR') && <> To use one anyway, create it {place}.</>}
      </p>
    );
  return (
    <>
      <p>
        {hasRole(caller, 'OPERATOR') ? (
          <>
            Create {role} key {place}
          </>
        ) : (
          `Ask an operator for ${role} key`
        )}
        , and put it in an environment variable. Keep it out of code that runs in a browser.
      </p>
      <Copyable label="the command that sets the key" text={exportKeyCommand} />
    </>
  );
}

function Snippets({ target }: { readonly target: Target }) {
  const [chosen, setChosen] = useState<string>();
  const snippets = snippetsFor(target);
  const snippet = snippets.find(({ title }) => title === chosen) ?? snippets[0];
  return (
    <>
      <p>
        {target.model ? (
          <>This lists the first records of {target.model.name}.</>
        ) : (
          <>
            This overwrites the key <code>{exampleKey}</code> in <code>{target.keyspace}</code> and
            reads it back.
          </>
        )}
      </p>
      <div class="snippet-choices" role="group" aria-label="Client">
        {snippets.map(({ title }) => (
          <button
            key={title}
            type="button"
            aria-pressed={title === snippet?.title}
            onClick={() => setChosen(title)}
          >
            {title}
          </button>
        ))}
      </div>
      {snippet && (
        <>
          <p class="muted">{snippet.help}</p>
          <Copyable label={`the ${snippet.title} example`} text={snippet.code} />
        </>
      )}
    </>
  );
}
