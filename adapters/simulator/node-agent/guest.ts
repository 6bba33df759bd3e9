import type { SimulatedGuest } from '../cluster/state.ts';
import { fault, oneLine, utf8Bytes, visibleBytes } from './answer.ts';
import type { AgentCall } from './call.ts';

/** Verbs read and change the containers of their own node through these functions. */

export interface LocalGuestConfig {
  readonly guest: SimulatedGuest;
  /** These are the current settings in /etc/pve/lxc/ID.conf, with `lock` and without the description. */
  readonly now: Readonly<Record<string, string>>;
  readonly description: string;
  /** These are the names of the snapshots that Proxmox knows of. */
  readonly sections: ReadonlySet<string>;
}

export function localConfig({ agent }: AgentCall, vmid: number): LocalGuestConfig | undefined {
  const guest = agent.world.viewFrom(agent.node).guests.get(vmid);
  if (guest?.kind !== 'lxc' || guest.node !== agent.node) return undefined;
  const { description = '', ...config } = guest.config;
  const now = Object.fromEntries(Object.entries(config).map(([key, value]) => [key, utf8Bytes(String(value))]));
  if (guest.lock !== undefined) now['lock'] = guest.lock;
  return {
    // A node without quorum sees an old copy of /etc/pve, but whether the guest runs, and its files, are always current.
    guest: agent.world.guest(vmid) ?? guest,
    now,
    description: String(description),
    sections: new Set(guest.snapshots.map((snapshot) => snapshot.name)),
  };
}

export function requireLocalConfig(call: AgentCall, vmid: number): LocalGuestConfig {
  return (
    localConfig(call, vmid) ??
    fault('not-found', `CT ${vmid} was not read`, 'it is not on this node', 'ask the node it is on')
  );
}

export const guestLabelOf = ({ vm }: AgentCall, vmid: number): string => `${vm ? 'VM' : 'CT'} ${vmid}`;

export const isRunning = (config: LocalGuestConfig): boolean => config.guest.running;

/** If `mac` is given, net0 must have that address, so that another container with the same number is refused. */
export function mustRun(call: AgentCall, vmid: number, mac?: string): LocalGuestConfig {
  const config = requireLocalConfig(call, vmid);
  if (mac !== undefined) mustHaveMac(config, vmid, mac);
  if (!isRunning(config)) fault('conflict', `CT ${vmid} was not changed`, 'it is stopped', 'start it first');
  return config;
}

export function mustHaveMac(config: LocalGuestConfig, vmid: number, mac: string): void {
  const actualMac = /(?:^|,)hwaddr=([0-9A-Fa-f:]{17})(?:,|$)/.exec(config.now['net0'] ?? '')?.[1]?.toUpperCase();
  if (actualMac !== mac)
    fault(
      'changed',
      `CT ${vmid} was not changed`,
      `its network card net0 is ${actualMac ?? 'gone'}, not ${mac}: it is another container`,
      'check the guest number and ask again',
    );
}

export function mustNotBeLocked(config: LocalGuestConfig, what: string, subject: string): void {
  const { lock } = config.now;
  if (lock !== undefined)
    fault('conflict', what, `${subject} is locked (${oneLine(lock)})`, 'wait until the lock is gone');
}

/**
 * Runs a command that changes something, which `work` simulates. A dry run only records it. `program` is a program of
 * the node, or a place such as `CT 103:`; argv and stdin are bytes.
 */
export function runOrRecord(
  call: AgentCall,
  program: string,
  argv: readonly string[],
  stdin: string,
  work: () => void,
): void {
  if (call.would) {
    call.would.push({ command: [program, ...argv].map((word) => visibleBytes(word, 500)), stdin: stdin.length });
    return;
  }
  work();
}

/** Changes a config with pct, which fails without quorum. */
export function runPct(call: AgentCall, what: string, vmid: number, argv: readonly string[], work: () => void): void {
  runOrRecord(call, 'pct', argv, '', () => {
    if (!call.agent.world.quorate(call.agent.node)) {
      const file = `/etc/pve/nodes/${call.agent.node}/lxc/${vmid}.conf.tmp.${call.agent.tasks.nextPid()}`;
      fault(
        'refused',
        what,
        `pct said: unable to open file '${file}' - Permission denied (exit code 2)`,
        `check pct config ${vmid}`,
      );
    }
    work();
  });
}
