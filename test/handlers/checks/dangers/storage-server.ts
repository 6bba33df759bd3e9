import { parseGuestSetup } from '../../../../src/core/pve/guest-config.ts';
import { card } from '../../../support/commands/fake-cluster-reader.ts';
import { changeGuest, type Danger, isInterrupted } from '../danger.ts';

export const danger: Danger = {
  arrange(scenario) {
    const { guest, world } = scenario;
    if (!guest || !isInterrupted(scenario)) return false;
    changeGuest(world, guest.vmid, { networks: [card('10.1.0.250/24')] });
    world.diskServers = { bulk: '10.1.0.250' };
    const { volumes } = parseGuestSetup({ rootfs: 'bulk:140/vm-140-disk-0.raw,size=8G' });
    world.guests.push({ vmid: 140, name: 'ledger', node: 'ovh3', status: 'running', volumes });
  },
  said: /serves the storage bulk .* 140 ledger (will hang|there are gone)/,
};
