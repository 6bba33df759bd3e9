import type { GuestDetail } from '../../../src/core/cluster/cluster.ts';
import type { ParsedOptions, PlanBody, PlanContext } from '../../../src/core/commands/command.ts';
import { unlessFailed } from '../../../src/core/failure.ts';
import { cloneStep } from '../../../src/core/operations/guest/clone.ts';
import { copyCardsStep, NAME_KEY } from '../../../src/core/operations/guest/config.ts';
import { withTemporarySnapshot } from '../../../src/core/operations/temporary-snapshot.ts';
import { guestLock } from '../../../src/core/plans/lock-names.ts';
import type { GuestType, PlanDanger, PlannedStep } from '../../../src/core/plans/plan.ts';
import { parseCopiedConfig } from '../../../src/core/pve/archived-guest.ts';
import { type GuestConfig, parseGuestSetup } from '../../../src/core/pve/guest-config.ts';
import { guestLabel } from '../../../src/core/pve/guest-label.ts';
import { guestTarget } from '../../cards/change-cards.ts';
import { requireGuestReachable } from '../../operations/preconditions.ts';
import { guestOption, hostnameOption, newVmidOption, optional, storageOption } from '../../options/index.ts';
import { planDiscardUndo } from '../../vm/create/discard.ts';
import { withVmRange } from '../../vm/create/plan.ts';
import { assertHostnameFree, chooseFreeVmid } from '../hostname-and-vmid.ts';
import { cloneDescription, withAddressWarning } from '../restore/copy-notes.ts';
import { copyCardSettings, settingsTiedToNode } from '../restore/copy-parameters.ts';
import { type CopyNumbers, chooseCopyVmid } from '../restore/copy-vmid.ts';
import { planDetachStep } from '../restore/detach.ts';
import { copyReservations } from '../restore/plan-copy.ts';
import { NO_TAKEN_ADDRESSES } from '../taken-addresses.ts';
import { readUsedVmids } from '../used-vmids.ts';
import { assertCanBeCloned, chooseCloneSnapshot, placeClonedDisks } from './source.ts';

export const CLONE_OPTIONS = {
  vmid: guestOption,
  hostname: optional(hostnameOption, 'Name of the copy; default: the old one and the new number'),
  newid: { ...optional(newVmidOption, 'Number of the copy; default: the next free one'), example: 'newid:112' },
  storage: optional(storageOption, 'Storage for its disks; default: where each disk is'),
};

type CloneIntent = Readonly<{
  guest: string;
  runs: boolean;
  type: GuestType;
  node: string;
  vmid: number;
  name: string;
  address: string | null;
}>;
type Context = PlanContext<CloneIntent>;

