import { expect, test } from 'vitest';
import { SITE_WORLDS, type SimulatedSiteName, type Simulator } from '../../../../../adapters/simulator/index.ts';
import { allowChangesStep } from '../../../../../src/cli/init/changes.ts';
import type { InitValues } from '../../../../../src/cli/init/flags.ts';
import { createPrompter } from '../../../../../src/cli/init/prompter.ts';
import { openSimulator } from '../../../../support/fakes/local-servers.ts';
import { openConversation, type Typed } from '../conversation.ts';

/** `bascule init --changes` on a cluster that the bot has only watched. */

let simulator: Simulator;
let terminal: ReturnType<typeof openConversation>;

async function watch(site: SimulatedSiteName, more: object = {}, token = 'bascule@pve!watch') {
  simulator = await openSimulator({ world: SITE_WORLDS[site](), speed: 0 });
  terminal = openConversation();
  const draft = terminal.draft();
  const secret = draft.secret('PVE_TOKEN', simulator.token(token));
  draft.set(['clusters', 'site'], {
    urls: simulator.urls,
    token: secret,
    fingerprints: [simulator.fingerprint],
    readonly: true,
    ...more,
  });
  draft.save();
}

const operate = () => simulator.token('bascule@pve!operate');
const house = (part: string) => terminal.draft().get(['clusters', 'site', 'house', part]);
const types = (typed: Typed) =>
  terminal.runs(allowChangesStep(terminal.file, { flags: {}, canAsk: true }), { 'pve-token': operate(), ...typed });

async function script(flags: InitValues): Promise<string> {
  const said: string[] = [];
  const answers = { get: () => undefined, keep: () => undefined, forget: () => undefined };
  const prompter = createPrompter({ flags, env: { PVE_TOKEN: operate() }, answers, say: (text) => said.push(text) });
  await allowChangesStep(terminal.file, { flags, canAsk: false }).run(prompter, terminal.draft());
  return said.join('\n');
}

test('init proposes the values of most guests as defaults for new containers, and saves them under house', async () => {
  await watch('homelab');
  const shown = await types({ habits: true });
  expect(shown).toContain(`
  Storage      local-lvm           6 of 6 guests
  Network      vmbr0               6 of 6 guests
  VLAN         none                6 of 6 guests there
  IPv4         dhcp                4 of 5 containers there
  IPv6         none                5 of 5 containers there
  Template     debian-12-standard  debian in 5 of 5 containers
  House rules  onboot, backup      followed by 6 of 6 guests
`);
  expect(shown).not.toMatch(/VM\.Replicate|Datastore\.Allocate,/);
  expect(house('ct')).toEqual({
    storage: 'local-lvm',
    bridge: 'vmbr0',
    address: 'dhcp',
    template: 'debian-12-standard',
  });
  expect(house('rules')).toEqual({ onboot: true, backup: true });
});

test('where no rule is followed by all guests, none is switched off, and one can be chosen later', async () => {
  await watch('homelab');
  for (const guest of simulator.world.state.guests.values()) guest.config.onboot = 0;
  simulator.failNext(
    { method: 'GET', path: '/cluster/backup' },
    { status: 403, reason: 'Permission check failed (/, Sys.Audit)' },
  );
  await script({});
  expect(house('rules')).toEqual({});
  expect(await script({ rules: 'backup' })).toContain('switched off: onboot, protection');
  expect(house('rules')).toMatchObject({ backup: true, onboot: false });
});

