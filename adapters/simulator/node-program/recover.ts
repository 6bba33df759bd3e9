import { MIB } from '../../../src/core/basics/byte-units.ts';
import { VOLUME_KEY } from '../../../src/core/pve/guest-config.ts';
import type { VerbArgs } from '../../../src/core/verbs/index.ts';
import { cloudInitDriveOf } from '../cluster/cloud-init-drive.ts';
import type { SimulatedGuest } from '../cluster/state.ts';
import { guestDigest } from '../cluster/world.ts';
import { fault, refuse } from './answer.ts';
import type { ProgramCall, ProgramVerbs } from './call.ts';
import { freeVerb } from './free.ts';
import {
  keptConfigs,
  macsAndDisks,
  mustBeIdle,
  setAside,
  setAsideProbe,
  swapBack,
  swapBackProbe,
} from './set-aside.ts';
import { guestDatasets } from './volumes.ts';

/** guest.lost, guest.adopt and guest.return serve to start the guest of a failed node from its replica on this one. */

type GuestArgs = Pick<VerbArgs<'guest.lost'>, 'vmid' | 'type'>;

/** Returns the guest if its config belongs to that node. */
function guestOnNode({ program }: ProgramCall, node: string, { vmid, type }: GuestArgs): SimulatedGuest | undefined {
  const guest = program.world.viewFrom(program.node).guests.get(vmid);
  if (guest?.node !== node || guest.kind !== type) return undefined;
  return guest;
}

const requireGuest = (call: ProgramCall, node: string, args: GuestArgs): SimulatedGuest =>
  guestOnNode(call, node, args) ?? refuse('not-found', `${node} has no guest ${args.vmid} of type ${args.type}`);

/** Only these settings are reported, since others may hold secrets. */
const REPORTED_SETTING =
  /^(?:lock|onboot|boot|bootdisk|hookscript|cicustom|hostname|name|memory|cores|sockets|rootfs|(?:lxc|net|mp|dev|hostpci|usb|virtiofs|scsi|virtio|sata|ide|efidisk|tpmstate)[0-9]{1,3}|efidisk0)$/;

const REPORTED_WITH_ASIDE = /^(?:startup|protection|template|unprivileged|(?:unused|ipconfig)[0-9]{1,3})$/;

function reportedConfig({ config, lock, snapshots }: SimulatedGuest, aside = false) {
  const rawLines = String(config['lxc'] ?? '').match(/^lxc\.(mount\.entry|idmap|include)\b.*/gm) ?? [];
  const settings = { ...config, lock, ...Object.fromEntries(rawLines.map((line, index) => [`lxc${index}`, line])) };
  const isReported = (key: string) => REPORTED_SETTING.test(key) || (aside && REPORTED_WITH_ASIDE.test(key));
  const reported = Object.entries(settings).filter(([key, value]) => value !== undefined && isReported(key));
  const finished = snapshots
    .filter(({ snapstate }) => !snapstate)
    .map(({ name, config }) => {
      const disks = Object.entries(config).filter(([key]) => key === 'vmstate' || VOLUME_KEY.test(key));
      return { name, disks: Object.fromEntries(disks.map(([key, value]) => [key, String(value)])) };
    });
  return {
    config: Object.fromEntries(reported.map(([key, value]) => [key, String(value)])),
    ...(finished.length > 0 && { snapshots: finished }),
  };
}

function guestLost(args: VerbArgs<'guest.lost'>, call: ProgramCall) {
  const { node, world } = call.program;
  const { vmid, from } = args;
  const present = args.aside ? guestOnNode(call, from, args) : requireGuest(call, from, args);
  const cluster = { vmid, from, here: node, quorate: world.quorate(node), member: world.reaches(node, from) };
  if (present && !args.aside) return { ...cluster, ...reportedConfig(present) };
  const told = (guest: SimulatedGuest) => ({ digest: guestDigest(guest), ...reportedConfig(guest, true) });
  const kept = keptConfigs(world, from, args).map(({ number, guest }) => ({
    file: `${vmid}.conf.kept-${number}`,
    ...told(guest),
  }));
  return { ...cluster, ...(present ? told(present) : { config: {} }), kept };
}

/** Renaming a config in /etc/pve gives the guest to the other node. `check` may refuse that. */
function moveGuest(
  call: ProgramCall,
  args: GuestArgs,
  from: string,
  to: string,
  check?: (guest: SimulatedGuest) => void,
) {
  const { program } = call;
  const { vmid } = args;
  if (!program.world.quorate(program.node)) refuse('conflict', `${program.node} has no quorum`);
  if (guestOnNode(call, to, args)) return { vmid, node: to, changed: false };
  const guest = requireGuest(call, from, args);
  check?.(guest);
  call.beginChange();
  program.world.reassign(guest, to);
  program.happened('guest.moved', vmid);
  return { vmid, node: to, changed: true };
}

