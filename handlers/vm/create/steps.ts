import { GIB } from '../../../src/core/basics/byte-units.ts';
import type { DnsSettings } from '../../../src/core/cluster/networks.ts';
import type { PlanContext } from '../../../src/core/commands/command.ts';
import { growNewDiskStep } from '../../../src/core/operations/disk/grow.ts';
import { verifyImageStep } from '../../../src/core/operations/downloads.ts';
import { cloneVmStep, createVmStep } from '../../../src/core/operations/guest/create-vm.ts';
import { startStep } from '../../../src/core/operations/guest/power.ts';
import { configureCloneStep } from '../../../src/core/operations/guest/settings.ts';
import { type PlannedStep, RUN_MARKER, type UndoCall } from '../../../src/core/plans/plan.ts';
import { newDiskFormat } from '../../../src/core/pve/disk-formats.ts';
import {
  parseGuestSetup,
  parsePropertyString,
  VOLUME_KEY,
  withProperties,
} from '../../../src/core/pve/guest-config.ts';
import type { VmRules } from '../../../src/core/site/vm-rules.ts';
import { type ContainerNetwork, fixedAddressesOf } from '../../ct/create/network.ts';
import type { VmCreateIntent } from './intent.ts';
import { encodeCloudInitKeys, type VmOwner, vmOwnerNote } from './owner.ts';
import type { VmPlacement } from './placement.ts';
import type { ImageSource, TemplateSource, VmSource } from './source.ts';

/** This file writes the settings of a new VM, and the steps that make and start it. */

export interface NewVm {
  readonly intent: VmCreateIntent;
  readonly source: VmSource;
  readonly owner: VmOwner;
  readonly network: ContainerNetwork;
  readonly rules: VmRules;
  readonly place: VmPlacement;
  readonly cpu: string;
  readonly dns: DnsSettings;
}

type Settings = Record<string, string>;

/** The start waits this long for the VM to answer a ping. One that does not is started all the same. */
const ANSWER_WAIT = 90;
/** A clone must not keep these: a password would be a way in that nobody approved, and the rest go with other sizes. */
const NOT_INHERITED = /^(?:cipassword|tags|nameserver|searchdomain|vcpus|balloon|numa\d+)$/;

const refOf = ({ node, vmid, hostname }: VmCreateIntent) => ({ node, type: 'qemu', vmid, name: hostname }) as const;

/** What the VM has unless a row of the table of settings is typed. */
export function usualVmSettings(vm: NewVm): Settings {
  if (vm.source.kind === 'image') return { ...ownSettings(vm), cpu: vm.cpu, agent: '1' };
  const { config } = vm.source;
  const inherited = Object.entries(config).filter(([key]) => !NOT_INHERITED.test(key));
  return { ...Object.fromEntries(inherited), ...ownSettings(vm, config['net0']), sockets: '1' };
}

/** A typed line that is empty stands for Proxmox's default. */
const withTypedLines = (settings: Settings, typed: Settings): Settings =>
  Object.fromEntries(Object.entries({ ...settings, ...typed }).filter(([key]) => typed[key] !== ''));

export function vmCreationSteps(
  vm: NewVm,
  typed: Settings,
  discard: UndoCall | undefined,
  context: PlanContext,
): readonly PlannedStep[] {
  const { source, intent } = vm;
  const making =
    source.kind === 'image' ? imageSteps(vm, source, typed, context) : cloneSteps(vm, source, typed, context);
  const steps = making.map((step) => {
    if (!discard || step.probe.kind !== 'vm-created') return step;
    return { ...step, undo: [discard, ...(step.undo ?? [])] };
  });
  return intent.start ? [...steps, startAndPingStep(vm, context)] : steps;
}

function imageSteps(
  vm: NewVm,
  { file, image }: ImageSource,
  typed: Settings,
  context: PlanContext,
): readonly PlannedStep[] {
  const { intent, rules } = vm;
  const { storage } = intent;
  const settings = {
    ...withTypedLines(usualVmSettings(vm), typed),
    ...identitySettings(vm, context),
    ostype: 'l26',
    scsihw: 'virtio-scsi-single',
    boot: 'order=scsi0',
    // Images of Debian and Ubuntu panic at their first boot on a grown disk unless there is a serial port.
    serial0: 'socket',
    // Not every kernel for the cloud has a driver for IDE.
    scsi1: `${storage}:cloudinit`,
  };
  const volid = `${rules.importStorage}:import/${file}`;
  const fits = {
    kind: 'image-fits',
    node: intent.node,
    storage: rules.importStorage,
    volid,
    gib: intent.diskGiB,
  } as const;
  const disk = { 'import-from': volid, discard: 'on', iothread: 1, ...newDiskFormat('qemu', vm.place.storage) };
  const scsi0 = `${storage}:0,${withProperties('', disk)}`;
  const whenGrown = { ...settings, scsi0: `${storage}:${intent.diskGiB}` };
  const create = createVmStep(refOf(intent), storage, { ...settings, scsi0 }, whenGrown);
  return [
    verifyImageStep(intent.node, rules.importStorage, file, image),
    // The size of the disk in an image is known only after its download.
    { ...withAccess(create, intent), gate: { probes: [fits], seconds: 0 } },
    growNewDiskStep(refOf(intent), 'scsi0', intent.diskGiB),
  ];
}

