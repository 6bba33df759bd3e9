import type { Fact } from '../../../../src/core/chat/card.ts';
import type { BackupJob, BackupStorage, ClusterReader, Guest } from '../../../../src/core/cluster/cluster.ts';
import type { NodeInterface } from '../../../../src/core/cluster/networks.ts';
import { unlessFailed } from '../../../../src/core/failure.ts';
import { networkHolds, parseIpInNetwork } from '../../../../src/core/network/ip-addresses.ts';
import type { PlanDanger } from '../../../../src/core/plans/plan.ts';
import { backupJobIncludes } from '../../../../src/core/pve/backup-jobs.ts';
import { backupJobStorage } from '../../../backup/inventory/storages.ts';
import type { SpareSource } from './backup.ts';

/** Says what a guest had at home and lacks on the spare. The checks of every plan say what its jobs would prune. */

export interface SpareSurroundings {
  /** Each of these is undefined if it could not be read. */
  readonly jobs: readonly BackupJob[] | undefined;
  readonly storages: readonly BackupStorage[] | undefined;
  readonly isFirewallOn: boolean | undefined;
  readonly interfaces: readonly NodeInterface[] | undefined;
}

type Restored = Pick<Guest, 'vmid' | 'node' | 'pool'>;
/** A standby has its own config in place of the archived one, and may have no backup. */
type Source = Pick<SpareSource, 'archived'> & Partial<Pick<SpareSource, 'backup'>>;

export async function readSurroundings(node: string, reader: ClusterReader): Promise<SpareSurroundings> {
  const [jobs, storages, isFirewallOn, interfaces] = await Promise.all([
    unlessFailed(() => reader.backupJobs()),
    unlessFailed(() => reader.backupStorages()),
    unlessFailed(() => reader.isFirewallOn()),
    unlessFailed(() => reader.nodeInterfaces(node)),
  ]);
  return { jobs, storages, isFirewallOn, interfaces };
}

export const dangersOnSpare = (guest: Restored, source: Source, spare: SpareSurroundings): readonly PlanDanger[] => [
  ...backupDangers(guest, source, spare),
  ...firewallDangers(source, spare),
  ...networkDangers(guest, source, spare),
];

function backupDangers(guest: Restored, { backup }: Source, { jobs, storages }: SpareSurroundings): PlanDanger[] {
  if (!jobs) return [{ code: 'backup-jobs-unknown', says: 'It is unknown whether a job backs the guest up here.' }];
  const own = jobs.filter((job) => job.enabled && backupJobIncludes(job, guest));
  if (own.length === 0) return [{ code: 'backups-end', says: 'The guest lacks a backup job here.' }];
  const isEncrypted = (id: string) => storages?.some((one) => one.id === id && one.encrypted);
  const open = [...new Set(own.map(backupJobStorage))].filter((id) => !isEncrypted(id));
  if (!backup?.isEncrypted || open.length === 0) return [];
  const says = `The backups were encrypted, and here they ${storages ? 'are' : 'may be'} written unencrypted, to ${open.join(', ')}.`;
  return [{ code: 'backups-unencrypted', says }];
}

export function describeFirewall(isFirewallOn: boolean | undefined): string | undefined {
  if (isFirewallOn) return undefined;
  if (isFirewallOn === undefined) return 'It is unknown whether the firewall of this datacenter is on.';
  return 'The firewall of this datacenter is off, so no firewall rules of a guest are enforced.';
}

/** Only a network card with `firewall=1` was filtered at home. */
export const usesFirewall = ({ archived }: Pick<Source, 'archived'>): boolean =>
  archived.cards.some(({ rest }) => rest.split(',').includes('firewall=1'));

/** Where no card of the guest was filtered, the state of the firewall is no danger. */
export function firewallFacts(source: Source, { isFirewallOn }: SpareSurroundings): readonly Fact[] {
  const says = usesFirewall(source) ? undefined : describeFirewall(isFirewallOn);
  return says ? [{ label: 'Firewall', value: says.slice(0, -1), stands: 'in-summary' }] : [];
}

function firewallDangers(source: Source, { isFirewallOn }: SpareSurroundings): PlanDanger[] {
  const says = describeFirewall(isFirewallOn);
  return says && usesFirewall(source) ? [{ code: 'firewall-off', says }] : [];
}

/** A bridge may carry more networks than its node has an address in, so this is only a doubt. */
function networkDangers({ node, vmid }: Restored, { archived }: Source, spare: SpareSurroundings): PlanDanger[] {
  const foreign = archived.setup.networks.filter(({ bridge, ip = '', linkDown, tag }) => {
    const address = parseIpInNetwork(ip);
    if (!address || linkDown || tag !== undefined) return false;
    const subnets = spare.interfaces?.find(({ name }) => name === bridge)?.subnets ?? [];
    const networks = subnets.flatMap(({ cidr }) => parseIpInNetwork(cidr) ?? []).filter(({ family }) => family === 4);
    return networks.length > 0 && !networks.some((network) => networkHolds(network, address));
  });
  return foreign.map(({ bridge = '', ip = '' }) => ({
    code: 'address-fits-no-network',
    says: `${vmid} keeps its address ${ip}, which is not in the network of ${bridge} on ${node}. It may be unreachable until that is changed.`,
  }));
}
