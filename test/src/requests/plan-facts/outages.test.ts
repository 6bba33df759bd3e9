import { expect, test } from 'vitest';
import type { Incident } from '../../../../src/core/alerts/incident.ts';
import { readNodeOutage } from '../../../../src/requests/plan-facts/outages.ts';
import { die, lose, powerLoss, recover, run, three } from '../../monitoring/node-timelines.ts';
import { T0, type Timeline, told } from '../../monitoring/timeline.ts';

/** Whether HA's fencing proves that the guests of a node have ended: `ct recover` starts them elsewhere then. */
function outage({ observations }: Timeline, state: Incident['state'] = 'open') {
  const news = told(observations).filter(({ incident }) => incident === 'node/ovh2');
  const incidents = async ({ states }: { readonly states?: readonly string[] }) =>
    states?.includes(state) ? [{ key: 'node/ovh2', state, news } as unknown as Incident] : [];
  return readNodeOutage({ incidents }, 'off', 'ovh2');
}

test('a node without power that HA has fenced is off', async () => {
  const { aliveAt, fencedAt } = (await outage(powerLoss(three())))!;
  expect(aliveAt).toBeLessThanOrEqual(T0 + 60);
  expect(fencedAt).toBeGreaterThan(T0 + 110);
});

test('a node that had only stopped services under HA was not reset, whatever HA calls it', async () => {
  const line = three();
  for (const sid of line.on('ovh2')) line.service(sid, { crm: 'stopped', state: 'stopped', request: 'stopped' });
  lose(line).until(180);
  for (const sid of line.on('ovh2')) line.service(sid, { node: 'ovh3', crm: 'stopped', state: 'stopped' });
  expect(await outage(line.until(300))).not.toHaveProperty('fencedAt');
});

test('a node that was back since and is lost again may run', async () => {
  const line = lose(three(), 110).until(180);
  recover(line, 'ovh2', 'ovh3');
  line.until(190).node('ovh2', { up: true, state: 'online' }).until(240);
  die(line, 'ovh2');
  const again = (await outage(line.until(340)))!;
  expect(again).not.toHaveProperty('fencedAt');
  expect(again.aliveAt).toBeGreaterThan(T0 + 180);
});

test('a node that is back was alive when its outage ended', async () => {
  const line = powerLoss(three());
  line.node('ovh2', { up: true, state: 'online' }).until(400);
  run(line, 'ovh3');
  const known = (await outage(line.until(420), 'resolved'))!;
  expect(known.aliveAt).toBeGreaterThan(T0 + 290);
  expect(known).not.toHaveProperty('fencedAt');
});
