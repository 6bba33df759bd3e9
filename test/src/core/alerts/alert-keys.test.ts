import { expect, test } from 'vitest';
import { ALERT_KEYS } from '../../../../src/core/alerts/alert-keys.ts';

test.each([
  ['nodeService', 'nodes/clock/service/pveproxy', { node: 'clock', unit: 'pveproxy' }],
  ['guestDiskSpace', 'space/guest/200//var/$&', { vmid: '200', diskId: '/var/$&' }],
  ['datastore', 'storage/pbs:vault/main', { server: 'vault', datastore: 'main' }],
  ['ofSanPart', 'san/ovh1/thin/pve/data/metadata', { owner: 'san/ovh1/thin/pve/data', matter: 'metadata' }],
] as const)('the shape %s reads and writes the released key %s', (shape, key, fields) => {
  expect(ALERT_KEYS[shape].read(key)).toEqual(fields);
  expect(ALERT_KEYS[shape].of(fields as never)).toBe(key);
});

test.each([
  ['share', 'storage/shared-lvm'],
  ['backupServer', 'storage/pbs:vault/main'],
  ['node', 'kubernetes/node/k1'],
  ['ofNode', 'nodes/unreachable'],
] as const)('the shape %s does not take %s for its own', (shape, key) => {
  expect([ALERT_KEYS[shape].matches(key), ALERT_KEYS[shape].read(key)]).toEqual([false, undefined]);
});