function mustBeLost({ program }: ProgramCall, { vmid, config }: SimulatedGuest, node: string): void {
  const { ip } = program.world.node(node);
  const conflict = (why: string, next: string) => fault('conflict', `guest ${vmid} was not taken over`, why, next);
  if (program.world.reaches(program.node, node))
    conflict(`${node} is a member of the cluster`, 'use the guest there, or migrate it');
  if (program.answering.has(ip))
    conflict(`${node} still answers at ${ip}, so its guests may run`, `switch ${node} off, then ask again`);
  const own = [...program.answering].find((address) => Object.values(config).join().includes(`=${address}/`));
  if (own !== undefined) refuse('conflict', `${own} still answers, the address of guest ${vmid}`);
}

function mustBeUntouched(call: ProgramCall, guest: SimulatedGuest): void {
  const { effects, node: here, world } = call.program;
  const { vmid, running } = guest;
  mustBeIdle(call, vmid);
  if (running) refuse('conflict', 'it runs here');
  const isShared = (volid: string) => world.state.storages.get(volid.split(':')[0] ?? '')?.shared;
  const { disks } = macsAndDisks(guest);
  if (disks.length > 0 && disks.every(isShared)) return;
  const volumes = guestDatasets(call, vmid);
  if (volumes.length === 0) refuse('conflict', 'it has no ZFS volume on this node');
  const wasStartedHere = effects.all.some(
    ({ kind, id, node }) => kind === 'start' && id === `${vmid}` && node === here,
  );
  for (const { dataset, disk } of volumes) {
    if (!disk.snapshots.some(({ name }) => name.startsWith('__replicate_')))
      refuse('conflict', `${dataset} was never replicated to this node`);
    if (wasStartedHere) refuse('conflict', `65536 bytes were written to ${dataset} since`);
  }
}

function placeProbe(call: ProgramCall, args: GuestArgs, wanted: string, before: string): object {
  const { vmid } = args;
  if (guestOnNode(call, wanted, args)) return { state: 'already', evidence: `${vmid} belongs to ${wanted}` };
  if (guestOnNode(call, before, args)) return { state: 'absent', evidence: `${vmid} still belongs to ${before}` };
  return { state: 'unknown', evidence: `${vmid} belongs neither to ${wanted} nor to ${before}` };
}

const oldDrive = ({ vmid, storage }: VerbArgs<'vm.cloudinit.remove'>, { program }: ProgramCall) =>
  program.world.volumeOn(program.node, `${storage}:vm-${vmid}-cloudinit`);

function removeOldDrive(args: VerbArgs<'vm.cloudinit.remove'>, call: ProgramCall) {
  const { node, world } = call.program;
  const { vmid, storage } = args;
  if (world.state.storages.get(storage)?.shared !== false)
    refuse('forbidden', `${storage} is no local storage of this node`);
  const [drive, vm] = [oldDrive(args, call), world.guest(vmid)];
  if (!drive) return { vmid, changed: false, evidence: 'it is not on this node' };
  if (drive.size !== 4 * MIB) refuse('forbidden', 'it does not have the size of a cloud-init drive');
  const kept = world.state.keptConfigs.map(({ guest }) => guest).filter((guest) => guest.vmid === vmid);
  const isItsDrive = [vm, ...kept].some((guest) => guest && cloudInitDriveOf(guest) === drive.volid);
  // A plan rehearses this before its first steps have set the config aside.
  if (!isItsDrive || (vm?.node === node && !call.isDryRun)) refuse('forbidden', 'no VM of another node has it');
  if (vm?.lock) refuse('conflict', `the VM is locked (${vm.lock})`);
  call.beginChange();
  world.dropVolume(drive.volid, node);
  call.program.happened('vm.cloudinit.remove', vmid);
  return { vmid, changed: true, evidence: 'it was deleted' };
}

export const recoverVerbs = {
  'vm.cloudinit.remove': {
    run: removeOldDrive,
    probe: (args, call) =>
      oldDrive(args, call)
        ? { state: 'absent', evidence: 'it is still there' }
        : { state: 'already', evidence: 'it is not on this node' },
  },
  'guest.free': freeVerb,
  'guest.lost': { run: guestLost },
  'guest.adopt': {
    run(args, call) {
      if (args.aside) return setAside(args, args.aside, call, (guest, node) => mustBeLost(call, guest, node));
      if (args.keepOn) refuse('bad-input', 'keepOn needs aside');
      return moveGuest(call, args, args.from, call.program.node, (guest) => mustBeLost(call, guest, args.from));
    },
    probe: (args, call) =>
      args.aside ? setAsideProbe(args, args.aside, call) : placeProbe(call, args, call.program.node, args.from),
  },
  'guest.return': {
    run(args, call) {
      if (args.aside) return swapBack(args, args.aside, call);
      return moveGuest(call, args, call.program.node, args.to, (guest) => mustBeUntouched(call, guest));
    },
    probe: (args, call) =>
      args.aside ? swapBackProbe(args, args.aside, call) : placeProbe(call, args, args.to, call.program.node),
  },
  'guest.rehome': {
    run: (args, call) => moveGuest(call, args, call.program.node, args.to),
    probe: (args, call) => placeProbe(call, args, args.to, call.program.node),
  },
} satisfies Partial<ProgramVerbs>;
