import { describe, expect, test } from 'vitest';
import { parseConfig } from '../../../src/config/read.ts';
import { Failed } from '../../../src/core/failure.ts';
import { NOT_ALLOWED, RUN_IT, WAS_NOT_RUN } from '../../../src/core/text/common-words.ts';
import { type Name, TWO_OTHERS, type World, type WorldOptions } from '../../support/fakes/bot-world.ts';
import { failureNow } from '../../support/fakes/failures.ts';
import { site } from '../../support/fakes/policy-questions.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';

/** Whatever is wrong is answered with what, why and what next, and leaves the cluster and the store as they were. */

let world: World;

interface Row {
  readonly name: string;
  readonly says: string;
  /** All of this is in one private answer, and what to do next. */
  readonly reads: readonly string[];
  readonly who?: Name;
  readonly options?: WorldOptions;
  readonly arrange?: (world: World) => unknown;
}

const gib = 1024 ** 3;
const hostnameTooLong = 'a'.repeat(64);

const takeAddress = ({ simulator }: World) => {
  simulator.world.guest(120)!.config['net0'] = 'name=eth0,bridge=vmbr0,ip=10.1.0.150/24';
};
const loseQuorum = async ({ simulator }: World) => {
  await simulator.unplug('ovh3');
  await simulator.unplug('ovh4');
};
const NO_QUORUM = [
  'fresh was not created',
  'The cluster has no quorum: 2 of 3 needed votes',
  'bring a node or the network link back',
];
const fillStorage = ({ simulator }: World) => simulator.fillStorage('ovh1', 'local-zfs', gib);
const NO_SLACKWARE = 'ovh1 has no template that begins with slackware, and Proxmox offers none';
const dropTemplatesAndFill = ({ simulator }: World) => {
  for (const name of ['debian-13-standard_13.1-2', 'debian-12-standard_12.12-1'])
    simulator.dropTemplate(`local:vztmpl/${name}_amd64.tar.zst`, 'ovh1');
  simulator.fillStorage('ovh1', 'local', gib / 2);
};
const NO_ROOM_FOR_TEMPLATE = [
  'ovh1 has no template debian-13',
  'only 512 MiB are free on local for the download',
  'storage space',
];
const watchOnly: WorldOptions = { token: 'bascule@pve!watch' };
const watchOnlyOn8: WorldOptions = { token: 'bascule@pve!watch', pve: '8.4' };
const seesNothing: WorldOptions = { token: 'nobody@pve!none' };
const stopProxy = ({ simulator }: World) => {
  simulator.world.guest(101)!.running = false;
};
const RIGHT_ON_8 = 'Datastore.Allocate on /storage (Proxmox VE 8)';
const IS_PROTECTED = ['CT 101 proxy was not destroyed', 'The guest is protected', 'ct unprotect vmid:101'];

