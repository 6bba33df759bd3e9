import { describe, expect, test } from 'vitest';
import { isNodeCall, type NodeCall, type Plan } from '../../../src/core/plans/plan.ts';
import { planOf, refusalOf } from '../../support/commands/call-command.ts';
import {
  access,
  accessGranted,
  around,
  type FakeAccess,
  granted,
  keyOf,
  queueEntry,
  seen,
} from '../../support/commands/fake-access.ts';
import { type FakeWorld, fourNodes } from '../../support/commands/fake-cluster-reader.ts';
import { argsOfCall } from '../../support/commands/node-run.ts';

/** What each command of people's access plans, against people, books and containers as plain data. */
const ask = { person: '@alice', vmid: '103' };
const nodeCalls = (plan: Plan) =>
  plan.steps.map(({ call }) => call).filter((call): call is NodeCall => isNodeCall(call));
const verbs = (plan: Plan) => nodeCalls(plan).map(({ node, verb }) => `${node} ${verb}`);
const lines = (plan: Plan, verb: string) =>
  argsOfCall(nodeCalls(plan).find((call) => call.verb === verb)!)['lines'] as string[];
const codes = (plan: Plan) => plan.risks.map(({ code }) => code);
const stopped = (): FakeWorld => {
  const world = fourNodes();
  world.guests[0] = { ...world.guests[0]!, status: 'stopped' };
  return world;
};

describe('ssh extend', () => {
  const extend = (there: FakeAccess, expires = '1d', world = fourNodes()) =>
    planOf('ssh extend', { ...ask, for: expires }, world, around(there));
  const why = async (there: FakeAccess, expires = '1d', world = fourNodes()) =>
    (await refusalOf('ssh extend', { ...ask, for: expires }, world, around(there))).why;

  test('writes the same keys with a later end, in the container and on the jump node', async () => {
    const there = accessGranted();
    there.github['alice-hub'] = seen('Alice-Hub', 7, ['alice']);
    const plan = await extend(there);
    expect(verbs(plan)).toEqual(['ovh1 ct.keys.set', 'ovh1 jump.keys.set']);
    expect(lines(plan, 'ct.keys.set')).toEqual([`expiry-time="{expiry:86400}" ${keyOf('alice').line} bascule:r-1`]);
    expect(codes(plan)).toEqual([]);
  });

  test('says when GitHub has other keys by now', async () => {
    expect(codes(await extend(accessGranted()))).toEqual(['keys-changed']);
    const down = accessGranted();
    down.github = {};
    expect(codes(await extend(down))).toEqual(['stale-keys']);
  });

  test('refuses what ended, what lasts longer, what is another guest and what is to end', async () => {
    expect(await why(accessGranted({ until: '20261115T120000Z' }))).toContain('The access ended');
    expect(await why(accessGranted(), '1h')).toContain('The access already lasts longer');
    expect(await why(accessGranted({ identity: 'BC:24:11:FF:FF:FF' }))).toContain('Another container');
    expect(await why(access())).toContain('has no access to this guest');
    expect(await why(accessGranted(), '60d')).toContain('longer than the config allows');
    expect(await why(accessGranted(), '1d', stopped())).toContain('is stopped');
    const ending = accessGranted();
    ending.kept.push(queueEntry('revoke', granted()));
    expect(await why(ending)).toContain('Removing that access was approved');
    const gone = accessGranted();
    gone.users[103] = [];
    expect(await why(gone)).toContain('The account alice-hub no longer exists');
  });
});
