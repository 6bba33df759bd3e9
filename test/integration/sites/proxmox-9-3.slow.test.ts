import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { identityIn, noteConfigWrite, setIdentity } from '../../../adapters/simulator/cluster/identity.ts';
import { DEMO_VM_SETTINGS, demoWorld, withVmSources } from '../../../adapters/simulator/index.ts';
import { packagesOf } from '../../../adapters/simulator/systems/packages.ts';
import { QUORUM_OK, RUN_IT } from '../../../src/core/text/common-words.ts';
import type { World } from '../../support/fakes/bot-world.ts';
import { withRounds } from '../../support/fakes/replication-rounds.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';
import { ed25519 } from '../../support/platforms/github-keys.ts';

let world: World;

/** The `old` nodes are still on 9.2. Each node has at most one guest, since every move takes time. */
async function open(...old: string[]): Promise<void> {
  const demo = withVmSources(demoWorld('9.3'));
  const nodes = demo.nodes
    .slice(0, 3)
    .map((node) => (old.includes(node.name) ? { ...node, pve: '9.2' as const } : node));
  const guests = [
    { vmid: 104, node: 'ovh2', name: 'mongodb', onboot: true },
    { vmid: 110, node: 'ovh3', name: 'metabase', onboot: true },
    { vmid: 200, node: 'ovh1', name: 'docker', kind: 'qemu' as const, onboot: true },
    ...(demo.guests ?? []).filter(({ template }) => template).map((template) => ({ ...template, node: 'ovh1' })),
  ];
  const replication = [{ id: '104-0', target: 'ovh1' }];
  world = await openTestWorld({
    pve: '9.3',
    ssh: true,
    simulator: { speed: 1000, world: { ...demo, nodes, guests, replication, ha: [], haRules: [], backupJobs: [] } },
    cluster: { house: { vm: DEMO_VM_SETTINGS } },
  });
}

const uidOf = (vmid: number) => identityIn(world.guest(vmid)!.config).uid;
const makeAnew = (vmid: number) => setIdentity(world.simulator.world, world.guest(vmid)!);

async function answerTo(line: string): Promise<string> {
  world.clock.passes(2000);
  const seen = world.oscar.sees().length;
  await world.oscar.says(line);
  await world.slack.waitFor(() => world.oscar.sees().length > seen, 'an answer');
  await world.settled();
  return world.oscar.sees().slice(seen).join('\n');
}

async function carryOut(line: string, meanwhile?: () => void, ends = 'done'): Promise<void> {
  const plan = await answerTo(line);
  expect(plan).toMatch(new RegExp(String.raw`\[Approve|\[${RUN_IT}`));
  const { id } = await world.request();
  meanwhile?.();
  await (plan.includes('[Approve') ? world.nina.clicks('Approve') : world.oscar.runsIt());
  const read = async () => (await world.store.requests({ limit: 50 })).find((request) => request.id === id)!;
  const hasEnded = async () => /done|failed|in-doubt|superseded|refused/.test((await read()).state) || undefined;
  // An update of three nodes takes longer than the usual wait on a busy machine.
  await withRounds(world.simulator, world.slack.waitFor(hasEnded, `the end of ${line}`, 180_000));
  await world.settled();
  const { state, note } = await read();
  expect(state, `${line}: ${note}`).toBe(ends);
}

const CLUSTERS: [string, string[]][] = [
  ['9.3', []],
  ['9.3 with two nodes on 9.2', ['ovh2', 'ovh3']],
];

test.each(CLUSTERS)('on %s the five jobs and a restore work', async (_name, old) => {
  await open(...old);
  expect(await answerTo('quorum')).toContain(QUORUM_OK);
  await carryOut('ct create app ovh1');
  const vmid = Number((await world.request()).plan.target.vmid);
  const uid = uidOf(vmid);
  expect(uid).toHaveLength(20);
  const inside = (path: string) => join(world.simulator.disks.root(world.guest(vmid)!).change(), path);
  await carryOut('ssh grant @alice app');
  expect(readFileSync(inside('home/alice-hub/.ssh/authorized_keys'), 'utf8')).toContain(ed25519('alice'));
  writeFileSync(inside('etc/app.conf'), 'good\n');
  await carryOut('snapshot create app before');
  writeFileSync(inside('etc/app.conf'), 'broken\n');
  await carryOut('file restore app /etc/app.conf from:before overwrite:yes');
  expect(readFileSync(inside('etc/app.conf'), 'utf8')).toBe('good\n');
  await carryOut('backup run app storage:backups');
  await carryOut('ct stop app');
  delete world.guest(vmid)!.config['protection'];
  await world.alice.says('ct restore app overwrite:yes');
  await world.oscar.reads(`replace CT ${vmid}`);
  await world.alice.confirms(String(vmid));
  await world.oscar.clicks('Approve', `replace CT ${vmid}`);
  await world.becomes('done', 'ct restore');
  expect(uidOf(vmid)).toBe(uid);
  await carryOut('replication add app ovh2');
});

