import { parseGuestSetup } from '../../../src/core/pve/guest-config.ts';
import { isAttachedDisk } from '../../../src/core/pve/volumes.ts';
import type { VerbArgs } from '../../../src/core/verbs/index.ts';
import type { KeptConfig, SimulatedGuest } from '../cluster/state.ts';
import { configuredGuestName, guestDigest, haSidOf, type World } from '../cluster/world.ts';
import { refuse } from './answer.ts';
import type { ProgramCall } from './call.ts';
import { mayTouch } from './vmid-ranges.ts';

/** With `aside`, guest.adopt keeps a config under another name, and guest.return swaps it back. */

type Guest = Pick<VerbArgs<'guest.lost'>, 'vmid' | 'type'>;

/** The newest comes first. */
export const keptConfigs = (world: World, node: string, { vmid, type }: Guest): KeptConfig[] =>
  world.state.keptConfigs
    .filter(({ guest }) => guest.node === node && guest.vmid === vmid && guest.kind === type)
    .sort((a, b) => b.number - a.number);

export const keptConfig = (world: World, node: string, guest: Guest, digest: string): KeptConfig | undefined =>
  keptConfigs(world, node, guest).find((kept) => guestDigest(kept.guest) === digest);

/** Only the config goes. Its disks, pool, ACLs, jobs and firewall file stay. */
export function keepConfig(world: World, guest: SimulatedGuest, node = guest.node): void {
  const { vmid, kind: type } = guest;
  const number = 1 + (keptConfigs(world, node, { vmid, type })[0]?.number ?? 0);
  // A guest that still runs on a node that is cut off goes on without a config.
  world.reassign(guest, node);
  world.state.keptConfigs.push({ number, guest, firewall: world.state.firewalls.get(vmid) });
  world.state.guests.delete(vmid);
}

function mustBeOpen({ config: limits }: ProgramCall, { kind, vmid, config }: SimulatedGuest): void {
  const isClosed = limits.privileged && !mayTouch({ ...limits, vmids: [...limits.privileged] }, vmid);
  if (kind === 'lxc' && isClosed && Number(config.unprivileged) !== 1)
    refuse('forbidden', `CT ${vmid} is privileged, and this node does not allow changes inside it`);
}

export function mustBeQuorate({ program }: ProgramCall): void {
  if (!program.world.quorate(program.node)) refuse('conflict', `${program.node} has no quorum`);
}

function guestOn(world: World, node: string, { vmid, type }: Guest): SimulatedGuest | undefined {
  const guest = world.guest(vmid);
  return guest?.node === node && guest.kind === type ? guest : undefined;
}

/** On the node itself, the restored guest may have taken the place of the config. */
function alreadyKept(args: VerbArgs<'guest.adopt'>, digest: string, { program: { world, node } }: ProgramCall) {
  const guest = guestOn(world, args.from, args);
  const isStillThere = guest && (args.from !== node || guestDigest(guest) === digest);
  return isStillThere ? undefined : keptConfig(world, args.keepOn ?? args.from, args, digest);
}

function mustBeAtRest(call: ProgramCall, guest: SimulatedGuest): void {
  const { world } = call.program;
  if (world.isHaManaged(guest) && world.state.ha.resources.get(haSidOf(guest))?.state !== 'disabled')
    refuse('conflict', 'HA does not report it as disabled and stopped');
  mustBeIdle(call, guest.vmid);
  if (guest.running) refuse('conflict', 'it runs here');
}

export function setAside(
  args: VerbArgs<'guest.adopt'>,
  digest: string,
  call: ProgramCall,
  mustBeLost: (guest: SimulatedGuest, node: string) => void,
) {
  const { world, node: here } = call.program;
  const { vmid, from, keepOn: node = from } = args;
  const isOwn = from === here;
  mustBeQuorate(call);
  if (node !== from && !isOwn) refuse('bad-input', 'keepOn is only for a guest of this node');
  const mayRunThere = !isOwn || !world.reaches(here, node);
  const kept = alreadyKept(args, digest, call);
  if (kept && call.isDryRun && mayRunThere) mustBeLost(kept.guest, node);
  if (kept) return { vmid, node, changed: false };
  const guest = guestOn(world, from, args);
  if (!guest) return refuse('not-found', `${from} has no guest ${vmid} of type ${args.type}`);
  if (mayRunThere) mustBeLost(guest, node);
  mustBeOpen(call, guest);
  if (isOwn && guest.lock) refuse('conflict', `it is locked (${guest.lock})`);
  if (guestDigest(guest) !== digest) refuse('changed', 'it has changed since it was read');
  call.beginChange();
  if (isOwn) mustBeAtRest(call, guest);
  keepConfig(world, guest, node);
  call.program.happened('guest.aside', vmid);
  return { vmid, node, changed: true };
}

