import type { ByHand, ByHandFacts } from '../../../src/core/by-hand.ts';
import type { GuestType } from '../../../src/core/guests.ts';
import { onItsNode, vmidWord } from '../../../src/core/operations/by-hand.ts';
import { GUEST_TOOL } from '../../../src/core/pve/type-words.ts';
import { linesToMoveInHa, linesToStart } from '../../failover/by-hand.ts';

/** How people change a guest without the bot. `pct`, `qm` and `vzdump` work only on the node that has the guest. */

export const unlockByHand =
  (type: GuestType) =>
  (_options: unknown, facts: ByHandFacts): ByHand => {
    const vmid = vmidWord(facts);
    return onItsNode(`unlock ${vmid}`, facts, `${GUEST_TOOL[type]} unlock ${vmid}`, 'Only if no task still uses it.');
  };

export const recoverByHand =
  (type: GuestType) =>
  ({ target }: { readonly target?: string }, { guest, replicationJobs }: ByHandFacts): ByHand | undefined => {
    if (guest?.node && guest.isNodeUp && target !== undefined)
      return {
        does: `move ${guest.vmid} to its disks on ${target}`,
        on: guest.node,
        caution: `Only if HA has put it on ${guest.node} without its disks.`,
        lines: [linesToMoveInHa({ vmid: guest.vmid, type }, target).join(' &&\n')],
      };
    // Without its jobs the lines would let replication overwrite the newer disks.
    if (!guest?.node || !replicationJobs) return undefined;
    const { vmid, node: from } = guest;
    const own = replicationJobs.filter((job) => job.guest === vmid);
    const enabled = own.filter(({ disabled }) => !disabled);
    const to = target ?? [...enabled, ...own].find((job) => job.target !== from)?.target;
    const steps = linesToStart({ vmid, type, from, to: to ?? 'NODE', jobs: own.map(({ id }) => id) });
    const hasReplica = own.some((job) => job.target === to);
    const needs = hasReplica ? '' : ' It has no replica there, so all its disks must be on shared storage.';
    return {
      does: `start ${vmid} elsewhere`,
      on: to ?? 'another node, whose name replaces NODE',
      caution: `ONLY if you have seen that ${from} is off. If it still runs, ${vmid} runs twice.${needs}`,
      lines: [steps.join(' &&\n')],
    };
  };

/** The disks that a failed node still has are plain folders there. For other versions the plan says what to do. */
export function findLostFilesByHand({ from }: { readonly from?: string }, { guest }: ByHandFacts): ByHand | undefined {
  const [, node] = /^([\w-]+):@?live$/.exec(from ?? '') ?? [];
  if (!guest || node === undefined) return undefined;
  return {
    does: `find the files of ${guest.vmid} that only ${node} has`,
    on: node,
    caution: 'Copy them from the folder in the second column, and change nothing in it.',
    lines: [`zfs list -o name,mountpoint | grep subvol-${guest.vmid}-`],
  };
}
