import type { GuestDetail, Volume } from '../../src/core/cluster.ts';
import type { PlanContext } from '../../src/core/command.ts';
import { fail } from '../../src/core/failure.ts';
import { guestLabel } from '../../src/core/pve/operations.ts';
import { diskContent } from '../../src/core/pve/volumes.ts';
import { attempt } from './guests.ts';
import { haServiceOf } from './risks.ts';
import { holds } from './token-rights.ts';

/** Where the disks of a guest really are. */

type Everything = Pick<PlanContext, 'everything'>;

interface Elsewhere {
  readonly missing: readonly Volume[];
  /** Nodes that have at least one of them. */
  readonly copies: readonly string[];
  /** Nodes that cannot be asked now. */
  readonly silent: readonly string[];
}

/**
 * HA moves only the configuration of a guest and does not look whether its disks are there (pve-ha-manager 5.2, source).
 * Until it has them again, its replication jobs and the copies on other nodes may be all there is of it, so whatever
 * could delete them is refused. `orGone`: a guest whose disks are on no node at all may be destroyed.
 */
export async function hasItsDisks(
  detail: GuestDetail,
  context: PlanContext,
  what: string,
  { orGone = false }: { readonly orGone?: boolean } = {},
): Promise<void> {
  const found = await disksElsewhere(detail, context);
  if (!found) return;
  const { missing, copies, silent } = found;
  const label = guestLabel(detail);
  const none = `${missing.map(({ volid }) => volid).join(', ')} of ${label} ${missing.length === 1 ? 'is' : 'are'} not on ${detail.node}`;
  const [copy] = copies;
  if (copy !== undefined) {
    const also = silent.length > 0 ? `, and ${silent.join(' and ')}, now unreachable, may have newer data` : '';
    const why = `${none}, where only its configuration was moved. ${copies.join(' and ')} ${copies.length === 1 ? 'has' : 'have'} a copy${also}`;
    return fail('conflict', { what, why, next: await backToItsDisks(detail, copy, context) });
  }
  if (silent.length > 0) {
    const why = `${none}. Only ${silent.join(' or ')}, now unreachable, can have ${missing.length === 1 ? 'it' : 'them'}`;
    return fail('conflict', { what, why, next: `bring ${silent.join(' and ')} back, and delete nothing there` });
  }
  if (orGone) return;
  return fail('conflict', {
    what,
    why: `${none}, and on no other node`,
    next: `restore it from a backup in Proxmox: {root}backup list vmid:${detail.vmid}`,
  });
}

/** For whoever goes on without a guest: its disks that are not on its node. */
export async function disksAway(detail: GuestDetail, context: Everything): Promise<string | undefined> {
  const found = await disksElsewhere(detail, context);
  return found && `${found.missing.map(({ volid }) => volid).join(', ')} not on ${detail.node}`;
}

async function backToItsDisks(detail: GuestDetail, to: string, context: PlanContext): Promise<string> {
  const { node, type, vmid } = detail;
  const file = (on: string) => `/etc/pve/nodes/${on}/${type === 'lxc' ? 'lxc' : 'qemu-server'}/${vmid}.conf`;
  const move = `run on a node: mv ${file(node)} ${file(to)}`;
  const managed = await attempt(() => haServiceOf(context, detail));
  if ('value' in managed && managed.value === undefined) return `${move}, then start ${vmid}`;
  return `set ${vmid} to disabled under Datacenter → HA, ${move}, then set ${vmid} to started`;
}

/** Undefined where its own node has them all, where it runs, and where nobody can tell. */
async function disksElsewhere(detail: GuestDetail, context: Everything): Promise<Elsewhere | undefined> {
  if (detail.status !== 'stopped') return undefined;
  const here = await attempt(() => missingOn(detail, context));
  if ('failed' in here || here.value.length === 0) return undefined;
  const missing = here.value;
  const others = (await context.everything.nodes()).filter(({ name }) => name !== detail.node);
  const looks = await Promise.all(
    others.map(async ({ name, online }) => {
      if (!online) return { name, found: undefined };
      const disks = await attempt(() => context.everything.disksOf({ ...detail, node: name }));
      return { name, found: 'value' in disks ? missing.some((disk) => isAmong(disk, disks.value)) : undefined };
    }),
  );
  const copies = looks.flatMap(({ name, found }) => (found ? [name] : []));
  // Without the right to see disks every list is empty; a copy that is seen proves that we have it.
  if (copies.length === 0 && !(await seesDisks(detail, missing, context))) return undefined;
  return { missing, copies, silent: looks.flatMap(({ name, found }) => (found === undefined ? [name] : [])) };
}

/** Its attached disks on storages of its own node that do not have them. */
async function missingOn(detail: GuestDetail, { everything }: Everything): Promise<readonly Volume[]> {
  const kind = diskContent(detail.type);
  const storages = await everything.storages(detail.node);
  const local = new Set(
    storages.flatMap(({ id, active, shared, content }) => (active && !shared && content.includes(kind) ? [id] : [])),
  );
  const own = detail.volumes.filter(
    ({ key, storage, volid }) =>
      storage !== undefined && local.has(storage) && !/^unused|:iso\//.test(`${key} ${volid}`),
  );
  if (own.length === 0) return [];
  const there = await everything.disksOf(detail);
  return own.filter((disk) => !isAmong(disk, there));
}

/** A linked clone is listed with or without the disk that it is based on. */
const isAmong = ({ volid }: Volume, disks: readonly string[]): boolean =>
  disks.some((one) => nameOf(one) === nameOf(volid));
const nameOf = (volid: string): string => `${volid.split(':')[0]!}:${volid.split('/').at(-1)!.split(':').at(-1)!}`;

async function seesDisks(detail: GuestDetail, missing: readonly Volume[], context: Everything): Promise<boolean> {
  if (await holds(context, 'Datastore.Allocate', '/storage')) return true;
  const storages = [...new Set(missing.map(({ storage }) => storage!))];
  const audits = await Promise.all(storages.map((id) => holds(context, 'Datastore.Audit', `/storage/${id}`)));
  return audits.every(Boolean) && holds(context, 'VM.Config.Disk', `/vms/${detail.vmid}`, detail.pool);
}
