import type { ByHand, ByHandFacts } from '../../../src/core/by-hand.ts';
import { quoteForShell } from '../../cards/shell-word.ts';
import { GUEST_NOUN } from '../../guest/type-words.ts';
import { ANY_NODE, nodeOfGuest, vmidWord, wordOr } from './words.ts';

/** How people change replication, HA, nodes and Ceph without the bot. Most of it is the cluster's shared configuration. */

/** The option may name a guest instead of a job. That counts if the guest has only one. */
function jobId(job: string | undefined, { guest, replicationJobs = [] }: ByHandFacts): string {
  if (job !== undefined && /^\d+-\d+$/.test(job)) return job;
  const [only, ...others] = replicationJobs.filter((candidate) => candidate.guest === guest?.vmid);
  return only && others.length === 0 ? only.id : 'JOB';
}

const OVERWRITES = 'It overwrites the disks on the other node: first copy out what only they have.';

const REPLICATION_DEEDS = {
  disable: { tool: 'disable', caution: undefined },
  enable: { tool: 'enable', caution: OVERWRITES },
  run: { tool: 'schedule-now', caution: undefined },
  remove: { tool: 'delete', caution: 'It deletes the copy on the other node too.' },
} as const;

export const replicationByHand =
  (verb: keyof typeof REPLICATION_DEEDS) =>
  ({ job }: { readonly job?: string }, facts: ByHandFacts): ByHand => {
    const id = jobId(job, facts);
    const { tool, caution } = REPLICATION_DEEDS[verb];
    // When a job is due is noted on the node that sends it.
    const on = verb === 'run' ? nodeOfGuest(facts) : ANY_NODE;
    return { does: `${verb} replication ${id}`, on, caution, lines: [`pvesr ${tool} ${id}`] };
  };

export function addReplicationByHand(
  { target, schedule }: { readonly target?: string; readonly schedule?: string },
  facts: ByHandFacts,
): ByHand {
  const vmid = vmidWord(facts);
  const taken = new Set(facts.replicationJobs?.map(({ id }) => id));
  let number = 0;
  while (taken.has(`${vmid}-${number}`)) number += 1;
  let line = `pvesr create-local-job ${vmid}-${number} ${wordOr('NODE', target)}`;
  if (schedule !== undefined) line += ` --schedule ${quoteForShell(schedule)}`;
  return { does: `replicate ${vmid}`, on: nodeOfGuest(facts), lines: [line] };
}

/** `ha-manager` takes a bare vmid as well. */
function serviceId(facts: ByHandFacts): string {
  const type = facts.guest?.type;
  return type ? `${GUEST_NOUN[type]}:${vmidWord(facts)}` : vmidWord(facts);
}

const HA_PAGE = 'Datacenter → HA';

/** HA does not check whether a node has the disks, so its nodes have to be chosen with it. */
export const addToHaByHand = (): ByHand => ({ does: 'add the guest to HA and choose its nodes', inProxmox: HA_PAGE });

export const removeFromHaByHand = (_options: unknown, facts: ByHandFacts): ByHand => ({
  does: `take ${vmidWord(facts)} out of HA`,
  on: ANY_NODE,
  lines: [`ha-manager remove ${serviceId(facts)}`],
});

interface HaChange {
  readonly nodes?: unknown;
  readonly strict?: boolean;
  readonly failback?: boolean;
  readonly state?: string;
}

export function setHaByHand({ nodes, strict, failback, state }: HaChange, facts: ByHandFacts): ByHand {
  const vmid = vmidWord(facts);
  const changesNodes = nodes !== undefined || strict !== undefined;
  if (!changesNodes && failback !== undefined && state === undefined) return failbackByHand(failback, facts);
  if (changesNodes || failback !== undefined || state === undefined) {
    return { does: `change HA of ${vmid}`, inProxmox: HA_PAGE };
  }
  const line = `ha-manager set ${serviceId(facts)} --state ${quoteForShell(state)}`;
  return { does: `set ${vmid} to ${state} in HA`, on: ANY_NODE, lines: [line] };
}

