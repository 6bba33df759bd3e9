import type { RawLine } from '../../../src/core/cluster.ts';
import type { Arrival } from './arrival.ts';
import { doubt, type Verdict } from './verdict.ts';

/** What the raw `lxc.*` lines of a container take from its node. No call of Proxmox tells whether another has the same. */

export function byRawLines({ setup, from }: Arrival, node: string): readonly Verdict[] {
  const lines = setup.rawLines;
  if (from === undefined || lines === undefined) return [];
  const ties = lines.flatMap((line) => tieOf(line) ?? []);
  const named = (isOptional: boolean) => [
    ...new Set(ties.filter(({ optional = false }) => optional === isOptional).map(({ name }) => name)),
  ];
  const [needed, optional] = [named(false), named(true)];
  const sentences = [
    needed.length > 0 && `It uses ${needed.join(', ')} of ${from}: without the same on ${node} it does not start.`,
    optional.length > 0 && `It uses ${optional.join(', ')} of ${from}: on ${node} it may have to run without.`,
    lines.some(mapsOwnIds) && `It has its own id map: it starts only if /etc/subuid and subgid of ${node} allow that.`,
  ];
  return sentences.flatMap((says) => (says ? [doubt('tied-to-node', says)] : []));
}

interface Tie {
  readonly name: string;
  /** The container also starts without it. */
  readonly optional?: boolean;
}

/** The kernel or Proxmox itself brings these to every node. */
const ON_EVERY_NODE =
  /^\/(dev\/(net(\/tun)?|fuse|kmsg|null|zero|u?random)$|(proc|sys|lib\/modules|usr\/share\/lxc)(\/|$))/;

function tieOf({ key, value }: RawLine): Tie | undefined {
  const [first = '', , , options = ''] = value.split(/\s+/);
  if (/^lxc\.net\.\d+\.link$/.test(key)) return { name: `the interface ${first}` };
  if (key === 'lxc.apparmor.profile' && !/^(unconfined|unchanged|generated|lxc-container-default)/.test(first))
    return { name: `the AppArmor profile ${first}` };
  if (!first.startsWith('/') || ON_EVERY_NODE.test(first)) return undefined;
  if (key === 'lxc.mount.entry') return { name: first, optional: options.split(',').includes('optional') };
  return /^lxc\.(hook\.|include$|mount\.fstab$|seccomp\.profile$)/.test(key) ? { name: first } : undefined;
}

/** Every node lets root hand out these ids. */
const [FIRST_ID, IDS] = [100_000, 65_536];

/** `u 2000 2000 1`: its kind, the first id inside, the first id on the node, how many. */
function mapsOwnIds({ key, value }: RawLine): boolean {
  const [, , first = 0, many = 0] = value.split(/\s+/).map(Number);
  return key === 'lxc.idmap' && (first < FIRST_ID || first + many > FIRST_ID + IDS);
}
