import type { Guest } from '../../../../../src/core/cluster/cluster.ts';
import type { VisibleLastSeen } from '../../../../../src/core/cluster/last-seen.ts';
import { parseArchivedConfig } from '../../../../../src/core/pve/archived-guest.ts';
import { backup, NOW } from '../../../../support/commands/fake-cluster-reader.ts';
import { all, answering, type Given, mayUseNetworks, world } from '../../../../support/commands/scenario.ts';

/** The host virt1 of the cluster `prod` is lost with guest 150. The usual four nodes are its spare, and read its backup. */

export const MAC = 'BC:24:11:00:01:50';
export const BACKUP = backup(150, 10);
export const CONTAINER = `hostname: shop\nunprivileged: 1\nrootfs: local-zfs:subvol-150-disk-0,size=8G\nnet0: name=eth0,bridge=vmbr0,hwaddr=${MAC},ip=10.1.0.150/24\n`;
export const VM = `name: shop\nscsi0: local-zfs:vm-150-disk-0,size=8G\nnet0: virtio=${MAC},bridge=vmbr0\n#qmdump#map:scsi0:drive-scsi0:local-zfs:raw:\n`;

export const AT_HOME: Guest = {
  vmid: 150,
  type: 'lxc',
  name: 'shop',
  node: 'virt1',
  status: 'running',
  tags: ['prod'],
  pool: 'web',
  template: false,
};

export const LOST: VisibleLastSeen = {
  name: 'prod',
  at: NOW / 1000 - 600,
  guests: [AT_HOME],
  nodes: [{ name: 'virt1', online: true }],
  replicas: [],
  storages: [],
  updates: [],
  findGuest: () => AT_HOME,
};

export const archived = (config: string): Given => answering({ backupGuest: async () => parseArchivedConfig(config) });

export const spare: Given = all(
  world({
    backups: [BACKUP],
    twins: [
      {
        cluster: 'prod',
        node: 'virt1',
        state: 'ran-when-last-seen',
        stale: undefined,
        isConnected: true,
        isAccepted: false,
      },
    ],
  }),
  mayUseNetworks,
  archived(CONTAINER),
  answering({ isFirewallOn: async () => true, disksOf: async () => [] }),
);
