import { useMutation } from '@apollo/client/react';
import { SaveSettingsDocument, SignUpDocument } from './api.generated.ts';
import { confirmed, Field, Form, type Inputs } from './form.tsx';
import { go, paths } from './routes.ts';
import type { Me } from './session.ts';

const emailHint = 'Only you can see it.';

/** Stands in for the page of an identity provider. */
export function SignIn({ onSignIn }: { onSignIn: (id: string) => void }) {
  return (
    <div className="narrow">
      <h1>Sign in</h1>
      <form className="form" action={(form) => onSignIn(String(form.get('user')).trim())}>
        <Field
          name="user"
          label="User"
          defaultValue="ada"
          pattern=".*\S.*"
          hint="Try ada, ben or cleo. Any other name signs up a new user."
        />
        <button className="primary">Sign in</button>
      </form>
      <small>This development sign-in asks for no password. Replace it before you deploy.</small>
    </div>
  );
}

export function SignUp({ id }: { id: string }) {
  const [signUp, result] = useMutation(SignUpDocument, confirmed);
  return (
    <div className="narrow">
      <h1>Create your profile</h1>
      <Form
        button="Create profile"
        result={result}
        onSubmit={({ text }) =>
          signUp({
            variables: { profile: { id, username: text('username'), email: text('email') } },
          })
        }
      >
        <Field name="username" label="User name" defaultValue={id} />
        <Field name="email" label="Email" hint={emailHint} />
      </Form>
    </div>
  );
}

export function Settings({ me }: { me: Me }) {
  const [save, result] = useMutation(SaveSettingsDocument, confirmed);
  async function submit({ edited }: Inputs) {
    const image = edited('image');
    const profile = {
      username: edited('username'),
      email: edited('email'),
      bio: edited('bio'),
      image: image === '' ? null : image,
    };
    await save({ variables: { id: me.id, profile } });
    go(paths.profile(profile.username ?? me.username));
  }
  return (
    <div className="narrow">
      <h1>Settings</h1>
      <Form button="Save settings" result={result} onSubmit={submit}>
        <Field name="username" label="User name" defaultValue={me.username} />
        <Field name="bio" label="About you" rows={3} defaultValue={me.bio} />
        <Field
          name="image"
          label="Picture"
          hint="An https:// address."
          defaultValue={me.image ?? ''}
        />
        <Field name="email" label="Email" hint={emailHint} defaultValue={me.email ?? ''} />
      </Form>
    </div>
  );
}