// biome-ignore format: this is a table
const rows: readonly Row[] = [
  { name: 'a word nobody knows', says: 'frobnicate everything', reads: ['There is no command frobnicate everything', '/pve help'] },
  { name: 'a noun with a verb it does not have', says: 'ct teleport 103', reads: ['There is no command ct teleport', 'ct has: create, destroy'] },
  { name: 'an option that is not there', says: 'ct list colour:red', reads: [`ct list ${WAS_NOT_RUN}`, 'it has no option colour:'] },
  { name: 'an option given twice', says: 'ct create hostname:a hostname:b', reads: ['hostname: is given twice'] },
  { name: 'a word too many', says: 'ct stop nutrition gently', reads: ['"gently" is one word too many', '/pve stop vmid:nutrition', 'leaves out “gently”'] },
  { name: 'an open quote', says: 'ct create hostname:"fresh', reads: ['a quote is opened and never closed'] },
  { name: 'a hostname with a slash', says: 'ct create hostname:../etc node:ovh1', reads: [`ct create ${WAS_NOT_RUN}`, 'cannot be in a hostname'] },
  { name: 'a hostname with markup', says: 'ct create hostname:<!channel> node:ovh1', reads: [`ct create ${WAS_NOT_RUN}`, 'cannot be in a hostname'] },
  { name: 'a hostname that is too long', says: `ct create hostname:${hostnameTooLong} node:ovh1`, reads: ['64 characters, 63 are allowed'] },
  { name: 'a memory size that is none', says: 'ct create hostname:fresh node:ovh1 memory:lots', reads: [`ct create ${WAS_NOT_RUN}`, 'memory', 'lots'] },
  { name: 'several wrong options, all named at once', says: 'ct create hostname:a/b cores:none disk:-1', reads: ['hostname:', 'cores:', 'disk:'] },
  { name: 'a CTID that is taken', says: 'ct create hostname:fresh node:ovh1 vmid:103', reads: ['fresh was not created', 'The number 103 is taken', 'leave vmid: out'] },
  { name: 'a CTID that does not fit the octet', says: 'ct create hostname:fresh node:ovh1 vmid:300', reads: ['fresh was not created', '300'] },
  { name: 'a hostname that is taken', says: 'ct create hostname:nutrition node:ovh1', reads: ['nutrition was not created', 'is taken by CT 103'] },
  { name: 'an address that is taken', says: 'ct create hostname:fresh node:ovh1 vmid:150', arrange: takeAddress, reads: ['The address 10.1.0.150 is taken by guest 120'] },
  { name: 'an unknown node', says: 'ct create hostname:fresh node:ovh9', reads: ['There is no node ovh9 here', 'node:ovh1'] },
  { name: 'a node that is offline', says: 'ct create hostname:fresh node:ovh2', arrange: ({ simulator }) => simulator.unplug('ovh2'), reads: ['ovh2 is offline', 'choose another'] },
  { name: 'no quorum', says: 'ct create hostname:fresh node:ovh1', arrange: loseQuorum, reads: NO_QUORUM },
  { name: 'a storage that is full', says: 'ct create hostname:fresh node:ovh1', arrange: fillStorage, reads: ['8 GiB do not fit: 1 GiB free on local-zfs of ovh1'] },
  { name: 'a template that is missing', says: 'ct create hostname:fresh node:ovh1 template:slackware', reads: [NO_SLACKWARE, 'template:debian-13'] },
  { name: 'templates that are all gone, without room for another', says: 'ct create hostname:fresh node:ovh1', arrange: dropTemplatesAndFill, reads: NO_ROOM_FOR_TEMPLATE },
  { name: 'a token without the right', says: 'ct create hostname:fresh node:ovh1', options: watchOnly, reads: ['ct create NOT POSSIBLE here', 'lacks VM.Allocate', 'bascule init --changes'] },
  { name: 'a token without the right, on 8.4', says: 'replication add 120 ovh1', options: watchOnlyOn8, reads: [RIGHT_ON_8, 'pvesr create-local-job 120-0 ovh1'] },
  { name: 'a token that sees nothing', says: 'ct show 103', options: seesNothing, reads: ['could not be read', 'the token nobody@pve!none lacks VM.Audit on /vms', 'pveum acl modify'] },
  { name: 'a token that is wrong', says: 'ct list', options: { cluster: { token: 'bascule@pve!operate=00000000-0000-0000-0000-000000000000' } }, reads: ['token'] },
  { name: 'a certificate that is not the pinned one', says: 'ct list', options: { cluster: { fingerprints: [Array(32).fill('AB').join(':')] } }, reads: ['certificate', 'AB:AB'] },
  { name: 'a cluster that does not answer', says: 'ct list', arrange: async ({ simulator }) => { for (const node of simulator.nodes) await simulator.unplug(node); }, reads: ['off'] },
  { name: 'a guest that does not exist', says: 'ct stop matomoo', reads: ['No container named matomoo was found', 'did you mean 115 matomo?'] },
  { name: 'a VM taken for a container', says: 'ct stop 200', reads: ['There is no CT 200', '200 docker-staging is a VM', '/pve vm show 200'] },
  { name: 'a container taken for a VM', says: 'vm start staging', reads: ['There is no VM staging', '120 staging is a CT', '/pve ct show 120'] },
  { name: 'a list of an unknown node', says: 'ct list node:ovh9', reads: ['There is no node ovh9 here', 'node:ovh1'] },
  { name: 'a file that is not there', says: 'file show 103 /etc/nope', options: { ssh: true }, reads: ['/etc/nope was not shown', '/pve file versions vmid:103 path:/etc/nope'] },
  { name: 'a snapshot that is not there', says: 'file show 103 /etc/hosts from:earlier', options: { ssh: true }, reads: ['has no snapshot earlier', '/pve file versions vmid:103 path:/etc/hosts'] },
  { name: 'a destroy with another number', says: 'ct destroy 115 confirm:116', who: 'alice', reads: ['CT 115 matomo was not destroyed', 'confirm:116 is not its number'] },
  { name: 'a destroy of what is protected', says: 'ct destroy 101 confirm:101', who: 'alice', arrange: stopProxy, reads: IS_PROTECTED },
  { name: 'a schedule nobody can read', says: 'replication add 120 ovh1 schedule:sometimes', reads: [`replication add ${WAS_NOT_RUN}`, 'schedule'] },
  { name: 'a replication to its own node', says: 'replication add 120 ovh4', reads: ['The guest is on ovh4 itself'] },
  { name: 'a request nobody made', says: 'approval show id:zzzzzzzz', reads: ['There is no request zzzzzzzz', 'approval list'] },
  { name: 'a cluster nobody configured', says: 'quorum cluster:other', reads: ['no cluster other', 'add cluster:off'] },
  { name: 'a command the asker may not run', says: 'ct destroy 115 confirm:115', who: 'oscar', reads: [`ct destroy ${NOT_ALLOWED}`, 'ask an admin (alice)'] },
];