function cloneSteps(vm: NewVm, source: TemplateSource, typed: Settings, context: PlanContext): readonly PlannedStep[] {
  const { intent } = vm;
  const { bootDisk, config, disks, template } = source;
  const own = withTypedLines({ ...ownSettings(vm, config['net0']), sockets: '1' }, typed);
  const removed = Object.keys(config)
    .filter((key) => (NOT_INHERITED.test(key) || key in typed) && !(key in own))
    .sort();
  const identity = identitySettings(vm, context);
  const inherited = Object.entries(config).filter(
    ([key]) => !VOLUME_KEY.test(key) && ![...removed, 'template', 'digest'].includes(key),
  );
  const copies = disks.map(({ key, bytes = 0 }) => {
    const gib = key === bootDisk.key ? intent.diskGiB : bytes / GIB;
    return [key, `${intent.storage}:${gib}`];
  });
  const settings = { ...Object.fromEntries([...inherited, ...copies]), ...own, ...identity };
  const params = { ...identity, storage: intent.storage, ...newDiskFormat('qemu', vm.place.storage) };
  const steps = [
    withAccess(cloneVmStep(refOf(intent), template, params, settings), intent),
    configureCloneStep(refOf(intent), own, removed),
  ];
  if (bootDisk.bytes === intent.diskGiB * GIB) return steps;
  return [...steps, growNewDiskStep(refOf(intent), bootDisk.key, intent.diskGiB)];
}

/** Policies are asked about the owner's keys as about `ssh grant`. */
const withAccess = (step: PlannedStep, { vmid, owner }: VmCreateIntent): PlannedStep => ({
  ...step,
  causes: [{ kind: 'access', how: 'give', vmid, givenTo: owner.id }],
});

/** The only settings that a clone takes in its own call. */
function identitySettings({ intent, owner }: NewVm, { asker }: PlanContext): Settings {
  const description = `Made for ${asker.id} by Bascule\n${vmOwnerNote(owner)}\n${RUN_MARKER}`;
  const settings = { name: intent.hostname, description };
  return intent.pool ? { ...settings, pool: intent.pool } : settings;
}

function ownSettings({ dns, intent, network, owner }: NewVm, oldCard?: string): Settings {
  const { ipv4, ipv6 } = network;
  const settings: Settings = {
    cores: String(intent.cores),
    memory: String(intent.memoryMiB),
    net0: networkCard(intent, oldCard),
    ipconfig0: withProperties('', { ip: ipv4.setting, gw: ipv4.gateway, ip6: ipv6.setting, gw6: ipv6.gateway }),
    ciuser: owner.user,
    sshkeys: encodeCloudInitKeys(owner),
    ciupgrade: intent.upgrade ? '1' : '0',
    onboot: intent.onboot ? '1' : '0',
    protection: intent.protection ? '1' : '0',
  };
  if (dns.nameserver) settings['nameserver'] = dns.nameserver;
  if (dns.searchdomain) settings['searchdomain'] = dns.searchdomain;
  if (intent.tags.length > 0) settings['tags'] = intent.tags.join(';');
  return settings;
}

/** Of a template's card, model, firewall and tuning stay. Where it is plugged in is decided anew. */
function networkCard({ bridge, mac, vlan }: VmCreateIntent, oldCard = ''): string {
  const old = parsePropertyString(oldCard);
  const oldMac = parseGuestSetup({ net0: oldCard }).mac;
  const modelKey = Object.keys(old).find((key) => key !== 'macaddr' && old[key]?.toUpperCase() === oldMac);
  const model = old['model'] ?? modelKey ?? 'virtio';
  const { firewall, mtu, queues, rate } = old;
  return withProperties('', { [model]: mac, bridge, tag: vlan, firewall, mtu, queues, rate });
}

function startAndPingStep({ intent, network }: NewVm, { nodes }: PlanContext): PlannedStep {
  const { node, vmid } = intent;
  const start = startStep(refOf(intent), { undo: true });
  const address = fixedAddressesOf(network)[0]?.ip;
  if (address === undefined || !nodes.has(node)) return start;
  const probe = { kind: 'vm-answers', node, vmid, address, seconds: ANSWER_WAIT } as const;
  return { ...start, says: `${start.says} and waiting until it answers`, settle: { probe, seconds: 2 * ANSWER_WAIT } };
}
