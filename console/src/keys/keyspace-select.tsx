import type { Keyspace } from '../api/models.ts';
import { useChooseKeyspace } from '../shell/chosen-keyspace.ts';

interface KeyspaceSelectProps {
  readonly keyspaces: readonly Keyspace[];
  readonly name: string;
  readonly onChange: (name: string) => void;
}

export function KeyspaceSelect({ keyspaces, name, onChange }: KeyspaceSelectProps) {
  useChooseKeyspace(keyspaces.find((keyspace) => keyspace.name === name)?.name);
  return (
    <label>
      Keyspace
      <select value={name} onChange={({ currentTarget }) => onChange(currentTarget.value)}>
        {keyspaces.map((keyspace) => (
          <option key={keyspace.name}>{keyspace.name}</option>
        ))}
      </select>
    </label>
  );
}
