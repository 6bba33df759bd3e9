import { expect, test } from 'vitest';
import { planOf, refusalOf } from '../../support/commands/call-command.ts';
import { withCeph } from './with-ceph.ts';

test('disks of which Ceph says nothing are not taken to be up', async () => {
  const { risks } = await planOf('ceph unset', {}, withCeph({ noout: true, disksDown: undefined }));
  expect(risks).toMatchObject([{ code: 'disks-down' }]);
});

test('noout that is not set cannot be unset', async () => {
  expect((await refusalOf('ceph unset', {}, withCeph({ noout: false }))).why).toBe('noout is not set');
});
