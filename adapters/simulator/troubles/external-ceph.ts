import { externalCeph, setExternalCeph } from '../systems/external-ceph.ts';
import type { Trouble } from './trouble.ts';

export const externalCephDisk: Trouble = {
  id: 'external-ceph',
  group: 'What the guests stand on',
  label: 'Ceph on rented machines',
  breaks: 'Let one of its six disks die',
  mends: 'Dead. Replace it',
  isWell: ({ world }) => externalCeph(world) === 'ok',
  begin: ({ world }) => setExternalCeph(world, 'disk down'),
  end: ({ world }) => setExternalCeph(world, 'ok'),
};
