import { expect, test } from 'vitest';
import { describeServer } from '../../../../handlers/backup/inventory/storage-remarks.ts';

const server = { storage: 'pbs', host: 'pve2', node: 'pve2' };

test.each([
  ['is not named without backups there', 'pve2', ['nas'], /^$/],
  ['is named for a guest of another node', 'pve1', ['pbs'], /^pve2 serves pbs.* while that is down\.$/],
  ['names a guest of its own node', 'pve2', ['pbs'], /without a backup elsewhere: 102 git\.$/],
  ['does not if that has another backup', 'pve2', ['pbs', 'nas'], /while that is down\.$/],
])('the server of a backup storage %s', (_name, node, storages, words) => {
  const backups = storages.map((storage) => ({ storage, vmid: 102 }));
  expect(describeServer(server, [{ vmid: 102, name: 'git', node }], backups).join()).toMatch(words);
});
