import { describe, expect, test } from 'vitest';
import type { ChangeCommand } from '../../../src/core/commands/command.ts';
import {
  fillPlaceholders,
  isNodeCall,
  isRecordWrite,
  type NodeCall,
  type Plan,
  planFingerprint,
  type RecordWrite,
} from '../../../src/core/plans/plan.ts';
import { grantSchema } from '../../../src/core/store/kept-records.ts';
import { cardTextAsString } from '../../../src/core/text/card-text.ts';
import { commandNamed, planOf, refusalOf } from '../../support/commands/call-command.ts';
import {
  access,
  accessGranted,
  around,
  type FakeAccess,
  grantEntry,
  granted,
  key,
  keyOf,
  queueEntry,
  seen,
  user,
} from '../../support/commands/fake-access.ts';
import { type FakeWorld, fourNodes, NOW } from '../../support/commands/fake-cluster-reader.ts';
import { argsOfCall } from '../../support/commands/node-run.ts';
import { rsa } from '../../support/platforms/github-keys.ts';

/** What each command of people's access plans, against people, books and containers as plain data. */
const ask = { person: '@alice', vmid: '103' };
const nodeCalls = (plan: Plan) =>
  plan.steps.map(({ call }) => call).filter((call): call is NodeCall => isNodeCall(call));
const verbs = (plan: Plan) => nodeCalls(plan).map(({ node, verb }) => `${node} ${verb}`);
const recordCall = (plan: Plan, name: string) => plan.steps.find((step) => step.name === name)!.call as RecordWrite;
const lines = (plan: Plan, verb: string) =>
  argsOfCall(nodeCalls(plan).find((call) => call.verb === verb)!)['lines'] as string[];
const codes = (plan: Plan) => plan.risks.map(({ code }) => code);
const previewOf = (plan: Plan) => (commandNamed(plan.command) as ChangeCommand).preview(plan);
const stopped = (): FakeWorld => {
  const world = fourNodes();
  world.guests[0] = { ...world.guests[0]!, status: 'stopped' };
  return world;
};
const grant = (there: FakeAccess, options = {}, world = fourNodes(), more = {}) =>
  planOf('ssh grant', { ...ask, ...options }, world, around(there, more));

