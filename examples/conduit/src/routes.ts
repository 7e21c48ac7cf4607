/** The address after `#` selects the page, so the application works from any static file server. */
import { useSyncExternalStore } from 'react';

export const paths = {
  home: '#/',
  feed: '#/feed',
  signIn: '#/sign-in',
  settings: '#/settings',
  newArticle: '#/editor',
  search: (words: string) => `#/search/${new URLSearchParams({ words })}`,
  // Slugs, tags and user names hold only letters, digits and hyphens, so they need no escaping.
  tag: (tag: string) => `#/tag/${tag}`,
  article: (slug: string) => `#/article/${slug}`,
  editor: (slug: string) => `#/editor/${slug}`,
  profile: (username: string) => `#/profile/${username}`,
  favorites: (username: string) => `#/profile/${username}/favorites`,
};

export function go(path: string): void {
  location.hash = path;
}

function onChange(listener: () => void): () => void {
  addEventListener('hashchange', listener);
  return () => removeEventListener('hashchange', listener);
}

/** Returns the current path, and the number in its `?page=`. */
export function useRoute(): { path: string; page: number } {
  const [path, search] = useSyncExternalStore(onChange, () => location.hash).split('?');
  const page = /^page=([1-9]\d{0,3})$/.exec(search ?? '')?.[1];
  return { path: path || paths.home, page: Number(page ?? 1) };
}
