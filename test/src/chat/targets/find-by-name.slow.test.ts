import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import type { FleetClusterName } from '../../../../adapters/simulator/fleet/worlds.ts';
import { APPROVAL_NEEDED, RUN_IT } from '../../../../src/core/text/common-words.ts';
import { OPS, PEOPLE } from '../../../support/fakes/bot-world.ts';
import { type FleetWorld, openFleetWorld } from '../../../support/fakes/fleet-world.ts';
import { site } from '../../../support/fakes/policy-questions.ts';
import { type Somebody, somebody } from '../../../support/fakes/somebody.ts';

/**
 * Three clusters: `z1` has the guests 101100 to 101117, and the single hosts `s1` and `s6` both have 100 to 104. Oscar
 * does not see CT 101 of `s6`, may silence nothing there, and in `s1` only with an approval.
 * The channel #s1 belongs to `s1`.
 */

const POLICY = `
@id("site.hidden")
forbid (principal == Person::"oscar", action == Action::"guest.see", resource is Guest)
when { resource.name == "s6-g1" };

@id("site.no-silence")
forbid (principal == Person::"oscar", action in [Action::"alert.silence", Action::"alert.unsilence"], resource in Cluster::"s6");

@id("site.approved-silence")
forbid (principal == Person::"oscar", action == Action::"alert.silence", resource in Cluster::"s1")
unless { context.approvals.operator >= 1 };`;
const OF_S1 = 'C00000S1';

let world: FleetWorld;
let alice: Somebody;
let oscar: Somebody;

beforeAll(async () => {
  world = await openFleetWorld({
    at: '2027-01-12T20:00',
    clusters: ['z1', 's1', 's6'],
    isTidy: true,
    automations: [],
    cluster: (name) => (name === 's1' ? { channels: [OF_S1] } : {}),
    config: {
      policy: { directory: site({ 'site.cedar': POLICY }) },
      people: {
        alice: { slack: PEOPLE.alice.slack, roles: ['admin'] },
        oscar: { slack: PEOPLE.oscar.slack, roles: ['operator'] },
      },
    },
  });
  alice = world.alice;
  oscar = somebody(world.slack, PEOPLE.oscar.slack, 'oscar', world.logged);
  world.fleet.cluster('s6').world.node('s6a').updates = ['pve-manager'];
  await world.startBot();
  await world.passes(20, 5);
});

afterAll(async () => {
  await world.close();
  expect(world.logged).toEqual([]);
});

/** Returns the answer as that person sees it. */
async function answer(name: 'alice' | 'oscar', text: string, channel = OPS): Promise<string> {
  const { slack } = world;
  const id = PEOPLE[name].slack;
  const known = new Set(slack.messages(channel, { as: id }).map(({ ts }) => ts));
  await slack.user(id, { name }).says(`/pve ${text}`, { channel }).acked();
  const fresh = () => slack.messages(channel, { as: id }).filter(({ ts }) => !known.has(ts));
  const isAnswer = (shown: string) => !/Waiting for .*…/.test(shown);
  return slack.waitFor(
    () =>
      fresh()
        .map((message) => slack.visibleText(message))
        .find(isAnswer),
    text,
  );
}

async function completions(name: 'alice' | 'oscar', command: string, option: string, typed: string, options = {}) {
  const actor = { platform: 'slack', id: PEOPLE[name].slack, name } as const;
  const place = { platform: 'slack', channel: OPS } as const;
  return world.bot.receiver.complete({ actor, place, command, option, typed, options, limit: 25 });
}

function guestOf(cluster: FleetClusterName, vmid: number) {
  const guest = world.fleet.cluster(cluster).world.guest(vmid);
  if (!guest) throw new Error(`${cluster} has no guest ${vmid}`);
  return guest;
}

/** No poll follows, so monitoring does not know the name. */
function rename(cluster: FleetClusterName, vmid: number, hostname: string): void {
  guestOf(cluster, vmid).config['hostname'] = hostname;
  world.fleet.cluster(cluster).world.reports.catchUp();
}

