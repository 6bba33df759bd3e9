import { NODES, ofNodes, StorageDriver } from '../storage-driver.ts';

/** Made from pve-storage's NFSPlugin.pm and the answers of the node's program in test/adapters/ssh/agent/questions/shares.slow.test.ts. */

const mount = {
  path: '/mnt/pve/nas',
  source: '10.0.0.9:/export',
  soft: false,
  storages: ['nas'],
  unguarded: [],
  guests: [],
};
export const all = (state: string, more = {}) => ofNodes('shares', () => ({ mounts: [{ ...mount, state, ...more }] }));
export const at2 = (state: string, more = {}) => ({ 'ssh:ovh2/shares': { mounts: [{ ...mount, state, ...more }] } });
const storage = { type: 'storage', storage: 'nas', shared: 1, plugintype: 'nfs' };
export const listed = (status: string, id = 'nas') => ({
  '/cluster/resources': [
    ...NODES.map((node) => ({ ...storage, storage: id, node, status })),
    { type: 'lxc', vmid: 101, name: 'proxy', node: 'ovh1', status: 'running' },
    { type: 'lxc', vmid: 103, name: 'shop', node: 'ovh2', status: 'running' },
    { type: 'lxc', vmid: 104, name: 'old', node: 'ovh2', status: 'stopped' },
  ],
});
export const driver = (more = {}) => new StorageDriver('Shares', { ...listed('available'), ...all('ok'), ...more });
