import { expect, test } from 'vitest';
import { expectOutcome, type Row, typed } from '../../../../support/commands/command-cases.ts';
import { card } from '../../../../support/commands/fake-cluster-reader.ts';
import { answering, guest, world } from '../../../../support/commands/scenario.ts';
import { RESTORED } from '../lost-guest.ts';
import { spare } from './lost-host.ts';
import { askSpare, hoursOld, sent, standbyWith } from './sent-guest.ts';

const STARTS = 'takeover,start';
const pools = answering({ zfsPools: async () => new Map([['local-zfs', 'rpool/data']]) });
const keptWith = (contents: object) =>
  expect.arrayContaining([
    expect.objectContaining({
      call: expect.objectContaining({ value: expect.objectContaining(contents) }),
    }),
  ]);

// biome-ignore format: this is a table
test.each<Row>([
  ['starts if it is newer than the backup, and only its host has more', { names: STARTS, recovery: { source: 'standby' }, dangers: /^older-copy.*Only virt1/ }],
  ['starts without a backup', { names: STARTS, intent: { hasBackup: false } }, world({ backups: [] })],
  ['is a stale twin if its job has stalled', { names: RESTORED, steps: keptWith({ olderStandbyAt: hoursOld(30).at }), dangers: /^older-copy.*Only virt1/ }, sent(hoursOld(30))],
  ['may hold anything if its old copy cannot be read now', { names: RESTORED, steps: keptWith({ mayBeStandby: true }), dangers: /^(?![\s\S]*Only virt1)/ }, sent({ ...hoursOld(30), unknown: 'ovh2 cannot be read' })],
  ['starts if root has written its config since monitoring looked', { names: STARTS }, sent({ usedBy: undefined }), pools],
  ['is not dated by a snapshot that nothing proves, but is kept for it', { names: RESTORED, steps: keptWith({ standbyAt: hoursOld(1).at }), dangers: /^(?![\s\S]*Only virt1)[\s\S]*may be newer than the backup/ }, sent({ ...hoursOld(30), mayBeAt: hoursOld(1).at })],
  ['is not started if it has a local disk that nothing sends', { names: RESTORED, dangers: /newer-copy/ }, standbyWith({ mp0: 'local-zfs:subvol-150-disk-1,mp=/srv' })],
  ['keeps its disks if the backups are chosen', { names: RESTORED, dangers: /^(?![\s\S]*Only virt1)[\s\S]*newer-copy/, facts: /ask again without from:latest/ }, typed({ from: 'latest' })],
  ['needs nothing if it runs', { why: /runs here already/, needless: true }, guest(150, { status: 'running' })],
  ['is refused if a running guest has its address', { why: /its address/, next: /its standby on ovh2/ }, standbyWith({ net0: 'name=eth0,bridge=vmbr0,ip=10.1.0.150/24' }), guest(103, { networks: [card('10.1.0.150/24')] })],
  ['is refused on another node', { why: /standby on ovh2 is newer/, next: /from:latest/ }, typed({ target: 'ovh3' })],
])('a standby %s', (_, expected, ...given) => expectOutcome(askSpare, expected, spare, standbyWith(), ...given));
