import { expect, test } from 'vitest';
import { type Recording, recording } from '../recordings.ts';
import { replay } from '../replay.ts';

test('the kernel that boots is one that proxmox-boot-tool puts into the menu, and no copy that dpkg has left', async () => {
  const recorded = recording('updates/never-refreshed');
  const kernels = ['6.8.12-9-pve', '6.8.12-15-pve', '6.8.12-15-pve.dpkg-tmp', '6.16.3+deb13-amd64'];
  const folders = { ...recorded.folders, '/boot': kernels.map((release) => `vmlinuz-${release}`) };
  const sizes = {
    name: 'stat',
    args: ['-c', '%s', ...folders['/boot'].toSorted().map((name) => `/boot/${name}`)],
    code: 0,
    out: '',
  };
  const withFiles = (files: Record<string, string>): Recording => {
    const inEtc = Object.entries(files).map(([name, text]) => [`/etc/kernel/${name}`, `${text}\n`]);
    const programs = [...recorded.programs, sizes];
    return { ...recorded, folders, programs, files: { ...recorded.files, ...Object.fromEntries(inEtc) } };
  };
  const esp = { 'proxmox-boot-uuids': 'AB12-CD34' };
  const answers = await replay([
    withFiles({}),
    withFiles(esp),
    withFiles({ ...esp, 'proxmox-boot-manual-kernels': '6.16.3+deb13-amd64' }),
    withFiles({ ...esp, 'proxmox-boot-pin': '6.8.12-15-pve', 'next-boot-pin': '6.8.12-9-pve' }),
  ]);
  expect(answers.map(({ kernel }) => kernel.boots)).toEqual([
    '6.16.3+deb13-amd64',
    '6.8.12-15-pve',
    '6.16.3+deb13-amd64',
    '6.8.12-9-pve',
  ]);
});
