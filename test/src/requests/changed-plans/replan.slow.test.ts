import { describe, expect, test } from 'vitest';
import { TWO_OTHERS, type World } from '../../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../../support/fakes/test-world.ts';

const MINUTES = 60_000;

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

const byHostname = (world: World, hostname: string) =>
  [...world.simulator.world.state.guests.values()].filter((guest) => guest.config['hostname'] === hostname);

describe('the plan changed before it ran', () => {
  test('the number was taken: a new card with another number asks again, and the old button does nothing', async () => {
    const world = await openTestWorld();
    const { oscar, alice } = world;
    await oscar.says('ct create hostname:fresh node:ovh1');
    await oscar.reads('create CT 100 fresh', '10.1.0.100/24');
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
    const world = await openTestWorld();
    const { oscar, alice } = world;
    await oscar.says('ct create hostname:fresh node:ovh1');
    await oscar.reads('10.1.0.100/24');
    madeByHand(world, 300, 'squatter', '10.1.0.100');
    await alice.clicks('Approve');
    await oscar.reads('create CT 105 fresh', '10.1.0.105/24', 'must be approved again');
    await world.settled();
    expect(world.writes()).toEqual([]);
  });

  test('the number was asked for and taken: it is not run, and says why', async () => {
    const world = await openTestWorld();
    const { oscar, alice } = world;
    await oscar.says('ct create hostname:fresh node:ovh1 vmid:150');
    await oscar.reads('create CT 150 fresh');
    madeByHand(world, 150, 'squatter');
    await alice.clicks('Approve');
    await oscar.reads('FAILED, nothing changed: create CT 150 fresh on ovh1', 'The number 150 is taken');
    await world.settled();
    expect(world.writes()).toEqual([]);
    expect((await world.store.reserved('off')).size).toBe(0);
  });

  test('the node went down: it is not run, and says why', async () => {
    const world = await openTestWorld();
    const { oscar, alice } = world;
    await oscar.says('ct create hostname:fresh node:ovh2');
    await oscar.reads('create CT 100 fresh on ovh2');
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

  test('a new danger: HA took the guest over, so a new card says what HA will do', async () => {
    const world = await openTestWorld();
    const { oscar, alice } = world;
    await oscar.says('ct stop 120');
    const before = await oscar.reads('stop CT 120 staging', 'Approve');
    expect(before).not.toContain('HA keeps the guest off');
    world.simulator.world.state.ha.resources.set('ct:120', { sid: 'ct:120', type: 'ct', state: 'started' });
    world.simulator.haRound();
    await alice.clicks('Approve');
    await oscar.seesRequest('stop CT 120 staging', 'HA keeps the guest off', 'new since the last plan');
    await world.settled();
    expect(world.writes()).toEqual([]);
  });

  test('a danger that went away needs no new card', async () => {
    const world = await openTestWorld();
    const { oscar, alice } = world;
    world.simulator.world.state.ha.resources.set('ct:120', { sid: 'ct:120', type: 'ct', state: 'started' });
    world.simulator.haRound();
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
    const world = await openTestWorld();
    const { alice, oscar } = world;
    await alice.says('ct destroy 115');
    await alice.confirms('115');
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

describe('one run per guest at a time', () => {
  /** A run of 120 that stays under way until the tasks are released. */
  async function rebooting(world: World) {
    const { oscar, alice } = world;
    await oscar.says('ct reboot 120');
    await oscar.seesRequest('reboot CT 120');
    world.tasks.hold();
    await alice.clicks('Approve', 'reboot CT 120');
    return world.becomes('running', 'ct reboot');
  }

  test('two requests on one guest run one after another', async () => {
    const world = await openTestWorld();
    const { oscar, alice } = world;
    const first = await rebooting(world);
    await oscar.says('ct shutdown 120');
    await alice.clicks('Approve', 'shut down CT 120');
    await oscar.reads('shut down CT 120', `Waits for run ${first.id} on the same guest`);
    expect(world.writes()).toHaveLength(1);
    world.tasks.release();
    await oscar.reads('CT 120 staging is shut down on ovh4');
    await world.settled();
    expect(world.writes()).toEqual([
      'POST /nodes/ovh4/lxc/120/status/reboot',
      'POST /nodes/ovh4/lxc/120/status/shutdown',
    ]);
    expect(world.simulator.effects.all.filter(({ id }) => id === '120').map(({ kind }) => kind)).toEqual([
      'reboot',
      'shutdown',
    ]);
  });

  test('approved but held back for more than five minutes: it asks again', async () => {
    const world = await openTestWorld();
    const { oscar, alice, nina } = world;
    await rebooting(world);
    await oscar.says('ct shutdown 120');
    await alice.clicks('Approve', 'shut down CT 120');
    await oscar.reads('shut down CT 120', 'Waits for run');
    world.clock.passes(6 * MINUTES);
    world.tasks.release();
    await oscar.seesRequest('shut down CT 120', 'could not start within 5 min');
    expect(world.writes()).toEqual(['POST /nodes/ovh4/lxc/120/status/reboot']);
    await nina.clicks('Approve', 'shut down CT 120');
    await oscar.reads('CT 120 staging is shut down on ovh4', 'approved by nina');
  });

  test('withdrawn while it waits for the guest: it never runs, and the guest is free', async () => {
    const world = await openTestWorld();
    const { oscar, alice } = world;
    await rebooting(world);
    await oscar.says('ct shutdown 120');
    await alice.clicks('Approve', 'shut down CT 120');
    await oscar.reads('shut down CT 120', 'Waits for run');
    const { id } = await world.request('ct shutdown');
    await oscar.says(`run cancel id:${id}`);
    await oscar.reads('Cancelled by oscar: shut down CT 120');
    world.tasks.release();
    await oscar.reads('CT 120 staging was rebooted');
    await world.settled();
    expect(await world.store.reserved('guest')).toEqual(new Set());
    await oscar.says('ct stop 120');
    await alice.clicks('Approve', 'stop CT 120');
    await oscar.reads('CT 120 staging is stopped on ovh4');
  });

  test('withdrawn in the very moment its run takes the guest: the guest is not held for ever', async () => {
    const world = await openTestWorld();
    const { oscar, alice } = world;
    await oscar.says('ct reboot 120');
    await oscar.seesRequest('reboot CT 120');
    const { store } = world;
    const lock = store.lock.bind(store);
    let withdrawn = false;
    store.lock = async (request, locks) => {
      if (!withdrawn) {
        withdrawn = true;
        await world.bot.requests.cancel(request, 'oscar');
      }
      return lock(request, locks);
    };
    await alice.clicks('Approve', 'reboot CT 120');
    await oscar.reads('reboot CT 120', 'Cancelled by oscar');
    await world.settled();
    await oscar.says('ct stop 120');
    await alice.clicks('Approve', 'stop CT 120');
    await oscar.reads('CT 120 staging is stopped on ovh4');
    expect(world.writes()).toEqual(['POST /nodes/ovh4/lxc/120/status/stop']);
  });
});

describe('names that two requests want', () => {
  test.each([
    ['hostname', 'ct create hostname:fresh node:ovh2', 'The name fresh is reserved by another request'],
    ['number', 'ct create hostname:other node:ovh2 vmid:150', 'The number 150 is reserved by another request'],
  ])('the same %s is refused while the first request is open, and free when it is over', async (_what, second, why) => {
    const world = await openTestWorld();
    const { oscar, nina } = world;
    await oscar.says('ct create hostname:fresh node:ovh1 vmid:150');
    await oscar.reads('create CT 150 fresh');
    await nina.says(second);
    await nina.reads('was not created', why, 'Next:');
    expect(await world.store.requests({})).toHaveLength(1);
    await oscar.cancels();
    await oscar.reads('Cancelled by oscar');
    await nina.says(second);
    await nina.seesRequest('create CT');
  });

  test('the next free number and address of one request are not given to another', async () => {
    const { oscar, nina } = await openTestWorld();
    await oscar.says('ct create hostname:one node:ovh1');
    await oscar.reads('create CT 100 one', '10.1.0.100/24');
    await nina.says('ct create hostname:two node:ovh1');
    await nina.reads('create CT 105 two', '10.1.0.105/24');
  });

  test('asked for in the same instant, one gets the number and the other another one or a clear refusal', async () => {
    const world = await openTestWorld();
    const { oscar, nina } = world;
    await Promise.all([
      oscar.says('ct create hostname:one node:ovh1 vmid:150'),
      nina.says('ct create hostname:two node:ovh1 vmid:150'),
    ]);
    await world.slack.waitFor(
      () => [...oscar.sees(), ...nina.sees()].some((text) => /150 (is reserved|belongs to request)/.test(text)),
      'a refusal of the second 150',
    );
    expect(await world.store.requests({})).toHaveLength(1);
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
    const world = await openTestWorld({ config: { policy: TWO_OTHERS } });
    const { alice, oscar, nina } = world;
    await alice.says('ct destroy 115');
    await alice.confirms('115');
    await nina.clicks('Approve');
    await alice.reads('1 more approval');
    (world.config.people['nina']!.roles as string[]).splice(0);
    await oscar.clicks('Approve');
    await alice.reads('nina may no longer approve this', 'This needs 1 more approval');
    await world.settled();
    expect(world.writes()).toEqual([]);
  });

  test('a requester who lost the role does not run it any more', async () => {
    const world = await openTestWorld();
    const { alice, oscar } = world;
    await alice.says('ct destroy 115');
    await alice.confirms('115');
    await alice.seesRequest();
    (world.config.people['alice']!.roles as string[]).splice(0, 1, 'operator');
    await oscar.clicks('Approve');
    await oscar.reads('DENIED by policy: destroy CT 115 matomo');
    await world.settled();
    expect(world.guest(115)).toBeDefined();
    expect(world.writes()).toEqual([]);
  });

  test('while Slack cannot say who is in the group nothing is counted, and nothing is lost', async () => {
    const world = await openTestWorld({ config: { roles: { operator: { slackGroups: [GROUP] } } } });
    const { alice, mallory } = world;
    world.slack.group(GROUP, ['U0MALLORY']);
    await alice.says('ct destroy 115');
    await alice.confirms('115');
    await alice.seesRequest();
    world.clock.passes(11_000);
    const faults = Array.from({ length: 50 }, () => ({ kind: 'error', error: 'internal_error' }) as const);
    world.slack.failNext('usergroups.users.list', ...faults);
    await mallory.clicks('Approve');
    await mallory.reads('Not counted: your roles are unknown', 'group roles are unknown');
    expect((await world.request()).votes).toMatchObject([{ person: 'alice', kind: 'confirm' }]);
    world.slack.heals();
    world.clock.passes(11_000);
    await mallory.clicks('Approve');
    await alice.reads('CT 115 matomo is destroyed', 'approved by mallory');
  });

  test('while Slack cannot say who is in the group right before the run, it waits with its votes and says why', async () => {
    const world = await openTestWorld({ config: { roles: { sre: { slackGroups: [GROUP] } } } });
    const { oscar, alice } = world;
    world.slack.group(GROUP, []);
    await oscar.says('ct reboot 120');
    await oscar.seesRequest('reboot CT 120');
    world.tasks.hold();
    await alice.clicks('Approve', 'reboot CT 120');
    await world.becomes('running', 'ct reboot');
    await oscar.says('ct shutdown 120');
    await alice.clicks('Approve', 'shut down CT 120');
    await oscar.reads('shut down CT 120', 'Waits for run');
    world.clock.passes(11_000);
    world.slack.failNext('usergroups.users.list', { kind: 'error', error: 'internal_error' });
    world.tasks.release();
    await oscar.reads('CT 120 staging is shut down on ovh4', 'approved by alice');
    await world.settled();
    const audit = await world.store.auditOf((await world.request('ct shutdown')).id);
    expect(JSON.stringify(audit)).toContain('group roles are unknown');
  });
});
