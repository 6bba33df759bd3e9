import { seconds } from '../cluster/clock.ts';
import { driveOf, replaceDrive, stalls } from '../systems/drives.ts';
import type { Trouble } from './trouble.ts';

const group = 'Disks and certificates';

export const drives: readonly Trouble[] = [
  {
    id: 'worn-drive',
    group,
    label: 'SSD of ovh3',
    breaks: 'Wear it out: 8 % of its life are left',
    mends: 'Worn. Replace it',
    isWell: ({ world }) => driveOf(world, 'ovh3', 'sdb').lifeLeft === undefined,
    begin({ world }) {
      driveOf(world, 'ovh3', 'sdb').lifeLeft = 8;
    },
    end: ({ world }) => replaceDrive(world, 'ovh3', 'sdb'),
  },
  {
    id: 'bad-sectors',
    group,
    label: 'Hard disk of ovh1',
    breaks: 'Make 8 of its sectors unreadable',
    mends: 'Unreadable. Write them anew',
    isWell: ({ world }) => driveOf(world, 'ovh1', 'sda').pending === 0,
    begin({ world }) {
      driveOf(world, 'ovh1', 'sda').pending = 8;
    },
    end({ world }) {
      driveOf(world, 'ovh1', 'sda').pending = 0;
    },
  },
  {
    id: 'stalled-pool',
    group,
    label: 'Drives of ovh4',
    breaks: 'Let one hang: its pool writes nothing any more',
    mends: 'Hangs. Let it answer again',
    isWell: ({ world }) => !stalls(world).has('ovh4'),
    begin: ({ world }) => void stalls(world).set('ovh4', seconds(world.clock)),
    end: ({ world }) => void stalls(world).delete('ovh4'),
  },
];
