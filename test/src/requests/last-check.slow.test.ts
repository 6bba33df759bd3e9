import { describe, expect, test } from 'vitest';
import { CAN_APPROVE_UNTIL } from '../../../src/core/text/common-words.ts';
import { enrolled } from '../../support/fakes/authenticator.ts';
import { OPS, PEOPLE, TWO_OTHERS, type World } from '../../support/fakes/bot-world.ts';
import { site } from '../../support/fakes/policy-questions.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';
import { openWithRules } from '../access/site-rules.ts';
import { openWithDestroy, openWithRequest, openWithStop, queueShutdown } from './waiting-requests.ts';

/** Somebody else makes a container by hand. */
function madeByHand(world: World, vmid: number, name: string, address = `10.9.9.${vmid}`) {
  const { guests } = world.simulator.world.state;
  const copy = structuredClone(guests.get(120)!);
  copy.config = {
    ...copy.config,
    hostname: name,
    net0: `name=eth0,bridge=vmbr0,hwaddr=BC:24:11:00:00:01,ip=${address}/24`,
  };
  guests.set(vmid, { ...copy, vmid });
}

function putUnderHa({ simulator }: World) {
  simulator.world.state.ha.resources.set('ct:120', { sid: 'ct:120', type: 'ct', state: 'started' });
  simulator.haRound();
}

const byHostname = (world: World, hostname: string) =>
  [...world.simulator.world.state.guests.values()].filter((guest) => guest.config['hostname'] === hostname);

describe('the plan changed before it ran', () => {
  test('the number was taken: a new card with another number asks again, and the old button does nothing', async () => {
    const world = await openWithRequest('ct create hostname:fresh node:ovh1', ['create CT 100 fresh', '10.1.0.100/24']);
    const { oscar, alice } = world;
    const old = alice.screen('create CT 100 fresh');
    madeByHand(world, 100, 'squatter');
    await alice.clicks('Approve');
    await oscar.reads('create CT 105 fresh', '10.1.0.105/24', 'the plan changed, so it must be approved again');
    await oscar.reads('Outdated, see the newer card: create CT 100 fresh');
    expect(world.writes()).toEqual([]);
    await alice.clicks('Approve', old);
    await alice.reads('Not counted: this plan is outdated');
    await alice.clicks('Approve', 'create CT 105');
    await oscar.reads('CT 105 fresh runs on ovh1', 'approved by alice');
    await world.settled();
    expect(byHostname(world, 'fresh')).toMatchObject([{ vmid: 105, running: true }]);
    expect(byHostname(world, 'squatter')).toMatchObject([{ vmid: 100 }]);
  });

  test('the address was taken: a new card with another one asks again', async () => {
    const world = await openWithRequest('ct create hostname:fresh node:ovh1', ['10.1.0.100/24']);
    const { oscar, alice } = world;
    madeByHand(world, 300, 'squatter', '10.1.0.100');
    await alice.clicks('Approve');
    await oscar.reads('create CT 105 fresh', '10.1.0.105/24', 'must be approved again');
    await world.settled();
    expect(world.writes()).toEqual([]);
  });

  test('the number was asked for and taken: it is not run, and says why', async () => {
    const world = await openWithRequest('ct create hostname:fresh node:ovh1 vmid:150', ['create CT 150 fresh']);
    const { oscar, alice } = world;
    madeByHand(world, 150, 'squatter');
    await alice.clicks('Approve');
    await oscar.reads('FAILED, nothing changed: create CT 150 fresh on ovh1', 'The number 150 is taken');
    await world.settled();
    expect(world.writes()).toEqual([]);
    expect((await world.store.reserved('off')).size).toBe(0);
  });

  test('the node went down: it is not run, and says why', async () => {
    const world = await openWithRequest('ct create hostname:fresh node:ovh2', ['create CT 100 fresh on ovh2']);
    const { oscar, alice } = world;
    await world.simulator.unplug('ovh2');
    await alice.clicks('Approve');
    await oscar.reads('FAILED, nothing changed: create CT 100 fresh on ovh2', 'ovh2 is offline');
    expect(world.writes()).toEqual([]);
  });

  test('the node nobody asked for went down: a new card with another node', async () => {
    const world = await openTestWorld();
    const { oscar, alice } = world;
    await oscar.says('ct create hostname:fresh');
    const card = await oscar.reads('create CT 100 fresh on');
    const node = /fresh on (ovh\d)/.exec(card)![1]!;
    await world.simulator.unplug(node);
    await alice.clicks('Approve');
    await world.becomes('waiting', 'ct create');
    const { plan } = await world.request();
    expect(plan.target.node).not.toBe(node);
    await oscar.reads(`create CT 100 fresh on ${plan.target.node}`, 'Approve');
    expect(world.writes()).toEqual([]);
  });

  test('a new danger: HA took the guest over, so a new card says what HA will do, and the old audit names it', async () => {
    const world = await openWithStop();
    const { oscar, alice } = world;
    const before = await oscar.reads('stop CT 120 staging', 'Approve');
    expect(before).not.toContain('HA keeps the guest off');
    const { id } = await world.request();
    putUnderHa(world);
    await alice.clicks('Approve');
    await oscar.seesRequest('stop CT 120 staging', 'HA keeps the guest off', 'new since the last plan');
    const outcome = (await world.store.auditOf(id)).find((entry) => entry.kind === 'outcome');
    expect(outcome?.body).toMatchObject({ state: 'superseded', by: (await world.request()).id });
    await world.settled();
    expect(world.writes()).toEqual([]);
  });

  test('a danger that went away needs no new card', async () => {
    const world = await openTestWorld();
    const { oscar, alice } = world;
    putUnderHa(world);
    await oscar.says('ct stop 120');
    await oscar.reads('stop CT 120 staging', 'HA keeps the guest off');
    world.simulator.world.state.ha.resources.delete('ct:120');
    world.simulator.haRound();
    await alice.clicks('Approve');
    await oscar.reads('CT 120 staging is stopped on ovh4');
    await world.settled();
    expect(await world.store.requests({})).toHaveLength(1);
    expect(world.guest(120)?.running).toBe(false);
  });

  test('the guest is another one by now: the destroy does not run', async () => {
    const world = await openWithDestroy();
    const { alice, oscar } = world;
    await alice.seesRequest('DESTROY CT 115 matomo');
    const guest = world.guest(115)!;
    guest.config['net0'] = String(guest.config['net0']).replace(/hwaddr=[^,]+/, 'hwaddr=BC:24:11:AA:BB:CC');
    await oscar.clicks('Approve');
    await alice.reads('DESTROY CT 115 matomo', 'BC:24:11:AA:BB:CC', 'must be approved again');
    await world.settled();
    expect(world.guest(115)).toBeDefined();
    expect(world.writes()).toEqual([]);
  });
});

