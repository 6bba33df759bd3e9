import { expect, test } from 'vitest';
import { cardTextAsString } from '../../../../src/core/text/card-text.ts';
import { answerOf } from '../../../support/commands/call-command.ts';
import { backup, type FakeWorld, fourNodes, GIB, NOW } from '../../../support/commands/fake-cluster-reader.ts';
import { keeping, OLD_DISK, setAside } from '../../../support/commands/set-aside.ts';

const ORPHAN = 'local-zfs:subvol-130-disk-0';

/** Resolves the rows, lines and root's lines of `storage space` for a pool of ovh2 that has only this volume. */
async function look(volid: string, more: Partial<FakeWorld>, around = {}) {
  const vmid = Number(/\d{3}/.exec(volid));
  const contents = { 'ovh2/local-zfs': [{ volid, content: 'rootdir', vmid, size: 8 * GIB, at: 0, protected: false }] };
  const card = await answerOf(
    'storage space',
    { node: 'ovh2', storage: 'local-zfs' },
    { ...fourNodes(), contents, ...more } as FakeWorld,
    around,
  );
  const lines = (card.lines ?? []).map((line) => cardTextAsString(line)).join('\n');
  return { rows: card.table?.rows.map(([, what]) => what), lines, code: card.code?.join('\n') ?? '' };
}

test.each([
  ['whose data a backup has can be removed by a request', [], true],
  ['that is the only copy is not offered', [OLD_DISK], false],
])('a kept disk %s', async (_, unsaved, isOffered) => {
  const records = [setAside(), setAside({ digest: 'b', volumes: ['local-zfs:subvol-103-disk-9'] })];
  const kept = keeping(records, 0, { since: 5, unsaved });
  const { rows, lines, code } = await look(
    OLD_DISK,
    { disksOn: { 103: ['ovh1', 'ovh2'] }, strays: { 103: [OLD_DISK] } },
    { kept },
  );
  expect([rows, code]).toEqual([['Old disks of 103 robotoff, kept since its recovery'], '']);
  expect([lines.includes('disk remove vmid:103 node:ovh2'), lines.includes('only copy')]).toEqual([
    isOffered,
    !isOffered,
  ]);
});

const destroy = {
  upid: 'UPID:1',
  node: 'ovh2',
  type: 'vzdestroy',
  id: '130',
  who: 'root@pam',
  start: NOW / 1000 - 60,
  exit: 'OK',
};

test.each<[string, Partial<FakeWorld>, boolean]>([
  ['somebody has destroyed gets a line for root', { tasks: [destroy as never] }, true],
  ['has only vanished gets none', {}, false],
  ['has vanished after a backup gets none', { backups: [backup(130, 10)] }, false],
])('the disk of a guest that %s', async (_, more, hasLine) => {
  expect((await look(ORPHAN, more)).code.includes(`pvesm free ${ORPHAN}`)).toBe(hasLine);
});