describe('ssh grant', () => {
  test('makes the account, writes the keys with their end, opens the way in, and notes it', async () => {
    const plan = await grant(access(), { for: '2h', sudo: 'yes' });
    expect(verbs(plan)).toEqual(['ovh1 ct.user.ensure', 'ovh1 ct.keys.set', 'ovh1 jump.keys.set']);
    expect(lines(plan, 'ct.keys.set')).toEqual(
      ['alice', 'alice-old'].map((seed) => `expiry-time="{expiry:7200}" ${keyOf(seed).line} bascule:{run}`),
    );
    expect(lines(plan, 'jump.keys.set')[0]).toBe(
      `restrict,port-forwarding,permitopen="10.1.0.103:22",expiry-time="{expiry:7200}" ${keyOf('alice').line} bascule:{run}:103:alice-hub`,
    );
    expect(codes(plan)).toEqual(['sudo']);
    const { details, lines: said } = previewOf(plan);
    expect(said).toEqual([
      'Alice will log in as alice-hub, with sudo, using 2 keys of Alice-Hub on GitHub.',
      'The login goes via jump host ovh1, which gives access only to 10.1.0.103:22, and for the same time.',
    ]);
    expect(details).toContain(`+ ${keyOf('alice').fingerprint} ed25519`);
  });

  test('links who has no GitHub login yet, first, and is judged as a link too', async () => {
    const plan = await grant(access(), { person: '@bob', github: 'bob-hub' });
    expect(plan.steps.map(({ name }) => name)).toEqual(['link', 'account', 'keys', 'jump', 'book']);
    expect(recordCall(plan, 'link').value).toEqual({ person: 'bob', login: 'bob-hub', githubId: 8 });
    expect(plan.steps[0]!.undo![0]!.call).toMatchObject({ value: null });
    expect(plan.also).toEqual([{ action: 'person.add', risk: 'disruptive', person: 'bob' }]);
    expect(plan.title).toBe('Give SSH access: Bob to CT 103 robotoff for 8 h, and link them to bob-hub on GitHub');
    const again = await grant(access(), { github: 'alice-hub' });
    expect(planFingerprint(again)).toBe(planFingerprint(await grant(access())));
  });

  test('the book then says exactly what was approved, its clock begun at the approval', async () => {
    const plan = await grant(access());
    const value = fillPlaceholders(recordCall(plan, 'book').value, { run: 'r9', approvedAt: NOW });
    expect(grantSchema.parse(value)).toMatchObject({
      id: 'r9',
      person: 'alice',
      user: 'alice-hub',
      from: '20261115T130211Z',
      until: '20261115T210211Z',
      identity: 'BC:24:11:00:01:03',
    });
  });

  test('each step can be taken back; an account that was there before stays, with the sudo it had', async () => {
    const undo = (plan: Plan) => plan.steps.map(({ undo }) => undo![0]!.call);
    const fresh = undo(await grant(access()));
    expect(fresh).toMatchObject([
      { verb: 'ct.user.remove', args: { home: 'keep' } },
      { verb: 'ct.keys.set', args: { lines: [] } },
      { verb: 'jump.keys.set', args: { lines: [] } },
      { value: null },
    ]);
    const before = accessGranted({ sudo: true });
    const again = undo(await grant(before, { for: '2d' }));
    expect(again).toMatchObject([
      { verb: 'ct.user.ensure', args: { sudo: true, marker: 'bascule:r-1' } },
      { verb: 'ct.keys.set', args: { lines: [expect.stringContaining('expiry-time="20261115180211Z"')] } },
      { verb: 'jump.keys.set', args: { lines: [expect.stringContaining('bascule:r-1:103:alice-hub')] } },
      { value: { id: 'r-1' } },
    ]);
  });

  test('a grant for a guest that is gone does not lend its lines to another of that number', async () => {
    const there = access();
    there.kept = [grantEntry(granted({ identity: 'BC:24:11:FF:FF:FF' }))];
    const plan = await grant(there);
    expect(verbs(plan)).toEqual([
      'ovh1 ct.user.ensure',
      'ovh1 ct.keys.set',
      'ovh1 jump.keys.set',
      'ovh1 jump.keys.set',
    ]);
    expect(nodeCalls(plan)[2]!.args).toMatchObject({ marker: 'bascule:r-1:103:alice-hub', lines: [] });
    expect(plan.steps[1]!.undo![0]!.call).toMatchObject({ args: { lines: [] } });
  });

  test('what the helpers would refuse is refused before anybody approves', async () => {
    const there = access();
    await grant(there);
    expect(there.rehearsed).toEqual(['ovh1 ct.user.ensure', 'ovh1 jump.keys.set']);
    there.refuses['ct.user.ensure'] = 'this node does not allow sudo for people';
    const refusal = await refusalOf('ssh grant', { ...ask, sudo: 'yes' }, fourNodes(), around(there));
    expect(refusal).toMatchObject({ kind: 'forbidden', why: expect.stringContaining('does not allow sudo') });
  });

  test('lines of others stay and are told; one of the same key outlives the lease, which is told too', async () => {
    const there = access();
    there.users[103] = [user('alice-hub', { keys: [key('stranger'), key('alice')] })];
    const plan = await grant(there);
    expect(codes(plan)).toEqual(['foreign-lines', 'key-without-lease']);
    expect(plan.risks[1]!.says).toContain(keyOf('alice').fingerprint);
  });

  test('a container without an address gets no way in, and the card says so', async () => {
    const world = fourNodes();
    world.guests[0] = { ...world.guests[0]!, networks: [{ name: 'eth0', ip: 'dhcp' }] };
    const plan = await grant(access(), {}, world);
    expect(verbs(plan)).toEqual(['ovh1 ct.user.ensure', 'ovh1 ct.keys.set']);
    expect(previewOf(plan).lines!.join('\n')).toContain('has got no address from its network yet');
  });

  test('what GitHub cannot confirm now is said with its age, and weak keys by name', async () => {
    const there = access();
    const weak = { type: 'ssh-rsa', fingerprint: 'SHA256:weak', bits: 2048, line: rsa(2048) };
    there.github['alice-hub'] = seen('Alice-Hub', 7, ['alice'], {
      fresh: false,
      stale: "GitHub's API did not answer; these are its keys of 3 h ago",
      keys: [weak],
    });
    const plan = await grant(there);
    expect(codes(plan)).toEqual(['stale-keys', 'weak-keys']);
    expect(plan.risks[0]!.says).toContain('3 h ago');
  });

  test('other keys on GitHub are another plan; a foreign lease elsewhere is not', async () => {
    const there = access();
    const before = planFingerprint(await grant(there));
    there.kept = [grantEntry(granted({ vmid: 117, guest: 'wiki' }))];
    expect(planFingerprint(await grant(there))).toBe(before);
    there.github['alice-hub'] = seen('Alice-Hub', 7, ['alice']);
    expect(planFingerprint(await grant(there))).not.toBe(before);
  });

  test('the result tells the very command, a stanza for ~/.ssh/config and the end in the cluster’s zone', async () => {
    const plan = await grant(access());
    const run = { id: 'r9', state: 'done', steps: [], left: [], approvedAt: NOW } as const;
    const card = (commandNamed('ssh grant') as ChangeCommand).result(plan, run);
    expect(card.code).toEqual([
      'ssh -J bascule-jump@jump.example.org alice-hub@10.1.0.103',
      'Host robotoff\n  HostName 10.1.0.103\n  User alice-hub\n  ProxyJump bascule-jump@jump.example.org',
    ]);
    expect(cardTextAsString(card.lines![0]!)).toBe(
      'The access ends Sun 2026-11-15 22:02 CET. Sessions that are open by then stay open.',
    );
  });
});

