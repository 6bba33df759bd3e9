import { changeBackup, changeGuest, type Danger } from '../danger.ts';

export const danger: Danger = {
  arrange(scenario) {
    const { change, guest, plan, world } = scenario;
    if (change.kind === 'create' || change.kind === 'replace') {
      if (change.type !== 'lxc' || plan.command === 'backup test') return false;
      return changeBackup(scenario, { setup: { unprivileged: false } });
    }
    // Access meets the danger only with sudo, which test/integration/ssh-access/privileged-containers.slow.test.ts grants.
    if (change.kind === 'access' || !guest || guest.type === 'qemu') return false;
    changeGuest(world, guest.vmid, { unprivileged: false });
  },
  said: /privileged/,
};
