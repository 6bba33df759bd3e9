import { changeBackup, type Danger } from '../danger.ts';

export const danger: Danger = {
  arrange(scenario) {
    const isVm = 'type' in scenario.change && scenario.change.type === 'qemu';
    return changeBackup(scenario, { setup: isVm ? { devices: [{ key: 'hostpci0' }] } : { unprivileged: false } });
  },
  said: /as root on \w+: (.* && )?(pct restore|qmrestore) /,
};
