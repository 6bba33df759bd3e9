import type { Danger } from '../danger.ts';
import { danger as sameAddress } from './same-address.ts';

export const danger: Danger = {
  arrange(scenario) {
    scenario.world.twins = [
      { cluster: 'spare', node: 'virt2', state: 'runs', isConnected: true, stale: 'here', isAccepted: false },
    ];
    return sameAddress.arrange(scenario);
  },
  said: /would run TWICE/,
};
