import { afterAll, beforeAll, expect, test } from 'vitest';
import { addingStorage, expectFacts, removingStorage, until } from './asking.ts';
import { removal } from './container.ts';
import { machine } from './machine.ts';

/** A pool of its own, on a device that can be made to stall or to fail. Each test goes on from the one before. */

const vmid = 705;
const DISK = `faint/subvol-${vmid}-disk-0`;
const COPY = `tank/copy-of-${vmid}`;
const hourly = (hour: number) => `autosnap_2026-01-01_0${hour}:00:00_hourly`;
const SERIES = 'autosnap_--_::_hourly';
const table = (target: string) => `dmsetup load faint --table "0 262144 ${target}"; dmsetup resume --nolockfs faint`;
const SOUND = 'linear $(losetup -nO NAME --associated /var/tmp/faint.img) 0';

const copies = (name: string, facts: object) =>
  machine.allowing({ vmids: [vmid] }, () => expectFacts(name, 'copies', {}, facts));
const faint = (name: string, facts: object) =>
  expectFacts(name, 'txgs', {}, { pools: expect.arrayContaining([{ name: 'faint', ...facts }]) });
const named = (facts: { datasets: { name: string }[] }, name: string) =>
  facts.datasets.find((one) => one.name === name);

beforeAll(async () => {
  await machine.sh(`truncate -s 128M /var/tmp/faint.img; losetup --find /var/tmp/faint.img
    dmsetup create faint --table "0 262144 ${SOUND}"
    zpool create faint /dev/mapper/faint
    zfs create ${DISK}
    echo 'rootfs: faint:subvol-${vmid}-disk-0,size=1G' > /etc/pve/lxc/${vmid}.conf`);
  await machine.sh(addingStorage('zfspool: faint', 'pool faint'));
});
afterAll(() =>
  machine.sh(`${table(SOUND)}
    zpool clear faint; zpool destroy faint; dmsetup remove --retry faint
    losetup --detach $(losetup -nO NAME --associated /var/tmp/faint.img); rm /var/tmp/faint.img
    zfs destroy -r ${COPY}
    ${removingStorage('zfspool: faint')}
    ${removal(vmid)}`),
);

test('a copy under another name is known by the guids of its snapshots, and so is how far it lags', async () => {
  const printed = await machine.sh(`
    ${[1, 2, 3, 4].map((hour) => `zfs snapshot ${DISK}@${hourly(hour)}`).join('\n')}
    zfs send -R ${DISK}@${hourly(4)} | zfs receive -u ${COPY}
    zfs snapshot ${DISK}@${hourly(5)}
    zfs list -Hp -t snapshot -S createtxg -o guid,creation ${DISK} | tr '\\t' @`);
  const dated = printed.trim().split('\n');
  const guids = dated.map((one) => one.split('@')[0]);
  const facts = await copies('copies/lagging', { suspended: [], guests: [{ vmid, disks: [{ dataset: DISK }] }] });
  expect(named(facts, DISK)).toMatchObject({
    newest: guids[0],
    unchanged: true,
    older: guids.join(' '),
    series: { [SERIES]: dated.slice(0, 4).join(' ') },
  });
  expect(named(facts, COPY)).toMatchObject({ series: { [SERIES]: dated.slice(1).join(' ') } });
});

test('a disk that was written to since its newest snapshot is not unchanged', async () => {
  await machine.sh(`echo new > /${DISK}/file; zpool sync faint`);
  expect(named(await copies('copies/written', {}), DISK)).toMatchObject({ unchanged: false });
  await faint('txgs/healthy', { health: 'ONLINE' });
});

test('a pool whose disk stalls is online, and stays in one transaction group', async () => {
  await machine.sh(`dmsetup suspend --nolockfs faint; echo stalled > /${DISK}/file
    ${until("grep ' S ' /proc/spl/kstat/zfs/faint/txgs")}`);
  const syncing = Number(await machine.sh(`awk '$3 == "S" { print $1 }' /proc/spl/kstat/zfs/faint/txgs`));
  await faint('txgs/stalled', { health: 'ONLINE', syncing });
});

test('a pool whose disk fails is suspended: what is on it is unknown, and its copy is still told', async () => {
  await machine.sh(`${table('error')}\n${until('grep SUSPENDED /proc/spl/kstat/zfs/faint/state')}`);
  await faint('txgs/suspended', { health: 'SUSPENDED', syncing: expect.any(Number) });
  expect(named(await copies('copies/suspended', { suspended: ['faint'] }), COPY)).toBeDefined();
});
