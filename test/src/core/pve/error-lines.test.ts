import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { thinPoolAdvice } from '../../../../adapters/simulator/cluster/thin-pools.ts';
import { firstErrorLines } from '../../../../src/core/pve/error-lines.ts';

const CT_FAILED = "startup for container '100' failed";
const VM_FAILED = 'start failed: QEMU exited with code 1';
const TAR_FAILED = "command 'tar cpf - | zstd' failed: exit code 2";

/** The lines that must be shown begin with `>`, and so does the status. */
test.each<[string, string, string[]]>([
  // After rtedpro-cpu/dockermox, issue 3.
  [
    'the first errors of LXC',
    CT_FAILED,
    [
      '>run_apparmor_parser: 916 Failed to run apparmor_parser: Cache read/write disabled: interface file missing.',
      '>remove_apparmor_namespace: 884 No such file or directory - Error removing AppArmor namespace',
      'apparmor_prepare: 1088 Failed to load generated AppArmor profile',
      '>lxc_init: 877 Failed to initialize LSM',
      '__lxc_start: 2034 Failed to initialize container "100"',
    ],
  ],
  // After whiskerz007/proxmox_hassio_lxc, issue 51.
  [
    'the echoes, where there is nothing else',
    `>${CT_FAILED}`,
    [
      '>run_buffer: 321 Script exited with status 1',
      '>lxc_init: 847 Failed to run lxc.hook.pre-start for container "100"',
      '__lxc_start: 2008 Failed to initialize container "100"',
    ],
  ],
  // The next four are after notes in public repositories.
  [
    'a crash of QEMU, behind a reset that did not work',
    VM_FAILED,
    [
      ">error writing '1' to '/sys/bus/pci/devices/0000:02:00.0/reset': Inappropriate ioctl for device",
      "failed to reset PCI device '0000:02:00.0', but trying to continue as not all devices need a reset",
      ">kvm: ../hw/pci/pci.c:1815: pci_irq_handler: Assertion '0 <= irq_num && irq_num < PCI_NUM_PINS' failed.",
    ],
  ],
  [
    'a missing bridge',
    VM_FAILED,
    [">bridge 'vmbr0' does not exist", '>kvm: -netdev type=tap: network script failed with status 512'],
  ],
  [
    'a feature that the processor lacks',
    `>${VM_FAILED}`,
    [">kvm: warning: host doesn't support requested feature: CPUID.01H:ECX.aes"],
  ],
  [
    'a missing bus, and no complaint of Perl',
    VM_FAILED,
    [
      'Use of uninitialized value in split at /usr/share/perl5/PVE/QemuServer/Cloudinit.pm line 105.',
      'generating cloud-init ISO',
      ">kvm: -device ide-cd,bus=ide.1,unit=0: Bus 'ide.1' not found",
    ],
  ],
  ['the step at which it broke off too', '>backup write data failed: broken pipe', ['>unable to set notes']],
  ['a cause in another language', `>${VM_FAILED}`, ['generating cloud-init ISO', '>Freigabe nicht eingehängt']],
  [
    'a cause without a word of failure, behind an error that was survived',
    VM_FAILED,
    [
      '>failed to reset PCI device',
      '>kvm: memdev=mem0 is ambiguous',
      'stopping swtpm instance (pid 7) due to QEMU startup error',
    ],
  ],
  [
    'a cause without a word of failure, before what follows from it',
    TAR_FAILED,
    ['>mount: /mnt/vzsnap0: Structure needs cleaning', '>umount: /mnt/vzsnap0: cannot unmount'],
  ],
  [
    'a sentence that ZFS breaks in two',
    TAR_FAILED,
    [
      'total estimated size is 1.2M',
      "warning: cannot send 'a@b': Broken pipe",
      '>cannot receive incremental stream: most recent snapshot of rpool/a does not',
      '>match incremental source',
    ],
  ],
  ['an announced reason', TAR_FAILED, ['>Error: upload failed', '>Caused by:', '>    certificate has expired']],
  [
    'one of many alike errors, and the fatal one behind them',
    TAR_FAILED,
    [
      ...['>tar: ./a', 'tar: ./b', 'tar: ./c', 'tar: ./d'].map((file) => `${file}: Cannot stat: No such file`),
      '>zstd: error 70 : No space left on device',
      'tar: Exiting with failure status due to previous errors',
    ],
  ],
  [
    'a status that says why, without the progress before it',
    '>got timeout',
    ['mounted /srv', 'TASK ERROR: got timeout'],
  ],
  ['a status that says why, with the error before it', '>got timeout', ['>iscsiadm: Could not login']],
  ['a warning, where the log has nothing else', `>${TAR_FAILED}`, ['>tar: warning: short read']],
  [
    'the failed read of ZFS, and not only what the receiver made of it',
    TAR_FAILED,
    [">warning: cannot send 'a@b': Input/output error", '>cannot receive new filesystem stream: checksum mismatch'],
  ],
])('the error lines are %s', (_, status, log) => {
  const plain = (line: string) => line.replace(/^>/, '');
  const shown = [...log, status].filter((line) => line.startsWith('>')).map((line) => plain(line).trim());
  expect(firstErrorLines(plain(status), log.map(plain))).toEqual(shown);
  const advice = thinPoolAdvice({ type: 'lvmthin' }, 'vm-100-disk-0');
  expect(firstErrorLines(plain(status), [...advice, ...log.map(plain)])).toEqual(shown);
});

test('what the other node of a replication has printed is quoted without its prefixes', () => {
  const log = ['2026-12-29 07:05:21 101-0: (remote_prepare_local_job) Host key verification failed.'];
  expect(firstErrorLines("command 'ssh' failed: exit code 255", log)).toEqual(['Host key verification failed.']);
});

test('a long command keeps its programs, and a long line its end', () => {
  const options = "-o 'BatchMode=yes' ".repeat(30);
  expect(
    firstErrorLines(`command 'set -o pipefail && pvesm export a | /usr/bin/ssh ${options}' failed: got timeout`),
  ).toEqual(["command 'pvesm export … | ssh …' failed: got timeout"]);
  expect(firstErrorLines(`kvm: ${options}: Device is busy`)[0]).toMatch(/^kvm: .{250,280}Device is busy$/);
});

test('secrets are masked in the status and in the log', () => {
  const lines = firstErrorLines('cannot reach https://bob:hunter2secret@nas/', ['error: PASSWORD=hunter2secret']);
  expect(lines).toHaveLength(2);
  expect(lines.join()).not.toContain('hunter2');
});

test('the warnings about rights of a deleted token are never a cause', () => {
  const recorded = new URL(
    '../../../fixtures/recordings/pve/failover/replication-log-after-token-removal.json',
    import.meta.url,
  );
  const log = [...readFileSync(recorded, 'utf8').matchAll(/"t": "(.*)"/g)].map(([, line]) => line!);
  expect(firstErrorLines('', log)).toEqual(['cannot receive incremental stream: out of space']);
  const warning = "user config - ignore invalid acl token 'bascule@pve!operate'";
  expect(firstErrorLines(`${warning}\nno quorum`, [`ERROR: ${warning}`, `[pve2] ${warning}`])).toEqual(['no quorum']);
  expect(firstErrorLines(`command 'pct start' failed: ${warning}`)).toEqual(["command 'pct start' failed"]);
});
