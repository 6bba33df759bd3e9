import type { GuestType } from '../../../src/core/cluster/guests.ts';
import type { ByHand, ByHandFacts } from '../../../src/core/commands/by-hand.ts';
import { haSid } from '../../../src/core/ha/ha.ts';
import { haPriorityOf } from '../../../src/core/ha/ha-moves.ts';
import { onItsNode, vmidWord } from '../../../src/core/operations/by-hand.ts';
import { GUEST_TOOL } from '../../../src/core/pve/type-words.ts';
import { endReceiveLine } from '../../../src/core/pve/unfinished-receive.ts';
import { linesToKeep, linesToMoveInHa, linesToStart } from '../../guest/recover/by-hand.ts';
import { linesToFindAndSwapBack } from '../../guest/recover/swap-by-root.ts';

/** How people change a guest without the bot. `pct`, `qm` and `vzdump` work only on the node that has the guest. */

export const unlockByHand =
  (type: GuestType) =>
  (_options: unknown, facts: ByHandFacts): ByHand => {
    const vmid = vmidWord(facts);
    return onItsNode(`unlock ${vmid}`, facts, `${GUEST_TOOL[type]} unlock ${vmid}`, 'Only if no task still uses it.');
  };

export const recoverByHand =
  (type: GuestType) =>
  (
    { target }: { readonly target?: string },
    { guest, replicationJobs, haSetup, setAside }: ByHandFacts,
  ): ByHand | undefined => {
    // Without its jobs the lines would let replication overwrite the newer disks.
    if (!guest?.node || !replicationJobs) return undefined;
    const { vmid, node: from } = guest;
    const own = replicationJobs.filter((job) => job.guest === vmid);
    if (guest.isNodeUp && target !== undefined) {
      // Kept disks go with their kept config.
      const aside = setAside?.find((kept) => kept.vmid === vmid && kept.node === target);
      if (aside) {
        const enabled = own.filter(({ disabled }) => !disabled).map(({ id }) => id);
        const lines = linesToFindAndSwapBack({ vmid, type, node: from }, aside, enabled);
        return aside.volumes.length === 0
          ? undefined
          : {
              does: `give ${vmid} its old configuration back`,
              on: from,
              caution: `Only if ${target} is up and still has them. The lines do nothing while ${vmid} runs or is in HA. They delete nothing, and leave its firewall rules as they are.`,
              lines: [lines.join(' &&\n')],
            };
      }
      const jobs = own.some((job) => job.target === target) ? own.map(({ id }) => id) : [];
      const home = haSetup?.rules.find(({ guests }) => guests.includes(haSid({ vmid, type })));
      const failsBack = jobs.length > 0 && home?.nodes.some(({ priority }) => priority > haPriorityOf(home, target));
      const keeping = linesToKeep(jobs, failsBack ? [{ vmid, setting: 'failback' }] : [], haSetup);
      const ending = jobs.length > 0 ? [endReceiveLine([vmid])] : [];
      const newer = jobs.length > 0 ? ' The old node has newer data: read the alert before that node rejoins.' : '';
      return {
        does: `move ${guest.vmid} to its disks on ${target}`,
        on: target,
        caution: `Only if it is stopped, and ${guest.node} lacks its disks. Outside HA, skip ha-manager and start it yourself.${newer}`,
        lines: [linesToMoveInHa({ vmid, type }, target, [...keeping, ...ending]).join(' &&\n')],
      };
    }
    const replicas = own.filter((job) => !job.lastSeenWithReplacedDisks);
    const enabled = replicas.filter(({ disabled }) => !disabled);
    const to = target ?? [...enabled, ...replicas].find((job) => job.target !== from)?.target;
    const hasReplica = replicas.some((job) => job.target === to);
    // The guest would not start there, or from the disks that it had before an overwrite. It needs a restore.
    if (!hasReplica && (guest.hasLocalDisks || replicas.length < own.length)) return undefined;
    const steps = linesToStart({ vmid, type, from, to: to ?? 'NODE', jobs: own.map(({ id }) => id) });
    const needs = hasReplica
      ? ''
      : ` The guest has no replica there, so all its disks must be on shared storage. If they are not, ask the bot to recover ${from}: it says how to restore the guest.`;
    return {
      does: `start ${vmid} elsewhere`,
      on: to ?? 'another node, whose name replaces NODE',
      caution: `Do this only if you have seen that ${from} is off. If it still runs, ${vmid} runs twice.${needs}`,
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
