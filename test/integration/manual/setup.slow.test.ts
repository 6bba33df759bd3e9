import { describe, expect, test } from 'vitest';
import { pveSetupText } from '../../../adapters/proxmox/setup-text.ts';
import { DEMO_VM_SETTINGS } from '../../../adapters/simulator/cluster/cloud-images.ts';
import { demoWorld } from '../../../adapters/simulator/cluster/demo-world.ts';
import type { WorldSpec } from '../../../adapters/simulator/cluster/types.ts';
import { DEFAULT_PVE, type SimulatedPveVersion } from '../../../adapters/simulator/index.ts';
import { slackManifest } from '../../../adapters/slack/index.ts';
import launcher from '../../../bin/bascule.cjs';
import { commands } from '../../../handlers/index.ts';
import { sharedOptions } from '../../../handlers/options/index.ts';
import manifest from '../../../package.json' with { type: 'json' };
import { makeRegistry } from '../../../src/commands/registry.ts';
import { vmDefaultsSchema } from '../../../src/config/schema-vms.ts';
import { withPrivilegesOfSite } from '../../../src/core/operations/privileges.ts';
import { RUN_IT } from '../../../src/core/text/common-words.ts';
import type { World, WorldOptions } from '../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';
import { read } from './pages.ts';

const INSTALLATION = read('docs/installation.md');
const registry = makeRegistry(commands, ['off', 'home'], sharedOptions);

test('the bot’s name to invite in Slack is that of the manifest', () => {
  const manifest = JSON.stringify(slackManifest(registry.menu, '/pve', { socket: true }));
  const [, name] = /"bot_user":\{"display_name":"([^"]+)"/.exec(manifest)!;
  expect(read('docs/getting-started.md')).toContain(`/invite @${name}`);
});

const setup = { cluster: 'home', url: 'http://x', hasSecret: true, reachable: true, replicates: false };

test('setup pve says what each right to change allows, also those for new VMs', () => {
  const vm = vmDefaultsSchema.parse(DEMO_VM_SETTINGS);
  const changes = commands.map((command) => withPrivilegesOfSite(command, vm));
  const printed = pveSetupText({ ...setup, changes, major: 9, replicates: true });
  const given = [...printed.matchAll(/^pveum role add \S+ --privs '(.+)'$/gm)].flatMap(([, list]) => list!.split(','));
  expect(given).toContain('Sys.AccessNetwork');
  expect(given.filter((name) => !name.endsWith('.Audit') && !printed.includes(`(${name})`))).toEqual([]);
});