describe('votes that no longer qualify', () => {
  const GROUP = 'S000OPERS';
  const grouped = { config: { policy: TWO_OTHERS, roles: { operator: { slackGroups: [GROUP] } } } };

  test('who left the group before the run loses the vote, and the card says so', async () => {
    const world = await openTestWorld(grouped);
    const { alice, oscar, nina, mallory } = world;
    world.slack.group(GROUP, ['U0MALLORY']);
    await alice.says('ct destroy 115');
    await alice.confirms('115');
    await mallory.clicks('Approve');
    await alice.reads('This needs 1 more approval');
    world.slack.group(GROUP, []);
    world.clock.passes(11_000);
    await oscar.clicks('Approve');
    await alice.reads('mallory may no longer approve this', 'This needs 1 more approval');
    await world.settled();
    expect(world.writes()).toEqual([]);
    expect((await world.request()).votes.map((vote) => vote.person)).toEqual(['alice', 'oscar']);
    await mallory.clicks('Approve');
    await mallory.seesRefusal('approve');
    await nina.clicks('Approve');
    await alice.reads('CT 115 matomo is destroyed', 'approved by oscar, nina');
  });

  test('who lost the role in the config loses the vote', async () => {
    const world = await openWithDestroy({ config: { policy: TWO_OTHERS } });
    const { alice, oscar, nina } = world;
    await nina.clicks('Approve');
    await alice.reads('1 more approval');
    (world.config.people['nina']!.roles as string[]).splice(0);
    await oscar.clicks('Approve');
    await alice.reads('nina may no longer approve this', 'This needs 1 more approval');
    await world.settled();
    expect(world.writes()).toEqual([]);
  });

  test('a requester who lost the role does not run it any more', async () => {
    const world = await openWithDestroy();
    const { alice, oscar } = world;
    await alice.seesRequest();
    (world.config.people['alice']!.roles as string[]).splice(0, 1, 'operator');
    await oscar.clicks('Approve');
    await oscar.reads('DENIED by policy: destroy CT 115 matomo');
    await world.settled();
    expect(world.guest(115)).toBeDefined();
    expect(world.writes()).toEqual([]);
  });

  test('while Slack cannot say who is in the group right before the run, it waits with its votes and says why', async () => {
    const world = await openTestWorld({ config: { roles: { sre: { slackGroups: [GROUP] } } } });
    world.slack.group(GROUP, []);
    await queueShutdown(world);
    world.clock.passes(11_000);
    world.slack.failNext('usergroups.users.list', { kind: 'error', error: 'internal_error' });
    world.tasks.release();
    await world.oscar.reads('CT 120 staging is shut down on ovh4', 'approved by alice');
    await world.settled();
    const audit = await world.store.auditOf((await world.request('ct shutdown')).id);
    expect(JSON.stringify(audit)).toContain('group roles are unknown');
  });
});

