import { expect, test } from 'vitest';
import { followUpEndpoints } from '../../../../src/monitoring/detectors/detector-list.ts';
import { DetectorDriver } from '../detector-driver.ts';
import { NOW } from '../sample-resources.ts';

test('updates are told by what is installed, where the token may not see the list', () => {
  const watch = new DetectorDriver();
  watch.sees('/nodes/ovh2/apt/update', undefined, NOW, { status: 403 });
  expect(followUpEndpoints(watch.memory.parts, NOW)).toEqual(['/nodes/ovh2/apt/versions']);
  const [told] = watch.sees(
    '/nodes/ovh2/apt/versions',
    [
      { Package: 'pve-manager', OldVersion: '9.2.1', Version: '9.2.4' },
      { Package: 'zfsutils-linux', OldVersion: '2.3.4', Version: '2.3.4' },
      { Package: 'ceph', Version: '19.2' },
    ],
    NOW + 1,
  );
  expect(told!.text).toBe('1 update for ovh2: pve-manager');
  expect(followUpEndpoints(watch.memory.parts, NOW + 2)).toEqual([]);
});
