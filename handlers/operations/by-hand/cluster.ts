import type { ByHand, ByHandFacts } from '../../../src/core/commands/by-hand.ts';
import { ANY_NODE, wordOr } from '../../../src/core/operations/by-hand.ts';

/** How people maintain and update nodes without the bot. */

export const maintenanceByHand =
  (verb: 'enable' | 'disable') =>
  ({ node }: { readonly node?: string }): ByHand => ({
    does: `${verb === 'enable' ? 'begin' : 'end'} the maintenance of ${node ?? 'a node'}`,
    on: ANY_NODE,
    caution: 'HA moves only its own guests. Move the others in Proxmox, with Bulk Migrate of their node.',
    lines: [`ha-manager crm-command node-maintenance ${verb} ${wordOr('NODE', node)}`],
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

export const nodeUpdateByHand = (_options: object, { nodeCount }: ByHandFacts): ByHand => ({
  does: 'install the updates',
  on: nodeCount === 1 ? 'the host' : 'one node after the other',
  caution:
    nodeCount === 1
      ? undefined
      : 'First check that the cluster has quorum, and HA a master if you use it: pvecm status, ha-manager status',
  lines: ['apt update', 'apt dist-upgrade'],
});