describe('a name is enough', () => {
  test('a guest, its job or a node is found in the cluster that has it, and the card names that', async () => {
    expect(await answer('alice', 'show s6-g2')).toContain('CT 102 s6-g2: running on s6a · cluster s6');
    expect(await answer('alice', 'snapshot list 101101')).toContain('cluster z1');
    expect(await answer('alice', 'show z1b')).toMatch(/Node z1b is up.*cluster z1/);
    expect(await answer('alice', 'start s1-g4')).toMatch(/CT 104 s1-g4.*cluster s1/);
    expect(await answer('alice', 'replication run 101101-0')).toContain('cluster z1');
  });

  test('a number that two clusters use gets a button for each of them, and for no other', async () => {
    const question = await answer('alice', 'show 101');
    expect(question).toContain('Cluster s1: CT 101 s1-g1 on s1a\nCluster s6: CT 101 s6-g1 on s6a');
    expect(question).not.toContain('z1');
    await alice.clicks('Cluster s6');
    await alice.reads('CT 101 s6-g1: running on s6a');
  });

  test('a hidden guest is neither offered nor told from one that does not exist', async () => {
    expect(await answer('oscar', 'show 101')).toContain('CT 101 s1-g1: running');
    const hidden = await answer('oscar', 'show s6-g1');
    expect(hidden).toContain('There is no guest or node s6-g1');
    expect(hidden).not.toContain('101 s6-g1');
    expect(await answer('oscar', 'show 10.17.1.2')).toContain('No guest was found with the address');
    expect(await completions('oscar', 'show', 'vmid', 's6-g1')).not.toContainEqual(
      expect.objectContaining({ label: expect.stringContaining('s6-g1') }),
    );
  });

  test('a name that is a moment old is found, and makes the bot ask if it is now the second', async () => {
    rename('s6', 103, 'fresh');
    expect(await answer('alice', 'show fresh')).toContain('CT 103 fresh: running on s6a');
    rename('s6', 103, 's1-g3');
    expect(await answer('alice', 'shutdown s1-g3')).toContain('which cluster?');
    rename('s6', 103, 's6-g3');
  });

  test('a channel’s own cluster comes first, and no change leaves it', async () => {
    expect(await answer('alice', 'show 101', OF_S1)).toContain('CT 101 s1-g1');
    expect(await answer('alice', 'show s6-g2', OF_S1)).toContain('CT 102 s6-g2');
    expect(await answer('alice', 'backup list s6-g2', OF_S1)).toMatch(/backups: CT 102 s6-g2.*cluster s6/);
    expect(await answer('alice', 'shutdown s6-g2', OF_S1)).toContain('ask in a channel of s6');
    expect(await answer('alice', 'shutdown 102 cluster:all')).toContain('it is for one cluster at a time');
  });

  test('the tasks of a number that no guest has any more are asked for by cluster', async () => {
    expect(await answer('alice', 'task list 101999')).toContain('A destroyed guest is looked for in one cluster only');
  });

  test('a command that a card suggests works as it is printed', async () => {
    const [, suggested = ''] = /\/pve (.*) for more/.exec(await answer('alice', 'ct list cluster:s6')) ?? [];
    expect(suggested).toBe('ct show 100 cluster:s6');
    expect(await answer('alice', suggested)).toContain('CT 100 s6-g0');
  });

  test('completion spans the clusters, and what is picked tells the cluster', async () => {
    expect(await completions('alice', 'ct start', 'vmid', '104')).toEqual(
      expect.arrayContaining([
        { label: '104 s1-g4 (s1a, stopped, cluster s1)', value: '104 s1-g4' },
        { label: '104 s6-g4 (s6a, stopped, cluster s6)', value: '104 s6-g4' },
      ]),
    );
    expect(await answer('alice', 'show vmid:"104 s6-g4"')).toContain('cluster s6');
    const targets = await completions('alice', 'ct migrate', 'target', '', { vmid: 'z1-g0' });
    expect(targets.map(({ value }) => value)).toEqual(['z1a', 'z1b']);
    expect(await completions('alice', 'ct list', 'cluster', 'a')).toContainEqual({ label: 'all', value: 'all' });
  });

  test('completion in a cluster’s channel turns to the others where that has no match, but not for a change', async () => {
    const inChannel = async (command: string, typed: string) => {
      const actor = { platform: 'slack', id: PEOPLE.alice.slack, name: 'alice' } as const;
      const place = { platform: 'slack', channel: OF_S1 } as const;
      const query = { actor, place, command, option: 'vmid', typed, options: {}, limit: 25 };
      return (await world.bot.receiver.complete(query)).map(({ value }) => value);
    };
    expect(await inChannel('ct show', 'g2')).toEqual(['102']);
    expect(await inChannel('ct show', 's6-g2')).toEqual(['102 s6-g2']);
    expect(await answer('alice', 'ct show vmid:"102 s6-g2"', OF_S1)).toContain('CT 102 s6-g2');
    expect(await inChannel('ct stop', 's6-g2')).toEqual([]);
  });

  test('lists span the clusters, and problems come first', async () => {
    guestOf('z1', 101105).lock = 'backup';
    world.fleet.cluster('z1').world.reports.catchUp();
    const list = await answer('alice', 'ct list');
    delete guestOf('z1', 101105).lock;
    expect(list).toContain('All 3 clusters: ct list');
    expect(list.match(/\b[sz]\d-g\d+/g)?.slice(0, 2)).toEqual(['z1-g5', 's1-g0']);
    expect(await answer('alice', 'ct list cluster:all', OF_S1)).toContain('s6-g0');
    expect(await answer('alice', 'proxy list')).toContain('All 3 clusters: proxy list');
    const nouns = ['vm', 'node', 'update', 'task', 'replication', 'ha', 'person'];
    for (const command of [...nouns.map((noun) => `${noun} list`), 'storage space', 'backup jobs', 'rules check'])
      expect(await answer('alice', command)).toContain(`One cluster in full: /pve ${command} cluster:`);
  });
});

