import { expect, test } from 'vitest';
import { afterFailover, BALANCES, DISABLED, KEEP, PREFERS_HOME } from '../../incidents/outage-cards.ts';
import { die } from '../../monitoring/node-timelines.ts';

// biome-ignore format: this is a table
test.each<[string, object, object, object, string, string[]]>([
  ['an enabled job', {}, {}, {}, 'to-be-overwritten', [KEEP]],
  ['a disabled job and equal priorities', {}, DISABLED, {}, 'kept', []],
  ['a disabled job and a preferred node', PREFERS_HOME, DISABLED, {}, 'to-be-overwritten', [KEEP]],
  ['failback switched off as well', PREFERS_HOME, DISABLED, { failback: 0 }, 'kept', []],
  ['only failback switched off', PREFERS_HOME, {}, { failback: 0 }, 'to-be-overwritten', [KEEP]],
  ['the load balancer', BALANCES, DISABLED, { failback: 0 }, 'unknown', [KEEP]],
  ['the balancer switched off for the guest', BALANCES, DISABLED, { 'auto-rebalance': 0 }, 'kept', []],
  ['a balancer without that switch', { ...BALANCES, settings: { failback: 1 } }, DISABLED, {}, 'unknown', ['Take 103 out of HA']],
  ['a rule of an unknown kind', { rule: { type: 'rack-affinity' } }, DISABLED, {}, 'unknown', ['Take 103 out of HA']],
  ['a disabled job that is being removed', {}, { ...DISABLED, remove_job: 'full' }, {}, 'to-be-overwritten', []],
])('the node may be started or reconnected only if the lost changes are kept: %s', (_, setup, job, settings, state, buttons) => {
  const card = afterFailover(setup).sets(job, settings).card();
  expect(card).toMatchObject({ state, buttons, mayRejoin: state === 'kept' });
});

test('a node may not rejoin while a run from before the job was disabled still tries to reach it', () => {
  const outage = afterFailover().sets({ ...DISABLED, pid: 4711 });
  expect(outage.card()).toMatchObject({ state: 'to-be-overwritten', mayRejoin: false });
  expect(outage.sets({ pid: undefined }).card()).toMatchObject({ state: 'kept', mayRejoin: true });
});

test('if two nodes are down, the failover waits for the one with the newest data, which is to come back first', () => {
  const outage = afterFailover({ rule: { nodes: 'ovh2,ovh3', strict: 1 } }).sets(DISABLED);
  expect(outage.card().mayRejoin).toBe(true);
  die(outage, 'ovh3');
  const { text, mayRejoin } = outage.minutes().card();
  expect(mayRejoin).toBeUndefined();
  expect(text).toMatch(/^Failover from ovh2: 103 shop UNREACHABLE on ovh3\n/);
  expect(text).toMatch(
    /A failover waits for ovh3. If ovh2 returns first, HA may start.*\nNext: bring ovh3 back before/,
  );
  outage.minutes().service('ct:103', { crm: 'recovery', state: 'recovery' }).minutes(2);
  expect(outage.card().text).toContain('A failover waits for ovh3');
  expect(outage.rejoins('ovh3').card().mayRejoin).toBe(true);
});

test('the return of a node need not wait for a guest that HA may not run there', () => {
  const outage = afterFailover({ rule: { nodes: 'ovh3', strict: 1 } }).sets(DISABLED);
  die(outage, 'ovh3');
  expect(outage.minutes().card().mayRejoin).toBe(true);
});
