import { AGENT_COMMANDS, agentAllows, freezeUnderWay } from '../cluster/guest-agents.ts';
import { ipv4OfGuest } from '../cluster/guest-ipv4.ts';
import type { SimulatedGuest } from '../cluster/state.ts';
import { fileSystemsOf } from '../systems/space.ts';
import { type ApiRoute, type RouteCall, requireAnyPrivilege, requireGuestOnNode, serverError } from './call.ts';
import { nodeParam, vmidParam } from './param-rules.ts';

/** The questions that Bascule asks the agent of a VM (PVE 9.2, source). */

type Question = (guest: SimulatedGuest, call: RouteCall) => unknown;

const listInterfaces: Question = (guest, { world }) => {
  const rowOf = (address: string) => ({ 'ip-address': address, 'ip-address-type': 'ipv4', prefix: 24 });
  const mac = /(?:[0-9a-f]{2}:){5}[0-9a-f]{2}/.exec(String(guest.config['net0']).toLowerCase())?.[0];
  const addresses = guest.agentAddresses ?? ipv4OfGuest(world, guest);
  return [
    { name: 'lo', 'hardware-address': '00:00:00:00:00:00', 'ip-addresses': [rowOf('127.0.0.1')] },
    { name: 'eth0', 'hardware-address': mac, 'ip-addresses': addresses.map(rowOf) },
    { name: 'docker0', 'hardware-address': '02:42:ac:11:00:01', 'ip-addresses': [rowOf('172.17.0.1')] },
  ];
};

const QUESTIONS: Readonly<Record<string, Question>> = {
  ping: () => ({}),
  info: (guest) => ({
    version: '10.0.0',
    supported_commands: AGENT_COMMANDS.map((name) => ({ name: `guest-${name}`, enabled: agentAllows(guest, name) })),
  }),
  'fsfreeze-status': (guest) => (guest.isFrozen ? 'frozen' : 'thawed'),
  'get-fsinfo': fileSystemsOf,
  'network-get-interfaces': listInterfaces,
};

/** An error of the agent itself comes with status 200. */
function askAgent(call: RouteCall, name: string, question: Question): unknown {
  const guest = requireGuestOnNode(call, 'qemu');
  if (guest.config.agent === undefined) throw serverError('No QEMU guest agent configured\n');
  if (!guest.running) throw serverError(`VM ${guest.vmid} is not running\n`);
  const work = freezeUnderWay(call.world, call.tasks, guest);
  if (work)
    call.world.harms.note(
      'thaw',
      `${name} was sent to VM ${guest.vmid} during the freeze of its ${work}, which can make the thaw fail`,
    );
  if (work || guest.isAgentSilent || guest.halted) throw serverError('QEMU guest agent is not running\n');
  if (agentAllows(guest, name)) return { result: question(guest, call) };
  const desc = `Command guest-${name} has been disabled: the command is not allowed`;
  return { result: { error: { class: 'CommandNotFound', desc } } };
}

const AGENT_PRIVILEGES = { '8.4': ['VM.Monitor'], '9.2': ['VM.GuestAgent.Audit', 'VM.GuestAgent.Unrestricted'] };

export const guestAgentRoutes: ApiRoute[] = Object.entries(QUESTIONS).map(([name, question]) => ({
  method: name === 'ping' || name === 'fsfreeze-status' ? 'POST' : 'GET',
  path: `/nodes/{node}/qemu/{vmid}/agent/${name}`,
  rules: { node: nodeParam, vmid: vmidParam },
  checkRights: (call) =>
    requireAnyPrivilege(call, `/vms/${call.params.vmid ?? ''}`, ...AGENT_PRIVILEGES[call.world.pve]),
  run: (call) => askAgent(call, name, question),
}));