describe('bad input', () => {
  test.each(rows)('$name', async ({ says, reads, who = 'oscar', options, arrange }) => {
    world = await openTestWorld(options);
    await arrange?.(world);
    const before = await world.asItStands();
    await world[who].says(says);
    const answer = await world[who].reads(...reads, 'Next:');
    expect(answer.length).toBeLessThan(3000);
    for (const other of ['alice', 'oscar', 'vera'] as const) if (other !== who) expect(world[other].sees()).toEqual([]);
    await world.settled();
    expect(await world.asItStands()).toEqual(before);
    expect(world.writes()).toEqual([]);
    expect(world.slack.violations).toEqual([]);
    expect(await world.store.brokenLink()).toBeUndefined();
    expect(answer).not.toContain(world.simulator.token('bascule@pve!operate').split('=')[1]);
  });

  test('a missing option opens a form, and what is wrong in it is said at its field', async () => {
    world = await openTestWorld();
    const before = await world.asItStands();
    const view = await world.oscar.opens('ct create node:ovh1');
    expect(JSON.stringify(view.body)).toContain('field-hostname');
    const sent = await world.slack.user('U000OSCAR').submits(view, { 'field-hostname': 'a/b' });
    await sent.acked();
    expect(sent.errors).toEqual({ 'field-hostname': expect.stringContaining('cannot be in a hostname') });
    expect(await world.asItStands()).toEqual(before);
  });

  test('a right that is missing only when it runs: the run fails, says which, and leaves nothing', async () => {
    world = await openTestWorld();
    await world.oscar.says('ct start 115');
    await world.oscar.reads(RUN_IT);
    // The last check would notice a right that was taken away before it.
    const refusal = { status: 403, reason: 'Permission check failed (/vms/115, VM.PowerMgmt)' };
    world.simulator.failNext({ method: 'POST', path: /status.start$/ }, refusal);
    await world.oscar.runsIt();
    await world.oscar.reads('FAILED: start CT 115 matomo on ovh3', 'VM.PowerMgmt', 'There is nothing to clean up');
    await world.oscar.reads(
      'the bot’s token lacks VM.PowerMgmt',
      "pveum acl modify /vms --roles Bascule-VMPowerMgmt --users 'bascule@pve' --tokens 'bascule@pve!operate'",
    );
    expect(world.guest(115)!.running).toBe(false);
    expect(world.simulator.effects.all).toEqual([]);
  });
});

