import { fileSystemsOf } from '../systems/space.ts';
import { broken, type Call, guestOf, needAny, type Route } from './call.ts';
import { node, vmid } from './verify.ts';

/** The one question that Bascule asks the agent of a VM (PVE 9.2, source). */

function listFileSystems(call: Call): unknown {
  const guest = guestOf(call, 'qemu');
  if (guest.config.agent === undefined) throw broken('No QEMU guest agent configured\n');
  if (!guest.running) throw broken(`VM ${guest.vmid} is not running\n`);
  if (guest.isAgentSilent) throw broken('QEMU guest agent is not running\n');
  return { result: fileSystemsOf(guest) };
}

const AGENT_PRIVILEGES = { '8.4': ['VM.Monitor'], '9.2': ['VM.GuestAgent.Audit', 'VM.GuestAgent.Unrestricted'] };

export const guestAgentRoutes: Route[] = [
  {
    method: 'GET',
    path: '/nodes/{node}/qemu/{vmid}/agent/get-fsinfo',
    rules: { node, vmid },
    may: (call) => needAny(call, `/vms/${call.params.vmid ?? ''}`, ...AGENT_PRIVILEGES[call.world.pve]),
    run: listFileSystems,
  },
];