describe('roles that changed', () => {
  test('an approver with fewer roles is asked again once, not for ever', async () => {
    const directory = site({
      'site.cedar':
        '@id("site.stop")\nforbid (principal, action == Action::"ct.stop", resource) unless { context.approvals.admin >= 1 };\n',
    });
    const world = await openWithStop({ config: { policy: { preset: 'team', directory } } });
    const { oscar, alice } = world;
    await oscar.reads('stop CT 120', `. alice ${CAN_APPROVE_UNTIL}`);
    // Alice may still approve, but by the time of the last look her vote no longer counts as an admin's.
    const { bot } = world;
    const check = bot.recheck.check.bind(bot.recheck);
    bot.recheck.check = (request) => {
      (world.config.people['alice']!.roles as string[]).splice(0, 1, 'operator');
      return check(request);
    };
    await alice.clicks('Approve');
    await oscar.reads('alice may no longer approve this', 'Nobody may approve this', '1 approval (admin)');
    await bot.requests.recount();
    await world.settled();
    const { id, state, votes } = await world.request();
    expect([state, votes]).toEqual(['waiting', []]);
    expect((await world.store.auditOf(id)).filter(({ kind }) => kind === 'approved')).toHaveLength(1);
    expect(world.writes()).toEqual([]);
  });

  test('who asked under an account that is somebody else’s by now does not get it run', async () => {
    const world = await openWithStop();
    const { people } = world.config;
    people['alice']!.slack = 'U000OSCAR';
    delete people['oscar'];
    people['nina']!.roles = ['admin'];
    await world.nina.clicks('Approve');
    await world.alice.reads(
      'FAILED, nothing changed: stop CT 120 staging on ovh4',
      'The account that asked belonged to oscar',
    );
    expect(world.writes()).toEqual([]);
  });
});

const APPROVED_IN_OPS = `// What is asked for anywhere is approved in #ops.
@id("site.approved-in-ops")
@says("Approve it in #ops.")
forbid (principal, action == Action::"approve", resource)
unless { context.channel == "${OPS}" };
`;

test('a rule about where people approve is held at the click, and lets it run wherever it was asked for', async () => {
  const world = await openTestWorld({
    config: { policy: { directory: site({ 'site.cedar': APPROVED_IN_OPS }) } },
    cluster: { approvals: { shownIn: [{ slack: OPS }] } },
  });
  await world.slack.user(PEOPLE.oscar.slack).says('/pve ct stop 120', { channel: 'C000DEV' }).acked();
  await world.nina.seesRequest('stop CT 120 staging');
  await world.nina.clicks('Approve');
  await world.nina.reads('CT 120 staging is stopped', 'approved by nina');
});

test('a second factor that was exchanged takes the votes along that were given with the old one: its phone may have been stolen', async () => {
  const world = await openTestWorld({ config: { policy: { preset: 'strict' } } });
  const { alice, nina, oscar, vera, clock } = world;
  const lost = await enrolled(world.config, 'nina', clock);
  const phone = await enrolled(world.config, 'oscar', clock);
  await alice.says('ct destroy 115');
  await alice.confirms('115');
  await nina.types('Approve', lost.code(), 'code');
  await alice.reads('DESTROY CT 115 matomo', '1 more approval');
  clock.passes(2 * 60_000);
  await enrolled(world.config, 'nina', clock);
  await oscar.types('Approve', phone.code(), 'code');
  await vera.reads(
    'DESTROY CT 115 matomo',
    'nina approved without a second factor that still counts',
    '1 more approval',
  );
  await world.settled();
  expect(world.writes()).toEqual([]);
});

test('a guest that was made anew under its number is not stopped on the old approval', async () => {
  const world = await openWithRules('');
  const { oscar, nina } = world;
  await oscar.says('ct stop 120');
  await nina.seesRequest();
  const { config } = world.guest(120)!;
  config['net0'] = String(config['net0']).replace(/hwaddr=[^,]+/, 'hwaddr=BC:24:11:00:77:77');
  await nina.clicks('Approve');
  await nina.reads('Asked again', 'CT 120 staging is not the guest that was approved');
  expect(world.guest(120)!.running).toBe(true);
});
