import { fillDisk } from '../../../adapters/simulator/systems/space.ts';
import { addSyncoid, stallSyncoid } from '../../../adapters/simulator/systems/syncoid.ts';
import type { Month } from './month.ts';
import { People } from './people.ts';
import { publishes, renewsWithoutReload, wikiHangs } from './sites.ts';

/** A month as many have it. What is made up here are names and times; what happens is ordinary. */

/** The backup server's own work, by the clock: prune, garbage collection, verification and the copy to another site. */
function nightly(month: Month): void {
  const { jobs } = month.backupServer;
  jobs.add({ kind: 'prune', id: 's-prune', keepLast: 30 });
  jobs.add({ kind: 'sync', id: 's-offsite', remote: 'elsewhere' });
  jobs.add({ kind: 'verify', id: 'v-weekly' });
  month.everyMinute.push(({ hour, minute, weekday }) => {
    const is = (time: string) => time === `${hour}:${String(minute).padStart(2, '0')}`;
    if (is('22:30')) jobs.run('s-prune', { seconds: 20 });
    if (is('23:40')) jobs.run('s-offsite', { seconds: 2400 });
    if (is('6:30') && weekday === 6) jobs.collectGarbage('vault', { seconds: 1500 });
    if (is('7:30') && weekday === 7) jobs.run('v-weekly', { seconds: 5000 });
  });
}

const GIB = 1024 ** 3;

/** Every night the database writes a dump for an hour, which is deleted in the morning. Its disk has 80 GiB. */
function dumps(month: Month): void {
  month.everyMinute.push(({ hour, minute }) => {
    const dumped = hour === 1 ? minute / 60 : Number(hour >= 2 && hour < 6);
    fillDisk(month.simulator.world.guest(103)!, 'rootfs', Math.round((40 + 25 * dumped) * GIB));
  });
}

/** Somebody leaves the debug log of the mail server on. Its 40 GiB would be full at 21:00; at 14:00 it is deleted. */
async function logFills(month: Month): Promise<void> {
  const mail = month.simulator.world.guest(104)!;
  await month.until('2026-10-28 05:00');
  for (let halfHours = 0; halfHours < 18; halfHours++) {
    fillDisk(mail, 'rootfs', (16 + 0.75 * halfHours) * GIB);
    await month.passes(30);
  }
  fillDisk(mail, 'rootfs', 16 * GIB);
}

/** What smartd and ZED write to root, as Proxmox forwards it. */
const mail = (node: string, title: string, message: string) =>
  ({ type: 'system-mail', severity: 'unknown', title, message, fields: { hostname: node } }) as const;

export async function playEvents(month: Month): Promise<void> {
  const people = new People(month);
  nightly(month);
  addSyncoid(month.simulator.world, { vmids: [105, 106], target: 'pve2' });
  publishes(month);
  dumps(month);
  try {
    for (const part of [firstWeek, secondWeek, thirdWeek, lastWeeks]) await part(month, people);
  } finally {
    await people.close();
  }
}

/** People work on the pages, and nothing is wrong. */
async function firstWeek(month: Month, people: People): Promise<void> {
  await month.botStarts();
  await month.until('2026-10-01 10:00');
  await people.power(106, 'shutdown');
  await month.passes(10);
  await people.power(106, 'start');
  await month.until('2026-10-01 14:00');
  await people.snapshots(105, 'before-upgrade');
  await month.passes(20);
  await people.rollsBack(105, 'before-upgrade');
  await month.passes(20);
  await people.power(102, 'reboot');

  await month.until('2026-10-02 09:30');
  people.copies(900, 204, 'test-vm', 'qmclone');
  await month.passes(5);
  await people.power(204, 'start');
  await month.until('2026-10-02 11:00');
  await people.renames(106, 'builder');
  people.copies(105, 110, 'wiki-test', 'vzrestore');
  await month.passes(5);
  await people.power(110, 'start');
  await month.until('2026-10-02 16:45');
  await people.power(110, 'stop');
  await month.passes(2);
  await people.destroys(110);

  // Updates: one node after the other is rebooted, with what runs on it.
  await month.until('2026-10-05 13:00');
  for (const node of month.simulator.nodes) {
    month.happens(15);
    await month.reboots(node, 4);
    await month.passes(15);
  }
  await month.until('2026-10-06 09:00');
}

