import { describe, expect, test } from 'vitest';
import type { Backup } from '../../../src/core/cluster/cluster.ts';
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

describe('among several backups', () => {
  const withThree = (marks: Partial<Backup> = {}) => ({
    ...fourNodes(),
    backups: [backup(110, 1), backup(110, 11, { volid: volume, ...marks }), backup(110, 35, { protected: true })],
  });

  test('backup delete refuses a failed backup only while it is the newest', async () => {
    const world = withThree({ verified: 'failed' });
    expect((await planOf('backup delete', wanted, world)).steps).toHaveLength(1);
    world.backups.shift();
    expect((await refusalOf('backup delete', wanted, world)).why).toContain('take over the damage');
  });

  test('backup delete deletes the one that was named', async () => {
    const { steps, risks } = await planOf('backup delete', wanted, withThree());
    expect(steps.map(({ call }) => call)).toMatchObject([
      { path: expect.stringContaining(encodeURIComponent(volume)) },
    ]);
    expect(risks).toEqual([]);
  });

  test('backup delete takes no other for one that is gone', async () => {
    const { why } = await refusalOf('backup delete', { ...wanted, volume: volume.replace('15', '14') }, withThree());
    expect(why).toContain('has no backup');
  });

  test.each([
    ['of another cluster', { owner: 'another-cluster' }, {}, 'another cluster has under the number 110'],
    [
      'with another name and network card',
      {},
      { name: 'tools', mac: 'BC:24:11:99:99:99' },
      'had the number 110 before',
    ],
  ] as const)('backup delete refuses one %s', async (_, marks, archive, why) => {
    const world = { ...withThree(marks), archived: { [volume]: archive } };
    expect((await refusalOf('backup delete', wanted, world)).why).toContain(why);
  });
});
