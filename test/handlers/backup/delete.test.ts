import { expect, test } from 'vitest';
import { planOf, refusalOf } from '../../support/commands/call-command.ts';
import { backup, fourNodes } from '../../support/commands/fake-cluster-reader.ts';

const volume = 'backups:backup/vzdump-lxc-110-2026_11_15-02_30_00.tar.zst';
const wanted = { vmid: '110', volume };

function withBackup(more = {}) {
  const world = fourNodes();
  world.backups = [backup(110, 11, { volid: volume, ...more })];
  return world;
}

test('backup delete deletes that one volume, and says when no other is left', async () => {
  const plan = await planOf('backup delete', wanted, withBackup());
  const path = `/nodes/${plan.target.node!}/storage/backups/content/${encodeURIComponent(volume)}`;
  expect(plan.steps.map(({ call }) => call)).toEqual([{ method: 'DELETE', path, params: {} }]);
  expect(plan.risks.map(({ code }) => code)).toContain('last-backup');
});

test('backup delete refuses one that is protected', async () => {
  expect((await refusalOf('backup delete', wanted, withBackup({ protected: true }))).why).toBe(
    'The backup is protected',
  );
});

test('backup delete does not reach the backup of another guest', async () => {
  expect((await refusalOf('backup delete', { vmid: '103', volume }, withBackup())).kind).toBe('not-found');
});

test('backup delete refuses that of an earlier guest with the same number and name', async () => {
  const world = withBackup();
  world.archived = { [volume]: { mac: 'BC:24:11:99:99:99' } };
  expect((await refusalOf('backup delete', wanted, world)).why).toContain('another guest that had the number 110');
});
