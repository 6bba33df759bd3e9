import { card } from '../../support/views/fake-cluster-reader.ts';
import { changeGuest, type Danger } from '../danger.ts';

export const danger: Danger = {
  arrange({ guest, plan, world }) {
    // Of a node that is emptied, the check `gateway` names the guests that run.
    if (!guest || (plan.command === 'node drain' && guest.status === 'running')) return false;
    changeGuest(world, guest.vmid, { networks: [card('10.1.0.240/24')] });
    world.addresses = { [guest.node]: ['10.1.0.1/24'] };
  },
  said: /leaves ovh\d, which is its GATEWAY \(10\.1\.0\.1\)/,
};
