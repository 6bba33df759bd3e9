import { changeBackup, type Danger } from '../danger.ts';

const disk = { key: 'rootfs', storage: 'local-zfs', size: 1024 ** 3, held: true, rest: '' };

export const danger: Danger = {
  arrange: (scenario) => changeBackup(scenario, { disks: [disk, { key: 'mp7', size: 0, held: false, rest: '' }] }),
  said: /(bind mounts|disks of (its|the) node).*mp7/i,
};
