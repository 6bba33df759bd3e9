import { expect, test } from 'vitest';
import { planOf } from '../../support/commands/call-command.ts';
import { expectPlan, type Row, typed } from '../../support/commands/command-cases.ts';
import { fourNodes, withNodesOff } from '../../support/commands/fake-cluster-reader.ts';
import { expectRefusedWithAdvice, twoOff } from '../../support/commands/refusal-cases.ts';
import { off, underHa } from '../../support/commands/scenario.ts';
import { conflict, disabled, otherJob, theJob } from './job-scenario.ts';

const looksAt = (node: string) => ({ steps: [{ probe: { want: true }, observes: { nodes: [node], vmids: [103] } }] });
const warning = (end: RegExp) => ({ preview: { dangers: [expect.anything(), { says: end }] } });

// biome-ignore format: this is a table
test.each<Row>([
  ['pauses the job', { sent: [{ disable: 1 }] }],
  ['refuses a disabled job', conflict(/already disabled/), disabled],
  ['checks afterwards whether the copy on the target is kept', looksAt('ovh3'), off('ovh2')],
  ['checks the node of the guest if that is away', looksAt('ovh1'), off('ovh1')],
  ['warns of a move by HA', warning(/which HA may do by itself\.$/), underHa(103)],
  ['does not do so for a guest that HA leaves alone', warning(/if the guest moves there\.$/), underHa(103, { requested: 'ignored' })],
  ['does not choose between two jobs', { refused: 'bad-input', why: /103 has 2 jobs/, next: /job:/ }, typed({ job: '103' }), otherJob('103-1')],
])('replication disable %s', (_name, expected, ...given) =>
  expectPlan('replication disable', expected, theJob, ...given),
);

test('replication disable says what it does not prevent', () =>
  expectPlan(
    'replication disable',
    {
      title: /^Disable/,
      refusal: /disabled$/,
      dangers: [],
      facts: [/^Schedule: /],
      preview: { lines: [/not stopped/], dangers: [{ code: 'caution' }, { code: 'caution' }] },
    },
    theJob,
  ));

test('disabling a job asks no node that is down, so that a rescue is fast', async () => {
  const world = withNodesOff(fourNodes(), 'ovh1');
  const plan = await planOf('replication disable', { job: '103-0' }, world);
  expect(world.asked.filter((name) => /Detail|Configured|State|storages|disksOf/.test(name))).toEqual([]);
  expect(plan.guests).toMatchObject([{ vmid: 103, protected: 'unknown' }]);
});

test('replication disable needs quorum', () =>
  expectRefusedWithAdvice(
    'replication disable',
    '',
    { job: '103-0' },
    twoOff,
    'no-quorum',
    /The cluster has no quorum/,
  ));
