import { expect, test } from 'vitest';
import { healthy, status } from './ceph-driver.ts';

test('the fullest disk of each node is shown, and disks that run an old version are advice', () => {
  const watch = healthy();
  const disk = (id: number, percent_used: number, ceph_version_short: string) => ({
    type: 'osd',
    name: `osd.${id}`,
    status: 'up',
    percent_used,
    ceph_version_short,
  });
  const host = {
    type: 'host',
    name: 'ovh1',
    version: '19.2.3',
    children: [disk(0, 20, '19.2.3-pve1'), disk(1, 80, '18.2.7')],
  };
  watch.hears({ root: { children: [{ type: 'root', children: [host] }] } }, 1, '/nodes/ovh1/ceph/osd');
  watch.hears(status());
  expect(watch.report?.table?.rows).toEqual([['ovh1', '2 of 2', expect.stringMatching(/^80/)]]);
  expect(watch.report?.advice).toMatchObject([
    { key: 'ceph/versions' },
    { says: 'Not restarted since Ceph was updated: osd.1.' },
  ]);
});

test('the space of a large Ceph is in TiB', () => {
  const watch = healthy();
  watch.hears(status({}, 'active+clean', { bytes_used: 6353 * 2 ** 30, bytes_total: 12 * 2 ** 40 }));
  expect(watch.report?.lines).toContain('Space, all copies counted: 6.2 TiB of 12 TiB');
});
