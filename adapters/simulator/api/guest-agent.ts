import { fileSystemsOf } from '../systems/space.ts';
import { type ApiRoute, type RouteCall, requireAnyPrivilege, requireGuestOnNode, serverError } from './call.ts';
import { nodeParam, vmidParam } from './param-rules.ts';

/** The one question that Bascule asks the agent of a VM (PVE 9.2, source). */

function listFileSystems(call: RouteCall): unknown {
  const guest = requireGuestOnNode(call, 'qemu');
  if (guest.config.agent === undefined) throw serverError('No QEMU guest agent configured\n');
  if (!guest.running) throw serverError(`VM ${guest.vmid} is not running\n`);
  if (guest.isAgentSilent) throw serverError('QEMU guest agent is not running\n');
  return { result: fileSystemsOf(guest) };
}

const AGENT_PRIVILEGES = { '8.4': ['VM.Monitor'], '9.2': ['VM.GuestAgent.Audit', 'VM.GuestAgent.Unrestricted'] };

export const guestAgentRoutes: ApiRoute[] = [
  {
    method: 'GET',
    path: '/nodes/{node}/qemu/{vmid}/agent/get-fsinfo',
    rules: { node: nodeParam, vmid: vmidParam },
    checkRights: (call) =>
      requireAnyPrivilege(call, `/vms/${call.params.vmid ?? ''}`, ...AGENT_PRIVILEGES[call.world.pve]),
    run: listFileSystems,
  },
];
