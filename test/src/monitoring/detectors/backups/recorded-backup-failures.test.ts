import { describe, expect, test } from 'vitest';
import { saidOf } from '../../recorded-cases.ts';

describe('of a recorded backup the channel says', () => {
  test('that the hook script after the job failed, not a backup', () => {
    expect(saidOf('01')).toEqual([
      'warning opens backup-succeeded-with-warnings: Backup OK, but the hook script FAILED: 3 of 3 guests on pve1\n' +
        'Hook script copy-away.sh failed: exit code 1\nNext: check the script on pve1, and do what it did not do.',
    ]);
  });

  test('which guest the hook script kept from its backup, and what the script missed', () => {
    expect(saidOf('02')).toEqual([
      'error opens backup-partial: Backup FAILED: 102 files (1 of 3 on pve1)\n' +
        "Hook script hook.pl failed: mount: /mnt/usb: can't find UUID=1111-2222.\nNext: check the script hook.pl on pve1, then retry.",
    ]);
  });

  test('in the daily report that a guest was not frozen', () => {
    const [said, ...more] = saidOf('03');
    expect(more).toEqual([]);
    expect(said).toMatch(
      /^warning note backup-succeeded-with-warnings: .*\n101 mail was backed up without being frozen/,
    );
    expect(said).not.toContain('102');
  });

  test('that QEMU did not answer in time, and for whom', () => {
    expect(saidOf('04')).toEqual([
      "error opens backup-partial: Backup FAILED: 101 mail (1 of 2 on pve1)\nVM 101 qmp command 'backup' failed - got timeout",
    ]);
  });

  test('which file was denied, and how to keep it elsewhere', () => {
    expect(saidOf('07')).toEqual([
      'error opens backup-failed: Backup FAILED: 153 sql on pve1\ntar: /mnt/pve/nas/dump/vzdump-lxc-153-2026_12_10-02_00_03.tmp: ' +
        'Cannot open: Permission denied\nNext: on pve1, add the line tmpdir: /var/tmp to /etc/vzdump.conf, then retry.',
    ]);
  });

  test('the one of 64 guests that failed', () => {
    const said = saidOf('18');
    expect(said).toHaveLength(1);
    expect(said[0]).toContain('Backup FAILED: 157 guest-57 (1 of 64 on pve1)\nCT is locked (snapshot-delete)');
  });

  test('a warning once, however many guests have it, and no alarm', () => {
    const [said, ...more] = saidOf('19');
    expect(more).toEqual([]);
    expect(said).toMatch(/^warning note /);
    expect(said!.match(/EFI disk/g)).toHaveLength(1);
  });

  test('nothing bad of a good one whose notice has no severity', () => {
    expect(saidOf('23')).toEqual(['info note backup-succeeded: Backup OK: 2 guests on pve1, in 7 min 57 s']);
  });

  test('that old backups were not deleted, and why, of guests that are backed up', () => {
    expect(saidOf('28')).toEqual([
      "warning opens backup-succeeded-with-warnings: Backup OK, old ones NOT deleted: 2 of 2 guests on pve1\nPrune 'vm/101': " +
        'proxmox-backup-client failed: Error: permission check failed - missing Datastore.Modify|Datastore.Prune on /datastore/main\n' +
        'Next: give the user or token of this storage the right to prune.',
    ]);
  });

  test('no negative time when the clocks went back', () => {
    const said = saidOf('29');
    expect(said).toHaveLength(1);
    expect(said[0]).toContain('Backup FAILED: 102 files (1 of 2 on pve1)\nCT is locked (snapshot)');
    expect(said[0]).not.toMatch(/-\d+ (s|min)|1 h 35/);
  });
});
