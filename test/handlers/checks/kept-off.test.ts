import { expect, test } from 'vitest';
import { planOf, refusalOf } from '../../support/commands/call-command.ts';
import { fourNodes } from '../../support/commands/fake-cluster-reader.ts';
import { cases } from './cases.ts';
import { switchOff } from './danger.ts';

/** 103 runs on ovh1, and is replicated to ovh3. */
function without(...nodes: string[]) {
  const world = fourNodes();
  for (const node of nodes) switchOff(world, node);
  return world;
}
const job = { job: '103-0' };
const order = (node: string) => ({ keptOff: [{ node, alert: 'k3m9x', isSoon: false }] });

test('a job is not run towards a node that must stay off, also before it has turned round', async () => {
  for (const ends of [{}, { source: 'ovh3', target: 'ovh1' }]) {
    const world = without('ovh3');
    world.jobs = [{ ...world.jobs[0]!, ...ends, disabled: true }];
    expect(await refusalOf('replication enable', job, world, order('ovh3'))).toMatchObject({
      why: 'this needs ovh3, which must not be started or reconnected yet',
      next: expect.stringContaining('alert show k3m9x'),
    });
  }
});

test('nothing is said of a job that gets disabled or leads elsewhere, or of a node that is up again', async () => {
  const plans = await Promise.all([
    planOf('replication disable', job, without('ovh3'), order('ovh3')),
    planOf('replication run', job, without('ovh2'), order('ovh2')),
    planOf('replication run', job, without(), order('ovh3')),
  ]);
  expect(plans.flatMap(({ risks }) => risks.map(({ code }) => code))).not.toContain('kept-off');
});

test('a rule that makes HA prefer the node says the order, and one that only names it does not', async () => {
  const { world: underHa, around } = cases.find(({ command }) => command.name === 'ha set')!;
  const saidOf = async (nodes: string) => {
    const world = underHa();
    switchOff(world, 'ovh3');
    const { risks } = await planOf('ha set', { vmid: '103', nodes, strict: 'no' }, world, {
      ...around,
      ...order('ovh3'),
    });
    return risks.find(({ code }) => code === 'kept-off')?.says;
  };
  expect(await saidOf('ovh3,ovh1')).toMatch(
    /^After this, HA may move guests to ovh3 as soon as that is up\. Do not start or reconnect ovh3\./,
  );
  expect(await saidOf('ovh1,ovh3')).toBeUndefined();
});
