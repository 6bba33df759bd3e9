import { nowInSeconds } from '../cluster/clock.ts';
import { driveOf, poolStalls, replaceDrive } from '../systems/drives.ts';
import type { DemoTrouble } from './trouble.ts';

const group = 'Disks and certificates';

export const driveDemoTroubles: readonly DemoTrouble[] = [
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
    isWell: ({ world }) => !poolStalls(world).has('ovh4'),
    begin: ({ world }) => void poolStalls(world).set('ovh4', nowInSeconds(world.clock)),
    end: ({ world }) => void poolStalls(world).delete('ovh4'),
  },
];
