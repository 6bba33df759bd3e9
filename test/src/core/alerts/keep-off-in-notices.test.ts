import { afterEach, expect, test } from 'vitest';
import { nextStep, worded } from '../../../../src/core/alerts/advice.ts';
import { defineSchedule } from '../../../../src/core/commands/schedule.ts';
import { OPS, openWorld, type World } from '../../../support/fakes/bot-world.ts';

let world: World;
afterEach(() => world.close());

test('what a schedule posts does not ask to start a node that must stay off', async () => {
  const reminder = defineSchedule({
    name: 'reminder',
    summary: 'Asks to switch a node on',
    schedule: '0 0 1 1 *',
    budget: 0,
    run: (context) =>
      context.postNotice({
        key: 'on',
        card: {
          title: 'ovh2 is off',
          tone: 'warning',
          lines: [nextStep({ id: 'start', says: 'switch ovh2 on again', needs: ['ovh2'] })],
        },
      }),
  });
  world = await openWorld({ automations: [reminder], simulator: { speed: 0 }, cluster: { alerts: [{ slack: OPS }] } });
  const lost = {
    severity: 'critical',
    cluster: 'off',
    incident: 'node/ovh2',
    node: 'ovh2',
    ...worded('ovh2'),
  } as const;
  const facts = { rescue: [{ job: '103-0', returns: 'ovh2' }] };
  await world.bot.incidents.take('off', [
    { ...lost, kind: 'node-lost', phase: 'opens' },
    { ...lost, kind: 'ha-failover', phase: 'goes-on', guest: { vmid: 103 }, from: 'ovh2', to: 'ovh3', facts },
  ]);
  await world.runs('reminder');
  expect(await world.oscar.reads('ovh2 is off', 'Next: do not start or reconnect ovh2')).not.toContain('on again');
});
