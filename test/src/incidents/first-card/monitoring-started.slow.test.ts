import { expect, test } from 'vitest';
import type { News } from '../../../../src/core/alerts/news.ts';
import { BACKUP_FAILED, MONITORING_STARTED } from '../../../../src/core/text/common-words.ts';
import { openMonitoredWorld, runClusterFor } from '../../monitoring/monitored-world.ts';
import { HOUR, MINUTE, news, openNewsWorld } from '../news-world.ts';

test.each([false, true])(
  'a clock that was two hours ahead at the first start hides nothing once it is right (restart: %s)',
  async (restarts) => {
    const world = await openMonitoredWorld();
    const { clock, simulator, oscar, restart } = world;
    clock.passes(120 * MINUTE);
    await runClusterFor(world, 1);
    const setRight = () => clock.passes(-120 * MINUTE);
    if (restarts) await restart(setRight);
    else setRight();
    await runClusterFor(world, 0.5);
    simulator.fillStorage('ovh4', 'local');
    await runClusterFor(world, 4);
    await world.settled();
    const own = oscar.sees().filter((text) => !text.includes(MONITORING_STARTED));
    expect(own).toContainEqual(expect.stringMatching(/FULL.*ovh4/s));
  },
);

test('when monitoring first starts, one card lists the existing problems, and then only changes are posted', async () => {
  const { world, take, cards } = await openNewsWorld();
  const old = (phase: News['phase'], ...vmids: number[]) =>
    news({
      kind: 'backup-too-old',
      severity: 'warning',
      incident: 'backup-age',
      phase,
      guests: vmids.map((vmid) => ({ vmid })),
      text: `Backup TOO OLD: ${vmids.join()}`,
    });
  await take(old('opens', 115, 120));
  await world.oscar.reads(`${MONITORING_STARTED}: 1 existing problem`, 'Backup TOO OLD: 115,120');
  world.clock.passes(HOUR);
  await take(old('goes-on', 115));
  expect(cards()).toEqual([]);
  await take(old('goes-on', 115, 103));
  await world.oscar.reads('Backup TOO OLD: 115,103', 'warning');
  expect(cards()).toHaveLength(1);
});

test('what breaks after everything was looked at once is no existing problem, though monitoring has just started', async () => {
  const { world, take, cards } = await openNewsWorld();
  const full = (storage: string) => {
    const at = Math.floor(world.clock.now() / 1000);
    const text = `Storage 96 % full: ${storage}`;
    return news({ kind: 'storage-full', severity: 'warning', incident: `storage/${storage}`, at, text });
  };
  await take(full('backups'));
  await take();
  world.clock.passes(MINUTE);
  await take(full('tank'));
  await world.oscar.reads('Storage 96 % full: tank', 'warning');
  const at = Math.floor(world.clock.now() / 1000);
  const expired = { kind: 'certificate-expiring', severity: 'critical', incident: 'certificate/ovh4' } as const;
  await take(news({ ...expired, at, text: 'Certificate EXPIRED: pve-ssl.pem of ovh4' }));
  await world.oscar.reads('Certificate EXPIRED: pve-ssl.pem of ovh4', 'critical');
  const down = { kind: 'guest-down', severity: 'warning', incident: 'guest/103', text: 'Guest DOWN: 103' } as const;
  await take(news({ ...down, guest: { vmid: 103 }, startedAt: Math.floor((world.clock.now() - HOUR) / 1000) }));
  await world.oscar.reads('Guest DOWN: 103', 'warning');
  expect(cards()).toHaveLength(3);
});

test('a backup that fails during the first look is posted, whatever failed hours before it', async () => {
  const { world, take, cards } = await openNewsWorld();
  const failed = (name: string, hoursAgo: number, phase: News['phase'] = 'opens') =>
    news({
      phase,
      text: `${BACKUP_FAILED}: ${name}`,
      endedAt: Math.floor((world.clock.now() - hoursAgo * HOUR) / 1000) + 5,
    });
  await take(failed('117 wiki', 5), failed('120 staging', 0, 'goes-on'));
  await world.oscar.seesAlert('backup-failed', '120 staging', 'error');
  expect(cards()).toHaveLength(1);
});
