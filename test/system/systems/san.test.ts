import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { nodeWith } from '../../adapters/ssh/agent/storage-node.ts';
import { ofNodes, StorageDriver } from '../../src/monitoring/systems/storage-driver.ts';

/** The real LVM on two files, and blind to all other devices. Nothing is activated, so it needs no device mapper. */

const MIB = 2 ** 20;

test('a real volume group that fills and loses a disk is posted', async ({ skip }) => {
  const folder = mkdtempSync(join(tmpdir(), 'bascule-san-'));
  const disks: string[] = [];
  onTestFinished(() => {
    for (const disk of disks) execFileSync('/sbin/losetup', ['--detach', disk]);
    rmSync(folder, { recursive: true });
  });
  for (const file of [join(folder, 'a'), join(folder, 'b')]) {
    writeFileSync(file, '');
    truncateSync(file, 101 * MIB);
    const made = spawnSync('/sbin/losetup', ['--find', '--show', file], { encoding: 'utf8' });
    if (made.status === 0) disks.push(made.stdout.trim());
  }
  if (disks.length < 2 || !existsSync('/sbin/lvm')) {
    console.log('skipped: no LVM, or no loop devices');
    skip();
  }
  const sees = (some: string[]) =>
    writeFileSync(
      join(folder, 'lvm.conf'),
      `devices { global_filter = [${some.map((disk) => `"a|^${disk}$|"`)}, "r|.*|"] use_devicesfile = 0 hints = "none" }
       global { activation = 0 locking_dir = "${folder}" }
       backup { backup = 0 archive = 0 }`,
    );
  const lvm = (line: string) =>
    execFileSync('/sbin/lvm', line.split(' '), { env: { LVM_SYSTEM_DIR: folder }, stdio: 'pipe' });
  const real = (name: string) => `LVM_SYSTEM_DIR='${folder}' exec /sbin/${name} "$@"`;
  const ask = nodeWith({ vgs: real('vgs'), lvs: real('lvs') });
  const san = new StorageDriver('SAN', {});
  const posted = async () => {
    const answer = await ask('lvm');
    expect(answer).toMatchObject({ state: 'ok' });
    return san.titles(
      4,
      ofNodes('lvm', () => answer.facts),
    );
  };

  sees(disks);
  expect([await posted(), san.report]).toEqual([[], undefined]);
  lvm(`vgcreate shelf ${disks.join(' ')}`);
  lvm('lvcreate -an -Zn -L 40m -n vm-100-disk-0 shelf');
  expect(await posted()).toEqual([]);
  expect(san.report?.lines).toEqual(['Volume group shelf on ovh1, ovh2, ovh3: 160 MiB of 200 MiB free']);
  lvm('lvcreate -an -Zn -L 140m --setautoactivation n -n vm-101-disk-0 shelf');
  expect(await posted()).toEqual(['warning: Volume group nearly FULL: shelf']);
  expect(san.report?.advice?.[0]?.says).toContain('activates 1 guest disk of');
  sees(disks.slice(1));
  expect(await posted()).toEqual(['error: Volume group INCOMPLETE: shelf on ovh1, ovh2, ovh3']);
  sees(disks);
  expect(await posted()).toEqual(['info: Volume group shelf misses no disk any more']);
});
