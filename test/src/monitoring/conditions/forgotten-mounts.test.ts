import { expect, test } from 'vitest';
import { HOUR, MINUTE } from '../../../../src/core/basics/time-units.ts';
import { outcomesIn } from '../../../../src/monitoring/outcomes.ts';
import { PlainDetectorDriver } from '../detector-driver.ts';

const START = 1_800_000_000;
const DATA = 'z:subvol-103-disk-1,mp=/srv/data';
const CARD = 'name=eth0,bridge=vmbr0';

function openSite(inJob = '103,104') {
  const watch = new PlainDetectorDriver();
  const rows = [103, 104].map((vmid) => ({
    id: `lxc/${vmid}`,
    type: 'lxc',
    vmid,
    name: 'db',
    node: 'ovh1',
    status: 'running',
  }));
  watch.sees('/cluster/resources', rows, START);
  watch.sees('/cluster/backup', [{ id: 'nightly', storage: 'nas', schedule: '02:00', vmid: inJob }], START);
  const backsUp = (ctime: number) => {
    const row = { volid: `nas:backup/vzdump-lxc-103-${ctime}.tar.zst`, vmid: 103, content: 'backup', ctime, size: 99 };
    watch.sees('/nodes/ovh1/storage/nas/content?content=backup', [row], ctime + 1);
  };
  backsUp(START - HOUR);
  return {
    backsUp,
    reads: (vmid: number, mp0: string | undefined, at: number, net0 = CARD) =>
      watch.sees(
        `/nodes/ovh1/lxc/${vmid}/config`,
        { net0, rootfs: `z:subvol-${vmid}-disk-0`, ...(mp0 && { mp0 }) },
        at,
      ),
    newsAt: (at: number) => watch.waits(at).filter(({ incident }) => incident === 'backup-mounts'),
    stateAt: (at: number) =>
      outcomesIn(watch.memory, at).find(({ guest, question }) => question === 'backup' && guest?.vmid === 103)?.state,
  };
}

test.each([
  ['says nothing about backups', DATA, 'bad'],
  ['has the number of no guest', 'z:subvol-9999-disk-0,mp=/srv', 'bad'],
  ['is included', `${DATA},backup=1`, 'good'],
  ['is left out on purpose', `${DATA},backup=0`, 'good'],
  ['is a folder of the node', '/tank/data,mp=/srv', 'good'],
  ['belongs to another guest', 'z:subvol-104-disk-1,mp=/srv', 'good'],
])('with a mount point that %s, the backup is $2', (_, mp0, state) => {
  const site = openSite();
  site.reads(103, mp0, START);
  expect([site.stateAt(START + MINUTE), site.newsAt(START + MINUTE).length]).toEqual([state, state === 'bad' ? 1 : 0]);
});

test('a container in no job is left to the alert about that', () => {
  const site = openSite('104');
  site.reads(103, DATA, START);
  expect(site.newsAt(START + MINUTE)).toEqual([]);
});

test('a disconnected container is named only if it has a backup, which the copy of a backup test has not', () => {
  const site = openSite();
  site.reads(103, DATA, START, `${CARD},link_down=1`);
  site.reads(104, 'z:subvol-104-disk-1,mp=/srv', START, `${CARD},link_down=1`);
  expect(site.newsAt(START + 2 * MINUTE)).toMatchObject([{ parts: ['103 mp0'] }]);
});

test('containers that are read one after the other share one alert, which mentions nobody', () => {
  const site = openSite();
  site.reads(103, DATA, START);
  expect(site.newsAt(START + 10)).toEqual([]);
  site.reads(104, 'z:subvol-104-disk-1,mp=/srv', START + 20);
  expect(site.newsAt(START + 2 * MINUTE)).toMatchObject([{ isQuiet: true, parts: ['103 mp0', '104 mp0'] }]);
});

test.each([
  ['is left out on purpose', `${DATA},backup=0`, 'at once'],
  ['is removed', undefined, 'at once'],
  ['is included', `${DATA},backup=1`, 'with the next backup'],
])('when the mount point %s, the alert ends $2', (_, mp0, when) => {
  const site = openSite();
  site.reads(103, DATA, START);
  site.newsAt(START + MINUTE);
  site.reads(103, mp0, START + HOUR);
  const atOnce = site.newsAt(START + HOUR);
  site.backsUp(START + 2 * HOUR);
  const ends = [atOnce, site.newsAt(START + 2 * HOUR + MINUTE)].map((news) => news.map(({ phase }) => phase));
  expect(ends).toEqual(when === 'at once' ? [['ends'], []] : [[], ['ends']]);
});
