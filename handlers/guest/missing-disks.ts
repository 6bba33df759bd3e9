import type { CardText } from '../../src/core/chat/card.ts';
import type { GuestDetail, Volume } from '../../src/core/cluster/cluster.ts';
import type { PlanContext } from '../../src/core/commands/command.ts';
import { fail } from '../../src/core/failure.ts';
import { mayHoldDisks } from '../../src/core/pve/content-types.ts';
import { guestLabel } from '../../src/core/pve/guest-label.ts';
import { GUEST_NOUN } from '../../src/core/pve/type-words.ts';
import { asCode, cardText, commandText } from '../../src/core/text/card-text.ts';
import { attempt } from '../cluster/reading/attempt.ts';
import { tokenHasPrivilege } from '../operations/token-rights.ts';
import { readHaService } from './ha-and-tags.ts';

/** This file finds out whether the disks of a guest are really on its node, and where else they are. */

type Context = Pick<PlanContext, 'everything'>;

export interface MissingDisks {
  readonly missing: readonly Volume[];
  /** These nodes have at least one of the disks. */
  readonly copies: readonly string[];
  /** These nodes have every disk of it that is not on shared storage. */
  readonly complete: readonly string[];
  /** These nodes cannot be asked now. */
  readonly unreachable: readonly string[];
}

/**
 * HA moves only the configuration of a guest and does not look whether its disks are there (pve-ha-manager 5.2, source).
 * Until it has them again, its replication jobs and the copies on other nodes may be all there is of it, so whatever
 * could delete them is refused. With `orGone`, a guest whose disks are on no node at all passes: it may be destroyed.
 */
export async function assertDisksOnItsNode(
  detail: GuestDetail,
  context: PlanContext,
  what: string,
  { orGone = false }: { readonly orGone?: boolean } = {},
): Promise<void> {
  const found = await locateMissingDisks(detail, context);
  if (!found) return;
  const { missing, copies, unreachable } = found;
  const volids = missing.map(({ volid }) => volid).join(', ');
  const [are, them] = missing.length === 1 ? ['is', 'it'] : ['are', 'them'];
  const problem = `${volids} of ${guestLabel(detail)} ${are} not on ${detail.node}`;
  const [nodeWithCopy] = copies;
  if (nodeWithCopy !== undefined) {
    const have = copies.length === 1 ? 'has' : 'have';
    let why = `${problem}, where only its configuration was moved. ${copies.join(' and ')} ${have} a copy`;
    if (unreachable.length > 0) why += `, and ${unreachable.join(' and ')}, now unreachable, may have newer data`;
    const next = await howToReturnToDisks(detail, nodeWithCopy, context);
    return fail('conflict', { what, why, next, nodes: unreachable });
  }
  if (unreachable.length > 0) {
    const why = `${problem}. Only ${unreachable.join(' or ')}, now unreachable, can have ${them}`;
    return fail('conflict', {
      what,
      why,
      next: `bring ${unreachable.join(' and ')} back, and delete nothing there`,
      needs: unreachable,
    });
  }
  if (orGone) return;
  return fail('conflict', {
    what,
    why: `${problem}, and on no other node`,
    next: cardText`restore it from a backup in Proxmox: ${asCode(`{root}backup list vmid:${detail.vmid}`)}`,
  });
}

/** Proxmox takes any name as a root disk, and the container then does not start (pve-container 6.1, tried). */
export async function assertDiskExists(
  detail: GuestDetail,
  disk: Volume,
  context: Context,
  what: string,
): Promise<void> {
  const { everything } = context;
  const storage = (await everything.storages(detail.node, [disk.storage])).find(({ id }) => id === disk.storage);
  if (!storage?.active)
    return fail('unavailable', {
      what,
      why: `The storage of ${disk.volid} is not active on ${detail.node}`,
      next: 'check the storage in Proxmox',
    });
  const listed = (await everything.contents(detail.node, storage.id)).map(({ volid }) => volid);
  if (isAmong(disk, listed)) return;
  if (!(await maySeeDisks(detail, [disk], context)))
    fail('no-privilege', {
      what,
      why: `Whether ${disk.volid} exists cannot be seen: the bot's token may not list the disks of ${storage.id}`,
      next: `give it Datastore.Audit on /storage/${storage.id}, and VM.Config.Disk on the guest`,
    });
  fail('not-found', {
    what,
    why: `The entry ${disk.key} names ${disk.volid}, which is not on ${detail.node}`,
    next: cardText`see what is there: ${asCode(`{root}storage space node:${detail.node} storage:${storage.id}`)}`,
  });
}

