import { type End, isOutside } from './ends.ts';

/** Which nodes belong together, and which of them still reach each other, directly or through others. */

type Pair = readonly [string, string];

export interface Mesh {
  readonly nodes: readonly string[];
  /** The largest first; one, while nobody is cut off. */
  readonly parts: readonly (readonly string[])[];
  /** The ends that show what is wrong. */
  readonly broken: readonly End[];
  readonly ends: readonly End[];
}

/** Seconds by which one end's answer may be older than the other's, and still count. */
const OUTDATED = 180;

/** By node, all that it is joined with. */
function joined(pairs: readonly Pair[]): Map<string, string[]> {
  const groups = new Map<string, string[]>();
  for (const pair of pairs) {
    for (const node of pair) if (!groups.has(node)) groups.set(node, [node]);
    const [large, small] = pair.map((node) => groups.get(node)!).sort((a, b) => b.length - a.length) as [
      string[],
      string[],
    ];
    if (large === small) continue;
    large.push(...small);
    for (const node of small) groups.set(node, large);
  }
  for (const group of new Set(groups.values())) group.sort();
  return groups;
}

export const pairName = ({ tunnel: { node }, name }: End): string =>
  node < name ? `${node}–${name}` : `${name}–${node}`;

function current(ends: readonly End[]): End[] {
  const seenAt = ({ peer, tunnel }: End) => peer.down?.at ?? tunnel.at;
  const newest = Math.max(...ends.filter(({ peer }) => peer.state !== 'idle').map(seenAt));
  return ends.filter((end) => newest - seenAt(end) <= OUTDATED);
}

/** One side that says no is enough: a server lists a client for minutes after it is gone. */
function works(ends: readonly End[]): boolean {
  const sides = [...Map.groupBy(ends, ({ tunnel }) => tunnel.node).values()];
  return sides.every((side) => side.some(({ peer }) => !peer.down));
}

export function meshesOf(all: readonly End[]): Mesh[] {
  const ends = all.filter((end) => !isOutside(end));
  const links = [
    ...Map.groupBy(
      ends.filter(({ to }) => to),
      pairName,
    ).values(),
  ].map(current);
  const parts = joined(links.filter(works).map(([end]) => [end!.tunnel.node, end!.to!]));
  // A client that is connected, and nobody says to whom, proves nothing.
  const telling = ends.filter(({ to, peer, tunnel }) => to || peer.down || parts.has(tunnel.node));
  const meshes = joined(
    telling.flatMap(({ tunnel, to, tries }) => [...tries, ...(to ? [to] : [])].map((far): Pair => [tunnel.node, far])),
  );
  const counted = new Set(links.flat());
  // A client that has left one server for another is not broken.
  const hasMoved = ({ tunnel, to }: End) =>
    tunnel.role === 'server' && parts.has(to!) && parts.get(to!) === parts.get(tunnel.node);
  return [...Map.groupBy(telling, ({ tunnel }) => meshes.get(tunnel.node)!)].map(([nodes, own]) => ({
    nodes,
    parts: [...new Set(nodes.map((node) => parts.get(node) ?? [node]))].sort((a, b) => b.length - a.length),
    broken: own.filter((end) => end.peer.down && (!end.to || counted.has(end)) && !hasMoved(end)),
    ends: own,
  }));
}
