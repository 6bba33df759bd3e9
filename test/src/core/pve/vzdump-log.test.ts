import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { thinPoolAdvice } from '../../../../adapters/simulator/cluster/thin-pools.ts';
import { readVzdumpLog } from '../../../../src/core/pve/vzdump-log.ts';
import { classifyBackupRun } from '../../../../src/monitoring/detectors/backups/news.ts';
import { bad, command, good } from '../../monitoring/vzdump-lines.ts';

const LVM_ADVICE = thinPoolAdvice({ type: 'lvmthin' }, 'vm-110-disk-0');

/** Every log must read the same with LVM's harmless advice, which follows the snapshot of each guest. */
function readLog(lines: readonly string[]) {
  const log = readVzdumpLog(lines);
  const onThinPool = lines.flatMap((line) => (line.includes('Starting Backup') ? [line, ...LVM_ADVICE] : line));
  expect(readVzdumpLog(onThinPool)).toEqual(log);
  return log;
}

describe('the log of a backup', () => {
  test('names the cause that stands above an error which only says that a command failed', () => {
    const read = readLog(
      bad(
        110,
        'INFO: zstd: error 70 : Write error : cannot write block : No space left on device',
        "ERROR: Backup of VM 110 failed - command 'set -o pipefail && tar | zstd' failed: exit code 70",
      ),
    );
    expect(read.guests).toMatchObject([
      {
        vmid: 110,
        result: 'failed',
        error: 'zstd: error 70 : Write error : cannot write block : No space left on device',
        seconds: 10,
      },
    ]);
    expect(read.guests[0]!.fullError).toContain('exit code 70');
  });

  test('knows guests that were never tried, and leaves out those of other nodes', () => {
    const read = readLog([command, 'INFO: skip external VMs: 120', ...good(101)]);
    expect(read.guests.map(({ vmid, result }) => `${vmid} ${result}`)).toEqual(['101 ok', '110 todo']);
  });

  test('takes a note with an apostrophe for a note, and the numbers in it for no guests', () => {
    const noted = command.replace('101 110 120', '101').concat(` --notes-template 'avant l'\\''ajout du disque 2'`);
    expect(readLog([noted, ...good(101)]).guests.map(({ vmid }) => vmid)).toEqual([101]);
  });

  test('names no time when the clocks were put back meanwhile', () => {
    const back = good(101).map((line) => line.replace('02:00:43', '01:40:43'));
    expect(readLog(back).durationSeconds).toBeUndefined();
  });

  test('finds an error without a beginning: a guest that is gone, or that HA holds', () => {
    const read = readLog([command, "ERROR: Backup of VM 999 failed - unable to find VM '999'"]);
    expect(read.guests).toContainEqual({
      vmid: 999,
      result: 'failed',
      bytes: null,
      archive: null,
      error: "unable to find VM '999'",
    });
  });

  test('adds up the disks of a machine on a backup server, and the archives of a container', () => {
    const machine = readLog([
      'INFO: Starting Backup of VM 201 (qemu)',
      "INFO: include disk 'scsi0' 'local-zfs:vm-201-disk-0' 64G",
      "INFO: include disk 'efidisk0' 'local-zfs:vm-201-disk-1' 1M",
      'INFO: Finished Backup of VM 201 (01:00:35)',
    ]);
    expect(machine.guests[0]).toMatchObject({ bytes: 64 * 1024 ** 3 + 1024 ** 2, seconds: 3635 });
    const container = readLog([
      'INFO: Starting Backup of VM 104 (lxc)',
      'INFO: root.mpxar: had to backup 1.000 MiB of 2.000 MiB (compressed 1 MiB) in 1.00 s (average 1 MiB/s)',
      'INFO: root.ppxar: had to backup 1.000 GiB of 9.000 GiB (compressed 1 MiB) in 1.00 s (average 1 MiB/s)',
      'INFO: Finished Backup of VM 104 (00:00:44)',
    ]);
    expect(container.guests[0]!.bytes).toBe(9 * 1024 ** 3 + 2 * 1024 ** 2);
  });

  test('cut off at any line it never throws, and nothing says success that did not finish', () => {
    const whole = [
      command,
      ...good(101),
      ...bad(110, 'ERROR: Backup of VM 110 failed - got timeout'),
      ...good(120),
      'TASK ERROR: job errors',
    ];
    for (let length = 0; length < whole.length; length += 1) {
      const cut = readLog(whole.slice(0, length));
      expect(cut.exit).toBeUndefined();
      const finished = whole.slice(0, length).filter((line) => line.includes('Finished Backup')).length;
      expect(cut.guests.filter(({ result }) => result === 'ok')).toHaveLength(finished);
      expect(classifyBackupRun(cut, 'unexpected status').kind).not.toMatch(/succeeded/);
      expect(classifyBackupRun(cut, 'job errors').kind).not.toMatch(/succeeded/);
    }
  });

  test('of any text is read without throwing', () => {
    fc.assert(
      fc.property(fc.array(fc.oneof(fc.string(), fc.constantFrom(command, ...good(101), ...bad(110)))), (any) => {
        const { exit } = readVzdumpLog(any);
        expect(exit === undefined || any.some((line) => line.startsWith('TASK '))).toBe(true);
      }),
    );
  });
});

test.each([
  ['INFO: tar: ./srv/My Files/a.txt: Cannot open: Permission denied', '/srv/My Files/a.txt'],
  ["INFO: cannot open '/mnt/nas/dump/x.dat': Read-only file system", '/mnt/nas/dump/x.dat'],
  ['INFO: zstd: error 70 : Write error : No space left on device', undefined],
])('“%s” is quoted, and its file is known where it matters', (above, path) => {
  const noise = Array.from({ length: 30 }, (_, n) => `INFO: tar: ./log/${n}: file changed as we read it`);
  const error = "ERROR: Backup of VM 110 failed - command 'set -o pipefail && tar cpf - | zstd' failed: exit code 2";
  const [guest] = readLog(bad(110, above, ...noise, error)).guests;
  expect(guest?.error).toBe(above.replace('INFO: ', ''));
  expect(guest?.cause?.file?.path).toBe(path);
});