/** Names the disks that are not on the guest's node, for a command that skips the guest instead of refusing. */
export async function describeMissingDisks(detail: GuestDetail, context: Context): Promise<string | undefined> {
  const found = await locateMissingDisks(detail, context);
  return found && `${found.missing.map(({ volid }) => volid).join(', ')} not on ${detail.node}`;
}

async function howToReturnToDisks(detail: GuestDetail, to: string, context: PlanContext): Promise<CardText> {
  const { node, type, vmid } = detail;
  const folder = type === 'lxc' ? 'lxc' : 'qemu-server';
  const file = (onNode: string) => `/etc/pve/nodes/${onNode}/${folder}/${vmid}.conf`;
  const move = `run on a node: mv ${file(node)} ${file(to)}`;
  const managed = await attempt(() => readHaService(context, detail));
  if ('value' in managed && managed.value === undefined) return `${move}, then start ${vmid}`;
  return commandText(`${GUEST_NOUN[type]} recover`, { vmid, target: to });
}

/** Returns undefined when the guest's own node has all its disks, when the guest runs, and when nobody can tell. */
export async function locateMissingDisks(detail: GuestDetail, context: Context): Promise<MissingDisks | undefined> {
  if (detail.status !== 'stopped') return undefined;
  const here = await attempt(() => missingOnOwnNode(detail, context));
  if ('failed' in here || here.value.missing.length === 0) return undefined;
  const { missing, local } = here.value;
  const others = (await context.everything.nodes()).filter(({ name }) => name !== detail.node);
  const answers = await Promise.all(
    others.map(async ({ name, online }) => {
      if (!online) return { name, hasCopy: undefined };
      const disks = await attempt(() => context.everything.disksOf({ ...detail, node: name }, storagesOf(local)));
      if ('failed' in disks) return { name, hasCopy: undefined };
      return {
        name,
        hasCopy: missing.some((disk) => isAmong(disk, disks.value)),
        hasAll: local.every((disk) => isAmong(disk, disks.value)),
      };
    }),
  );
  const copies = answers.filter(({ hasCopy }) => hasCopy).map(({ name }) => name);
  // Without the right to see disks every list is empty; a copy that is seen proves that we have the right.
  if (copies.length === 0 && !(await maySeeDisks(detail, missing, context))) return undefined;
  const unreachable = answers.filter(({ hasCopy }) => hasCopy === undefined).map(({ name }) => name);
  const complete = answers.filter(({ hasAll }) => hasAll).map(({ name }) => name);
  return { missing, copies, complete, unreachable };
}

/** Returns the attached disks that the local storages of the guest's own node should have, and which they lack. */
async function missingOnOwnNode(detail: GuestDetail, { everything }: Context) {
  const storages = await everything.storages(detail.node);
  const localStorages = storages.filter(
    ({ active, disabled, shared, content }) => (active || disabled) && !shared && mayHoldDisks(content, detail.type),
  );
  const localIds = new Set(localStorages.map(({ id }) => id));
  // Proxmox makes a cloud-init drive anew, at a start as in a clone.
  const localDisks = detail.volumes.filter(
    ({ key, storage, volid }) =>
      storage !== undefined && localIds.has(storage) && !/^unused|:iso\/|-cloudinit\b/.test(`${key} ${volid}`),
  );
  if (localDisks.length === 0) return { local: [], missing: [] };
  const listed = await everything.disksOf(detail, storagesOf(localDisks));
  return { local: localDisks, missing: localDisks.filter((disk) => !isAmong(disk, listed)) };
}

const storagesOf = (disks: readonly Volume[]): string[] => [...new Set(disks.flatMap(({ storage }) => storage ?? []))];

/** A linked clone is listed with or without the disk that it is based on. */
const isAmong = ({ volid }: Volume, disks: readonly string[]): boolean =>
  disks.some((disk) => withoutBaseDisk(disk) === withoutBaseDisk(volid));

function withoutBaseDisk(volid: string): string {
  const storage = volid.split(':')[0]!;
  const name = volid.split(/[/:]/).at(-1)!;
  return `${storage}:${name}`;
}

async function maySeeDisks(detail: GuestDetail, missing: readonly Volume[], context: Context): Promise<boolean> {
  if (await tokenHasPrivilege(context, 'Datastore.Allocate', '/storage')) return true;
  const audits = await Promise.all(
    storagesOf(missing).map((id) => tokenHasPrivilege(context, 'Datastore.Audit', `/storage/${id}`)),
  );
  return audits.every(Boolean) && tokenHasPrivilege(context, 'VM.Config.Disk', `/vms/${detail.vmid}`, detail.pool);
}
