import { useQuery } from '@apollo/client/react';
import { useEffect } from 'react';
import { useUser } from '../../starter/src/auth.ts';
import { Settings, SignIn, SignUp } from './account.tsx';
import { MeDocument } from './api.generated.ts';
import { ArticlePage } from './article.tsx';
import { EditArticle, NewArticle } from './editor.tsx';
import { Home } from './home.tsx';
import { Notices, SyncStatus } from './notices.tsx';
import { Avatar, Link, NotFound, Placeholder } from './parts.tsx';
import { ProfilePage } from './profile.tsx';
import { go, paths, useRoute } from './routes.ts';
import { MeContext, useMe } from './session.ts';

export function App() {
  const [id, setUser] = useUser();
  const switchTo = (next: string | null) => void setUser(next).then(() => go(paths.home));
  return <Site key={id} id={id} switchTo={switchTo} />;
}

function Site({ id, switchTo }: { id: string | null; switchTo: (id: string | null) => void }) {
  const query = useQuery(MeDocument, { variables: { id: id ?? '' }, skip: id === null });
  const me = query.data?.profile ?? null;
  function content() {
    if (id === null || me) return <Page onSignIn={switchTo} />;
    return query.data ? <SignUp id={id} /> : <Placeholder query={query} />;
  }
  return (
    <MeContext value={me}>
      <Notices>
        <header className="bar">
          <a href={paths.home} className="brand">
            <img src="/icon.svg" alt="" width="28" height="28" /> Conduit
          </a>
          <SyncStatus />
          <nav aria-label="Main">
            {id === null && <Link to={paths.signIn}>Sign in</Link>}
            {me && (
              <>
                <Link to={paths.newArticle}>Write</Link>
                <Link to={paths.settings}>Settings</Link>
                <Link to={paths.profile(me.username)}>
                  <Avatar person={me} /> {me.username}
                </Link>
              </>
            )}
            {id !== null && (
              <button className="quiet" onClick={() => switchTo(null)}>
                Sign out
              </button>
            )}
          </nav>
        </header>
        <main>{content()}</main>
      </Notices>
    </MeContext>
  );
}

function Page({ onSignIn }: { onSignIn: (id: string) => void }) {
  const me = useMe();
  const { path, page } = useRoute();
  useEffect(() => void scrollTo(0, 0), [path, page]);
  const [, section, name = '', tab] = path.split('/');
  switch (section) {
    case '':
      return <Home />;
    case 'tag':
      return <Home tag={name} />;
    case 'search':
      return <Home search={new URLSearchParams(name).get('words') ?? ''} />;
    case 'article':
      return <ArticlePage key={name} slug={name} />;
    case 'profile':
      return <ProfilePage key={name} username={name} showsFavorites={tab === 'favorites'} />;
    case 'sign-in':
      return me ? <Home /> : <SignIn onSignIn={onSignIn} />;
    case 'feed':
      return me ? <Home feedOf={me.id} /> : <SignIn onSignIn={onSignIn} />;
    case 'settings':
      return me ? <Settings me={me} /> : <SignIn onSignIn={onSignIn} />;
    case 'editor':
      if (!me) return <SignIn onSignIn={onSignIn} />;
      return name ? <EditArticle key={name} slug={name} me={me} /> : <NewArticle />;
    default:
      return <NotFound what="page" />;
  }
}
