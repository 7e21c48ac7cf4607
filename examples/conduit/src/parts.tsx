/** Small components that several pages share. */
import type { ReactNode } from 'react';
import type { PersonFragment } from './api.generated.ts';
import { paths, useRoute } from './routes.ts';

/** A link that marks itself while its page is open. */
export function Link({ to, children }: { to: string; children: ReactNode }) {
  return (
    <a href={to} aria-current={useRoute().path === to ? 'page' : undefined}>
      {children}
    </a>
  );
}

export function Avatar({ person: { username, image } }: { person: PersonFragment }) {
  if (image) return <img className="avatar" src={image} alt="" referrerPolicy="no-referrer" />;
  const initial = username.charAt(0).toUpperCase();
  return (
    <span
      className="avatar"
      style={{ background: `oklch(46% 0.1 ${initial.charCodeAt(0) * 97})` }}
      data-initial={initial}
    />
  );
}

const dates = new Intl.DateTimeFormat(undefined, { dateStyle: 'long' });

export function Byline({ author, at }: { author: PersonFragment | null; at: string }) {
  return (
    <p className="byline">
      {author && (
        <a href={paths.profile(author.username)}>
          <Avatar person={author} /> {author.username}
        </a>
      )}
      <time dateTime={at}>{dates.format(new Date(at))}</time>
    </p>
  );
}

export function Tags({ tags }: { tags: readonly string[] }) {
  return (
    <ul className="tags">
      {tags.map((tag, position) => (
        <li key={position}>
          <a href={paths.tag(tag)}>{tag}</a>
        </li>
      ))}
    </ul>
  );
}

export function plural(count: number, noun: string): string {
  return `${count.toLocaleString()} ${noun}${count === 1 ? '' : 's'}`;
}

/** Stands in for a query that has no data. After an outage, the client repeats the query by itself. */
export function Placeholder({ query: { error } }: { query: { error?: Error | undefined } }) {
  if (!error) return <p className="empty">Loading…</p>;
  return (
    <p role="alert" className="error">
      Could not load this. {error.message}
    </p>
  );
}

export function NotFound({ what }: { what: string }) {
  return (
    <div className="narrow">
      <h1>This {what} does not exist</h1>
      <p>
        <a href={paths.home}>Browse all articles</a>
      </p>
    </div>
  );
}
