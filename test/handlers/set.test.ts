import { describe, expect, test } from 'vitest';
import { setResult } from '../../handlers/guest/set/cards.ts';
import { riskOfPlan } from '../../src/core/changes/risk.ts';
import type { ChangeCommand } from '../../src/core/commands/command.ts';
import { isApiCall, type Plan } from '../../src/core/plans/plan.ts';
import { parseGuestSetup } from '../../src/core/pve/guest-config.ts';
import {
  type Around,
  commandNamed,
  defaults,
  goldenPlan,
  planOf,
  refusalOf,
} from '../support/commands/call-command.ts';
import { backupJob, type FakeGuest, type FakeWorld, fourNodes } from '../support/commands/fake-cluster-reader.ts';
import { fakeNodes } from '../support/commands/fake-nodes.ts';
import { changeGuest, SET_PRIVILEGES } from './checks/danger.ts';

const CARD = 'name=eth0,bridge=vmbr0,firewall=1,gw=10.1.0.1,hwaddr=BC:24:11:00:01:03,ip=10.1.0.103/24,type=veth';
const DHCP_CARD = CARD.replace('gw=10.1.0.1,', '').replace('10.1.0.103/24', 'dhcp');

/** CT 103 runs on ovh1 with these settings, and the token may change pools. */
function worldWith(guest: Partial<FakeGuest> = {}, more: Partial<FakeWorld> = {}, net0 = CARD): FakeWorld {
  const world = fourNodes();
  changeGuest(world, 103, { tags: [], networks: parseGuestSetup({ net0 }).networks, ...guest });
  const rights = world.permissions['/']!.filter((name) => name !== 'Sys.Modify');
  world.permissions = { '/': [...rights, ...SET_PRIVILEGES] };
  world.settings = { 103: { net0: { now: net0 }, tags: { now: guest.tags?.join(';') } } };
  return { ...world, ...more };
}

type Options = Record<string, string>;
const plan = (options: Options, world = worldWith(), around?: Around) =>
  planOf('set', { vmid: '103', ...options }, world, around);
const refusal = (options: Options, world = worldWith(), around?: Around) =>
  refusalOf('set', { vmid: '103', ...options }, world, around);
const sent = ({ steps }: Plan) => steps.map(({ call }) => isApiCall(call) && call.params);
const codes = ({ risks }: Plan) => risks.map(({ code }) => code);
const actions = ({ guests }: Plan) => guests?.[0]?.actions.map(({ action, risk }) => `${action} ${risk}`);

test('several settings make one plan, in which each step has its undo and the pool comes last', async () => {
  const options = { tags: 'edge,-web', notes: 'Asks the shop team', onboot: 'no', pool: 'data' };
  const made = await plan(options, worldWith({ tags: ['web'], pool: 'web', onboot: true }));
  expect(made.steps.map(({ name, undo }) => [name, undo?.length])).toEqual([
    ['tags', 1],
    ['notes', 1],
    ['start-at-boot', 1],
    ['pool', 1],
  ]);
  const { text, file } = goldenPlan('set', made);
  await expect(text).toMatchFileSnapshot(file);
});

test('nothing is planned without a setting, or for what the guest has already', async () => {
  expect((await refusal({})).why).toBe('The command names no setting');
  const same = { tags: 'Web', notes: 'none', onboot: 'yes', pool: 'WEB', address: '10.1.0.103' };
  const world = worldWith({ tags: ['web'], pool: 'web', onboot: true });
  expect((await refusal(same, world)).why).toBe('The guest has these settings already');
});