describe('addresses', () => {
  const AGENT = { path: /network-get-interfaces/ };

  test('show finds a container by its settings and a VM by its agent, without Docker’s bridge', async () => {
    guestOf('z1', 101113).agentAddresses = ['192.0.2.13'];
    expect(await answer('alice', 'show 10.17.1.2')).toContain('CT 101 s6-g1');
    const card = await answer('alice', 'show 192.0.2.13');
    expect(card).toContain('VM 101113 z1-g13');
    expect(card).toContain('192.0.2.13, says its guest agent');
    expect(await answer('alice', 'show fd00::5')).toContain('No guest was found with the address fd00::5');
    expect(await answer('alice', 'reboot 10.17.1.2')).toContain('/pve show 10.17.1.2');
  });

  test('an agent that is absent or hangs is named, and the rest of the card comes', async () => {
    guestOf('z1', 101113).isAgentSilent = true;
    expect(await answer('alice', 'show z1-g13')).toMatch(/Address.*unknown: .*guest agent is not running/);
    expect(await answer('alice', 'show 192.0.2.13')).toContain('Not searched: 1 guest of cluster z1');
    guestOf('z1', 101113).isAgentSilent = false;
    world.fleet.cluster('z1').hang(AGENT);
    expect(await answer('alice', 'show z1-g13')).toContain('its guest agent gave no answer within 2 s');
  });
});

describe('a silence for all clusters', () => {
  async function confirms(who: Somebody, title: string, result: string): Promise<string> {
    await who.clicks(RUN_IT, title);
    return who.reads(result);
  }

  test('covers a night without the Backup Server, is listed once and ends as one', async () => {
    const plan = await answer('alice', 'alert silence storage:pbs cluster:all for:6h reason:"new disks"');
    expect(plan).toContain('silence backup server central on 3 clusters, for 6 h');
    const result = await confirms(alice, 'silence backup server', 'Silenced: backup server central on 3 clusters');
    const { messages, pages } = await world.hears(async () => {
      await world.fleet.switchBackupServer(false);
      await world.passes(20, 5);
      await world.until('22:40', 20);
    });
    expect([...messages, ...pages].map(({ title }) => title)).toEqual([]);
    const list = await answer('alice', 'alert list cluster:all');
    expect(list).toContain('Backup server does NOT ANSWER');
    expect(list.match(/Silenced until.*/g)).toEqual([expect.stringContaining('on z1, s1, s6: backup server central')]);

    const [, end = ''] = /\/pve (alert unsilence .*)/.exec(result) ?? [];
    await answer('alice', end);
    await confirms(alice, 'end the silence', 'Silence ended: backup server central on 3 clusters');
    const after = await world.hears(() => world.passes(1));
    const [, id = ''] =
      /(\w+) · Backup server does NOT ANSWER/.exec(after.messages.map(({ text }) => text).join()) ?? [];
    expect(await answer('alice', `alert show id:${id}`)).toMatch(
      /^https:\S+: (connection refused|the connection was cut)$/m,
    );
    await world.fleet.switchBackupServer(true);
  });

  test('leaves out a cluster in which the person may not silence, and needs the approval that another wants', async () => {
    const plan = await answer('oscar', 'alert silence kind:backup-too-old cluster:all for:1h');
    expect(plan).toContain(`${APPROVAL_NEEDED}: silence backup-too-old on 2 clusters`);
    expect(plan).toMatch(/Not silenced.*s6/);
    await alice.clicks('Approve', 'silence backup-too-old');
    await confirms(oscar, 'silence backup-too-old', 'Silenced: backup-too-old on 2 clusters');
    expect(await answer('alice', 'alert list')).toContain('on z1, s1: backup-too-old');
  });
});

