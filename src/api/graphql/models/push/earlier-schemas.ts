import { badInput } from '../../../../base/errors.ts';
import type { CompiledSchema, Model } from '../../../../data/models/model.ts';
import type { PushedSchema } from '../../../../data/schemas/pushes/schema-records.ts';
import type { RequestContext } from '../../request-context.ts';
import { removedNamesAfter } from '../../../compiler/removed-names.ts';

/** The earlier schemas that determine the stored names of a pushed file's models and fields. */
interface EarlierSchemas {
  readonly previous: CompiledSchema | undefined;
  /** The models of the version that the push returns to. */
  readonly restored?: readonly Model[] | undefined;
}

/** Throws BAD_USER_INPUT unless `fromVersion` is absent, or is a kept version with this file. */
export async function readEarlierSchemas(
  { schemas, store, principal }: RequestContext,
  published: PushedSchema | null,
  { sdl, fromVersion }: { readonly sdl: string; readonly fromVersion: number | undefined },
): Promise<EarlierSchemas> {
  const isSameFile = published?.sdl === sdl && fromVersion === undefined;
  if (isSameFile) return { previous: published.compiled };
  const history = published ? await schemas.history(principal.tenant, published.version) : [];
  const restored = history.find((one) => one.version === fromVersion && one.sdl === sdl)?.models;
  if (fromVersion !== undefined && !restored) {
    const message = `Version ${fromVersion} of the schema is not kept, or "sdl" is not its file. Pass that file unchanged, or leave out "fromVersion".`;
    throw badInput(message, 'fromVersion', { value: fromVersion });
  }
  if (!published) return { previous: undefined };
  const { compiled } = published;
  // Gateways of earlier releases record no removals, but the history shows them.
  const removed = new Set([
    ...(compiled.removedNames ?? []),
    ...history.flatMap(({ models }) => removedNamesAfter({ models }, compiled.models)),
  ]);
  const dropped = new Set<string>();
  for (const name of removed)
    if (!name.includes('.') && !(await store.keyspace(principal, name))) dropped.add(name);
  const removedNames = [...removed].filter((name) => !dropped.has(name.split('.')[0] ?? ''));
  return { previous: { ...compiled, removedNames }, restored };
}
