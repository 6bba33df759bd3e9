import { ofNodes, StorageDriver } from '../storage-driver.ts';

/** Made from multipath-tools' print.c, the kernel's iSCSI class, lvs(8) and the API description of Proxmox VE 9.2. */

export const map = (checks: string[], name = 'san-vms', queueing = 'on') => ({
  name,
  uuid: `36${name}`,
  queueing,
  paths: checks.map((check, n) => ({ dev: `sd${'bc'[n]}`, kernel: check === 'faulty' ? 'failed' : 'active', check })),
});
export const BOTH = ['ready', 'ready'];
export const at2 = (...maps: object[]) => ({ 'ssh:ovh2/multipath': { maps } });
export const everywhere = (...maps: object[]) => ofNodes('multipath', () => ({ maps }));
export const driver = (answers = everywhere(map(BOTH))) => new StorageDriver('SAN', answers);
