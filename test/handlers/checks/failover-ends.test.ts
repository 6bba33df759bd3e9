import { test } from 'vitest';
import { failoverEndsCheck } from '../../../handlers/checks/failover-ends.ts';
import { underHa, world } from '../../support/commands/scenario.ts';
import { action, expectFindings, NOTHING, type Row } from './findings.ts';
import { ha, replication } from './sample-changes.ts';

const remove = replication({ how: 'remove', does: ['deletes', 'ends-failover'] });
const add = replication({ how: 'add', job: '103-1', target: 'ovh2' });
const addFor150 = replication({ how: 'add', vmid: 150, job: '150-0', target: 'ovh2' });

const LIKE_LEAVING_HA = [action('ha.remove', 'disruptive', 103)];

test.each<Row>([
  ['counts the removal of a job as leaving HA', remove, LIKE_LEAVING_HA],
  ['does not for a guest without HA', remove, NOTHING, world({ services: [] })],
  ['does not for one that HA ignores', remove, NOTHING, underHa(103, { requested: 'ignored' })],
  ['does not where the plan adds another job', [remove, add], NOTHING],
  ['does where that job is of another guest', [remove, addFor150], LIKE_LEAVING_HA],
  ['lets one person pause a job', replication({ how: 'disable', does: ['ends-failover', 'keeps-data'] }), NOTHING],
])('the check failover-ends %s', (_name, changes, finds, ...given) =>
  expectFindings(failoverEndsCheck, changes, finds, underHa(103), ...given),
);

test('the check failover-ends does not take an addition to HA for a new job', () =>
  expectFindings(
    failoverEndsCheck,
    [replication({ how: 'remove', does: ['ends-failover'] }), ha({ how: 'add' })],
    [action('ha.remove', 'disruptive', 103)],
    underHa(103),
  ));
