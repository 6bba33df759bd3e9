import { type Danger, switchOff } from '../danger.ts';

export const danger: Danger = {
  arrange({ world }) {
    switchOff(world, 'ovh4');
  },
  said: /ovh4 is unreachable/,
};
