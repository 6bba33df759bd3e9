import { expect, test } from 'vitest';
import { textOf } from '../../src/incidents/alerts-without-chat.ts';
import { TONES } from '../../src/incidents/outcomes/sample-outcomes.ts';
import { answerOf, noAlerts } from '../../support/commands/call-command.ts';
import { fourNodes, withNodesOff } from '../../support/commands/fake-cluster-reader.ts';
import { standbyAlerts } from './quorum/memberships.ts';

test('cluster status names HA errors and failing replication', async () => {
  const world = fourNodes();
  world.services = [{ sid: 'ct:103', node: 'ovh1', crmState: 'error', state: 'error' }];
  world.states = ['103-0', '110-0'].map((id) => ({
    ...world.states[0]!,
    id,
    failCount: 3,
    error: 'No route to host',
  }));
  const card = await answerOf('cluster status', {}, world);
  expect(card.tone).toBe('warning');
  expect(card.lines).toEqual([
    'HA ct:103 on ovh1: error',
    'Replication FAILED: 103-0, 110-0 to ovh3. No route to host',
  ]);
});

test('cluster status and replication list give a disabled job neither a tick nor a warning', async () => {
  const world = fourNodes();
  world.jobs = [{ ...world.jobs[0]!, disabled: true }];
  const card = await answerOf('cluster status', {}, world);
  expect(card.tone).toBe('plain');
  expect(card.facts).toContainEqual({ label: 'Replication', value: '0 of 1 job OK; 103-0 disabled' });
  expect(await answerOf('replication list', {}, world)).toMatchObject({
    title: '0 of 1 replication job OK, 1 disabled: cluster off',
    tone: 'plain',
  });
});

test('what HA and replication do on a node that is down is not called well', async () => {
  const world = withNodesOff(fourNodes(), 'ovh1');
  world.services = [
    { sid: 'ct:103', node: 'ovh1', state: 'started' },
    { sid: 'ct:110', node: 'ovh2', state: 'started' },
  ];
  world.states = [];
  const card = await answerOf('cluster status', {}, world);
  expect(card.facts).toContainEqual({ label: 'HA', value: '1 of 2 started, 1 unknown (node unreachable)' });
  expect(card.facts).toContainEqual({
    label: 'Replication',
    value: '0 of 1 job OK; 103-0 unknown',
  });
});

test('a standby that is off, and takes the quorum along, is neither a problem nor green', async () => {
  const world = withNodesOff({ ...fourNodes(), nodes: fourNodes().nodes.slice(0, 2), jobs: [], states: [] }, 'ovh2');
  const card = await answerOf('cluster status', {}, world, { alerts: standbyAlerts });
  expect(card).toMatchObject({ title: expect.stringContaining('No quorum, as expected'), tone: 'plain' });
  const unmonitored = { ...standbyAlerts, outcomes: noAlerts.outcomes };
  expect(await answerOf('cluster status', {}, world, { alerts: unmonitored })).toMatchObject({ tone: 'plain' });
});

test.each(TONES)('cluster status has a green tick only if all is good (%s): “%s”', async (tone, words, outcomes) => {
  const card = await answerOf('cluster status', {}, fourNodes(), {
    alerts: { ...noAlerts, outcomes: async () => outcomes },
  });
  expect([card.tone, textOf(card)]).toEqual([tone, expect.stringContaining(words)]);
});

test.each([
  ['no guest unknown that it counts as running', ['ovh2', 'ovh3', 'ovh4'], false],
  ['a guest unknown whose node is unreachable', ['ovh1', 'ovh3', 'ovh4'], true],
  ['a guest unknown that monitoring doubts in spite of quorum', [], true],
])('cluster status calls %s', async (_name, off, isUnknown) => {
  const doubt = { question: 'guest-runs', state: 'unknown', why: 'not checked', guest: { vmid: 103 } } as const;
  const card = await answerOf('cluster status', {}, withNodesOff(fourNodes(), ...off), {
    alerts: { ...noAlerts, outcomes: async () => [doubt] },
  });
  expect(textOf(card).includes('Guest 103: unknown')).toBe(isUnknown);
});
