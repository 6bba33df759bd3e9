import { isDeepStrictEqual } from 'node:util';
import { MINUTE, toMs } from '../../../src/core/basics/time-units.ts';
import type { ClusterReader, Guest } from '../../../src/core/cluster/cluster.ts';
import type { ScheduleContext } from '../../../src/core/commands/schedule.ts';
import { unlessFailed } from '../../../src/core/failure.ts';
import { OWNED_VMS_MEMORY, type OwnedVm, type OwnedVms, ownedVmsSchema } from '../../../src/core/people/owned-vms.ts';
import { sshKeyFingerprint } from '../../../src/core/people/ssh-key-fingerprint.ts';
import { guestLabel } from '../../../src/core/pve/guest-label.ts';
import { isGuestDestroyed } from '../../../src/core/store/set-aside.ts';
import { mapWithLimit } from '../../../src/core/waiting/slices.ts';
import { readCloudInitKeys, readVmOwnerNote } from '../../vm/create/owner.ts';

/** Keeps the memory of which VMs have an owner. Only a VM's config says so, and a large site has thousands. */

/** Of the VMs that had no owner, a round reads about so many again, since a number may be given to a new VM. */
const READ_AGAIN = 20;
const ROUND_MS = toMs(30 * MINUTE);

export function vmsToRead(vms: readonly Guest[], others: readonly number[], now: number): readonly Guest[] {
  const turns = Math.ceil(others.length / READ_AGAIN);
  const resting = new Set(others.filter((_, index) => index % turns !== Math.floor(now / ROUND_MS) % turns));
  return vms.filter(({ vmid, status }) => status !== 'unknown' && !resting.has(vmid));
}

async function readOwnedVm(vm: Guest, reader: ClusterReader): Promise<OwnedVm | undefined> {
  const owner = readVmOwnerNote((await reader.guestDetailFromConfig(vm)).description ?? '');
  if (!owner) return undefined;
  const settings = await reader.settings(vm);
  const blobs = [...readCloudInitKeys(settings).matchAll(/(AAAA\S+) bascule:/g)].map(([, blob = '']) => blob);
  const fingerprints = [...new Set(blobs)].map((blob) => sshKeyFingerprint(Buffer.from(blob, 'base64')));
  return { vmid: vm.vmid, label: guestLabel(vm), person: owner.id, login: owner.login, fingerprints };
}

/** A VM that is not listed may be hidden from the token, or wait for its restore. Its owner then still has root in it. */
async function findOutOfSight(owned: readonly OwnedVm[], listed: readonly Guest[], context: ScheduleContext) {
  const unlisted = owned.map(({ vmid }) => vmid).filter((vmid) => !listed.some((guest) => guest.vmid === vmid));
  const isGone = async (vmid: number) =>
    (await isGuestDestroyed(vmid, context)) || (await context.reader.guestTemplates()).some((one) => one.vmid === vmid);
  const gone = await mapWithLimit(unlisted, (vmid) => unlessFailed(() => isGone(vmid)));
  return unlisted.filter((_, index) => !gone[index]);
}

/** What cannot be read stays as it was remembered. */
export async function refreshOwnedVms(context: ScheduleContext): Promise<OwnedVms> {
  const { clock, reader } = context;
  const before = (await context.recall(ownedVmsSchema, OWNED_VMS_MEMORY)) ?? { owned: [], others: [], told: [] };
  const listed = await unlessFailed(() => reader.guests());
  if (!listed) return before;
  const vms = listed.filter(({ type }) => type === 'qemu');
  const known = new Map<number, OwnedVm | undefined>(before.others.map((vmid) => [vmid, undefined]));
  for (const vm of before.owned) known.set(vm.vmid, vm);
  const due = vmsToRead(vms, before.others, clock.now());
  // Without `vm create`, no VM gets an owner, so each is read only once.
  const wanted = context.defaults.vm ? due : due.filter(({ vmid }) => !known.has(vmid) || known.get(vmid));
  await mapWithLimit(wanted, (vm) => unlessFailed(async () => known.set(vm.vmid, await readOwnedVm(vm, reader))));
  const vmids = vms
    .map(({ vmid }) => vmid)
    .filter((vmid) => known.has(vmid))
    .concat(await findOutOfSight(before.owned, listed, context))
    .sort((a, b) => a - b);
  const owned = vmids.flatMap((vmid) => known.get(vmid) ?? []);
  const after = { owned, others: vmids.filter((vmid) => !known.get(vmid)), told: before.told };
  if (!isDeepStrictEqual(after, before)) await context.remember(after, OWNED_VMS_MEMORY);
  return after;
}
