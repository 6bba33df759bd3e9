import { withNodesOff } from '../../../support/commands/fake-cluster-reader.ts';
import type { Danger } from '../danger.ts';

export const danger: Danger = {
  arrange({ world }) {
    withNodesOff(world, 'ovh4');
  },
  said: /ovh4 is unreachable/,
};
