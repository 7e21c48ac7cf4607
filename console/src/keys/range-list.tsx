import { useKeys } from '../data/paged-list.ts';
import { PrefixInput } from '../data/query-form.tsx';
import { linkTo, navigate } from '../shell/route.ts';
import { UserText } from '../ui/user-text.tsx';
import { KeyRows } from './key-rows.tsx';
import { previewKey, usePreviews } from './use-previews.ts';

interface RangeListProps {
  readonly keyspace: string;
  readonly prefix: string;
  readonly selected: string | undefined;
  /** The route's path, which a new prefix keeps. */
  readonly path: readonly string[];
}

/** The key list's content while no index is chosen: the keys that match a prefix. */
export function RangeList({ keyspace, prefix, selected, path }: RangeListProps) {
  const list = useKeys(keyspace, prefix);
  const previews = usePreviews(keyspace, list.page?.nodes ?? []);
  return (
    <>
      <PrefixInput
        label="Filter by prefix"
        value={prefix}
        onChange={(text) => navigate(linkTo(path, { prefix: text }), { replace: true })}
      />
      <KeyRows
        list={list}
        selected={selected}
        search={{ prefix }}
        previewOf={(node) => <UserText>{previews.get(previewKey(node)) ?? ' '}</UserText>}
      >
        <a class="button" href={linkTo(['write', keyspace, ...(prefix === '' ? [] : [prefix])])}>
          Write a key
        </a>
      </KeyRows>
    </>
  );
}