/** A node is off on purpose, the NAS restarts, a certificate is renewed, and the bot is updated. */
async function secondWeek(month: Month, people: People): Promise<void> {
  const { simulator } = month;
  const reloadsNginx = renewsWithoutReload(month);
  await month.until('2026-10-06 12:00');
  await month.reboots('pve3', 60, 'shutdown');
  await month.passes(30);

  // Proxmox renews its own certificate in the last two weeks, in the night.
  simulator.world.node('pve2').certificateEnds = month.now.plus({ days: 15, hours: 12 }).toSeconds();
  month.everyMinute.push(({ hour, minute }) => {
    for (const node of simulator.world.nodes.values())
      if (hour === 3 && minute === 20 && node.certificateEnds! * 1000 < month.now.plus({ days: 14 }).toMillis())
        node.certificateEnds = month.now.plus({ years: 2 }).toSeconds();
  });
  for (const node of simulator.world.nodes.values()) node.updates = ['pve-manager', 'proxmox-kernel-6.17', 'openssl'];

  await month.until('2026-10-07 09:00');
  reloadsNginx();
  await month.until('2026-10-07 14:00');
  await wikiHangs(month, 10);

  await month.until('2026-10-08 15:00');
  month.happens(12);
  simulator.switchStorage('nas', false);
  await month.passes(7);
  simulator.switchStorage('nas', true);

  await month.until('2026-10-09 11:00');
  await month.botStops();
  await month.passes(3);
  await month.botStarts();
  await month.until('2026-10-10 22:00');
  // Over a night, with its backups.
  await month.botStops();
  await month.until('2026-10-11 09:10');
  await month.botStarts();
  await people.power(104, 'reboot');
  await month.until('2026-10-12 09:00');
}

/** One disk dies slowly, and one backup fails. */
async function thirdWeek(month: Month): Promise<void> {
  const { simulator } = month;
  const smart = (sectors: number) =>
    month.mails(
      mail(
        'pve2',
        'SMART error (CurrentPendingSector) detected on host: pve2',
        'This message was generated by the smartd daemon running on:\n\n   host name:  pve2\n\n' +
          'The following warning/error was logged by the smartd daemon:\n\n' +
          `Device: /dev/sdb [SAT], ${sectors} Currently unreadable (pending) sectors\n\nDevice info:\nST4000, S/N:Z1-PVE2-B, FW:SC60\n`,
      ),
    );
  const zed = () =>
    month.mails(
      mail(
        'pve2',
        'ZFS device fault for pool tank on pve2',
        'The number of I/O errors associated with a ZFS device exceeded\nacceptable levels. ' +
          'ZFS has marked the device as faulted.\n\n impact: Fault tolerance of the pool may be compromised.\n' +
          '  state: FAULTED\n   host: pve2\n  vpath: /dev/disk/by-id/ata-ST4000-pve2-B-part1\n   pool: tank\n',
      ),
    );
  await month.until('2026-10-12 16:20');
  smart(1);
  await month.until('2026-10-13 16:20');
  smart(8);
  await month.until('2026-10-14 05:10');
  const node = simulator.world.node('pve2');
  node.pools = new Map([['tank', 'DEGRADED']]);
  node.faulted = new Map([['tank', 'ata-ST4000-pve2-B']]);
  zed();
  await month.passes(1);
  zed();
  await month.until('2026-10-14 16:20');
  smart(64);
  await month.until('2026-10-15 11:00');
  // It is replaced; the new one is written for hours.
  node.faulted = undefined;
  await month.until('2026-10-15 17:30');
  node.pools = undefined;
  month.mails(mail('pve2', 'ZFS resilver_finish event for tank on pve2', 'resilvered 1.1T in 06:30:00 with 0 errors'));

  await month.until('2026-10-16 02:00');
  simulator.world.guest(104)!.lock = 'snapshot';
  await month.until('2026-10-16 03:30');
  simulator.world.guest(104)!.lock = undefined;
  await month.until('2026-10-17 14:00');
}

/** A guest dies, then a node; the bot is cut off, and gets a new token; the clocks change. */
async function lastWeeks(month: Month, people: People): Promise<void> {
  const { simulator } = month;
  const monitor = simulator.world.guest(108)!;
  month.happens(20);
  Object.assign(monitor, { running: false, pid: undefined, startedAt: undefined });
  await month.passes(40);
  await people.power(108, 'start');

  // The key with which syncoid logs in has expired, and is renewed in the evening.
  await month.until('2026-10-19 09:10');
  stallSyncoid(simulator.world, 0);
  await month.until('2026-10-19 18:00');
  stallSyncoid(simulator.world, undefined);

  await month.until('2026-10-20 03:10');
  month.happens(20);
  await simulator.unplug('pve2');
  await month.passes(8);
  await month.acknowledges('alice');
  await month.until('2026-10-20 09:40');
  month.happens(20);
  await simulator.plug('pve2');

  await month.until('2026-10-22 10:00');
  for (const node of simulator.nodes) await simulator.silence(node);
  month.happens(20);
  await month.passes(15);
  for (const node of simulator.nodes) await simulator.unsilence(node);

  await month.until('2026-10-23 10:00');
  await month.renewsToken();

  // In the night to the 25th the clocks go back.
  await month.until('2026-10-27 13:00');
  // From now on HA migrates before a reboot.
  await month.reboots('pve1', 5, 'maintenance');
  await month.passes(20);
  await month.reboots('pve2', 5, 'maintenance');
  await logFills(month);
  await month.until('2026-10-31 12:00');
}
