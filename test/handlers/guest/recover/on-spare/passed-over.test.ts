import { test } from 'vitest';
import { expectOutcome, type Row, typed } from '../../../../support/commands/command-cases.ts';
import { standbyReport } from '../../../../support/commands/fake-copies.ts';
import { answering, guest, world } from '../../../../support/commands/scenario.ts';
import { archived, CONTAINER, spare } from './lost-host.ts';
import { askSpare, hoursOld, plainCopy, standbyWith } from './sent-guest.ts';

const pools = (dataset: string) => answering({ zfsPools: async () => new Map([['local-zfs', dataset]]) });
const FOLDER = { key: 'mp0', source: '/tank/media', copies: [] };
const { guests, ...report } = standbyReport(150, 'ovh2');
const withUnsentFolder = world({
  foreignCopies: { ...report, guests: { 150: { node: 'virt1', disks: [...guests[150]!.disks, FOLDER] } } },
});
const noBackup = world({ backups: [] });

// biome-ignore format: this is a table
test.each<Row>([
  ['is named with its place, and its host is not the only one with newer data', { names: 'restore,start', dangers: /^(?![\s\S]*Only virt1)[\s\S]*newer-copy.*rpool\/copies on ovh2/ }],
  ['is cloned by root, who starts the guest on the clone', { facts: /zfs clone .*refquota=8G .* rpool\/data\/subvol-150-disk-100 [\s\S]*rootfs: local-zfs:subvol-150-disk-100[\s\S]*pct start 150/ }],
  ['is copied into another pool', { facts: /zfs send .* [|] zfs receive .* tank\/subvol-150-disk-100/ }, pools('tank')],
  ['gets no lines if the backup names other disks', { facts: /^(?![\s\S]*zfs clone)[\s\S]*names other disks/ }, archived(CONTAINER.replace('disk-0', 'disk-1'))],
  ['nor without a ZFS storage', { facts: /No ZFS storage of ovh2/ }, answering({ zfsPools: async () => new Map() })],
  ['is not named if the backup is newer', { dangers: /^(?![\s\S]*newer-copy).*Only virt1/ }, plainCopy(hoursOld(30))],
  ['is named if a stranger has the number', { why: /has its number.*newer ZFS copy.*another number/ }, guest(150)],
  ['is named where there is no backup', { why: /ZFS copy of .* root must write its config/, next: /clone its newest snapshot/ }, noBackup],
  ['of only some disks is named if the guest stays down, with the way to its standby', { why: /bind mounts.*Apart from mp0, it has a ZFS copy.*newer than its backup.*ct start vmid:150/ }, standbyWith(), withUnsentFolder, archived(`${CONTAINER}\nmp0: /tank/media,mp=/media`)],
  ['of only some disks is named where there is no backup', { why: /Apart from mp0, it has a ZFS copy/ }, withUnsentFolder, noBackup],
  ['has its standby named if that is passed over too', { why: /and a standby/, next: /ct start vmid:150/ }, noBackup, standbyWith(), typed({ from: 'latest' })],
])('a copy %s', (_, expected, ...given) => expectOutcome(askSpare, expected, spare, plainCopy(), pools('rpool/data'), ...given));
