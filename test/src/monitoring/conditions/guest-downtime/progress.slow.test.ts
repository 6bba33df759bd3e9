import { describe, expect, test } from 'vitest';
import { GIB } from '../../../../../src/core/basics/byte-units.ts';
import { running } from '../one-guest-site.ts';

describe('a task that keeps a guest down', () => {
  test.each([1, 30])('raises no alarm while it makes progress, with a poll every %i min', (step) => {
    const site = running();
    const { log } = site.task('vzmigrate');
    site.is('stopped', 'migrate');
    site.passes(step * 40, (minute) => minute % 15 || log.push(`12:00:00 ${minute}G rpool/subvol-101-disk-0`), step);
    expect(site.watch.news.filter(({ guest }) => guest)).toEqual([]);
    expect(site.passes(30, undefined, step)).toHaveLength(1);
  });

  test.each([
    (minute: number) => `INFO: processed 2.4 GiB in ${minute}m 1s, uploaded 2.3 GiB`,
    (minute: number) => `2027-01-12 09:${minute + 10}:00 09:${minute + 10}:00   1.20G   rpool/subvol-101-disk-0`,
    (minute: number) => `1073741824 bytes (1.1 GB, 1.0 GiB) copied, ${minute * 60} s, ${99 - minute}.1 MB/s`,
  ])('makes no progress if only the time changes in its lines (%#)', (line) => {
    const site = running();
    const { log } = site.task('vzdump');
    site.is('stopped', 'backup');
    expect(site.passes(25, (minute) => log.push(line(minute)))).toEqual([21]);
  });

  test.each([
    ['alone', false, 0],
    ['beside the backup of another node', true, 1],
  ])('that is a silent tar fills its storage %s', (_, hasRival, alerts) => {
    const site = running();
    site.task('vzdump').log.push("INFO: creating vzdump archive '/mnt/pve/nas/dump/vzdump-lxc-101.tar.zst'");
    if (hasRival) site.tasks.push({ upid: site.tasks[0]!.upid.replace(/pve(.*):101:/, 'pve2$1::'), id: '', log: [] });
    site.is('stopped', 'backup');
    expect(site.passes(40, () => (site.backupBytes += GIB))).toHaveLength(alerts);
  });
});
