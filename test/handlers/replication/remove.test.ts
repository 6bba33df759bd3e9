import { expect, test } from 'vitest';
import { planOf } from '../../support/commands/call-command.ts';
import { expectPlan, type Row } from '../../support/commands/command-cases.ts';
import { fourNodes, job } from '../../support/commands/fake-cluster-reader.ts';
import { dangerCodes } from '../../support/commands/outcomes.ts';
import { asIs, expectRefusedWithAdvice, jobInRemoval, type RefusalRow } from '../../support/commands/refusal-cases.ts';
import { guest, off, underHa, world } from '../../support/commands/scenario.ts';
import { gone, LAST_COPY, needs, otherJob, theJob } from './job-scenario.ts';

for (const [verb, title, refusal] of [
  ['remove', /^Remove/, /removed$/],
  ['renew', /^Renew/, /renewed$/],
] as const) {
  test.each<Row>([
    ['counts a second replica', { dangers: [] }, otherJob('103-1')],
    ['does not count one that is being removed', { dangers: ['last-replica'] }, otherJob('103-1', { removing: true })],
    ['does not count that of another guest', { dangers: ['last-replica'] }, otherJob('110-0')],
    ['warns that HA needs the copy', { dangers: ['last-replica', 'ha-managed'] }, underHa(103)],
    ['keeps the copy while the original is unreachable', needs('ovh2'), guest(103, { node: 'ovh2' }), off('ovh2')],
    ['keeps it if the node of the original has left', needs('ovh1'), gone('ovh1')],
    ['does without the state of the job', { facts: [/unknown/] }, world({ states: [] })],
  ])(`replication ${verb} %s`, (_name, expected, ...given) =>
    expectPlan(`replication ${verb}`, expected, theJob, ...given),
  );

  test(`replication ${verb} says that the only copy is deleted`, () =>
    expectPlan(
      `replication ${verb}`,
      {
        title,
        refusal,
        dangers: ['last-replica'],
        facts: [LAST_COPY],
        preview: { lines: [], dangers: [{ code: 'no-undo', says: /ovh3/ }] },
        result: { lines: [/within a minute/] },
      },
      theJob,
    ));
}

test.each<RefusalRow>([
  ['replication remove', 'an unknown job', { job: '104-0' }, asIs, 'not-found', /No such replication job was found/],
  ['replication remove', 'removing twice', { job: '103-0' }, jobInRemoval, 'conflict', /already being removed/],
])('%s refuses %s, says why and what next', expectRefusedWithAdvice);

test('removing the last copy says so, removing one of two does not', async () => {
  const world = fourNodes();
  expect(dangerCodes(await planOf('replication remove', { job: '103-0' }, world))).toEqual(['last-replica']);
  world.jobs.push(job('103-1', 'ovh1', 'ovh4'));
  expect(dangerCodes(await planOf('replication remove', { job: '103-0' }, world))).toEqual([]);
});
