import { externalCephState, setExternalCeph } from '../systems/external-ceph.ts';
import type { DemoTrouble } from './trouble.ts';

export const externalCephDemoTrouble: DemoTrouble = {
  id: 'external-ceph',
  group: 'What the guests stand on',
  label: 'Ceph on rented machines',
  breaks: 'Let one of its six disks die',
  mends: 'Dead. Replace it',
  isWell: ({ world }) => externalCephState(world) === 'ok',
  begin: ({ world }) => setExternalCeph(world, 'disk down'),
  end: ({ world }) => setExternalCeph(world, 'ok'),
};
