import { basculeRights, type WorldSpec } from '../../../adapters/simulator/index.ts';

const GiB = 1024 ** 3;

/** Three nodes of a small company: nine containers and four VMs, one of them a template, one off for months. */
export const companyCluster: WorldSpec = {
  cluster: 'off',
  zone: 'Europe/Paris',
  nodes: ['pve1', 'pve2', 'pve3'].map((name) => ({ name })),
  storages: [
    { id: 'local', type: 'dir', content: ['vztmpl', 'iso'], total: 90 * GiB, used: 14 * GiB },
    { id: 'tank', type: 'zfspool', content: ['images', 'rootdir'], total: 1800 * GiB, used: 200 * GiB },
    { id: 'nas', type: 'nfs', content: ['backup'], shared: true, total: 9000 * GiB, used: 2900 * GiB },
    { id: 'vault', type: 'pbs', content: ['backup'], shared: true, total: 4000 * GiB, used: 1500 * GiB },
  ],
  guests: [
    { vmid: 101, node: 'pve1', name: 'proxy', onboot: true, tags: 'prod' },
    { vmid: 102, node: 'pve1', name: 'shop', onboot: true, tags: 'prod', disk: 60 },
    { vmid: 103, node: 'pve2', name: 'db', onboot: true, tags: 'prod', disk: 80 },
    { vmid: 104, node: 'pve2', name: 'mail', onboot: true, disk: 40 },
    { vmid: 105, node: 'pve3', name: 'wiki', onboot: true },
    { vmid: 106, node: 'pve3', name: 'ci', onboot: true, tags: 'dev' },
    { vmid: 107, node: 'pve3', name: 'old-wiki', running: false },
    { vmid: 108, node: 'pve2', name: 'monitor', onboot: true },
    { vmid: 201, kind: 'qemu', node: 'pve1', name: 'windows', onboot: true, disk: 120 },
    { vmid: 202, kind: 'qemu', node: 'pve3', name: 'erp', onboot: true, disk: 90, tags: 'prod' },
    { vmid: 203, kind: 'qemu', node: 'pve2', name: 'old-erp', running: false, disk: 90 },
    { vmid: 900, kind: 'qemu', node: 'pve1', name: 'debian-template', running: false, template: true },
  ],
  replication: [
    { id: '102-0', target: 'pve2', schedule: '*/15' },
    { id: '103-0', target: 'pve3', schedule: '*/15' },
    { id: '202-0', target: 'pve1', schedule: '*/15' },
  ],
  ha: [{ sid: 'ct:102' }, { sid: 'ct:103' }, { sid: 'vm:202' }],
  haRules: [
    { name: 'shop', nodes: 'pve1:2,pve2:1', resources: 'ct:102', strict: true },
    { name: 'db', nodes: 'pve2:2,pve3:1', resources: 'ct:103', strict: true },
    { name: 'erp', nodes: 'pve3:2,pve1:1', resources: 'vm:202', strict: true },
  ],
  backupJobs: [
    { id: 'nightly', storage: 'nas', schedule: '02:30', vmid: 'all' },
    { id: 'offsite', storage: 'vault', schedule: '21:00', vmid: '102,103,104,202' },
    { id: 'weekly', storage: 'vault', schedule: 'sun 05:00', vmid: '105,108' },
  ],
  ...basculeRights(),
};