test('each can be changed, and replication that is chosen is in the block for the token', async () => {
  await watch('demo');
  const shown = await types({
    habits: false,
    'ct-storage': ['ceph', 'Local-ZFS'],
    'ct-bridge': 'vmbr0',
    'ct-vlan': '7',
    'ct-address': '10.7.0.10-50/24',
    'ct-gateway': 'ovh1=10.7.0.1 ovh2=10.7.0.2',
    'ct-address6': 'SLAAC',
    'ct-template': 'debian-12',
    'ct-replicate-to': 'OVH3, ovh1',
    'ct-replicate-schedule': '*/10',
    rules: 'backup',
  });
  expect(shown).toContain('There is no storage for containers ceph. Choose from: local-zfs.');
  expect(shown).toMatch(/role BasculeOperate .*VM\.Replicate/);
  expect(house('ct')).toEqual({
    storage: 'local-zfs',
    bridge: 'vmbr0',
    vlan: 7,
    address: '10.7.0.10-10.7.0.50/24',
    gateway: { ovh1: '10.7.0.1', ovh2: '10.7.0.2' },
    address6: 'auto',
    template: 'debian-12',
    replicateTo: ['ovh3', 'ovh1'],
    replicateSchedule: '*/10',
  });
});

test('a vnet is in the block, and a token that lacks it gets the line that adds it', async () => {
  await watch('company');
  const path = '/sdn/zones/office/apps';
  simulator.revoke('bascule@pve!operate', path);
  const grant = () => {
    simulator.grant('bascule@pve!operate', path, 'BasculeNetwork');
    return 'done';
  };
  const shown = await types({ habits: true, 'ct-address': '10.30.0.100-199/24', 'habit-rights': ['done', grant] });
  expect(shown).toContain(`give ${path} BasculeNetwork`);
  expect(shown).toContain(`pveum acl modify ${path} --roles Bascule-SDNUse`);
  expect(shown).toContain('The token still lacks it.');
  expect(shown).toContain('written like 10.30.0.41-10.30.0.60/24');
  expect(shown).toContain('Gateway: 10.30.0.1 (4 of 4 containers there)');
  expect(house('ct')).toMatchObject({
    storage: 'ceph-vm',
    bridge: 'apps',
    gateway: '10.30.0.1',
    template: 'ubuntu-24.04-standard',
  });
});

test('a script names one thing, and the rest follows from it', async () => {
  await watch('company');
  await script({ 'ct-bridge': 'vmbr0' });
  expect(house('ct')).toMatchObject({ bridge: 'vmbr0', vlan: 20, address: '10.20.0.{vmid}/24', gateway: '10.20.0.1' });
});

test('a script of earlier releases goes through where only a person knows the addresses', async () => {
  await watch('company');
  expect(await script({})).toContain('No address for new containers was written.');
  expect(house('ct')).not.toHaveProperty('address');
  expect(terminal.config()).toContain('readonly: false');
});

test('what somebody wrote stays, also against a flag, and so does what they meant by leaving a line out', async () => {
  const written = { ct: { storage: 'local-lvm', gateway: '10.1.0.254' }, rules: { swap: false } };
  await watch('company', { house: written });
  expect(await script({ 'ct-storage': 'ceph-vm' })).toContain('--ct-storage is not taken');
  expect(house('ct')).toEqual({ ...written.ct, template: 'ubuntu-24.04-standard' });
  expect(house('rules')).toEqual(written.rules);
});

test('where the old token has expired, the guests are looked at with the new one', async () => {
  await watch('homelab');
  simulator.expireToken('bascule@pve!watch');
  await types({ habits: true });
  expect(house('ct')).toMatchObject({ address: 'dhcp' });
});

test('init --changes makes a new proposal for a missing line, and keeps the token', async () => {
  await watch('homelab', { readonly: false, house: { ct: { storage: 'local' } } }, 'bascule@pve!operate');
  expect(await types({ habits: true, 'keep-token': true })).not.toContain('Paste');
  expect(house('ct')).toMatchObject({ storage: 'local', address: 'dhcp' });
});

test.each<[string, object, InitValues, number[] | undefined]>([
  ['begin at the lowest that follows the address rule', {}, {}, [101, 254]],
  ['can be named', {}, { 'ct-range': '150-199' }, [150, 199]],
  ['can be left open', {}, { 'ct-range': 'none' }, undefined],
  ['stay open in a config that has its rule', { house: { ct: { address: '10.1.0.{vmid}/24' } } }, {}, undefined],
])('the numbers of new guests %s', async (_, config, flags, range) => {
  await watch('demo', config);
  await script(flags);
  expect((house('ct') as { range?: number[] }).range).toEqual(range);
});
