import { afterEach, beforeEach, expect, test } from 'vitest';
import { codeBlocks } from '../../integration/manual/examples.ts';
import { read } from '../../integration/manual/pages.ts';
import { machine } from './machine.ts';

/** The manual's lines for ZFS, after a failover of VM 101. The pool `tank` is the node that took the VM over. */

const SECTION = read('docs/reference/failover.md')
  .split(/^## /m)
  .find((section) => section.startsWith("Save a VM's lost changes"))!;
const LINES = codeBlocks(SECTION).flatMap(({ text }) => text.trim().split('\n'));

function lineOf(command: string): string {
  const line = LINES.find((one) => one.startsWith(`${command} `));
  if (!line) throw new Error(`The manual has no line for ${command}`);
  return line;
}

const OLD = 'rpool/data/vm-101-disk-0';
const CURRENT = 'tank/vm-101-disk-0';
/** The machine has no `qm`, so the test reads the volume that the manual attaches. */
const COPY = lineOf('qm set').split(' ').at(-1)!.replace('local-zfs:', 'rpool/data/');
const [BEFORE, AFTER] = ['__replicate_101-0_1798224000__', '__replicate_101-0_1798227600__'];

const device = (volume: string) => `$(udevadm settle; echo /dev/zvol/${volume})`;

/** The test writes and reads the volume's ext4 as the VM would. */
const inFileSystem = (volume: string, script: string): Promise<string> =>
  machine.sh(`mount ${device(volume)} /mnt; trap 'cd /; umount /mnt; udevadm settle' EXIT; cd /mnt; ${script}`);

const filesOn = async (volume: string) => (await inFileSystem(volume, 'cat *.txt')).trim().split('\n');

const snapshotsOf = async (volume: string) =>
  (await machine.sh(`zfs list -H -t snapshot -o name ${volume} | cut -d@ -f2`)).trim().split('\n');

/** One run of the reversed job, with the options of Proxmox's ZFS plugin that this OpenZFS knows. */
const replicateBack = () =>
  machine.tries(`
    zfs snapshot ${CURRENT}@${AFTER}
    zfs send -Rp -I ${BEFORE} -- ${CURRENT}@${AFTER} | zfs recv -F -x encryption -- ${OLD}
    zfs destroy ${CURRENT}@${BEFORE}
    zfs destroy ${OLD}@${BEFORE}`);

beforeEach(async () => {
  await machine.sh(`zfs create -s -V 64M ${OLD}; mkfs.ext4 -q ${device(OLD)}`);
  await inFileSystem(OLD, 'echo replicated > 1.txt');
  await machine.sh(`zfs snapshot ${OLD}@${BEFORE}; zfs send -Rp ${OLD}@${BEFORE} | zfs recv -F ${CURRENT}`);
  await inFileSystem(OLD, 'echo lost > 2.txt');
  await inFileSystem(CURRENT, 'echo after the failover > 3.txt');
});

afterEach(async () => {
  await machine.until(`udevadm settle
    for volume in ${COPY} ${OLD} ${CURRENT}; do if zfs list $volume; then zfs destroy -R $volume; fi; done`);
});

test('replication deletes the lost changes from the old disk, and the copy of the manual keeps them', async () => {
  expect(await machine.sh(lineOf('zfs list'))).toMatch(new RegExp(`^NAME +REFER +AVAIL\n${OLD} `));
  await machine.sh(lineOf('zfs send'));
  expect(await snapshotsOf(OLD)).toEqual([BEFORE]);

  expect(await replicateBack()).toMatchObject({ code: 0 });
  expect(await filesOn(OLD)).toEqual(['replicated', 'after the failover']);
  expect(await filesOn(COPY)).toEqual(['replicated', 'lost']);

  // Typed again, the line cannot replace the copy with the disk that has lost the changes.
  expect((await machine.tries(lineOf('zfs send'))).err).toContain('exists');
  // Removing the job deletes the volumes that have the VM's ID in their name and a snapshot of the job.
  expect(COPY).not.toContain('-101-');
  expect(await snapshotsOf(COPY)).toEqual(['saved']);
  await machine.until(`zfs destroy -r ${OLD}`);
  expect(await filesOn(COPY)).toEqual(['replicated', 'lost']);
});

test('the disk of a VM that still runs on the returned node is not copied', async () => {
  const { code, err } = await machine.tries(`exec 3<> ${device(OLD)}; ${lineOf('zfs send')}`);
  expect(code).not.toBe(0);
  expect(err).toContain('busy');
  expect(await machine.sh('zfs list -H -t volume -o name')).not.toContain(COPY);
});

test('a snapshot is no substitute, since replication deletes it', async () => {
  await machine.sh(`zfs snapshot ${OLD}@saved`);
  expect(await replicateBack()).toMatchObject({ code: 0 });
  expect(await snapshotsOf(OLD)).toEqual([AFTER]);
});

test('a clone is no substitute, since replication then fails', async () => {
  await machine.sh(`zfs snapshot ${OLD}@saved; zfs clone ${OLD}@saved ${COPY}`);
  const { code, err } = await replicateBack();
  expect(code).not.toBe(0);
  expect(err).toContain(`cannot restore to ${OLD}@${AFTER}`);
});
