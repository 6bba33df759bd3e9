import { someOf } from '../../guest-names.ts';
import type { Concerned } from '../concerned.ts';
import type { Judged } from '../system.ts';
import { FORGOTTEN, type SanMemory } from './memory.ts';
import type { NodePaths, Reach } from './paths.ts';
import { type Group, groupKey, isActive, poolKey, poolName, type ThinPool } from './space.ts';

/** Whether a trouble that is gone was mended, or only went out of sight. */

interface Found {
  readonly paths: readonly NodePaths[];
  readonly groups: readonly Group[];
  readonly pools: readonly ThinPool[];
}

/** `why`: words for an end without proof, where more is known than that it is gone. */
type End = { readonly isWell: boolean; readonly why?: string };

/** `ending`: the subjects of the troubles that have just gone, by key. */
export function endsOf(
  ending: Readonly<Record<string, string>>,
  concerned: Concerned,
  found: Found,
  memory: SanMemory,
): Required<Pick<Judged, 'isWell' | 'ended'>> {
  const forgotten = memory.forgetful.splice(0).flatMap((node) => [`san/${node}/paths`, `san/${node}/volumes`]);
  const removed = `what is gone for ${FORGOTTEN / 86_400} days counts as removed`;
  const ends = new Map(
    Object.entries(ending).map(([key, subject]): [string, End] => [
      key,
      forgotten.includes(key)
        ? { isWell: false, why: `${subject}: ${removed}` }
        : endOf(key, concerned[key] ?? [], found, memory),
    ]),
  );
  return {
    isWell: (key) => ends.get(key)?.isWell ?? false,
    ended: Object.fromEntries([...ends].flatMap(([key, { why }]) => (why ? [[key, why]] : []))),
  };
}

function endOf(key: string, about: readonly string[], { paths, groups, pools }: Found, memory: SanMemory): End {
  const owner = key.slice(0, key.lastIndexOf('/'));
  const matter = key.slice(owner.length + 1);
  const pool = pools.find((one) => poolKey(one) === owner);
  if (pool) return poolEnd(pool, matter);
  const group = groups.find((one) => groupKey(one) === owner);
  if (group) return { isWell: matter === 'space' || about.every((node) => group.nodes.includes(node)) };
  const node = owner.slice('san/'.length);
  if (matter === 'volumes') return { isWell: seesAll(node, about, memory) };
  if (matter !== 'paths' && matter !== 'cut-off') return { isWell: false };
  const { volumes = [], targets = [] } = paths.find((one) => one.node === node) ?? {};
  return pathsEnd(node, about, [...volumes, ...targets]);
}

function poolEnd(pool: ThinPool, matter: string): End {
  if (!isActive(pool)) return { isWell: false, why: `Thin pool ${poolName(pool)}, which is not active` };
  return { isWell: matter !== 'stopped' || pool.health === '-' };
}

function seesAll(node: string, uuids: readonly string[], { multipath, lvm }: SanMemory): boolean {
  const seen = [...(multipath[node]?.good?.facts.maps ?? []), ...(lvm[node]?.good?.facts.groups ?? [])];
  return seen.length > 0 && uuids.every((uuid) => seen.some((one) => one.uuid === uuid));
}

/** A node that boots while the SAN is dead lists no failed path: it lists nothing. */
function pathsEnd(node: string, names: readonly string[], listed: readonly Reach[]): End {
  const gone = names.filter((name) => !listed.some((one) => one.name === name));
  if (gone.length === 0) return { isWell: listed.length > 0 };
  return { isWell: false, why: `${someOf(gone, 3)} on ${node}: removed, or cut off from the SAN` };
}
