import { describe, expect, test } from 'vitest';
import { followUpEndpoints } from '../../../../../src/monitoring/detectors/detector-list.ts';
import { DetectorDriver, gistOf } from '../../detector-driver.ts';
import { NOW, RESOURCES, well } from '../../sample-resources.ts';

describe('a guest', () => {
  const guest = (status: string, more = {}) => ({
    type: 'lxc',
    vmid: 117,
    node: 'ovh1',
    name: 'wiki',
    status,
    ...more,
  });
  const looks = (
    watch: DetectorDriver,
    row: object,
    from: number,
    to: number,
    also: (at: number) => void = () => {},
  ) => {
    for (let at = from; at <= to; at += 30) {
      watch.sees(RESOURCES, [...well, row], NOW + at);
      also(NOW + at);
    }
    return gistOf(watch.news.filter(({ kind }) => kind.startsWith('guest-')));
  };
  const onboot = (watch: DetectorDriver) => (at: number) => watch.sees('/nodes/ovh1/lxc/117/config', { onboot: 1 }, at);

  test('that seems down is asked for, once each: whether it should run, and who stopped it', () => {
    const watch = new DetectorDriver();
    looks(watch, guest('running'), 0, 60);
    looks(watch, guest('stopped'), 90, 90);
    const at = NOW + 91;
    expect(followUpEndpoints(watch.memory.parts, at)).toEqual([
      '/nodes/ovh1/lxc/117/config',
      '/nodes/ovh1/tasks?vmid=117&source=all&limit=20',
    ]);
    watch.sees('/nodes/ovh1/lxc/117/config', null, at, { status: 403 });
    watch.sees('/nodes/ovh1/tasks?vmid=117&source=all&limit=20', [], at);
    expect(followUpEndpoints(watch.memory.parts, at)).toEqual([]);
    expect(looks(watch, guest('stopped'), 120, 900)).toEqual([]);
  });

  test('that should run and does not is told, and when it runs again', () => {
    const watch = new DetectorDriver();
    looks(watch, guest('running'), 0, 60);
    expect(looks(watch, guest('stopped'), 90, 300, onboot(watch))).toEqual(['guest-down warning opens']);
    expect(looks(watch, guest('running'), 330, 360)).toEqual(['guest-down warning opens', 'guest-up info ends']);
  });

  const task = (type: string, status?: string) => ({
    upid: `UPID:ovh1:0019BF7F:0D94BA38:${(NOW + 80).toString(16).toUpperCase()}:${type}:${type === 'vzdump' ? '' : 117}:alice@pve:`,
    ...(status ? { status, endtime: NOW + 85 } : {}),
  });

  test.each([
    [
      'does not start with its node',
      guest('stopped'),
      (watch: DetectorDriver) => (at: number) => void watch.sees('/nodes/ovh1/lxc/117/config', {}, at),
    ],
    [
      'was stopped by somebody',
      guest('stopped'),
      (watch: DetectorDriver) => (at: number) => {
        watch.sees('/cluster/tasks', [task('vzshutdown', 'OK')], at);
        onboot(watch)(at);
      },
    ],
    [
      'is down for its backup',
      guest('stopped'),
      (watch: DetectorDriver) => (at: number) => {
        watch.sees('/cluster/tasks', [task('vzdump')], at);
        onboot(watch)(at);
      },
    ],
    ['is hibernated', guest('stopped', { lock: 'suspended' }), onboot],
    ['is managed by HA', guest('stopped', { hastate: 'stopped' }), onboot],
    ['is a template', guest('stopped', { template: 1 }), onboot],
    ['nobody knows of', guest('unknown'), onboot],
  ])('that %s is not missed', (_, row, also) => {
    const watch = new DetectorDriver();
    looks(watch, guest('running'), 0, 60);
    also(watch)(NOW + 85);
    expect(looks(watch, row, 90, 900, also(watch))).toEqual([]);
  });
});
