import { destructive } from '../../changes/guest-actions.ts';
import type { GuestLocation } from '../../cluster/guest-lookup.ts';
import type { ByHand, ByHandFacts } from '../../commands/by-hand.ts';
import type { ApiCall, GuestType, PlannedStep } from '../../plans/plan.ts';
import type { TimedTrace } from '../../plans/probe.ts';
import { apiPath } from '../../pve/api-path.ts';
import { firstMacOf, type GuestConfig } from '../../pve/guest-config.ts';
import { type GuestRef, guestLabel } from '../../pve/guest-label.ts';
import { GUEST_TOOL } from '../../pve/type-words.ts';
import { taskSucceeded } from '../../pve/upid.ts';
import { onItsNode, vmidWord } from '../by-hand.ts';
import { answerAfterTask, answerWithoutGuest, describeSpot, matchesMark, stillRunning } from '../evidence.ts';
import { fetchGuestConfig, findOurTask, guestTaskType, probeAnswer, readWhereGuestIs } from '../lookups.ts';
import type { Operation } from '../operation.ts';
import { guestPrivileges } from '../privileges.ts';

declare module '../../plans/probe.ts' {
  interface Probes {
    /** With `orBlank`, the blank guest that a broken restore leaves is the same guest, although it has no mark. */
    'guest-gone': GuestLocation & { readonly identity: string; readonly orBlank?: true };
  }
}

/**
 * Destroys a guest with the disks its configuration names. Repeating is not safe: the vmid may have been given to somebody
 * else. It never sends `destroy-unreferenced-disks`, since another disk with that vmid may hold anybody's data.
 */
export function destroyStep(guest: GuestRef, identity: string): PlannedStep<ApiCall> {
  const { node, type, vmid } = guest;
  return {
    name: 'destroy',
    says: `Destroying ${guestLabel(guest)}`,
    call: { method: 'DELETE', path: apiPath('nodes', node, type, vmid), params: { purge: 1 } },
    probe: { kind: 'guest-gone', node, type, vmid, identity },
    repeat: 'never',
    byHand: [`ssh root@${node} ${GUEST_TOOL[type]} config ${vmid}`],
  };
}

const destroyByHand =
  (type: GuestType) =>
  (_options: unknown, facts: ByHandFacts): ByHand => {
    const vmid = vmidWord(facts);
    return onItsNode(
      `destroy ${vmid}`,
      facts,
      `${GUEST_TOOL[type]} destroy ${vmid}`,
      'This deletes the disks, and cannot be undone.',
    );
  };

/**
 * Proxmox gives these errors before it deletes the first disk. It deletes disks one by one and the configuration last:
 * after any other error the guest is there and may lack disks (PVE 9.2, source).
 */
const REFUSED_BEFORE_DELETING = /protection mode enabled|is locked|is running|^can't lock file/;

export const DESTROY_GUEST = {
  steps: { destroyStep },
  undo: { none: 'its disks are deleted' },
  privileges: [guestPrivileges('VM.Allocate')],
  byHand: destroyByHand,
  changes: ({ vmid }) => [
    { kind: 'destroy', vmid, does: ['interrupts', 'deletes'], countsAs: [destructive('{guest}.destroy')] },
  ],
  guard: null,
  proof: 'absence',
  /**
   * `identity` is the MAC of net0, or the marker for an undo. It does not matter who destroyed the guest. The answer is
   * `already` only when another guest has the same vmid by now.
   */
  async probe(cluster, wanted, trace) {
    const taskType = guestTaskType(wanted.type, 'destroy');
    const task = await findOurTask(cluster, wanted, [taskType], trace);
    if (task?.running) return stillRunning(task);
    const found = await readWhereGuestIs(cluster, wanted, fetchGuestConfig);
    if (!found) {
      const gone = await answerWithoutGuest(cluster, wanted, 'done');
      return answerAfterTask(gone.state, gone.evidence, task);
    }
    const { spot, seen: config } = found;
    if (isSameGuest(config, wanted.identity, trace) || (wanted.orBlank && isBlank(config))) {
      const stillThere = `${describeSpot(spot)} is still there`;
      const hasBegunDeleting =
        task !== undefined && !taskSucceeded(task.exit) && !REFUSED_BEFORE_DELETING.test(task.exit);
      if (hasBegunDeleting)
        return answerAfterTask('partial', `${stillThere}, but some of its disks may be deleted`, task);
      return answerAfterTask('absent', stillThere, task);
    }
    const lock = config['lock'];
    // A guest that is half made or half destroyed may have neither a mark nor a network card to know it by.
    if (lock === 'create' || lock === 'destroyed')
      return probeAnswer(
        task ? 'partial' : 'unknown',
        `${describeSpot(spot)} is locked (${lock}) and cannot be told apart`,
        task?.upid,
      );
    return probeAnswer(
      'already',
      `another guest now has this number: ${describeSpot(spot)} ${config['hostname'] ?? config['name'] ?? ''}`.trim(),
      task?.upid,
    );
  },
} satisfies Operation<'guest-gone'>;

/** Such a guest has no disk, name or lock. One that somebody has created has at least its `smbios1` or `rootfs`. */
const isBlank = (config: GuestConfig) => Object.keys(config).every((key) => ['memory', 'meta', 'digest'].includes(key));

function isSameGuest(config: GuestConfig, identity: string, trace: TimedTrace): boolean {
  const hasMark = matchesMark(config['description'], identity, trace);
  if (hasMark !== undefined) return hasMark;
  return (firstMacOf(config) ?? '').toUpperCase() === identity.toUpperCase();
}
