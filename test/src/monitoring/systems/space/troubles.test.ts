import { describe, expect, test } from 'vitest';
import { spaceTroublesAndEnds } from '../../../../../src/monitoring/systems/space/troubles.ts';
import { NOW } from '../../sample-resources.ts';

describe('what was full is no longer measured', () => {
  const DISK = 'space/guest/201/fs:/var/fs:x';
  const guest = (more: object = {}) => ({ 201: { vmid: 201, name: 'erp', status: 'running', tags: [], ...more } });
  function assess(full: string[], guests: object, members: object[] = []) {
    const memory = { told: { alert: full }, thinStops: {}, guests: { 201: { disks: {} } }, poolOf: {} };
    const context = { at: NOW, world: { guests, limits: { systems: { ignore: [] } } } };
    return spaceTroublesAndEnds(members as never, memory as never, context as never);
  }

  test.each<[string, object, RegExp]>([
    [DISK, {}, /disk of 201, which was removed/],
    [DISK, guest({ tags: ['ignore-space'] }), /has the tag ignore-space/],
    [DISK, guest({ status: 'stopped' }), /is stopped/],
    [DISK, guest(), /^\/var\/fs:x of 201.*no longer mounted/],
    ['space/guest/202/rootfs', guest(), /disk of 202, which was removed/],
    ['space/root/ovh1', {}, /root disk of ovh1/],
  ])('%s: %#', (key, guests, says) => {
    const { isHealthy, ended } = assess([key], guests);
    expect([isHealthy('alert'), ended]).toEqual([false, { alert: expect.stringMatching(says) }]);
  });

  test('that one of two has room does not resolve their alert', () => {
    const root = { key: 'space/root/ovh1', node: 'ovh1', gauge: {} };
    const { isHealthy, ended } = assess([root.key, 'space/pool/ovh1/tank'], {}, [root]);
    expect([isHealthy('alert'), ended]).toEqual([false, { alert: expect.stringContaining('pool tank') }]);
  });

  test('an alert that names nothing is a fault of the program', () => {
    expect(() => assess([], {})).toThrow(/names nothing/);
  });
});
