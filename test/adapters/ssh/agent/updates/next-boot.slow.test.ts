import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { eachTestHasNode, expectRefusal, failing, type Row } from '../scenario.ts';
import { openTestNode } from '../test-node.ts';
import { PENDING_UPGRADE } from './pending-upgrade.ts';

/** The real program on a node made of files. The lines of `dkms status` with a slash are as DKMS 3.0.10 prints them. */

const OLD = '7.0.2-6-pve';
const NEW = '7.0.6-2-pve';
const RUNS = 'var/lib/bascule-updates/runs';

function nodeWithKernel() {
  const node = openTestNode();
  const write = (name: string, text: string, mode: number) => {
    mkdirSync(dirname(join(node.folder, name)), { recursive: true });
    writeFileSync(join(node.folder, name), text, { mode });
  };
  const put = (path: string, text = '') => write(`machine/${path}`, text, 0o644);
  const prints = (program: string, lines: readonly string[], code = 0) =>
    write(`tools/${program}`, `#!/bin/sh\ncat <<'END'\n${lines.join('\n')}\nEND\nexit ${code}\n`, 0o755);
  put('proc/sys/kernel/osrelease', OLD);
  put('proc/sys/kernel/random/boot_id', 'this-boot');
  put('proc/uptime', '864000.00 1.00');
  put(`boot/vmlinuz-${OLD}`);
  const nextBoot = async (upgraded = false) => {
    const { answer } = await node.ask('update.list', { boot: true, upgraded });
    return answer.result ?? answer;
  };
  const warningCodes = async () => (await nextBoot()).warnings.map(({ code }: { code: string }) => code);
  return { put, prints, nextBoot, warningCodes };
}

test('a module will be built only where the headers come too, and where it asks for that', async () => {
  const { put, prints, nextBoot } = nodeWithKernel();
  const installs = (...names: string[]) =>
    prints(
      'apt-get',
      names.map((name) => `Inst ${name} (1 Proxmox [amd64])`),
    );
  prints('dkms', [`r8125/9.016.01, ${OLD}, x86_64: installed`, `manual/1, ${OLD}, x86_64: installed`]);
  put('usr/src/r8125-9.016.01/dkms.conf', 'AUTOINSTALL="yes"\n');
  put('usr/src/manual-1/dkms.conf', '#AUTOINSTALL="yes"\n');
  installs(`proxmox-kernel-${NEW}-signed`);
  expect(await nextBoot()).toEqual({ kernel: OLD, missingModules: [], warnings: [] });
  expect(await nextBoot(true)).toMatchObject({
    kernel: NEW,
    missingModules: [{ name: 'manual' }, { name: 'r8125', lacksHeaders: true }],
  });
  installs(`proxmox-kernel-${NEW}-signed`, `proxmox-headers-${NEW}`);
  expect((await nextBoot(true)).missingModules).toEqual([{ name: 'manual', lacksHeaders: false }]);
});

test('after the installation only an installed module counts, and a dkms that fails proves nothing', async () => {
  const { put, prints, nextBoot } = nodeWithKernel();
  put(`boot/vmlinuz-${NEW}`);
  prints('dkms', [
    'added/1.0: added',
    `built/1.0, ${OLD}, x86_64: installed`,
    `built/1.0, ${NEW}, x86_64: built`,
    `fine/1.0, ${NEW}, x86_64: installed (original_module exists)`,
    `older-dkms, 1.0, ${NEW}, x86_64: installed`,
  ]);
  expect((await nextBoot()).missingModules).toMatchObject([{ name: 'added' }, { name: 'built' }]);
  prints('dkms', [], 4);
  expect(JSON.stringify(await nextBoot())).toContain('dkms said');
  prints('dkms', ['something else']);
  expect(JSON.stringify(await nextBoot())).toContain('does not know: something else');
});

test('the usual warnings of the boot loader are foreseen, and the logs since the boot add the others', async () => {
  const { put, warningCodes } = nodeWithKernel();
  for (const path of ['sys/firmware/efi/systab', 'boot/grub/x86_64-efi/core.efi', 'boot/efi/EFI/BOOT/BOOTX64.efi'])
    put(path);
  expect(await warningCodes()).toEqual(['grub-efi']);
  put('var/lib/dpkg/info/grub-efi-amd64.postinst');
  const debconf = (value: boolean) =>
    `Name: grub2/force_efi_extra_removable\nValue: ${value}\n\nName: b\nValue: true\n`;
  put('var/cache/debconf/config.dat', debconf(false));
  expect(await warningCodes()).toEqual(['removable']);
  put('var/cache/debconf/config.dat', debconf(true));
  expect(await warningCodes()).toEqual([]);

  const unforeseen = 'grub-install: warning: EFI variables cannot be set on this system.';
  const log = [
    'Setting up libgpg-error0:amd64 (1.46-1) ...',
    'Warning: os-prober will not be executed to detect other bootable partitions.',
    'No /etc/kernel/proxmox-boot-uuids found, skipping ESP sync.',
    'Installation finished. No error reported.',
    "Removable bootloader found at '/boot/efi/EFI/BOOT/BOOTX64.efi', but GRUB packages not set up to update it!",
    'WARN: /dev/disk/by-uuid/AAAA-0001 does not exist',
    unforeseen,
  ];
  put('etc/kernel/proxmox-boot-uuids', 'AAAA-0001\nAAAA-0002\n');
  put('dev/disk/by-uuid/AAAA-0002');
  put(`${RUNS}/a.log`, log.join('\n'));
  put(`${RUNS}/a.json`, '{"bootId":"earlier-boot"}');
  expect(await warningCodes()).toEqual(['esp:AAAA-0001']);
  put(`${RUNS}/a.json`, '{"bootId":"this-boot"}');
  expect(await warningCodes()).toEqual(['esp:AAAA-0001', unforeseen, 'removable']);
});

test('a kernel that the last boot has passed over is warned of', async () => {
  const { put, warningCodes } = nodeWithKernel();
  put(`boot/vmlinuz-${NEW}`);
  expect(await warningCodes()).toEqual([]);
  put('proc/uptime', '0.00 0.00');
  await expect.poll(warningCodes, { interval: 500 }).toEqual(['passed-over']);
});

describe('guards', () => {
  eachTestHasNode(PENDING_UPGRADE);

  // biome-ignore format: this is a table
  test.each<Row>([
    ['no module counts as built while the next kernel is unknown', { 'tools/dkms': 'echo "zfs/2.2.7: added"' }, ['update.list', { boot: true }], 'unavailable: no kernel was found'],
  ])('%s', (_name, given, call, refusal) => expectRefusal(call, refusal, given));

  test('the next boot is not told from an upgrade that apt cannot work out', () =>
    expectRefusal(['update.list', { boot: true, upgraded: true }], 'unavailable: broken packages', {
      'tools/apt-get': failing('E: broken packages'),
    }));
});
