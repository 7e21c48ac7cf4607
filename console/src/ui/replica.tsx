/** Returns a stable hue. Consecutively numbered replicas are a golden angle apart, so their colors contrast. */
export function hueOf(id: string): number {
  const [, number] = /(\d+)$/.exec(id) ?? [];
  const position = number === undefined ? hash(id) : Number(number);
  return Math.round(268 + (position - 1) * 137.5) % 360;
}

function hash(text: string): number {
  return Array.from(text).reduce((sum, char) => (sum * 31 + char.charCodeAt(0)) % 997, 7);
}

interface ReplicaNameProps {
  readonly id: string;
  readonly region?: string | null | undefined;
  readonly zone?: string | null | undefined;
}

export function ReplicaName({ id, region, zone }: ReplicaNameProps) {
  const location = [region, zone].filter(Boolean).join(' / ');
  return (
    <span class="replica" style={{ '--hue': hueOf(id) }}>
      <span class="name">{id}</span>
      {location && <span class="zone">{location}</span>}
    </span>
  );
}
