import { describe, expect, test } from 'vitest';
import { DEFAULT_PVE } from '../../../adapters/simulator/index.ts';
import type { ChangeCommand } from '../../../src/core/commands/command.ts';
import { fail } from '../../../src/core/failure.ts';
import type { FetchedGithubKeys } from '../../../src/core/people/github.ts';
import { fillPlaceholders, type Json, planFingerprint } from '../../../src/core/plans/plan.ts';
import { cardTextAsString } from '../../../src/core/text/card-text.ts';
import { type Around, commandNamed, defaults, planOf, refusalOf } from '../../support/commands/call-command.ts';
import { card, type FakeWorld, fourNodes, GIB, NOW } from '../../support/commands/fake-cluster-reader.ts';
import { fakeNodes, helloWithoutVms } from '../../support/commands/fake-nodes.ts';
import {
  asIs,
  expectRefusedWithAdvice,
  isOff,
  ofGuest,
  ofStorage,
  type RefusalRow,
  twoOff,
} from '../../support/commands/refusal-cases.ts';
import { around, node, ssh } from '../../support/commands/scenario.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';
import { paramsOf } from '../plan-parts.ts';
import { config, createOnOvh1, expectDecision, having, planNewbie, type Row, text } from './create/scenario.ts';
import { plain, simple } from './create/ssh-cases.ts';

describe('ct create', () => {
  test('planning again keeps number, node and template although better ones appeared', async () => {
    const world = fourNodes();
    const before = await planNewbie({}, world);
    world.nodes[3] = { ...world.nodes[3]!, memoryUsed: 1 * GIB };
    world.templates['ovh1']!.unshift({
      volid: 'local:vztmpl/debian-13-standard_13.9-1_amd64.tar.zst',
      name: 'debian-13-standard_13.9-1_amd64',
      storage: 'local',
    });
    world.guests = world.guests.filter((guest) => guest.vmid !== 103);
    const again = await planNewbie({}, world, { previous: before });
    expect(planFingerprint(again)).toBe(planFingerprint(before));
    expect(planFingerprint(await planNewbie({}, world))).not.toBe(planFingerprint(before));
  });

  test('planning again takes another number when somebody took it meanwhile', async () => {
    const world = fourNodes();
    const before = await planNewbie({}, world);
    world.guests.push({ vmid: before.target.vmid!, name: 'thief', node: 'ovh2', networks: [] });
    const again = await planNewbie({}, world, { previous: before });
    expect(again.target.vmid).toBe(101);
    expect(planFingerprint(again)).not.toBe(planFingerprint(before));
  });

  test('free space, memory and ages are shown and not hashed', async () => {
    const before = await planNewbie({});
    const world = fourNodes();
    world.nodes[0] = { ...world.nodes[0]!, memoryUsed: 21 * GIB };
    world.storages['ovh1']![0] = { ...world.storages['ovh1']![0]!, free: 300 * GIB };
    const again = await planNewbie({}, world, { previous: before });
    expect(again.observations).not.toEqual(before.observations);
    expect(planFingerprint(again)).toBe(planFingerprint(before));
  });

  test('replicate:no, start:no leave those steps out; no password is ever sent', async () => {
    const plan = await planNewbie({ replicate: 'no', start: 'no' });
    expect(plan.steps.map((step) => step.name)).toEqual(['create']);
    expect(Object.keys(paramsOf(plan))).not.toContain('password');
    expect((await planNewbie({})).steps.map((step) => step.name)).toEqual(['create', 'start', 'replicate']);
  });
});