test('the right to change storage definitions, which replication takes on PVE 8, is given only to who replicates', () => {
  const printed = (replicates: boolean) =>
    pveSetupText({
      ...setup,
      replicates,
      changes: commands.filter(({ name }) => ['ct create', 'ct destroy'].includes(name)),
      major: 8,
    });
  const given = /^pveum role add .*Datastore\.Allocate[,']/m;
  expect(printed(true)).toMatch(given);
  expect(printed(false)).not.toMatch(given);
  expect(printed(false)).toContain("#    pveum role add BasculeReplicate --privs 'Datastore.Allocate'");
  expect(printed(true)).not.toContain('BasculeReplicate');
});

test('package.json names the same Nodes as the launcher', () => {
  const installed = Object.entries(manifest.optionalDependencies).map(([name, version]) => ({
    name,
    major: Number.parseInt(version, 10),
  }));
  expect(new Set(installed)).toEqual(new Set(launcher.NODE_PACKAGES.values()));
});

test('the manual names the Node that Bascule needs', () => {
  expect(INSTALLATION).toContain(`a version before ${launcher.OLDEST_NODE}`);
  const [older, newer] = manifest.engines.node.match(/\d+\.\d+/g)!;
  expect(INSTALLATION).toContain(`Node.js ${older}, or ${newer} or newer`);
});

/** The `pveum` lines to which the manual leads, with the optional ones, as rights of a simulated cluster. */
function rightsOf(pve: SimulatedPveVersion): Pick<WorldSpec, 'users' | 'roles' | 'tokens' | 'acl'> {
  const printed = pveSetupText({ ...setup, changes: commands, major: Number.parseInt(pve, 10) });
  const lines = printed.replaceAll(/^# +(?=pveum )/gm, '');
  const roles = [...lines.matchAll(/^pveum role add (\w+) --privs '([^']+)'/gm)];
  const grants = [
    ...lines.matchAll(/^pveum acl modify (\S+) --roles (\w+)(?: --users '([^']+)')?(?: --tokens '([^']+)')?$/gm),
  ];
  return {
    users: [{ userid: 'bascule@pve' }],
    roles: roles.map(([, id, privileges]) => ({ id: id!, privs: privileges!.split(',') })),
    tokens: [...lines.matchAll(/^pveum user token add (\S+) (\w+) --privsep 1 \$\(expiry\)$/gm)].map(
      ([, user, name]) => ({
        id: `${user}!${name}`,
        privsep: true,
      }),
    ),
    acl: grants.flatMap(([, path, role, user, token]) =>
      [user, token].flatMap((ugid) => (ugid ? [{ path: path!, role: role!, ugid }] : [])),
    ),
  };
}

describe.each(['8.4', DEFAULT_PVE] as const)('the rights that setup pve prints, on PVE %s', (pve) => {
  let world: World;
  const open = async (token: string, more: Partial<WorldOptions> = {}) => {
    const simulated = { ...demoWorld(pve), ...rightsOf(pve) };
    world = await openTestWorld({ pve, token, ...more, simulator: { world: simulated, ...more.simulator } });
    return world;
  };
  /** Alice asks; whoever the card names says yes. */
  const change = async (line: string, holds: string, command: string) => {
    const { alice, oscar, becomes, settled } = world;
    await alice.says(line);
    const card = await alice.reads(holds, ' needed: ');
    const word = /by typing (\d+)/.exec(card)?.[1];
    if (word) await alice.confirms(word);
    const own = !word && card.includes(' must confirm');
    await (own ? alice : oscar).clicks(own ? RUN_IT : 'Approve', holds);
    await becomes('done', command);
    await settled();
  };
  const refusedCalls = () =>
    world.simulator.requests.filter(({ status, method }) => (status ?? 0) >= 400 && method !== 'GET');

  test('are enough to look at everything, and change nothing', async () => {
    const { vera, oscar, simulator } = await open('bascule@pve!watch', { config: { readonly: true } });
    const looks: [string, string][] = [
      ['cluster status', '4 of 4 nodes up'],
      ['quorum', '4 of 4 votes, 3 needed'],
      ['node list', 'ovh4'],
      ['node show ovh1', 'ovh1'],
      ['ct list', 'metabase'],
      ['ct show 110', 'metabase'],
      ['vm list', '201'],
      ['vm show 201', '201'],
      ['replication list', '103-0'],
      ['snapshot list 103', 'No snapshots'],
    ];
    for (const [line, shown] of looks) {
      const before = vera.sees().length;
      await vera.says(line);
      await vera.reads(shown);
      expect(vera.sees().slice(before).join('\n'), line).not.toMatch(/cannot be read|lacks|not allowed|pveum/i);
    }
    const refused = simulator.requests.filter(({ status }) => (status ?? 0) >= 400);
    // Only by asking does the bot learn that an updated node hides the backup files.
    const kinds = new Set(refused.map(({ status, path }) => `${status} ${path.split('/').at(-1)}`));
    expect([...kinds]).toEqual(pve !== '8.4' ? ['403 prunebackups'] : []);
    await oscar.says('ct start 115');
    await oscar.reads('NOT POSSIBLE here', 'readonly: true', 'pct start 115');
    expect(simulator.effects.all).toEqual([]);
  });

  test('the first token cannot change anything even where the bot would', async () => {
    const { oscar, simulator, settled } = await open('bascule@pve!watch');
    await oscar.says('ct start 115');
    await oscar.reads('NOT POSSIBLE here', 'VM.PowerMgmt');
    await settled();
    expect(simulator.effects.all).toEqual([]);
  });

  test('are enough for every change', async () => {
    const { guest, simulator } = await open('bascule@pve!operate');
    await change('ct create hostname:hello node:ovh1 vmid:130', 'create CT 130', 'ct create');
    expect(guest(130)?.running).toBe(true);
    await change('replication disable 130-0', '130-0', 'replication disable');
    await change('replication enable 130-0', '130-0', 'replication enable');
    await change('replication remove 130-0', '130-0', 'replication remove');
    // Until the scheduler has removed it, its number is taken and the next plan would name another.
    await expect.poll(() => simulator.world.state.jobs.has('130-0'), { timeout: 20_000 }).toBe(false);
    await change('replication add 130 ovh4', 'ovh4', 'replication add');
    await change('ct reboot 130', 'reboot CT 130', 'ct reboot');
    await change('ct stop 130', 'stop CT 130', 'ct stop');
    await change('ct start 130', 'start CT 130', 'ct start');
    await change('ct shutdown 130', 'down CT 130', 'ct shutdown');
    await change('snapshot create 120 before', 'create snapshot before of CT 120', 'snapshot create');
    await change('snapshot rollback 120 before', 'roll CT 120', 'snapshot rollback');
    await change('snapshot delete 120 before', 'delete snapshot before of CT 120', 'snapshot delete');
    await change('ct stop 120', 'stop CT 120', 'ct stop');
    await change('ct destroy 120', 'DESTROY CT 120', 'ct destroy');
    expect(guest(120)).toBeUndefined();
    expect(refusedCalls()).toEqual([]);
  });

  test('are enough for files in backups, scheduled snapshots and containers with people', async () => {
    const ct = { replicateTo: ['ovh3', 'ovh1'] };
    const ssh = { jump: { node: 'ovh1', host: 'gate.example.org' } };
    const house = { ct, ssh, snapshots: [{ vmids: [104], keep: { daily: '5d' } }] };
    const { oscar, simulator, guest } = await open('bascule@pve!operate', {
      ssh: true,
      cluster: { house },
      simulator: { pbs: true },
    });
    await oscar.says('file versions vmid:103 path:/etc/nginx/nginx.conf');
    await oscar.reads('/etc/nginx/nginx.conf in CT 103', 'pbs:');
    await change('snapshot keep', 'create 1, delete 0', 'snapshot keep');
    await change('ct create hostname:crew node:ovh1 vmid:131 person:@alice docker:yes', 'create CT 131', 'ct create');
    expect(guest(131)?.running).toBe(true);
    expect(simulator.requests.filter(({ status }) => status === 403)).toEqual([]);
    expect(refusedCalls()).toEqual([]);
  });
});
