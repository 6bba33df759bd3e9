import { addSyncoid, isSyncoidStalled, stallSyncoid } from '../systems/copies.ts';
import type { Trouble } from './trouble.ts';

/** Nobody would wait for the hours after which the bot tells of it. */
const THREE_DAYS = 3 * 86_400;

export const copies: readonly Trouble[] = [
  {
    id: 'syncoid',
    group: 'Backups',
    label: 'Copies by syncoid to ovh1',
    breaks: 'Let them stand still, since three days',
    mends: 'Stalled. Let syncoid run again',
    isWell: ({ world }) => !isSyncoidStalled(world),
    begin({ world }) {
      addSyncoid(world);
      stallSyncoid(world, THREE_DAYS);
    },
    end: ({ world }) => stallSyncoid(world, undefined),
  },
];
