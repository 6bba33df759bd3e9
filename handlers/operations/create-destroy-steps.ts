import { type ApiCall, type PlannedStep, RUN_MARKER, type UndoCall } from '../../src/core/plan.ts';
import { apiPath } from '../../src/core/pve/api-path.ts';
import { type GuestRef, guestLabel } from '../../src/core/pve/guest-label.ts';
import { GUEST_TOOL } from '../guest/type-words.ts';

/**
 * These steps create and destroy a container.
 * Which repeats are safe was measured on PVE 8.4: see “When an answer is lost” in docs/internals/proxmox-behaviour.md.
 */

/**
 * Creates a CT under an explicit vmid, which is why Proxmox refuses a second one. The undo clears the protection first,
 * and destroys only what carries the run's marker. A create that is killed leaves `lock: create`, which no token can
 * clear. So `byHand` says what to type on the node, and its last line lists a disk that was left.
 */
export function createCtStep(
  node: string,
  vmid: number,
  name: string,
  params: ApiCall['params'],
): PlannedStep<ApiCall> {
  const storage = String(params['rootfs'] ?? '').split(':')[0];
  const byHand = [
    `ssh root@${node} pct unlock ${vmid}`,
    `ssh root@${node} pct stop ${vmid}`,
    `ssh root@${node} pct set ${vmid} --protection 0`,
    `ssh root@${node} pct destroy ${vmid} --purge 1`,
  ];
  if (storage) byHand.push(`ssh root@${node} pvesm list ${storage} --vmid ${vmid}`);
  return {
    name: 'create',
    says: `Creating CT ${vmid} ${name} on ${node}`,
    call: { method: 'POST', path: apiPath('nodes', node, 'lxc'), params: { vmid, ...params } },
    probe: { kind: 'ct-created', node, vmid },
    repeat: 'refused',
    undo: removeCreatedGuest({ node, type: 'lxc', vmid }),
    byHand,
  };
}

/** These calls remove a guest that this run has made. A clone may be protected although its plan never said so. */
export function removeCreatedGuest({ node, type, vmid }: Omit<GuestRef, 'name'>): readonly UndoCall[] {
  const label = `${type === 'lxc' ? 'CT' : 'VM'} ${vmid}`;
  return [
    {
      says: `Clearing the protection of ${label}`,
      call: { method: 'PUT', path: apiPath('nodes', node, type, vmid, 'config'), params: { protection: 0 } },
      probe: { kind: 'guest-config', node, type, vmid, key: 'protection', value: '0' },
      needsMarker: true,
    },
    {
      says: `Destroying ${label}`,
      call: { method: 'DELETE', path: apiPath('nodes', node, type, vmid), params: { purge: 1 } },
      probe: { kind: 'guest-gone', node, type, vmid, identity: RUN_MARKER },
      needsMarker: true,
    },
  ];
}

/**
 * Destroys a guest with the disks its configuration names. Repeating is not safe: the vmid may have been given to somebody
 * else. With `strays`, every other disk with its vmid on any storage goes too, so that is only for a plan that shows them
 * all.
 */
export function destroyStep(guest: GuestRef, identity: string, strays = false): PlannedStep<ApiCall> {
  const { node, type, vmid } = guest;
  const params: Record<string, number> = { purge: 1 };
  if (strays) params['destroy-unreferenced-disks'] = 1;
  return {
    name: 'destroy',
    says: `Destroying ${guestLabel(guest)}`,
    call: { method: 'DELETE', path: apiPath('nodes', node, type, vmid), params },
    probe: { kind: 'guest-gone', node, type, vmid, identity },
    repeat: 'never',
    byHand: [`ssh root@${node} ${GUEST_TOOL[type]} config ${vmid}`],
  };
}