export async function planClone(
  wanted: ParsedOptions<typeof CLONE_OPTIONS>,
  context: Context,
): Promise<PlanBody<CloneIntent>> {
  const { asker, reader } = context;
  const found = await reader.findGuest(wanted.vmid, undefined, { orTemplate: true });
  const { node, pool, type } = found;
  const what = `${guestLabel(found)} was not cloned`;
  await requireGuestReachable(found, context, what);
  const [guest, settings, { vmid, address }] = await Promise.all([
    reader.guestDetail(found),
    reader.settings(found),
    chooseNumbers(found, wanted.newid, context, what),
  ]);
  // Proxmox leaves pending changes out of a clone.
  const config = Object.fromEntries([...settings].flatMap(([key, { now }]) => (now ? [[key, now]] : [])));
  const source = parseCopiedConfig(config);
  await assertCanBeCloned(guest, source, context, what);
  const name = wanted.hostname ?? `${source.name?.split('.')[0]?.toLowerCase().slice(0, 50) ?? 'copy'}-${vmid}`;
  await assertHostnameFree(name, context, what);
  const copy = { node, type, vmid, name };
  const snapname = await chooseCloneSnapshot(guest, vmid, context, what);
  const disks = await placeClonedDisks(guest, wanted.storage, context, what);

  const description = cloneDescription(guest, asker.id);
  const labels = { [NAME_KEY[type]]: name, ...(pool && { pool }) };
  const cards = copyCardSettings(source, { type, address, network: false });
  const isolated = { ...cards, ...cloudInitWithDhcp(config), onboot: '0', protection: '0' };
  const params = {
    ...labels,
    ...disks.params,
    ...(snapname && { snapname }),
    description: withAddressWarning(description),
  };
  const inherited = Object.fromEntries(Object.entries(config).filter(([key]) => READ_BY_CHECKS.includes(key)));
  const afterwards = { ...inherited, ...disks.settings, ...labels, ...isolated, description };
  const clone = cloneStep(guest, copy, params, afterwards, disks.storages);
  const [storage] = disks.storages;
  const discard = type === 'qemu' && storage && (await planDiscardUndo({ node, vmid, storage }, context));

  const securing: PlannedStep[] = [copyCardsStep(copy, isolated, description)];
  const tied = settingsTiedToNode(source);
  const detach = tied.length > 0 && (await planDetachStep(copy, tied, context));
  const detaches = detach && 'step' in detach;
  if (detaches) securing.push(detach.step);
  const steps = [
    discard ? { ...clone, undo: [discard, ...(clone.undo ?? [])] } : clone,
    ...securing.map((step) => ({ ...step, goesWith: 'clone', secures: true }) as const),
  ];
  const ip = parseGuestSetup({ ...config, ...isolated }).networks[0]?.ip ?? null;
  return {
    refusal: what,
    target: guestTarget(guest, { identity: guest.mac, protected: guest.protection }),
    title: `Clone ${guestLabel(guest)} to ${vmid} ${name} on ${node}`,
    intent: { ...copy, guest: guestLabel(guest), runs: guest.status !== 'stopped', address: ip },
    observations: disks.facts,
    risks: [...disks.risks, ...sharingDangers(guest, detaches ? [] : tied)],
    steps: snapname ? withTemporarySnapshot(guest, snapname, steps) : steps,
    reserves: copyReservations({ address, copy }, reader.name),
    locks: [guestLock(reader.name, guest.vmid), guestLock(reader.name, vmid)],
  };
}

/** The other settings stay out of the plan, since some hold secrets. */
const READ_BY_CHECKS = ['cores', 'sockets', 'memory', 'unprivileged', 'tags'];

async function chooseNumbers(
  { node, type }: Pick<GuestDetail, 'node' | 'type'>,
  newid: number | undefined,
  context: Context,
  what: string,
): Promise<CopyNumbers> {
  const used = await readUsedVmids(context, [node]);
  // Where the site's rule gives no address, the copy does without. A number that is taken is refused again below.
  const addressed = type === 'lxc' && (await unlessFailed(() => chooseCopyVmid(type, used, context, what, newid)));
  if (addressed) return addressed;
  const site = type === 'lxc' ? context : withVmRange(newid, context, what, 'newid');
  return { vmid: await chooseFreeVmid(newid, { patterns: [], taken: NO_TAKEN_ADDRESSES }, site, what, used, 'newid') };
}

/** Cloud-init would give the copy the fixed addresses of its original. */
function cloudInitWithDhcp(config: GuestConfig): GuestConfig {
  const fixed = Object.entries(config).filter(([key, line]) => key.startsWith('ipconfig') && line.includes('/'));
  return Object.fromEntries(fixed.map(([key]) => [key, 'ip=dhcp']));
}

/** Unlike a restore, a clone keeps the raw lines of a container. It needs the id map to read its own files. */
function sharingDangers({ node, rawLines = [] }: GuestDetail, tied: readonly string[]): PlanDanger[] {
  const keys = [...new Set([...tied, ...rawLines.map(({ key }) => key)])].filter((key) => key !== 'lxc.idmap');
  const says = `The copy keeps ${keys.join(', ')}. Before you start it, remove as root on ${node} what it must not share with the original.`;
  return keys.length > 0 ? [{ code: 'tied-to-node', says }] : [];
}