export function setAsideProbe(args: VerbArgs<'guest.adopt'>, digest: string, call: ProgramCall) {
  const { vmid, from } = args;
  if (alreadyKept(args, digest, call)) return { state: 'already', evidence: `the config of ${vmid} is set aside` };
  if (guestOn(call.program.world, from, args)) return { state: 'absent', evidence: `${vmid} still belongs to ${from}` };
  return { state: 'unknown', evidence: `${from} has no such config of ${vmid}, not even a kept one` };
}

export function macsAndDisks({ config }: SimulatedGuest) {
  const { networks, volumes } = parseGuestSetup(
    Object.fromEntries(Object.entries(config).map(([k, v]) => [k, `${v}`])),
  );
  const disks = volumes.filter((volume) => volume.storage && isAttachedDisk(volume));
  return { macs: networks.flatMap(({ mac }) => mac ?? []), disks: disks.map(({ volid }) => volid) };
}

function isSameGuest(present: SimulatedGuest, kept: SimulatedGuest): boolean {
  const [now, old] = [macsAndDisks(present), macsAndDisks(kept)];
  if (present.lock === 'create' || now.macs.length + now.disks.length === 0) return true;
  if (now.macs.length + old.macs.length > 0) return old.macs.some((mac) => now.macs.includes(mac));
  return configuredGuestName(present) === configuredGuestName(kept);
}

export function mustBeIdle({ program }: ProgramCall, vmid: number): void {
  const task = program.tasks
    .of(program.node)
    .find(({ status, id, type }) => status === 'running' && id === `${vmid}` && !type.endsWith('proxy'));
  if (task) refuse('conflict', `a task of it still runs: ${task.upid}`);
}

function mustGiveWay(present: SimulatedGuest, kept: SimulatedGuest): void {
  if (!isSameGuest(present, kept)) refuse('conflict', 'another guest has its number now');
  if (present.lock && present.lock !== 'create') refuse('conflict', `it is locked (${present.lock})`);
  const reused = macsAndDisks(present).disks.find((volid) => macsAndDisks(kept).disks.includes(volid));
  if (reused && present.node === kept.node) refuse('conflict', `${reused} is its present disk, so the old one is gone`);
}

function isSwapped(args: VerbArgs<'guest.return'>, digest: string, { program: { world, node } }: ProgramCall): boolean {
  const guest = guestOn(world, args.to, args);
  if (!guest) return false;
  return guestDigest(guest) === digest || (node !== args.to && !keptConfig(world, args.to, args, digest));
}

export function swapBack(args: VerbArgs<'guest.return'>, digest: string, call: ProgramCall) {
  const { world, node: here } = call.program;
  const { vmid, to: node } = args;
  mustBeQuorate(call);
  if (isSwapped(args, digest, call)) return { vmid, node, changed: false };
  const kept = keptConfig(world, node, args, digest) ?? refuse('not-found', `${node} keeps no such config`);
  const present = guestOn(world, here, args);
  if (world.guest(vmid) !== present) refuse('conflict', 'its number is taken');
  mustBeOpen(call, kept.guest);
  if (present) mustGiveWay(present, kept.guest);
  call.beginChange();
  if (present) {
    mustBeAtRest(call, present);
    keepConfig(world, present);
  }
  const { keptConfigs: all, firewalls, guests } = world.state;
  all.splice(all.indexOf(kept), 1);
  if (kept.firewall === undefined) firewalls.delete(vmid);
  else firewalls.set(vmid, kept.firewall);
  guests.set(vmid, kept.guest);
  call.program.happened('guest.swapped', vmid);
  return { vmid, node, changed: true };
}

export function swapBackProbe(args: VerbArgs<'guest.return'>, digest: string, call: ProgramCall) {
  const { vmid, to } = args;
  if (isSwapped(args, digest, call)) return { state: 'already', evidence: `${vmid} has its kept config on ${to}` };
  if (keptConfig(call.program.world, to, args, digest))
    return { state: 'absent', evidence: `the config of ${vmid} is still set aside` };
  return { state: 'unknown', evidence: `${to} has no such config of ${vmid}, not even a kept one` };
}
