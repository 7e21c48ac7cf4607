import { useApolloClient, useMutation } from '@apollo/client/react';
import type { CSSProperties } from 'react';
import {
  UpdateBoardDocument,
  UserByNameDocument,
  type BoardFieldsFragment,
} from './api.generated.ts';
import { QuickAdd } from './lists.tsx';
import { useReport } from './notices.tsx';

export function Avatar({
  name = '?',
  isDecorative = false,
}: {
  name?: string;
  isDecorative?: boolean;
}) {
  const hue = [...name].reduce((sum, letter) => (sum * 31 + letter.charCodeAt(0) * 47) % 360, 0);
  return (
    <span
      className="avatar"
      style={{ '--hue': hue } as CSSProperties}
      role="img"
      aria-label={name}
      aria-hidden={isDecorative}
      title={name}
    >
      {name.charAt(0).toUpperCase()}
    </span>
  );
}

export function Members({ board, me }: { board: BoardFieldsFragment; me: string }) {
  const client = useApolloClient();
  const report = useReport();
  const [updateBoard] = useMutation(UpdateBoardDocument);
  const isOwner = board.ownerId === me;
  const change = (memberIds: { add?: string[]; remove?: string[] }) =>
    updateBoard({ variables: { id: board.id, input: { memberIds } } });

  async function invite(name: string) {
    const { data } = await client.query({
      query: UserByNameDocument,
      variables: { name },
      fetchPolicy: 'network-only',
    });
    const user = data?.userByName;
    if (!user) throw new Error(`Nobody has the user name "${name}".`);
    await change({ add: [user.id] });
  }

  return (
    <div className="members">
      <ul aria-label="Members">
        {board.members
          .filter((user) => user !== null)
          .map(({ id, name }) => (
            <li key={id}>
              <Avatar name={name} isDecorative /> {name}
              {isOwner && id !== me && (
                <button
                  className="icon"
                  aria-label={`Remove ${name}`}
                  onClick={() => change({ remove: [id] }).catch(report)}
                >
                  ×
                </button>
              )}
            </li>
          ))}
      </ul>
      {isOwner && <QuickAdd label="Add member" onAdd={(name) => void invite(name).catch(report)} />}
    </div>
  );
}
