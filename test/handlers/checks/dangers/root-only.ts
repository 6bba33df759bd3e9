import { changeBackup, type Danger } from '../danger.ts';

export const danger: Danger = {
  arrange(scene) {
    const isVm = 'type' in scene.change && scene.change.type === 'qemu';
    return changeBackup(scene, { setup: isVm ? { devices: [{ key: 'hostpci0' }] } : { unprivileged: false } });
  },
  said: /as root on \w+: (pct restore|qmrestore) /,
};
