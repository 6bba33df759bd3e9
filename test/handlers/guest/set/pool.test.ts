import { describe, expect, test } from 'vitest';
import type { BackupJob } from '../../../../src/core/cluster/cluster.ts';
import type { StorageServer } from '../../../../src/core/cluster/storage-servers.ts';
import { expectPlan, type Row, typed } from '../../../support/commands/command-cases.ts';
import { backupJob } from '../../../support/commands/fake-cluster-reader.ts';
import { all, guest, hidden, world } from '../../../support/commands/scenario.ts';
import { actions, PLANNED, plan, refusal, sent, UNCHANGED, usual, without, worldWith } from './cases.ts';

const lacks = (right: string, path: string) => ({ refused: 'no-privilege', why: new RegExp(`${right} on ${path}$`) });

const pool = (from: string | undefined, to: string) => all(guest(103, { pool: from }), typed({ pool: to }));
const movesTo = (to: string) => ({ intent: { pool: { to } } });
const KEEPER = { vmid: 103, type: 'lxc', name: 'robotoff', status: 'running' } as const;
/** 103 serves the storage pbs, and the pool data has this job. */
const serverJoins = (job: Partial<BackupJob>, server: StorageServer['guest'] = KEEPER) =>
  all(
    pool('web', 'data'),
    world({
      storageServers: [{ storage: 'pbs', host: '10.1.0.103', node: 'ovh1', guest: server }],
      backupJobs: [backupJob('of-data', [], { pool: 'data', storage: 'pbs', ...job })],
    }),
  );
const elevenPools = all(...[...'kjihgfedcba'].map((name, index) => guest(300 + index, { pool: name })));

// biome-ignore format: this is a table
test.each<Row>([
  ['leaves a pool', { dangers: [], preview: { summary: /web → none$/, lines: [/rights/] } }, pool('web', 'None')],
  ['takes a pool whose name begins with none', movesTo('nonessential'), pool('web', 'nonessential'), world({ pools: ['nonessential'] })],
  ['takes a pool whose name ends with none', movesTo('ha-none'), pool('web', 'ha-none'), world({ pools: ['ha-none'] })],
  ['prefers the pool that is spelt as typed', movesTo('Web'), pool(undefined, 'Web'), world({ pools: ['web', 'Web'] })],
  ['has no pool to leave', UNCHANGED, pool(undefined, 'none')],
  ['does not claim that where pools are hidden', lacks('Pool.Audit', '/pool'), pool(undefined, 'none'), without('Pool.Audit', '/pool')],
  ['leaves a known pool without seeing all', PLANNED, pool('web', 'none'), without('Pool.Audit')],
  ['joins a known pool without seeing all', PLANNED, pool(undefined, 'web'), without('Pool.Audit')],
  ['needs the right on the old pool', lacks('Pool.Allocate', '/pool/web'), pool('web', 'data'), without('Pool.Allocate', '/pool/web')],
  ['needs that right on no other pool', PLANNED, pool(undefined, 'web'), without('Pool.Allocate'), without('SDN.Use', '/pool/web')],
  ['needs the right to move the guest', lacks('VM.Allocate', '/vms/103'), pool('web', 'data'), without('VM.Allocate')],
  ['warns if the token loses sight of the guest', { dangers: ['leaves-token'] }, pool('web', 'data'), without('VM.Audit')],
  ['does not warn if it sees the new pool', { dangers: [] }, pool('web', 'data'), without('VM.Audit'), without('SDN.Use', '/pool/data')],
  ['does not warn if it sees all guests', { dangers: [] }, pool('web', 'data'), without('VM.Audit'), without('SDN.Use', '/vms')],
  ['does not warn if it saw the guest without a pool', { dangers: [] }, pool(undefined, 'data'), without('VM.Audit')],
  ['does not deny a pool that it cannot see', lacks('Pool.Audit', '/pool/x'), pool('web', 'x'), without('Pool.Audit')],
  ['adds no server to a job that writes to it', { refused: 'conflict', why: /serves pbs.*of-data.*into itself/ }, serverJoins({})],
  ['adds it to a job on another storage', PLANNED, serverJoins({ storage: 'backups' })],
  ['adds it to a pool whose job is disabled', PLANNED, serverJoins({ enabled: false })],
  ['adds it to a pool whose job is for another node', PLANNED, serverJoins({ node: 'ovh3' })],
  ['adds another guest to that job', PLANNED, serverJoins({}, { ...KEEPER, vmid: 110 })],
  ['offers the first ten pools', { refused: 'not-found', next: /as a, b, .* j, or/ }, pool(undefined, 'x'), elevenPools],
  ['offers no pool of a hidden guest', { next: /^create/ }, pool(undefined, 'x'), guest(110, { pool: 'web' }), hidden(110)],
])('set %s', (_name, expected, ...given) => expectPlan('set', expected, usual, ...given));

describe('a pool', () => {
  test.each<[string | undefined, string, object, object]>([
    [undefined, 'web', { poolid: 'web' }, { poolid: 'web', delete: 1 }],
    ['web', 'none', { poolid: 'web', delete: 1 }, { poolid: 'web' }],
    ['web', 'Data', { poolid: 'data', 'allow-move': 1 }, { poolid: 'web', 'allow-move': 1 }],
  ])('a move from pool %s to %s needs an approval, and can be undone', async (old, pool, params, undo) => {
    const made = await plan({ pool }, worldWith({ pool: old }));
    expect(sent(made)).toEqual([{ vms: '103', ...params }]);
    expect(made.steps[0]?.undo?.[0]?.call).toEqual({ method: 'PUT', path: '/pools', params: { vms: '103', ...undo } });
    expect(actions(made)).toEqual(['guest.set disruptive']);
  });

  test('that has a backup job is left with a danger, and as that job would be removed', async () => {
    const backupJobs = [backupJob('of-web', [], { pool: 'web' }), backupJob('of-data', [], { pool: 'data' })];
    const world = worldWith({ pool: 'web' }, { backupJobs });
    const left = await plan({ pool: 'none' }, world);
    expect(left.risks).toMatchObject([{ says: 'The guest drops out of backup job of-web. No other job backs it up.' }]);
    expect(actions(left)).toEqual(['guest.set disruptive', 'backup.remove disruptive']);
    const moved = await plan({ pool: 'data' }, world);
    expect(moved.risks).toMatchObject([{ says: 'The guest drops out of backup job of-web. Job of-data takes it.' }]);
    expect(actions(moved)).toContain('backup.cover routine');
  });

  test('is refused if there is none of that name, or with the line that gives the token its right', async () => {
    expect((await refusal({ pool: 'wbe' })).why).toBe('There is no pool wbe');
    const world = worldWith();
    world.permissions['/pool/web'] = ['Pool.Audit'];
    expect(await refusal({ pool: 'web' }, world)).toMatchObject({
      why: "The bot's token lacks Pool.Allocate on /pool/web",
      next: expect.stringContaining('--privs Pool.Allocate,Pool.Audit; pveum acl modify /pool '),
    });
  });
});