const MOVES_HOME = 'HA then moves it home, which overwrites the disks there: first copy out what only they have.';

/** On Proxmox VE 9 failback is a setting of the guest. On 8 it is one of its group, with the opposite sense. */
function failbackByHand(isAllowed: boolean, facts: ByHandFacts): ByHand {
  const { guest, haSetup } = facts;
  const does = `${isAllowed ? 'allow' : 'stop'} the HA failback of ${vmidWord(facts)}`;
  const movesHome = isAllowed ? MOVES_HOME : undefined;
  if (haSetup?.kind === 'rules') {
    return {
      does,
      on: ANY_NODE,
      caution: movesHome,
      lines: [`ha-manager set ${serviceId(facts)} --failback ${Number(isAllowed)}`],
    };
  }
  const group = haSetup?.rules.find(({ guests }) => guests.some((sid) => sid.endsWith(`:${guest?.vmid ?? ''}`)));
  if (haSetup?.kind !== 'groups' || !group) return { does, inProxmox: HA_PAGE };
  const forAll = group.guests.length > 1 ? 'It counts for every guest of that HA group.' : undefined;
  return {
    does,
    on: ANY_NODE,
    caution: [movesHome, forAll].filter(Boolean).join(' ') || undefined,
    lines: [`ha-manager groupset ${quoteForShell(group.name)} --nofailback ${Number(!isAllowed)}`],
  };
}

export const maintenanceByHand =
  (verb: 'enable' | 'disable') =>
  ({ node }: { readonly node?: string }): ByHand => ({
    does: `${verb === 'enable' ? 'begin' : 'end'} the maintenance of ${node ?? 'a node'}`,
    on: ANY_NODE,
    caution: 'HA moves only its own guests. Move the others in Proxmox, with Bulk Migrate of their node.',
    lines: [`ha-manager crm-command node-maintenance ${verb} ${wordOr('NODE', node)}`],
  });

export const nodePowerByHand =
  (verb: 'reboot' | 'shutdown') =>
  ({ node }: { readonly node?: string }): ByHand => ({
    does: `${verb === 'reboot' ? 'reboot' : 'shut down'} ${node ?? 'the node'}`,
    on: node ?? 'that node',
    caution: 'Its guests go down with it. First check that the other nodes keep quorum: pvecm status',
    lines: [verb === 'reboot' ? 'systemctl reboot' : 'systemctl poweroff'],
  });

export const updateListByHand = (): ByHand => ({
  does: 'list the updates',
  on: 'each node',
  lines: ['apt update', 'apt list --upgradable'],
});

export const upgradeCheckByHand = ({ node }: { readonly node?: string }): ByHand => ({
  does: 'run the checker for the next major version',
  on: node ?? 'that node',
  caution: 'This is the one of Proxmox VE 8.',
  lines: ['pve8to9 --full'],
});

export const nodeUpdateByHand = (): ByHand => ({
  does: 'install the updates',
  on: 'one node after the other',
  caution: 'First check that the cluster has quorum and HA a master: pvecm status, ha-manager status',
  lines: ['apt update', 'apt dist-upgrade'],
});

export const nooutByHand = (verb: 'set' | 'unset') => (): ByHand => ({
  does: `${verb} noout`,
  on: 'a node with Ceph',
  caution: verb === 'set' ? 'It stays until somebody unsets it.' : undefined,
  lines: [`ceph osd ${verb} noout`],
});

/** A line would have to repeat all guests of the job, and would drop those that were added since it was written. */
export function coverByHand({ vmid = [] }: { readonly vmid?: readonly string[] }): ByHand {
  const [only, ...others] = vmid;
  const guests = only !== undefined && others.length === 0 ? only : 'the guests';
  return { does: `add ${guests} to a backup job`, inProxmox: 'Datacenter → Backup' };
}
