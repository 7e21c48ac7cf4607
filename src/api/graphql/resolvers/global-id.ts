import { badInput } from '../../../base/errors.ts';

/** A decoded node id. Entry and keyspace ids contain no tenant and always resolve within the caller's. */
export type NodeRef =
  | { readonly type: 'Entry'; readonly keyspace: string; readonly key: string }
  | { readonly type: 'Keyspace'; readonly name: string }
  | { readonly type: 'Tenant'; readonly name: string };

/** Returns base64url of `entry/<keyspace>/<key>`. Keys may contain slashes; keyspace names may not. */
export function entryId(keyspace: string, key: string): string {
  return encode(`entry/${keyspace}/${key}`);
}

export function keyspaceId(name: string): string {
  return encode(`keyspace/${name}`);
}

export function tenantId(name: string): string {
  return encode(`tenant/${name}`);
}

/** Throws BAD_USER_INPUT for an invalid id. */
export function parseId(id: string): NodeRef {
  const bytes = Buffer.from(id, 'base64url');
  const text = bytes.toString();
  const [, type, name, key] = /^(entry|keyspace|tenant)\/([^/]+)(?:\/([^]+))?$/.exec(text) ?? [];
  // Re-encoding rejects non-canonical ids.
  if (name === undefined || encode(text) !== id) throw invalidIdError(id);
  if (type === 'entry' && key !== undefined) return { type: 'Entry', keyspace: name, key };
  if (type === 'keyspace' && key === undefined) return { type: 'Keyspace', name };
  if (type === 'tenant' && key === undefined) return { type: 'Tenant', name };
  throw invalidIdError(id);
}

function encode(text: string): string {
  return Buffer.from(text).toString('base64url');
}

function invalidIdError(id: string): Error {
  return badInput(
    'Argument "id" is not a valid node id. Pass the id of an Entry, Keyspace or Tenant.',
    'id',
    {
      value: id.slice(0, 100),
    },
  );
}