test.each(CLUSTERS)('on %s an update of all nodes and a failover work', async (_name, old) => {
  await open(...old);
  await carryOut('node update all');
  expect([...world.simulator.world.nodes.values()].map(({ pve }) => pve)).toEqual(['9.3', '9.3', '9.3']);
  expect([104, 110, 200].map((id) => world.guest(id)!.node)).toEqual(['ovh2', 'ovh3', 'ovh1']);

  const before = uidOf(104);
  await world.simulator.unplug('ovh2');
  await carryOut('ct recover 104 seen:"power is off in the panel"');
  expect([world.guest(104)!.node, world.guest(104)!.running, uidOf(104)]).toEqual(['ovh1', true, before]);
});

test('no plan sends a guest with an identity to a node on 9.2', async () => {
  await open('ovh3');
  const tooOld = 'ovh3 needs Proxmox VE 9.2.33';
  expect(await answerTo('ct migrate 104 ovh3')).toContain(tooOld);
  expect(await answerTo('vm migrate 200 ovh3')).toContain(tooOld);
  expect(await answerTo('vm create clone ovh3 image:docker')).toContain(tooOld);
  delete world.guest(104)!.config['meta'];
  world.guest(104)!.pending = { features: 'nesting=1' };
  expect(await answerTo('ct migrate 104 ovh3')).toContain(tooOld);

  const { offered } = packagesOf(world.simulator.world, 'ovh3');
  offered.install = offered.install.filter(({ name }) => name !== 'pve-manager');
  expect(await answerTo('node update ovh3')).toContain('could not return');
  expect(world.writes()).toEqual([]);

  await carryOut('node drain ovh3');
  expect(await answerTo('node return ovh3')).toContain(tooOld);
});

test('a reason against a migration that is not known is shown, also for a guest that HA would move', async () => {
  await open();
  await carryOut('ha add 104');
  const data = { 'not-allowed-nodes': { ovh1: { 'license-missing': { of: 'x' } }, ovh3: 'in another form' } };
  const match = { method: 'GET', path: '/nodes/ovh2/lxc/104/migrate', times: 100 };
  world.simulator.onRequest(match, { kind: 'answer', status: 200, reason: 'OK', body: { data } });
  for (const line of ['ct migrate 104 ovh1', 'ha set 104 nodes:ovh1']) {
    const answer = await answerTo(line);
    expect(answer).toContain('license-missing');
    expect(answer).not.toMatch(new RegExp(String.raw`\[Approve|\[${RUN_IT}`));
  }
  expect(await answerTo('ct migrate 104 ovh3')).toContain('Proxmox refuses ovh3');
});

test('gaining or losing an identity keeps an approval, and another identity ends it and the grants', async () => {
  await open();
  const forget = () => delete world.guest(104)!.config['meta'];
  await carryOut('snapshot create 104 one', forget);
  forget();
  await carryOut('ssh grant @alice 104 for:2h', () => noteConfigWrite(world.simulator.world, world.guest(104)!));
  await carryOut('ssh grant @alice 110 for:2h');
  await carryOut('ct stop 110', () => makeAnew(110), 'superseded');
  expect(world.guest(110)!.running).toBe(true);
  expect(await answerTo('ssh extend @alice 110 for:1d')).toContain('has its number now');

  await world.simulator.unplug('ovh2');
  await carryOut('ct recover 104 seen:"power is off in the panel"', () => makeAnew(104), 'superseded');
});

test('the backup of a namesake is refused, and a copy does not take the identity of a destroyed guest', async () => {
  await open();
  await carryOut('backup run 110 storage:backups');
  const uid = uidOf(110);
  await carryOut('ct stop 110');
  makeAnew(110);
  expect(await answerTo('ct restore 110 overwrite:yes')).toContain('is of another guest');
  const { volid } = world.simulator.world.volumes.findLast(({ content }) => content === 'backup')!;
  expect(await answerTo(`file show 110 /etc/hostname from:${volid}`)).toContain('is of another container');
  delete world.guest(110)!.config['meta'];
  expect(await answerTo('ct restore 110 overwrite:yes')).toContain('would give it a new one');

  world.simulator.world.state.guests.delete(110);
  await carryOut('ct restore 110 hostname:copy');
  const copy = [...world.simulator.world.state.guests.values()].find(({ config }) => config['hostname'] === 'copy')!;
  expect(uidOf(copy.vmid)).not.toBe(uid);
  expect(copy.config['net0']).toContain('link_down=1');
  expect(copy.config['net0']).not.toContain('10.1.0.110/');
  expect(copy.config['description']).not.toContain('Do not start');
});
