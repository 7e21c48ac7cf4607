import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { credential } from '../api/client.ts';
import type { Caller } from '../api/models.ts';
import { chooseKeyspace, useChosenKeyspace } from './chosen-keyspace.ts';
import { Logo } from './logo.tsx';
import { groups, pagesFor } from './pages.tsx';
import { hasRole } from './roles.ts';
import { linkTo } from './route.ts';

interface NavbarProps {
  readonly caller: Caller;
  /** The route name of the open page. */
  readonly current: string;
  readonly onViewAsUser: () => void;
  readonly onSignOut: () => void;
}

/** A sidebar on wide screens, and a header with a Menu button on narrow ones. */
export function Navbar(props: NavbarProps) {
  const { caller, current } = props;
  const [isOpen, setOpen] = useState(false);
  const button = useRef<HTMLButtonElement>(null);
  useLayoutEffect(() => setOpen(false), [current, caller.role]);
  // The next caller may belong to another tenant.
  useEffect(() => () => chooseKeyspace(undefined), []);
  const closeOnEscape = ({ key }: KeyboardEvent): void => {
    if (key !== 'Escape' || !isOpen) return;
    setOpen(false);
    button.current?.focus();
  };
  return (
    <header class="navbar" onKeyDown={closeOnEscape}>
      <a class="home" href={linkTo([])} aria-label="Quorate home">
        <Logo />
        <span>Quorate</span>
      </a>
      <button
        ref={button}
        type="button"
        class="menu-button"
        aria-expanded={isOpen}
        aria-controls="main-menu"
        onClick={() => setOpen(!isOpen)}
      >
        <svg viewBox="0 0 16 16" aria-hidden="true">
          <path d={isOpen ? 'M3 3l10 10M13 3L3 13' : 'M2 3h12M2 8h12M2 13h12'} />
        </svg>
        Menu
      </button>
      <div id="main-menu" class={`main-menu ${isOpen ? 'open' : ''}`}>
        <PageLinks caller={caller} current={current} onFollow={() => setOpen(false)} />
        <CallerPanel {...props} />
      </div>
    </header>
  );
}

interface PageLinksProps extends Pick<NavbarProps, 'caller' | 'current'> {
  readonly onFollow: () => void;
}

function PageLinks({ caller, current, onFollow }: PageLinksProps) {
  const keyspace = useChosenKeyspace();
  const sections = groups
    .map((group) => ({ group, pages: pagesFor(caller).filter(([, page]) => page.group === group) }))
    .filter(({ pages }) => pages.length > 0);
  return (
    <nav aria-label="Main">
      {sections.map(({ group, pages }) => (
        <div key={group}>
          <p id={`menu-${group}`}>{group}</p>
          <ul aria-labelledby={`menu-${group}`}>
            {pages.map(([name, { title, perKeyspace }]) => (
              <li key={name}>
                <a
                  href={linkTo(perKeyspace && keyspace !== undefined ? [name, keyspace] : [name])}
                  aria-current={name === current ? 'page' : undefined}
                  onClick={onFollow}
                >
                  {title}
                </a>
              </li>
            ))}
          </ul>
        </div>
      ))}
    </nav>
  );
}

function CallerPanel({ caller, onViewAsUser, onSignOut }: NavbarProps) {
  return (
    <div class="caller">
      <p class="identity">
        <span class="tenant">
          <bdi>{caller.tenant}</bdi>
        </span>
        <span class="role">{caller.role.toLowerCase()}</span>
      </p>
      {hasRole(caller, 'ADMIN') && (
        <button type="button" class="quiet" aria-haspopup="dialog" onClick={onViewAsUser}>
          View as user
        </button>
      )}
      {credential.get() !== null && (
        <button type="button" class="quiet" onClick={onSignOut}>
          Sign out
        </button>
      )}
    </div>
  );
}