describe('tags', () => {
  test.each<[string, string[], object]>([
    ['Db', ['web'], { tags: 'web;db' }],
    ['+a, -web; b', ['web', 'x'], { tags: 'x;a;b' }],
    ['–web', ['web'], { delete: 'tags' }],
    ['db', ['Web'], { tags: 'web;db' }],
    ['none', ['except-swap', 'web'], { tags: 'except-swap' }],
  ])('%s on %j sends %j, as routine', async (tags, old, params) => {
    const made = await plan({ tags }, worldWith({ tags: old }));
    expect([sent(made), riskOfPlan('routine', made)]).toEqual([[params], 'routine']);
  });

  test('keep their case where the datacenter does', async () => {
    const world = worldWith({ tags: ['Web', 'Old'] }, { tagRules: { isCaseSensitive: true } });
    expect(sent(await plan({ tags: 'Db,-old' }, world))).toEqual([{ tags: 'Web;Db' }]);
  });

  test.each([
    ['a/b', 'cannot be a tag'],
    ['a,-A', 'both added and removed'],
    ['none,a', 'stands alone'],
  ])('%s is not read: %s', (tags, problem) => expect(plan({ tags })).rejects.toThrow(problem));

  test('that are mistyped, mark an exception or are reserved by Proxmox are refused', async () => {
    const tagRules = { registered: ['paid'], allowed: ['web', 'db'] };
    const world = worldWith({ tags: ['except-swap', 'paid', 'web'] }, { tagRules });
    const words = async (tags: string) => JSON.stringify(await refusal({ tags }, world));
    expect(await words('-wbe')).toContain('The guest has no tag wbe');
    expect(await words('except-onboot')).toContain('rules except vmid:103 rule:onboot');
    expect(await words('-except-swap')).toContain('rules enforce vmid:103 rule:swap');
    expect(await words('-paid')).toContain('Registered Tags');
    expect(await words('other')).toContain('User Tag Access');
    expect(sent(await plan({ tags: 'db' }, world))).toEqual([{ tags: 'except-swap;paid;web;db' }]);
    world.permissions['/']!.push('Sys.Modify');
    expect(sent(await plan({ tags: '-paid' }, world))).toEqual([{ tags: 'except-swap;web' }]);
  });

  const alertChoices = {
    byTag: { lab: { ignore: ['web', 'memory'] as const }, roomy: { diskFull: 99 } },
    serviceTags: ['nginx'],
    routes: [{ tags: ['shop', 'till'], pools: [] }],
  };
  const snapshots = [
    { vmids: [], tags: ['db'], keep: { daily: 9, hourly: 9 } },
    { vmids: [], tags: ['short'], keep: { daily: 9, hourly: 1 } },
  ];
  const [RAISED, SILENCE] = ['guest.set disruptive', 'alert.silence routine'];
  test.each<[string, string[], string[], string[]]>([
    ['-prod', ['prod'], ['The guest no longer counts as production, so plans stop warning about it.'], [RAISED]],
    ['-prod', ['prod', 'production'], [], []],
    ['-db', ['db'], ['The guest’s scheduled snapshots end (hourly, daily).'], [RAISED]],
    ['-db,short', ['db'], ['The guest’s scheduled snapshots are kept for less time (hourly).'], [RAISED]],
    ['-short', ['db', 'short'], [], []],
    ['ignore-space,lab', ['ignore-web'], ['Alerts end for the guest’s space, memory.'], [SILENCE]],
    ['-ignore-space', ['ignore-space'], [], []],
    ['-nginx', ['nginx'], ['Alerts end for the guest’s services.'], [SILENCE]],
    ['roomy', [], ['The guest’s alerts get different limits.'], [SILENCE]],
    ['-shop', ['shop'], ['A channel or pager no longer gets the guest’s alerts.'], [SILENCE, RAISED]],
    ['-shop', ['shop', 'till'], [], []],
  ])('%s on %j warns %j', async (tags, old, dangers, countsAs) => {
    const made = await plan({ tags }, worldWith({ tags: old }), { defaults: { ...defaults, alertChoices, snapshots } });
    expect([made.risks.map(({ says }) => says), actions(made)]).toEqual([dangers, countsAs]);
  });
});

