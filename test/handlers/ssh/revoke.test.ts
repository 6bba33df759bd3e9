import { describe, expect, test } from 'vitest';
import { isNodeCall, type NodeCall, type Plan, type RecordWrite } from '../../../src/core/plans/plan.ts';
import { planOf, refusalOf } from '../../support/commands/call-command.ts';
import {
  access,
  accessGranted,
  around,
  type FakeAccess,
  grantEntry,
  granted,
  key,
  queueEntry,
  user,
} from '../../support/commands/fake-access.ts';
import { type FakeWorld, fourNodes } from '../../support/commands/fake-cluster-reader.ts';

/** What each command of people's access plans, against people, books and containers as plain data. */
const ask = { person: '@alice', vmid: '103' };
const nodeCalls = (plan: Plan) =>
  plan.steps.map(({ call }) => call).filter((call): call is NodeCall => isNodeCall(call));
const verbs = (plan: Plan) => nodeCalls(plan).map(({ node, verb }) => `${node} ${verb}`);
const recordCall = (plan: Plan, name: string) => plan.steps.find((step) => step.name === name)!.call as RecordWrite;
const codes = (plan: Plan) => plan.risks.map(({ code }) => code);
const stopped = (): FakeWorld => {
  const world = fourNodes();
  world.guests[0] = { ...world.guests[0]!, status: 'stopped' };
  return world;
};

describe('ssh revoke', () => {
  const revoke = (there: FakeAccess, options = {}, world = fourNodes(), more = {}) =>
    planOf('ssh revoke', { ...ask, ...options }, world, around(there, more));

  test('ends the way in, the keys and the account that we made, each for itself, and notes it when all worked', async () => {
    const plan = await revoke(accessGranted());
    expect(verbs(plan)).toEqual(['ovh1 jump.keys.set', 'ovh1 ct.keys.set', 'ovh1 ct.user.remove']);
    expect(plan.steps.every(({ alone }) => alone)).toBe(true);
    expect(plan.steps.at(-1)).toMatchObject({
      call: { value: null },
      needs: plan.steps.slice(0, -1).map((s) => s.name),
    });
  });

  test('of somebody else is a risk of its own, unless every lease of it is over', async () => {
    const asker = { id: 'bob', name: 'Bob', roles: ['operator'] };
    expect(codes(await revoke(accessGranted(), {}, fourNodes(), { asker }))).toEqual(['others-access']);
    const over = accessGranted({ until: '20261115T100000Z' });
    expect(codes(await revoke(over, {}, fourNodes(), { asker }))).toEqual([]);
    expect(codes(await revoke(accessGranted()))).toEqual([]);
  });

  test('keeps an account with lines of others, and takes its sudo away', async () => {
    const there = accessGranted({ sudo: true });
    there.users[103] = [user('alice-hub', { sudo: true, keys: [key('stranger')] })];
    const plan = await revoke(there);
    expect(verbs(plan)).toEqual(['ovh1 jump.keys.set', 'ovh1 ct.keys.set', 'ovh1 ct.user.ensure']);
    expect(nodeCalls(plan)[2]!.args).toMatchObject({ sudo: false });
    expect(codes(plan)).toEqual(['foreign-lines']);
    expect(verbs(await revoke(there, { account: 'remove' }))).toContain('ovh1 ct.user.remove');
  });

  test('a stopped container loses its way in now and its keys when it runs', async () => {
    const plan = await revoke(accessGranted(), {}, stopped());
    expect(verbs(plan)).toEqual(['ovh1 jump.keys.set']);
    expect(codes(plan)).toEqual(['stopped']);
    expect(recordCall(plan, 'queue 103 alice-hub').value).toMatchObject({
      kind: 'revoke',
      grant: { user: 'alice-hub' },
    });
    expect(recordCall(plan, 'book 103 alice-hub').value).not.toHaveProperty('jump');
    expect(plan.intent['ends']).toEqual([
      expect.stringContaining('end once it runs, at the latest Sun 2026-11-15 19:02 CET'),
    ]);
  });

  test('a container that is gone leaves only the way in and our note to end; one that is hidden is nobody’s business', async () => {
    const world = fourNodes();
    world.guests.splice(0, 1);
    expect(verbs(await revoke(accessGranted(), {}, world))).toEqual(['ovh1 jump.keys.set']);
    const hidden = await refusalOf(
      'ssh revoke',
      { person: '@alice' },
      fourNodes(),
      around(accessGranted(), { sees: (vmid) => vmid !== 103 }),
    );
    expect(hidden).toMatchObject({ kind: 'not-found', why: expect.not.stringContaining('103') });
  });

  test('without a container it is all of them on this cluster', async () => {
    const there = accessGranted();
    there.kept.push(grantEntry(granted({ vmid: 117, guest: 'wiki', identity: 'BC:24:11:00:01:17' })));
    there.users[117] = [];
    const plan = await planOf('ssh revoke', { person: '@alice' }, fourNodes(), around(there));
    expect(plan.locks).toEqual(['guest/off/103', 'guest/off/117']);
    expect(plan.target).toMatchObject({ kind: 'person', id: 'alice' });
    expect(new Set(plan.steps.map(({ name }) => name)).size).toBe(plan.steps.length);
  });

  test('what waits is forgotten', async () => {
    const there = access();
    there.kept = [queueEntry('grant', granted())];
    const plan = await revoke(there);
    expect(plan.steps.map(({ call }) => call)).toMatchObject([{ shelf: 'queue', value: null }]);
  });
});
