import { expect, test } from 'vitest';
import { DAY, MINUTE } from '../../../../../src/core/basics/time-units.ts';
import { PolledCluster } from '../../alert-state.ts';
import { running } from '../one-guest-site.ts';

test('a guest that a failed task has left locked must be unlocked before it starts', () => {
  const site = running();
  site.task('vzrollback', 'got timeout');
  site.is('stopped', 'rollback');
  site.passes(5);
  expect(site.news[0]?.text).toContain('unlock and start it');
});

test('a start that fails after a reboot is quoted from its log', () => {
  const site = running({ type: 'qemu' });
  site.task('qmreboot', 'OK');
  site.task('qmstart', 'start failed: QEMU exited with code 1').log.push('kvm: cannot set up guest memory');
  site.is('stopped');
  expect(site.passes(5)).toEqual([3]);
  expect(site.news[0]?.text).toContain('cannot set up guest memory');
});

test('a task that keeps a guest down is taken off the card when it has ended, and the alert ends only when the guest runs', () => {
  const site = running();
  const task = site.task('vzmigrate');
  site.is('stopped', 'migrate');
  site.passes(25);
  site.ends(task, 'received interrupt');
  site.is('stopped');
  site.passes(1);
  expect(site.news.at(-1)).toMatchObject({ phase: 'goes-on', advice: { id: 'start-guest' } });
  site.task('vzstart');
  site.passes(2);
  expect([site.news.length, site.outcome?.state]).toEqual([2, 'bad']);
  site.is('running');
  site.passes(1);
  expect([site.news.at(-1)?.phase, site.news.at(-1)?.unseen]).toEqual(['ends', undefined]);
});

test('a guest that stopped while nobody looked is not said to have stopped at the last look', () => {
  const site = running();
  site.at += 120 * MINUTE;
  site.is('stopped');
  site.passes(5);
  expect(site.news[0]?.text).toMatch(/down since .*11:08 UTC or later/);
});

test('the alert about a guest that stopped without a task names both causes, and comes without a note', () => {
  const site = running({ uptime: DAY });
  site.is('stopped');
  site.passes(5);
  expect(site.news).toMatchObject([{ phase: 'opens', text: expect.stringContaining('from inside or has crashed') }]);
});

test.each([
  [undefined, '201, which was removed from ovh1'],
  [{ status: 'stopped', template: 1 }, '201 erp, which is a template now'],
])('a guest that is down and becomes %o', (row, words) => {
  const erp = new PolledCluster().lists([{}], 4);
  erp.lists([{ status: 'stopped' }]);
  erp.sees('/nodes/ovh1/qemu/201/config', { onboot: 1 });
  erp.lists([{ status: 'stopped' }], 4);
  erp.lists([{ status: 'unknown' }], 4);
  erp.lists([{ status: 'paused' }], 4);
  erp.lists(row ? [row] : [], 4);
  expect(erp.history('guest/201')).toEqual(['opens', `unseen: ${words}`]);
});

test.each([
  ['qemu', 'qmigrate', 'OK'],
  ['lxc', 'vzmigrate', 'OK'],
  ['qemu', 'qmigrate', 'migration problems'],
])('a %s guest that %s left locked (%s) may run on another cluster, so no start is advised', (type, task, status) => {
  const site = running({ type });
  site.task(task, status);
  site.is('stopped', 'migrate');
  site.passes(5);
  expect(site.news[0]?.text).toMatch(/another cluster.*Otherwise, unlock it/);
  expect(JSON.stringify(site.news)).not.toMatch(/start it|(ct|vm) start/);
});

test.each(['qmrestore', 'qmigrate', 'qmrollback'])(
  'the alert about a crashed guest is left alone during its %s, until that has stood still for 20 minutes',
  (type) => {
    const site = running({ type: 'qemu' });
    site.is('stopped');
    expect(site.passes(30)).toHaveLength(1);
    const { log } = site.task(type);
    site.passes(30, (minute) => minute % 10 || log.push(`progress ${minute}%`));
    site.passes(15);
    expect(site.news).toHaveLength(1);
    site.passes(10);
    expect(site.news.slice(1)).toMatchObject([{ advice: { id: 'stop-task' } }]);
  },
);

test('a repair that begins late gets its own time, although the guest has long been down', () => {
  const site = running();
  const backup = site.task('vzdump');
  site.is('stopped', 'backup');
  site.passes(18);
  site.ends(backup, 'job errors');
  site.task('vzmigrate');
  site.is('stopped', 'migrate');
  expect(site.passes(19)).toEqual([]);
  expect(site.passes(3)).toHaveLength(1);
});
