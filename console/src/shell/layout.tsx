import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { Caller } from '../api/models.ts';
import type { UserSession } from '../api/user-session.ts';
import { useUserView } from '../view-as/use-user-view.ts';
import { ExpiredToken, UserBanner } from '../view-as/user-banner.tsx';
import { ViewAsDialog } from '../view-as/view-as-dialog.tsx';
import { Navbar } from './navbar.tsx';
import { pagesFor } from './pages.tsx';
import { RoleContext } from './role-context.ts';
import { useRoute } from './route.ts';
import { useOutageRedirect } from './use-outage-redirect.ts';

interface LayoutProps {
  readonly caller: Caller;
  readonly onSignOut: () => void;
}

export function Layout({ caller: ownCaller, onSignOut }: LayoutProps) {
  const { session, isExpired, start, stop } = useUserView();
  const [isChoosingUser, setChoosingUser] = useState(false);
  const caller: Caller = session ? { ...ownCaller, role: 'USER' } : ownCaller;
  const { name, page, route } = usePage(caller);
  const main = useRef<HTMLElement>(null);
  // Remounting the page for each token discards everything that was read with another credential.
  const pageKey = `${name} ${session?.token ?? ''}`;
  const previousPage = useRef<string | undefined>(undefined);
  useLayoutEffect(() => {
    document.title = titleOf([route.path.at(-1), page?.title], session);
    if (previousPage.current !== undefined)
      moveFocus(previousPage.current === pageKey ? 'heading' : 'page', main.current);
    previousPage.current = pageKey;
  }, [pageKey, route.path.join('/'), 'create' in route.search]);
  return (
    <div class="layout">
      <a class="skip" href="#content" onClick={(event) => skipToContent(event, main.current)}>
        Skip to content
      </a>
      {session && <UserBanner session={session} onStop={stop} />}
      <Navbar
        caller={caller}
        current={name}
        onViewAsUser={() => setChoosingUser(true)}
        onSignOut={onSignOut}
      />
      <main id="content" ref={main} tabIndex={-1}>
        {session && isExpired ? (
          <ExpiredToken session={session} onRenewed={start} />
        ) : (
          <RoleContext.Provider value={caller.role}>
            {page && <page.View key={pageKey} caller={caller} route={route} />}
          </RoleContext.Provider>
        )}
      </main>
      {isChoosingUser && <ViewAsDialog onStart={start} onClose={() => setChoosingUser(false)} />}
    </div>
  );
}

/**
 * Returns the requested page, or the home page if the caller cannot open it. The URL is left as it is, so that
 * the requested page returns when the user view ends.
 */
function usePage(caller: Caller) {
  const { path, search } = useRoute();
  const [requested, ...rest] = path;
  useOutageRedirect(requested === undefined && caller.role === 'OPERATOR');
  const allowed = pagesFor(caller);
  const find = (wanted?: string) => allowed.find(([pageName]) => pageName === wanted);
  const [name = '', page] = find(requested) ?? allowed[0] ?? [];
  return { name, page, route: { path: rest, search } };
}

function titleOf(parts: readonly (string | undefined)[], session: UserSession | undefined): string {
  return [session && `As ${session.sub}`, ...parts, 'Quorate'].filter(Boolean).join(' · ');
}

/** Moves focus without following the link, because the URL fragment holds the route. */
function skipToContent(event: Event, main: HTMLElement | null): void {
  event.preventDefault();
  main?.focus();
}

/** Moves focus after navigation, so that screen readers continue at the new page or heading. */
function moveFocus(target: 'page' | 'heading', main: HTMLElement | null): void {
  const heading = target === 'heading' ? main?.querySelector('h1') : undefined;
  if (heading) heading.tabIndex = -1;
  (heading ?? main)?.focus({ preventScroll: true });
  scrollTo(0, 0);
}
