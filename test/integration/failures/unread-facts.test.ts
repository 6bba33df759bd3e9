import { expect, test } from 'vitest';
import { checks } from '../../../handlers/checks/index.ts';
import { makeCheckedPlan } from '../../../src/core/changes/checked-plan.ts';
import type { ClusterReader } from '../../../src/core/cluster/cluster.ts';
import type { ChangeCommand, ReadCommand, ReadContext } from '../../../src/core/commands/command.ts';
import { QUORUM_OK } from '../../../src/core/text/common-words.ts';
import { changeGuest } from '../../handlers/checks/danger.ts';
import { answerOf, commandNamed, noAlerts, parse, planContext } from '../../support/commands/call-command.ts';
import { card, fourNodes } from '../../support/commands/fake-cluster-reader.ts';
import { fakeNodes } from '../../support/commands/fake-nodes.ts';
import { failure } from '../../support/commands/scenario.ts';

function contextWithout(question: keyof ClusterReader, world = fourNodes()) {
  const context = planContext(world);
  for (const reader of [context.reader, context.everything])
    Object.assign(reader, { [question]: async () => failure() });
  return context;
}

function planWithout(question: keyof ClusterReader, name: string, given: Record<string, string>, world = fourNodes()) {
  const command = commandNamed(name) as ChangeCommand;
  return makeCheckedPlan(command, parse(command, given), contextWithout(question, world), checks);
}

function answerWithout(question: keyof ClusterReader, name: string, world = fourNodes()) {
  const command = commandNamed(name) as ReadCommand;
  const context = { ...contextWithout(question, world), alerts: noAlerts };
  return command.answer(parse(command, {}), context as unknown as ReadContext);
}

test.each(['haServices', 'replicationJobs', 'replicationState'] as const)(
  'the cluster status is not green while %s has no answer',
  async (question) => {
    expect((await answerOf('cluster status', {}, fourNodes())).tone).toBe('good');
    expect((await answerWithout(question, 'cluster status')).tone).toBe('warning');
  },
);

test('storages that were not read are not said to be missing', async () => {
  await expect(answerWithout('storages', 'storage space')).rejects.toMatchObject({ failure: { kind: 'unavailable' } });
});

test('a template is not said to be missing while the list of downloads has no answer', async () => {
  const planned = planWithout('offeredTemplates', 'ct create', { hostname: 'a', node: 'ovh1', template: 'rocky' });
  await expect(planned).rejects.toMatchObject({ failure: { kind: 'unavailable' } });
});

test('a destroy says that it could not look for other disks of the guest', async () => {
  const { observations } = await planWithout('disksOf', 'ct destroy', { vmid: '110' });
  expect(observations).toContainEqual({ label: 'Other disks with its number', value: 'unknown: timeout' });
});

test('a start counts a guest whose lease cannot be read as not compared', async () => {
  const world = fourNodes();
  changeGuest(world, 117, { networks: [card('dhcp')] });
  const { observations } = await planWithout('containerInterfaces', 'ct start', { vmid: '110' }, world);
  expect(observations.map(({ label }) => label)).toContain('Addresses not compared');
});

test('two nodes are not said to need each other while corosync has not told its rules', async () => {
  const world = fourNodes();
  world.nodes = world.nodes.slice(0, 2);
  const nodes = fakeNodes(['ovh1'], { quorumFacts: async () => failure() });
  expect((await answerOf('quorum', {}, world, { nodes })).title).toBe(`${QUORUM_OK}, may need both nodes: cluster off`);
});