describe('notes', () => {
  const OWN = 'Made for alice by Bascule\nSSH keys of alice (GitHub al)\nbascule:r-1 for Alice';
  const world = () => worldWith({ description: `${OWN}\n\nroot: hunter2\n\nexcept-swap: it needs it` });

  test('replace what people wrote, with a warning that does not repeat it, and keep the lines of the bot', async () => {
    const made = await plan({ notes: 'New' }, world());
    expect(sent(made)).toEqual([{ description: `${OWN}\nexcept-swap: it needs it\n\nNew` }]);
    expect(made.risks).toEqual([{ code: 'notes-replaced', says: 'The current notes (1 line) will be deleted.' }]);
    expect(JSON.stringify((commandNamed('set') as ChangeCommand).preview(made))).not.toContain('hunter2');
    expect(sent(await plan({ notes: 'none' }, world()))).toEqual([{ description: `${OWN}\nexcept-swap: it needs it` }]);
  });

  test('are added to with a plus, and only once', async () => {
    const made = await plan({ notes: '+ New' }, worldWith({ description: 'Old' }));
    expect([sent(made), made.risks]).toEqual([[{ description: 'Old\n\nNew' }], []]);
    expect((await refusal({ notes: '+Old' }, worldWith({ description: 'Old' }))).kind).toBe('conflict');
  });

  test.each([
    'Made for bob by Bascule',
    'fine\nCT 110 a as of today, restored for bob by Bascule',
    'see bascule:r-2',
    'SSH keys of bob (GitHub bob)',
    '- Except-Swap until 2030-01-01: because',
  ])('cannot forge %j', async (notes) => {
    expect((await refusal({ notes })).why).toContain('that Bascule itself keeps');
  });

  test('are refused where Proxmox or the run would not store them as typed', async () => {
    expect((await refusal({ notes: 'at {stamp}' })).why).toContain('in braces');
    expect((await refusal({ notes: '+more' }, worldWith({ description: 'x'.repeat(8190) }))).why).toContain('8192');
    await expect(plan({ notes: 'a\u2028b' })).rejects.toThrow('control character');
  });
});

test('without start at boot a running guest stays off, unless HA manages it', async () => {
  expect(codes(await plan({ onboot: 'no' }, worldWith({ onboot: true })))).toEqual(['stays-off']);
  expect(codes(await plan({ onboot: 'no' }, worldWith({ onboot: true, name: 'chatops' })))).toContain('carries-bot');
  const services = [{ sid: 'ct:103', node: 'ovh1', crmState: 'started', state: 'started' }];
  expect(codes(await plan({ onboot: 'no' }, worldWith({ onboot: true }, { services })))).not.toContain('stays-off');
});

describe('a pool', () => {
  test.each<[string | undefined, string, object, object]>([
    [undefined, 'web', { poolid: 'web' }, { poolid: 'web', delete: 1 }],
    ['web', 'none', { poolid: 'web', delete: 1 }, { poolid: 'web' }],
    ['web', 'Data', { poolid: 'data', 'allow-move': 1 }, { poolid: 'web', 'allow-move': 1 }],
  ])('from %s to %s is disruptive, and can be undone', async (old, pool, params, undo) => {
    const made = await plan({ pool }, worldWith({ pool: old }));
    expect(sent(made)).toEqual([{ vms: '103', ...params }]);
    expect(made.steps[0]?.undo?.[0]?.call).toEqual({ method: 'PUT', path: '/pools', params: { vms: '103', ...undo } });
    expect(actions(made)).toEqual(['guest.set disruptive']);
  });

  test('that has a backup job is left with a danger, and as that job would be removed', async () => {
    const backupJobs = [backupJob('of-web', [], { pool: 'web' }), backupJob('of-data', [], { pool: 'data' })];
    const world = worldWith({ pool: 'web' }, { backupJobs });
    const left = await plan({ pool: 'none' }, world);
    expect(left.risks).toMatchObject([{ says: 'The guest drops out of backup job of-web. No other job backs it up.' }]);
    expect(actions(left)).toEqual(['guest.set disruptive', 'backup.remove disruptive']);
    const moved = await plan({ pool: 'data' }, world);
    expect(moved.risks).toMatchObject([{ says: 'The guest drops out of backup job of-web. Job of-data takes it.' }]);
    expect(actions(moved)).toContain('backup.cover routine');
  });

  test('is refused if there is none of that name, or with the line that gives the token its right', async () => {
    expect((await refusal({ pool: 'wbe' })).why).toBe('There is no pool wbe');
    const world = worldWith();
    world.permissions['/pool/web'] = ['Pool.Audit'];
    expect(await refusal({ pool: 'web' }, world)).toMatchObject({
      why: "The bot's token lacks Pool.Allocate on /pool/web",
      next: expect.stringContaining('--privs Pool.Allocate,Pool.Audit; pveum acl modify /pool '),
    });
  });
});