test('a template is shown and refused as a template, except to somebody who may not see it', async () => {
  const guest = world.fleet.cluster('s6').world.state.guests.get(101)!;
  onTestFinished(async () => {
    guest.template = false;
    await world.passes(1, 1);
  });
  guest.template = true;
  await world.passes(1, 1);
  await alice.says('show s6-g1');
  await alice.reads('s6-g1: template on s6a', 'Size');
  await alice.says('set s6-g1 onboot:yes');
  await alice.reads('101 s6-g1 is a template');
  await oscar.says('set 101 onboot:yes cluster:s6');
  await oscar.reads('No guest with the number 101 was found');
  expect(oscar.sees().join()).not.toContain('is a template');
});

test('ssh list answers for all clusters', async () => {
  await alice.says('ssh list');
  await alice.reads('All 3 clusters', 'Cluster s6: 0 SSH grants');
});

describe('a silent cluster', () => {
  test('is only a bystander in a list of all clusters, which does not wait for its late sign of life', async () => {
    const { faults } = world.fleet.cluster('s6');
    faults.onRequest({ path: '/version', times: 9 }, { kind: 'delay', ms: 2_500 });
    faults.onRequest({ path: '/cluster/resources', times: 9 }, { kind: 'delay', ms: 5_000 });
    const list = await answer('alice', 'ct list');
    faults.clear();
    expect(list).toContain('Cluster s6: NO ANSWER, last seen');
    expect(list).toContain('100 s1-g0 · running');
  });

  test('gives what was last seen, with its age, even before monitoring has missed it', async () => {
    await world.passes(2);
    await world.fleet.switchLines(false, ['s6']);
    expect(await answer('alice', 'show s6-g2')).toMatch(/NO ANSWER, last seen .* ago with CT 102 s6-g2 running on s6a/);
    await world.passes(30, 10);
    for (const command of ['ct list', 'node list', 'backup list', 'replication list', 'recovery plan', 'show s6a'])
      expect(await answer('alice', `${command} cluster:s6`)).toMatch(/NO ANSWER, last seen 3\d min ago/);
    expect(await answer('alice', 'storage space s6a nas')).toMatch(/3\d min ago with nas 33 % full.*58\.6 TiB/s);
    expect(await answer('alice', 'update list s6a')).toMatch(/3\d min ago with 1 update known.*had 1 update \d h/s);
    expect(await answer('alice', 'task list s6-g2')).toMatch(/3\d min ago.*has no saved data for task list/s);
    const list = await answer('oscar', 'ct list');
    expect(list).toContain('Problems on 1 of 3 clusters: s6');
    expect(list).toContain('100 s6-g0 · was running');
    expect(list).not.toContain('s6-g1');
  });

  test('still counts for the names that it had, and no plan rests on them', async () => {
    expect(await answer('alice', 'shutdown 102')).toContain(
      'Cluster s6 does not answer. Last seen there: CT 102 s6-g2',
    );
    expect(await answer('alice', 'shutdown s6-g2')).toContain('could not be read: cluster s6');
    expect(await answer('alice', 'shutdown s1-g2')).toContain('shut down CT 102 s1-g2');
  });
});