describe('a container that does not run', () => {
  const schedule = {
    asker: {
      id: 'automation:queued-grants',
      name: 'queued-grants',
      roles: [],
      accounts: {},
      schedule: 'queued-grants',
    },
  };

  test('is refused, or waited for: then nothing is done but a note that holds all that was approved', async () => {
    const refusal = await refusalOf('ssh grant', ask, stopped(), around(access()));
    expect(refusal).toMatchObject({ kind: 'conflict', next: expect.stringContaining('stopped:wait') });
    const plan = await grant(access(), { stopped: 'wait', sudo: 'yes' }, stopped());
    expect(plan.steps.map(({ call }) => isRecordWrite(call))).toEqual([true]);
    expect(codes(plan)).toEqual(['sudo', 'stopped']);
    const value = fillPlaceholders(recordCall(plan, 'queue').value, { run: 'r9', approvedAt: NOW });
    expect(value).toMatchObject({ kind: 'grant', grant: { id: 'r9', sudo: true, until: '20261115T210211Z' } });
  });

  test('gets what was approved once it runs, and no more, for what is left of the lease', async () => {
    const there = access();
    there.github['alice-hub'] = seen('Alice-Hub', 7, ['alice', 'brand-new']);
    there.kept = [queueEntry('grant', granted({ id: 'r9', sudo: true }))];
    const plan = await grant(there, {}, fourNodes(), schedule);
    expect(codes(plan)).toEqual(['queued']);
    expect(verbs(plan)).toEqual(['ovh1 ct.user.ensure', 'ovh1 ct.keys.set', 'ovh1 jump.keys.set']);
    expect(lines(plan, 'ct.keys.set')).toEqual([`expiry-time="20261115180211Z" ${keyOf('alice').line} bascule:r9`]);
    expect(recordCall(plan, 'queue')).toMatchObject({ value: null });
  });

  test('is forgotten when the lease is over or the person is no longer that login', async () => {
    const there = access();
    there.kept = [queueEntry('grant', granted())];
    there.people[0] = { id: 'alice', name: 'Alice', github: 'somebody-else' };
    const moot = async (now = NOW) => (await grant(there, {}, fourNodes(), { ...schedule, now })).intent['moot'];
    expect(await moot()).toContain('no longer linked to that login');
    expect(await moot(NOW + 86_400_000)).toContain('the time ran out');
  });

  test('a person cannot carry out the queue under another name, nor the schedule anything that does not wait', async () => {
    const there = access();
    const refusal = await refusalOf('ssh grant', ask, fourNodes(), around(there, schedule));
    expect(refusal.kind).toBe('not-found');
    there.kept = [queueEntry('grant', granted({ sudo: true }))];
    const own = await grant(there);
    expect(codes(own)).not.toContain('queued');
    expect(argsOfCall(nodeCalls(own)[0]!)['sudo']).toBe(false);
  });
});