describe('an address', () => {
  test('changes nothing else of the card, is disruptive, and is reserved', async () => {
    const made = await plan({ address: '10.1.0.240' });
    expect(sent(made)).toEqual([{ net0: CARD.replace('0.103/', '0.240/') }]);
    expect([codes(made), actions(made)]).toEqual([['connections-break'], ['guest.set disruptive']]);
    expect(made.reserves).toEqual(['address/off/10.1.0.240']);
    expect(made.steps[0]?.settle?.probe).toMatchObject({ kind: 'ct-has-address', cidr: '10.1.0.240/24' });
  });

  test.each<[Options, string, string, string[]]>([
    [{ gateway: '10.1.0.2' }, CARD, CARD.replace('gw=10.1.0.1', 'gw=10.1.0.2'), []],
    [{ address: 'dhcp' }, CARD, DHCP_CARD, ['needs-reboot']],
    [
      { address: '10.1.0.240' },
      DHCP_CARD,
      `${DHCP_CARD.replace('dhcp', '10.1.0.240/24')},gw=10.1.0.1`,
      ['needs-reboot'],
    ],
    [{ address6: 'auto' }, CARD, `${CARD},ip6=auto`, []],
  ])('%j on %s', async (options, before, net0, dangers) => {
    const made = await plan(options, worldWith({}, {}, before));
    expect([sent(made), codes(made)]).toEqual([[{ net0 }], dangers]);
  });

  test.each<[Options, string]>([
    [{ address: '10.1.0.110' }, 'taken by guest 110'],
    [{ address: '10.1.0.1' }, 'is the gateway'],
    [{ address: '10.9.0.5' }, 'lacks its prefix length'],
    [{ address: '10.9.0.5/24' }, 'knows no gateway'],
    [{ address: 'none' }, 'no address at all'],
    [{ address: '10.1.0.240', vmid: '200' }, 'no network card'],
  ])('%j is refused: %s', async (options, why) => expect((await refusal(options)).why).toContain(why));

  test('is refused while another request has it, a change of the card is pending, or Proxmox would not write it', async () => {
    const address = '10.1.0.240';
    expect((await refusal({ address }, worldWith(), { reserved: [`address/off/${address}`] })).why).toContain(
      'reserved',
    );
    const pending = { 103: { net0: { now: CARD, next: DHCP_CARD } } };
    expect((await refusal({ address }, worldWith({}, { settings: pending }))).why).toContain('pending');
    const unmanaged = { 103: { net0: { now: CARD }, ostype: { now: 'unmanaged' } } };
    expect((await refusal({ address }, worldWith({}, { settings: unmanaged }))).why).toContain('unmanaged');
  });

  test('the result of a switch to DHCP says that a reboot is still needed', async () => {
    const { lines } = setResult((await plan({ address: 'dhcp' })) as never, { steps: [] } as never);
    expect(lines).toContain('The container has no address until it is rebooted.');
  });

  test('names what still leads to the old one, and says so if the proxy cannot be read', async () => {
    const site = { domain: 'a.example.org', guest: 103, address: '10.1.0.103', port: 80, marker: '', https: true };
    const sites = [site, { ...site, domain: 'b.example.org', guest: 110 }].map((one) => ({ ...one, edited: false }));
    const proxy = { vmid: 117, template: { text: '', sha256: '', https: true }, addresses: [] };
    const around = { defaults: { ...defaults, proxy, ct: { ...defaults.ct, nameserver: '10.1.0.103' } } };
    const nodes = fakeNodes(['ovh2'], { webSites: async () => ({ sites, names: [] }) });
    const made = await plan({ address: '10.1.0.240' }, worldWith(), { ...around, nodes });
    expect(made.risks.slice(0, 2)).toMatchObject([
      { code: 'sites-left', items: ['a.example.org'] },
      { code: 'nameserver-left' },
    ]);
    const value = 'DNS, firewalls and other guests may still use 10.1.0.103';
    expect(made.observations).toContainEqual({ label: 'Not checked', value, stands: 'among-dangers' });
    expect(codes(await plan({ address: '10.1.0.240' }, worldWith(), around))).toContain('sites-unread');
  });
});
