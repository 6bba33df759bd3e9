import { expect, test } from 'vitest';
import { failoverPrunesCheck } from '../../../handlers/checks/failover-prunes.ts';
import { planOf } from '../../support/commands/call-command.ts';
import { backupJob, prunable } from '../../support/commands/fake-cluster-reader.ts';
import { hidden, preferring, ruled, unanswered } from '../../support/commands/scenario.ts';
import { forAll, jobs, keepsOne, kept, strictOnOvh2 } from './backup-scenarios.ts';
import { cases } from './cases.ts';
import { expectFindings, NOTHING, type Row, risk } from './findings.ts';
import { ha, haRule } from './sample-changes.ts';

test('ha set nodes:any names a job that would prune on a node which the rule had kept the guest from', async () => {
  const world = cases.find(({ title }) => title === 'ha set')!.world();
  world.backupJobs = [backupJob('strict', [], { all: true, node: 'ovh2', keep: { last: 1 } })];
  world.backups = [prunable(103, 400 * 24)];
  const { risks } = await planOf('ha set', { vmid: '103', nodes: 'any' }, world);
  expect(risks.find(({ code }) => code === 'failover-prunes')?.says).toMatch(/to ovh2, backup job strict .* deletes 1/);
});

const rule = (priorities: Record<string, number>, strict = true) => haRule({ home: preferring(priorities, strict) });

const PRUNES = [risk('failover-prunes', 103, 'to ovh2', 'job strict', 'deletes 2 backups of it on backups')];

// biome-ignore format: this is a table
test.each<Row>([
  ['warns where a guest that is new to HA may meet a job that keeps one', ha({ how: 'add' }), PRUNES],
  ['warns where a rule gains that node', rule({ ovh1: 2, ovh2: 1 }), PRUNES, ruled(103, { ovh1: 1 }, true)],
  ['warns where a rule is no longer strict', rule({ ovh1: 1 }, false), PRUNES, ruled(103, { ovh1: 1 }, true)],
  ['says nothing where a strict rule keeps it from there', rule({ ovh1: 2, ovh3: 1 }), NOTHING],
  ['says nothing of a rule that stays as it is', rule({ ovh1: 2, ovh2: 1 }), NOTHING, ruled(103, { ovh1: 2, ovh2: 1 }, true)],
  ['says nothing of a guest that leaves HA', [ha({ how: 'remove' }), haRule({ home: preferring({ ovh1: 1 }), vmids: [110] })], NOTHING, ruled(103, { ovh1: 1 }, true)],
  ['says nothing of another guest', ha({ how: 'add', vmid: 110 }), NOTHING],
  ['says nothing without backups', ha({ how: 'add' }), NOTHING, kept(103)],
  ['says nothing where a young backup only rotates out', ha({ how: 'add' }), NOTHING, kept(103, 0.4), jobs(forAll('mild', { node: 'ovh2', keep: { last: 7 } }))],
  ['counts no backups of a hidden guest', ha({ how: 'add' }), [risk('failover-prunes', 103, 'deletes backups of it')], hidden(103)],
  ['does not take an unread storage for an empty one', ha({ how: 'add' }), [risk('failover-prunes', 103, 'may delete', 'backups cannot be read')], unanswered('storedBackups')],
  ['leaves unread jobs to another check', ha({ how: 'add' }), NOTHING, unanswered('backupJobs')],
  ['warns where its rule is removed', haRule({ vmids: [] }), PRUNES, ruled(103, { ovh1: 1 }, true)],
  ['warns where it is one of two that are new to HA', [ha({ how: 'add', vmid: 110 }), ha({ how: 'add' })], PRUNES],
])('the check failover-prunes %s', (_name, changes, finds, ...given) =>
  expectFindings(failoverPrunesCheck, changes, finds, strictOnOvh2, kept(103, 400, 401), ...given),
);

test('the check failover-prunes names two nodes in one danger', () =>
  expectFindings(
    failoverPrunesCheck,
    ha({ how: 'add' }),
    [risk('failover-prunes', 103, 'to ovh2, backup job a', '. If HA', 'to ovh4, backup job b')],
    jobs(forAll('a', { node: 'ovh2', ...keepsOne }), forAll('b', { node: 'ovh4', ...keepsOne })),
    kept(103, 400),
  ));
