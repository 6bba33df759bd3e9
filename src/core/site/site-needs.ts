import type { CardText } from '../chat/card.ts';
import type { ClusterReader } from '../cluster/cluster.ts';
import { hasVotesForHa } from '../cluster/membership.ts';
import type { NodeProgramInfo } from '../node-program/nodes.ts';
import { asCode, cardText } from '../text/card-text.ts';

/** What a site has. A fact that could not be read is undefined, and then speaks against no command. */
export interface SiteFacts {
  readonly house?: { readonly vm?: object; readonly proxy?: object; readonly snapshots: readonly object[] };
  readonly nodeCount?: number;
  readonly hasCeph?: boolean;
  readonly absentTopics?: readonly string[];
  /** The only node, if the bot itself runs there. */
  readonly nodeOfBot?: string;
  /** Known only if every node answered. */
  readonly programs?: readonly NodeProgramInfo[];
}

interface SiteNeed {
  readonly commands: RegExp;
  /** The fact to ask Proxmox for. What the cluster itself lacks cannot be done by hand either. */
  readonly asks?: 'nodeCount' | 'hasCeph';
  isLacking(facts: SiteFacts): boolean;
  readonly says: { readonly why: string; readonly next: CardText };
}

/** What some commands need of a site, besides rights and the node account. Their plans refuse with the same words. */
export const SITE_NEEDS = {
  secondNode: {
    commands: /^((ct|vm) migrate|replication (abort|add|enable|keep|renew|run))$/,
    asks: 'nodeCount',
    isLacking: ({ nodeCount }) => nodeCount === 1,
    says: {
      why: 'This takes a second node, and the cluster has only one node',
      next: cardText`an admin adds a node. Until then, keep backups on another machine: ${asCode('{root}backup list')}`,
    },
  },
  votesForHa: {
    commands: /^ha add$/,
    asks: 'nodeCount',
    isLacking: ({ nodeCount }) => nodeCount === 1,
    says: {
      why: 'HA needs three nodes, or two nodes and a QDevice, and this site has only one node',
      next: 'an admin adds those first',
    },
  },
  ceph: {
    commands: /^ceph /,
    asks: 'hasCeph',
    isLacking: ({ hasCeph }) => hasCeph === false,
    says: {
      why: 'The node that Bascule talks to has no Ceph',
      next: 'nothing, unless other nodes run Ceph. Then an admin lists only those under urls: in the config',
    },
  },
  proxy: {
    commands: /^proxy /,
    isLacking: ({ house }) => house !== undefined && !house.proxy,
    says: {
      why: 'The config names no reverse proxy',
      next: 'an admin adds house.proxy to the config, as docs/reference/scripts.md shows',
    },
  },
  vmSources: {
    commands: /^vm create$/,
    isLacking: ({ house }) => house !== undefined && !house.vm,
    says: {
      why: 'The config names no cloud image and no template for VMs',
      next: 'an admin adds house.vm to the config, as docs/reference/new-guests.md shows',
    },
  },
  snapshotRules: {
    commands: /^snapshot keep$/,
    isLacking: ({ house }) => house?.snapshots.length === 0,
    says: {
      why: 'The config has no rules for snapshots',
      next: 'an admin adds house.snapshots to the config, as docs/backups.md shows',
    },
  },
  units: {
    commands: /^service /,
    isLacking: ({ programs }) => programs?.every(({ allowances }) => !allowances?.units.length) === true,
    says: {
      why: 'No node allows any service',
      next: cardText`an admin adds house.units to the config, then runs: ${asCode('bascule setup node --allow')}`,
    },
  },
} satisfies Record<string, SiteNeed>;

export const siteNeedOf = (command: string): SiteNeed | undefined =>
  Object.values<SiteNeed>(SITE_NEEDS).find(({ commands }) => commands.test(command));

/** Names the commands, or their first words, that are about something which a small site does not have. */
export async function readAbsentTopics(reader: ClusterReader): Promise<readonly string[]> {
  const [membership, services] = await Promise.all([reader.membership(), reader.haServices()]);
  const ha = services.length > 0 || hasVotesForHa(membership) ? [] : ['ha'];
  return membership.members.length === 1 ? [...ha, 'quorum', 'replication', 'node drain'] : ha;
}
