import { expect, test } from 'vitest';
import { goldenPlan, planOf, refusalOf } from '../../support/commands/call-command.ts';
import { fourNodes } from '../../support/commands/fake-cluster-reader.ts';
import { withCeph } from './with-ceph.ts';

test.each([
  ['ceph noout', { for: '2h' }, { noout: false }],
  ['ceph unset', {}, { noout: true, disksDown: 2 }],
])('%s plans what its golden file says', async (command, options, ceph) => {
  const { text, file } = goldenPlan(command, await planOf(command, options, withCeph(ceph)));
  await expect(text).toMatchFileSnapshot(file);
});

test('noout that is set already only gets an end, so that no undo unsets it', async () => {
  const { steps } = await planOf('ceph noout', { for: '2h' }, withCeph({ noout: true }));
  expect(steps.map(({ name }) => name)).toEqual(['end']);
});

test('nothing is planned without Ceph', async () => {
  expect((await refusalOf('ceph noout', { for: '2h' }, fourNodes())).why).toContain('has no Ceph');
});

test('until: is recorded as it is, and lies at most a day ahead', async () => {
  const [world, around] = [withCeph({ noout: true }), { now: Date.parse('2027-01-13T10:00:17Z') }];
  const plan = await planOf('ceph noout', { until: '18:00 UTC' }, world, around);
  expect(plan.steps[0]?.call).toMatchObject({ value: { until: '20270113T180000Z' } });
  expect((await refusalOf('ceph noout', { until: 'friday' }, world, around)).why).toContain('over 1 d');
});