describe('ct create with people, Docker and a script', () => {
  const rich = { person: '@alice, bob', sudo: 'yes', docker: 'yes', setup: 'base', node: 'ovh1', for: '4h' };
  const keysOf = (login: string): FetchedGithubKeys => ({
    login,
    id: login.length,
    keys: [{ type: 'ssh-ed25519', fingerprint: `SHA256:${login}`, line: `ssh-ed25519 AAAA${login}` }],
    refused: [],
    at: NOW,
    fresh: true,
  });
  const gone = async ({ verb }: { readonly verb: string }) =>
    verb.startsWith('ct.')
      ? fail('not-found', { what: 'not looked at', why: 'it is not on this node', next: 'ask the node it is on' })
      : { would: [] };
  const around: Around = {
    nodes: fakeNodes(['ovh1'], { dryRun: gone, hello: helloWithoutVms }),
    github: { keys: async (login) => keysOf(login) },
    findPerson: async (text) => {
      const id = text.replace('@', '');
      return ['alice', 'bob', 'carol'].includes(id)
        ? { id, name: id, ...(id === 'carol' ? {} : { github: id }) }
        : undefined;
    },
  };
  const create = (given: Readonly<Record<string, string>>, more: Around = {}, world = fourNodes()) =>
    planOf('ct create', { hostname: 'newbie', ...given }, world, { ...around, ...more });
  const refused = (given: Readonly<Record<string, string>>, more: Around = {}) =>
    refusalOf('ct create', { hostname: 'newbie', ...given }, fourNodes(), { ...around, ...more });

  test('features before the start, people when it runs; the script first where sudo may have to come with it', async () => {
    const names = async (given: Readonly<Record<string, string>>) =>
      (await create(given)).steps.map(({ name }) => name);
    expect(await names({ ...rich, person: 'alice' })).toEqual([
      ...['create', 'features', 'start', 'replicate', 'setup', 'backup-job'],
      ...['prepare', 'account', 'keys', 'jump', 'book'],
    ]);
    expect(await names({ ...rich, person: 'alice', sudo: 'no' })).toEqual([
      ...['create', 'features', 'start', 'replicate', 'backup-job'],
      ...['prepare', 'account', 'keys', 'jump', 'book', 'setup', 'check sshd'],
    ]);
    expect((await names(rich)).slice(7)).toEqual([
      ...['account alice', 'keys alice', 'jump alice', 'book alice', 'account bob', 'keys bob', 'jump bob', 'book bob'],
    ]);
  });

  test('what is inside goes with the container; the way in and the book are taken back by themselves', async () => {
    const { steps } = await create({ ...rich, person: 'alice' });
    const gone = steps.filter(({ goesWith }) => goesWith === 'create');
    expect(gone.map(({ name }) => name)).toEqual(['features', 'setup', 'backup-job', 'prepare', 'account', 'keys']);
    const jump = steps.find(({ name }) => name === 'jump')!;
    expect(jump.undo?.[0]?.call).toMatchObject({ verb: 'jump.keys.set', args: { lines: [] } });
    expect(steps.find(({ name }) => name === 'book')?.undo?.[0]?.call).toMatchObject({ shelf: 'grants', value: null });
  });

  test('the grant is bound to the network card the container gets, also when it is planned again', async () => {
    const plan = await create(rich);
    const mac = String(plan.intent['mac']);
    expect(mac).toMatch(/^BC:24:11(:[0-9A-F]{2}){3}$/);
    expect(paramsOf(plan)['net0']).toContain(`hwaddr=${mac}`);
    const book = plan.steps.find(({ name }) => name === 'book alice')!.call;
    expect(book).toMatchObject({
      value: { identity: mac, vmid: 100, until: '{until:14400}', jump: { address: '10.1.0.100' } },
    });
    const later = await create(rich, { previous: plan, now: NOW + 120_000 });
    expect(planFingerprint(later)).toBe(planFingerprint(plan));
    expect((await create(rich, { now: NOW + 1000 })).intent['mac']).not.toBe(mac);
  });

  test('the card names keys, lease, way in and the sum of the script, and never the script', async () => {
    const command = commandNamed('ct create') as ChangeCommand;
    const plan = await create(rich);
    const { details, lines } = command.preview(plan);
    expect(lines).toContain('alice, bob will have SSH access for 4 h, via jump host ovh1.');
    expect(lines).toContain('The container may run Docker (nesting and keyctl).');
    expect(details).toContain('Key of alice: SHA256:alice ed25519');
    expect(lines).toContain(
      'The script base runs in the container for at most 20 min. If the script fails, the container is destroyed again.',
    );
    expect(lines?.join('\n')).toContain(`(21 bytes, SHA-256 ${defaults.scripts['base']!.sha256})`);
    expect(JSON.stringify(command.preview(plan))).not.toContain('echo ready');
    expect(plan.risks).toContainEqual({ code: 'sudo', says: 'alice, bob may become root in the container.' });
    const run = { id: 'r-1', state: 'done', steps: [], left: [], approvedAt: NOW } as const;
    const done = command.result(plan, run);
    expect(done.lines?.map(cardTextAsString).join('\n')).toMatch(
      /alice, bob can log in until Sun 2026-11-15 18:02 \S+, with sudo\. Sessions that are open by then stay open\./,
    );
    expect(done.code).toContain('ssh -J bascule-jump@jump.example.org alice@10.1.0.100');
  });

  test('another key, script or lease is another plan', async () => {
    const before = planFingerprint(await create(rich));
    const other = (login: string) => ({ ...keysOf(login), keys: keysOf(`${login}2`).keys });
    expect(planFingerprint(await create(rich, { github: { keys: async (login) => other(login) } }))).not.toBe(before);
    const scripts = { base: { text: '#!/bin/sh\necho other\n', sha256: 'ab' } };
    expect(planFingerprint(await create(rich, { defaults: { ...defaults, scripts } }))).not.toBe(before);
    expect(planFingerprint(await create({ ...rich, for: '5h' }))).not.toBe(before);
  });

  test('old and weak keys are dangers people see', async () => {
    const seen = {
      ...keysOf('alice'),
      fresh: false,
      stale: 'GitHub is down, as of 2 h ago',
      refused: [{ why: 'RSA below 2048 bits', type: 'ssh-rsa' }],
    };
    const plan = await create({ person: 'alice', node: 'ovh1' }, { github: { keys: async () => seen } });
    expect(plan.risks.map(({ code }) => code)).toEqual(['stale-keys', 'keys-left-out']);
  });

  test('without a node it goes where the bot has hands, and a named one without them is refused with what it needs', async () => {
    const nodes = fakeNodes(['ovh3'], { dryRun: gone, hello: helloWithoutVms });
    const at = { ...defaults, ssh: { ...defaults.ssh, jump: undefined } } as typeof defaults;
    expect((await create({ docker: 'yes' }, { nodes, defaults: at })).target.node).toBe('ovh3');
    const { kind, why, next } = await refused({ docker: 'yes', setup: 'base', node: 'ovh2' }, { nodes, defaults: at });
    expect(kind).toBe('unavailable');
    expect(why).toBe('setup:, docker: need the node account, and the bot has none on ovh2');
    expect(next).toContain('bascule init --ssh');
  });

  test('what the node would refuse is known before anything is made', async () => {
    const nodes = fakeNodes(['ovh1'], {
      dryRun: async () =>
        fail('forbidden', { what: 'nothing was done', why: 'this node does not allow ct.script', next: 'add it' }),
    });
    expect((await refused({ setup: 'base', node: 'ovh1' }, { nodes })).why).toContain('does not allow ct.script');
    const noJump = fakeNodes(['ovh1'], {
      dryRun: async () =>
        fail('not-found', { what: 'nothing', why: 'there is no account bascule-jump', next: 'set up' }),
    });
    expect((await refused({ person: 'alice', node: 'ovh1' }, { nodes: noJump })).why).toContain('no account');
  });

  // biome-ignore format: this is a table
  test.each<[string, Readonly<Record<string, string>>, RegExp]>([
    ['people in one that stays off', { person: 'alice', start: 'no' }, /person: can only be done in a container that runs/],
    ['a script in one that stays off', { setup: 'base', start: 'no' }, /setup: can only be done/],
    ['sudo for nobody', { sudo: 'yes' }, /sudo: is about the access of people, and nobody is named/],
    ['somebody unknown', { person: 'zoe' }, /Nobody here is called zoe/],
    ['somebody without a login', { person: 'carol' }, /carol is not linked to a GitHub login/],
    ['too long a lease', { person: 'alice', for: '60d' }, /longer than the config allows/],
    ['a script the config has not', { setup: 'nope' }, /The config has no script nope/],
    ['a name of every object', { setup: 'constructor' }, /The config has no script constructor/],
  ])('%s is refused', async (_what, given, why) => {
    expect((await refused({ node: 'ovh1', ...given })).why).toMatch(why);
  });

  test('a script that is none is refused, and one with holes of its own runs as it is', async () => {
    const scripts = {
      base: { text: '#!/bin/bash\necho ${run} {stamp}\n', sha256: 'ab' },
      py: { text: 'print(1)', sha256: 'cd' },
    };
    expect((await refused({ setup: 'py' }, { defaults: { ...defaults, scripts } })).why).toContain(
      'does not begin with #!/',
    );
    const made = await create({ setup: 'base' }, { defaults: { ...defaults, scripts } });
    const call = made.steps.find(({ name }) => name === 'setup')?.call as unknown as Json;
    const filled = fillPlaceholders(call, { run: 'r1', approvedAt: 0 }) as { args: { script: string; run: string } };
    expect(filled.args).toMatchObject({ script: scripts.base.text, run: 'r1' });
  });
});

