import type { SimulatedGuest } from '../cluster/state.ts';
import { fault, refuse, utf8Bytes } from './answer.ts';
import type { ProgramCall } from './call.ts';

/** Verbs read and change the containers of their own node through these functions. */

export interface LocalGuestConfig {
  readonly guest: SimulatedGuest;
  /** The current settings in /etc/pve/lxc/ID.conf, with `lock` and without the description. */
  readonly now: Readonly<Record<string, string>>;
  readonly description: string;
  /** The names of the snapshots that Proxmox knows of. */
  readonly sections: ReadonlySet<string>;
}

export function localConfig({ program }: ProgramCall, vmid: number): LocalGuestConfig | undefined {
  const guest = program.world.viewFrom(program.node).guests.get(vmid);
  if (guest?.kind !== 'lxc' || guest.node !== program.node) return undefined;
  const { description = '', ...config } = guest.config;
  const now = Object.fromEntries(Object.entries(config).map(([key, value]) => [key, utf8Bytes(String(value))]));
  if (guest.lock !== undefined) now['lock'] = guest.lock;
  return {
    // A node without quorum sees an old copy of /etc/pve, but whether the guest runs, and its files, are always current.
    guest: program.world.guest(vmid) ?? guest,
    now,
    description: String(description),
    sections: new Set(guest.snapshots.map((snapshot) => snapshot.name)),
  };
}

export function requireLocalConfig(call: ProgramCall, vmid: number, mac?: string): LocalGuestConfig {
  const config = localConfig(call, vmid);
  if (!config) return fault('not-found', `CT ${vmid} was not read`, 'it is not on this node', 'ask the node it is on');
  const actualMac = /(?:^|,)hwaddr=([0-9A-Fa-f:]{17})(?:,|$)/.exec(config.now['net0'] ?? '')?.[1]?.toUpperCase();
  if (mac === undefined || actualMac === mac) return config;
  const why = `its network card net0 is ${actualMac ?? 'gone'}, not ${mac}: it is another container`;
  return fault('changed', `CT ${vmid} was not changed`, why, 'check the guest number and ask again');
}

/** If `mac` is given, net0 must have that address, so that another container with the same number is refused. */
export function mustRun(call: ProgramCall, vmid: number, mac?: string): LocalGuestConfig {
  const config = requireLocalConfig(call, vmid, mac);
  if (!config.guest.running) fault('conflict', `CT ${vmid} was not changed`, 'it is stopped', 'start it first');
  return config;
}

export function mustNotBeLocked({ now: { lock } }: LocalGuestConfig, what: string, subject = 'it'): void {
  if (lock !== undefined) fault('conflict', what, `${subject} is locked (${lock})`, 'wait until the lock is gone');
}

/** Begins a change in /etc/pve, which fails without quorum, and records it as an effect. */
export function beginClusterChange({ program, beginChange }: ProgramCall, kind: string, id: string | number): void {
  beginChange();
  if (!program.world.quorate(program.node)) refuse('refused', 'no quorum!');
  program.happened(kind, id);
}
