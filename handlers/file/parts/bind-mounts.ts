import type { Guest, GuestDetail } from '../../../src/core/cluster.ts';
import { Failed, type Failure, fail } from '../../../src/core/failure.ts';
import type { FilePath, Sharing } from '../../../src/core/nodes.ts';
import { type BindMount, insidePath, rawBindMount } from '../../../src/core/pve/bind-mounts.ts';
import { guestLabel } from '../../../src/core/pve/operations.ts';
import { attempt } from '../../parts/guests.ts';
import { isProtected, mountOf, shownPath } from '../../parts/paths.ts';
import type { Reader } from './find-versions.ts';
import { isOnOwnNode } from './pick-version.ts';

/** A bind mount is a folder of the node. Only the snapshots of its own data set hold its files. */

interface Asked {
  readonly guest: Guest;
  readonly path: FilePath;
  /** As it was typed. */
  readonly from?: string;
  readonly what: string;
}

/**
 * What `look` finds, unless the path is in a bind mount that cannot be looked into: what it finds or misses then says
 * nothing about the files. Both are asked side by side. `failureIn` is for a look that goes on after the node's refusal.
 */
export async function mindingBindMounts<T>(
  asked: Asked,
  context: Reader,
  look: () => Promise<T>,
  failureIn: (found: T) => Failure | undefined = () => undefined,
): Promise<T> {
  const looking = look();
  const configured = attempt(() => context.reader.guestDetail(asked.guest));
  const [detail] = await Promise.all([configured, Promise.allSettled([looking])]);
  const mount = 'value' in detail ? bindMountOf(detail.value, asked.path) : undefined;
  if (!mount) return looking;
  await mustBeInReach(mount, asked, context);
  const found = await looking;
  const refusal = failureIn(found);
  if (refusal) throw new Failed({ ...refusal, what: asked.what });
  return found;
}

async function mustBeInReach(mount: BindMount, { guest, path, from, what }: Asked, context: Reader): Promise<void> {
  const { node, vmid } = guest;
  const where = `${shownPath(path)} is in a bind mount of ${guestLabel(guest)}: ${mount.source} of ${node} (${mount.key})`;
  const refuse = (why: string, next: string): never => fail('unavailable', { what, why: `${where}. ${why}`, next });
  if (mount.key === 'lxc.mount.entry')
    refuse(
      'The bot cannot look into raw mounts, so it may well exist',
      `as root on ${node}, replace that line of /etc/pve/lxc/${vmid}.conf by a mount point, mpN: ${mount.source},mp=${mount.mountpoint}`,
    );
  if (from !== undefined && !(await isOnOwnNode(guest, from, context)))
    refuse('No replica or backup of Proxmox holds it', `see its own snapshots: ${context.root}file versions`);
  const setUp = `bascule setup node --binds DATASET --script | ssh root@${node} sh`;
  const next = `an admin runs ${setUp}, where DATASET is what zfs list ${mount.source} names there`;
  if (!context.nodes.has(node)) refuse(`The bot has no SSH access to ${node}, so it may well exist`, next);
  if (!(await context.nodes.opensBindMounts(node)))
    refuse(`The program on ${node} is too old to look into bind mounts, so it may well exist`, next);
}

function bindMountOf({ volumes, rawLines = [] }: GuestDetail, path: FilePath): BindMount | undefined {
  // LXC mounts its own lines last, over what Proxmox has mounted.
  const raw = mountOf(rawLines.flatMap(rawBindMount), path);
  if (raw) return raw.volume;
  const points = volumes.flatMap(({ key, volid, mountpoint }) =>
    mountpoint === undefined ? [] : [{ key, source: volid, mountpoint: insidePath(mountpoint) }],
  );
  // They are mounted in the order of their numbers, so a later one covers what is below it.
  const uncovered = points.filter(
    ({ mountpoint }, at) => !points.slice(at + 1).some((later) => `${mountpoint}/`.startsWith(`${later.mountpoint}/`)),
  );
  const mount = mountOf(uncovered, path)?.volume;
  return mount?.source.startsWith('/') && !mount.source.startsWith('/dev/') ? mount : undefined;
}

/**
 * Whether its contents are never shown, under this path or any other that the same data has. A folder of the node may
 * hold the root of a system at any depth: a guest's volume, or a copy of one.
 */
export function holdsSecrets(path: FilePath, { bind, sharers = [] }: Sharing): boolean {
  const parts = bind?.path.split('/') ?? [];
  const endings = parts.slice(1).map((_, at) => `/${parts.slice(at + 1).join('/')}`);
  const others = [...endings, ...sharers.map((sharer) => sharer.path)];
  return isProtected(path) || others.some((other) => isProtected({ path: other }));
}

/** What a card about a file in a bind mount says of it. */
export const bindMountLines = ({ bind }: Sharing): readonly string[] =>
  bind
    ? [
        `It is in the bind mount ${bind.key}: only snapshots of ${bind.dataset} hold it, no replica or backup of Proxmox.`,
      ]
    : [];