const newbie = { hostname: 'newbie', node: 'ovh1' };
const houseCt = (change: object): Around => ({ defaults: { ...defaults, ct: { ...defaults.ct, ...change } } });

const mayOnlyAllocate = (world: FakeWorld) => (world.permissions = { '/': ['Sys.Audit', 'Datastore.Allocate'] });

// biome-ignore format: this is a table
test.each<RefusalRow>([
  ['ct create', 'a name that is taken', { ...newbie, hostname: 'robotoff' }, asIs, 'conflict', /The name robotoff is taken by CT 103 on ovh1/],
  ['ct create', 'a name that is reserved', newbie, asIs, 'conflict', /The name newbie is reserved/, { reserved: ['hostname/off/newbie'] }],
  ['ct create', 'a number that is taken', { ...newbie, vmid: '103' }, asIs, 'conflict', /number 103 is taken/],
  ['ct create', 'a number that is reserved', { ...newbie, vmid: '150' }, asIs, 'conflict', /number 150 is reserved/, { reserved: ['vmid/off/150'] }],
  ['ct create', 'a number outside the house range', { ...newbie, vmid: '300' }, asIs, 'bad-input', /get a number from 100 to 199, not 300/],
  ['ct create', 'a number over the octet', { ...newbie, vmid: '256' }, asIs, 'bad-input', /256 does not fit an octet/, houseCt({ range: undefined })],
  ['ct create', 'the broadcast number', { ...newbie, vmid: '255' }, asIs, 'bad-input', /255 does not fit the last octet/, houseCt({ range: undefined })],
  ['ct create', 'a network address in a small network', { ...newbie, vmid: '112' }, asIs, 'bad-input', /network's own address/, houseCt({ address: '10.1.0.{vmid}/28' })],
  ['ct create', 'a broadcast address in a small network', { ...newbie, vmid: '127' }, asIs, 'bad-input', /broadcast address/, houseCt({ address: '10.1.0.{vmid}/28' })],
  ['ct create', 'an address that is taken', { ...newbie, vmid: '150' }, ofGuest(2, { networks: [card('10.1.0.150/24')] }), 'conflict', /10\.1\.0\.150 is taken by guest 117/],
  ['ct create', 'an address that is reserved', { ...newbie, vmid: '150' }, asIs, 'conflict', /address 10\.1\.0\.150 is reserved/, { reserved: ['address/off/10.1.0.150'] }],
  ['ct create', 'the address of the gateway', { ...newbie, vmid: '150' }, asIs, 'conflict', /is the gateway/, houseCt({ gateway: '10.1.0.150' })],
  ['ct create', 'a range without a free number', newbie, asIs, 'conflict', /No number from 103 to 103/, houseCt({ range: [103, 103] })],
  ['ct create', 'an unknown node', { ...newbie, node: 'ovh9' }, asIs, 'not-found', /There is no node ovh9/],
  ['ct create', 'a node that is down', { ...newbie, node: 'ovh2' }, isOff('ovh2'), 'unavailable', /ovh2 is offline/],
  ['ct create', 'no quorum', newbie, twoOff, 'no-quorum', /2 of 3 needed votes/],
  ['ct create', 'a full storage', newbie, ofStorage('ovh1', { free: 7 * GIB }), 'conflict', /8 GiB do not fit: 7 GiB free on local-zfs/],
  ['ct create', 'an unknown storage', { ...newbie, storage: 'fast' }, asIs, 'not-found', /ovh1 has no storage fast/],
  ['ct create', 'an inactive storage', newbie, ofStorage('ovh1', { active: false }), 'unavailable', /not active on ovh1/],
  ['ct create', 'a storage without containers', { ...newbie, storage: 'local' }, asIs, 'bad-input', /takes no containers/],
  ['ct create', 'a missing template', { ...newbie, template: 'alpine' }, asIs, 'not-found', /no template that begins with alpine/],
  ['ct create', 'a missing bridge', newbie, (world) => { world.bridges['ovh1'] = ['vmbr7']; world.permissions['/']!.push('SDN.Use'); }, 'not-found', /ovh1 has no bridge vmbr0/],
  ['ct create', 'a replica on the same node', { ...newbie, replicate: 'ovh1' }, asIs, 'bad-input', /on ovh1 itself/],
  ['ct create', 'a replica on a dead node', { ...newbie, replicate: 'ovh3' }, isOff('ovh3'), 'unavailable', /ovh3 is offline/],
  ['ct create', 'a replica where the storage is no ZFS', newbie, ofStorage('ovh3', { type: 'lvmthin' }), 'conflict', /Storage local-zfs of ovh3 is lvmthin; only ZFS/],
  ['ct create', 'a replica where the storage id is missing', newbie, ofStorage('ovh3', { id: 'tank' }), 'conflict', /ovh3 has no storage local-zfs/],
  ['ct create', 'a replica from a storage that is no ZFS', newbie, ofStorage('ovh1', { type: 'dir' }), 'conflict', /of ovh1 is dir; only ZFS/],
  ['ct create', 'replicate:yes without a configured target', { ...newbie, replicate: 'yes' }, asIs, 'bad-input', /names no node/, houseCt({ replicateTo: [] })],
  ['ct create', 'a bad schedule in the house rules', newbie, asIs, 'bad-input', /minute 22 of every hour/, houseCt({ replicateSchedule: '22' })],
  ['ct create', 'a token that may not replicate on 9', newbie, mayOnlyAllocate, 'no-privilege', /lacks VM\.Replicate on \/vms\/100 \(PVE 9\)/],
])('%s refuses %s, says why and what next', expectRefusedWithAdvice);

test('what the asker may not see is refused without being named', async () => {
  const world = fourNodes();
  world.guests[2] = { ...world.guests[2]!, networks: [card('10.1.0.150/24')] };
  const around: Around = { sees: (vmid) => vmid === 103 };
  const address = await refusalOf('ct create', { ...newbie, vmid: '150' }, world, around);
  expect(address.why).toBe('The address 10.1.0.150 is taken by another guest');
  const name = await refusalOf('ct create', { ...newbie, hostname: 'wiki' }, world, around);
  expect(name.why).toBe('The name wiki is taken');
  expect(JSON.stringify([address, name])).not.toMatch(/117|ovh2/);
});

// biome-ignore format: this is a table
test.each<Row>([
  ['options win, and tags add up', { cores: '4', protection: 'no', tags: 'web,chatops' }, { 'sent cores': 4, 'sent protection': 0, 'sent tags': 'chatops;web' }],
  ['memory: and disk: override the defaults', { memory: '4G', disk: '20' }, { 'sent memory': 4096, 'sent rootfs': text('local-zfs:20'), risks: [] }],
  ['a privileged one gets no nesting', {}, { 'sent unprivileged': 0, 'sent features': undefined, 'sent onboot': 0, 'sent tags': undefined }, plain, ssh({}), ({ world }) => world.permissions['/']!.push('Sys.Modify')],
  ['empty settings are not sent', {}, { 'sent nameserver': undefined, 'sent searchdomain': undefined, 'sent pool': undefined }, config({ nameserver: '', searchdomain: '', pool: '' })],
  ['it is removed again if it cannot be created or started', {}, { 'step start': expect.not.objectContaining({ alone: true }), 'step create': having({ undo: expect.arrayContaining([having({ call: having({ method: 'DELETE', path: '/nodes/ovh1/lxc/100' }) })]) }) }],
  ['the start can be undone', {}, { 'step start': having({ undo: [having({ call: having({ path: '/nodes/ovh1/lxc/100/status/stop' }) })] }) }],
  ['it may have all memory of its node', { memory: '64G' }, { risks: [] }],
  ['more is a danger', { memory: '65G' }, { risks: [text('more-memory-than-node: The new guest may use 65 GiB of memory, but ovh1 has only')] }],
  ['unless the node does not tell its own', { memory: '65G' }, { risks: [] }, node('ovh1', { memoryTotal: undefined })],
  ['with SSH the bot offers to clear a lock', {}, { 'step create': having({ byHand: expect.arrayContaining([text('{root}ct unlock 100'), text('pct destroy')]) }) }],
  ['without it there are only shell commands', {}, { 'step create': having({ byHand: expect.not.arrayContaining([text(/^(?!ssh )/)]) }) }, around({ nodes: fakeNodes([]) })],
])('the settings of a new container: %s', (_name, input, expected, ...given) =>
  expectDecision(createOnOvh1, input, expected, simple, ...given),
);

test('the settings of a new container: the config gives them', () =>
  expectDecision(
    createOnOvh1,
    {},
    {
      'sent cores': 2,
      'sent memory': 2048,
      'sent nameserver': '10.1.0.53',
      'sent searchdomain': 'lan',
      'sent unprivileged': 1,
      'sent features': 'nesting=1',
      'sent onboot': 1,
      'sent protection': 1,
      'sent pool': 'chatops',
      pool: 'chatops',
      docker: false,
      mac: null,
      locks: ['guest/off/100'],
      target: having({ kind: 'guest', pool: 'chatops', protected: true }),
    },
    simple,
    config({ searchdomain: 'lan' }),
  ));

test.each(['8.4', DEFAULT_PVE] as const)(
  'on PVE %s an approved container runs, once, as the config says',
  async (pve) => {
    const world = await openTestWorld({ pve });
    await world.oscar.says('ct create hostname:robotoff2 node:ovh1');
    const card = await world.alice.seesRequest('robotoff2');
    expect(card).toContain('Approve');
    await world.alice.clicks('Approve');
    await world.oscar.reads('robotoff2', 'approved by alice', 'ovh3');
    await world.bot.runner.settled();
    await world.bot.outbox.settled();
    const created = [...world.simulator.world.state.guests.values()].filter(
      (guest) => guest.config['hostname'] === 'robotoff2',
    );
    expect(created).toHaveLength(1);
    const ct = created[0]!;
    expect(ct.running).toBe(true);
    expect(ct.config).toMatchObject({ swap: 256, unprivileged: 1, onboot: 1, protection: 1 });
    expect(String(ct.config['net0'])).toContain(`ip=10.1.0.${ct.vmid}/24`);
    expect([...world.simulator.world.state.jobs.values()].filter((job) => job.guest === ct.vmid)).toMatchObject([
      { target: 'ovh3', schedule: '*/5' },
    ]);
  },
);

test.each([
  [9, [], false],
  [9, ['Sys.Modify'], true],
  [8, [], true],
])('on Proxmox VE %i, with %j, a privileged container is planned: %s', async (major, rights, isPlanned) => {
  const world = fourNodes();
  world.version = { major, minor: 2, text: `${major}.2.1` };
  world.permissions['/']!.push(...rights);
  const privileged = { defaults: { ...defaults, ct: { ...defaults.ct, unprivileged: false } } };
  const planning = planOf('ct create', { hostname: 'lab', replicate: 'no' }, world, privileged);
  if (isPlanned) expect(paramsOf(await planning)['unprivileged']).toBe(0);
  else await expect(planning).rejects.toThrow('needs Sys.Modify on /');
});