describe('Slack over HTTP', () => {
  const command = (text: string) => ({
    command: '/pve',
    text,
    trigger_id: `t${text.length}`,
    user_id: 'U000ALICE',
    user_name: 'alice',
    channel_id: 'C000OPS',
    team_id: 'T000000001',
    response_url: `${world.slack.world.origin}/response/none`,
  });

  test('a forged signature moves nothing, whatever it asks for', async () => {
    world = await openTestWorld({ http: true });
    const before = await world.asItStands();
    const forgeries = [
      { secret: 'guessed' },
      { signature: null },
      { skewSeconds: -600 },
      { tamper: (body: string) => body.replace('ct+list', 'ct+stop+120') },
    ];
    for (const forgery of forgeries) {
      const reply = await world.slack.deliverHttp(world.slackUrl(), 'slash_commands', command('ct list'), forgery);
      expect(reply.status).toBe(401);
    }
    expect(await world.asItStands()).toEqual(before);
    expect(await world.store.auditFrom(0, 10)).toEqual([]);
  });

  test('a replayed command or click is refused and counted once', async () => {
    world = await openTestWorld({ http: true, config: { policy: TWO_OTHERS } });
    await world.alice.says('ct destroy 115 confirm:115');
    await world.oscar.clicks('Approve');
    await world.alice.reads('1 more approval');
    const before = await world.asItStands();
    for (const request of [...world.slack.sent]) {
      expect((await world.slack.replay(world.slackUrl(), request)).status).toBe(409);
    }
    expect(await world.asItStands()).toEqual(before);
    expect(await world.store.requests({})).toHaveLength(1);
  });
});

describe('what cannot start', () => {
  const config = (text: string) => failureNow(() => parseConfig(text, 'bascule.yaml', { TOKEN: 'user@pve!t=s' }));
  const good = `clusters:\n  off:\n    urls: [https://ovh1.example:8006]\n    token: \${env:TOKEN}\n`;

  test('a config that is right is read', () => {
    expect(parseConfig(good, 'bascule.yaml', { TOKEN: 'user@pve!t=s' }).clusters['off']!.token).toBe('user@pve!t=s');
  });

  // biome-ignore format: this is a table
  test.each([
    ['an unknown key, with what was meant', `${good}storre:\n  file: x\n`, /^bascule\.yaml:5:1: unknown key storre, did you mean store\?$/],
    ['an unknown key deep inside', `${good}    hous:\n      ct: {}\n`, /^bascule\.yaml:5:5: unknown key hous, did you mean house\?$/],
    ['a value of the wrong kind', `${good}requestHours: soon\n`, /^bascule\.yaml:5:1: requestHours: /],
    ['text that is no YAML', `${good}people: {alice\n`, /^bascule\.yaml:\d+:\d+: /],
    ['the same key twice', `${good}log: info\nlog: debug\n`, /^bascule\.yaml:6:1: .*unique/],
    ['a secret the environment lacks', 'clusters:\n  off:\n    urls: [https://a:8006]\n    token: ${env:NOPE}\n', /^bascule\.yaml:4:12: the environment has no NOPE$/],
    ['an address that is not https', 'clusters:\n  off:\n    urls: [http://a:8006]\n    token: t\n', /^bascule\.yaml:\d+:\d+: clusters\.off\.urls/],
    ['a role nobody defined', `${good}people:\n  alice: { roles: [boss] }\n`, /people\.alice\.roles: there is no role boss/],
    ['one account for two people', `${good}people:\n  alice: { slack: U1 }\n  bob: { slack: U1 }\n`, /U1 already belongs to alice/],
  ])('%s', (_what, text, why) => {
    const { kind, what, why: said, next } = config(text);
    expect({ kind, what }).toEqual({ kind: 'bad-input', what: 'The config was refused' });
    expect(said).toMatch(why);
    expect(next).toContain(said.includes('the environment has no') ? 'run bascule init, which asks for it' : 'correct the file');
    expect(said).not.toContain('user@pve!t=s');
  });

  test('several mistakes are told at once', () => {
    const { why } = config(`${good}storre: 1\nlogg: info\n`);
    expect(why.split('\n')).toHaveLength(2);
  });

  test('a policy that does not validate keeps the bot from starting, with file and line', async () => {
    const directory = site({
      'house.cedar': '@id("house.typo")\nforbid (principal, action == Action::"ct.detsroy", resource);\n',
    });
    const error = await openTestWorld({ config: { policy: { directory } } }).then(
      () => {
        throw new Error('it started');
      },
      (reason: unknown) => reason,
    );
    expect(error).toBeInstanceOf(Failed);
    expect((error as Failed).why).toMatch(/house\.cedar:2: .*ct\.detsroy/);
  });
});
