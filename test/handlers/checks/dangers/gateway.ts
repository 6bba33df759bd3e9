import { card } from '../../../support/commands/fake-cluster-reader.ts';
import { changeGuest, type Danger, isInterrupted } from '../danger.ts';

export const danger: Danger = {
  arrange(scenario) {
    const { guest, plan, world } = scenario;
    if (!isInterrupted(scenario)) return false;
    const gateway = '10.1.0.250';
    if (guest) changeGuest(world, guest.vmid, { networks: [card(`${gateway}/24`)] });
    else world.addresses = { [plan.target.id]: [gateway] };
    const networks = [{ ...card('10.1.0.140/24'), gateway }];
    world.guests.push({ vmid: 140, name: 'behind', node: 'ovh3', status: 'running', networks });
  },
  said: /is the gateway \(10\.1\.0\.250\) of 140 behind/,
};
