import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { demoWorld } from '../../../adapters/simulator/index.ts';
import { selftestPlanLines } from '../../../src/selftest/texts.ts';
import type { World } from '../../support/fakes/bot-world.ts';
import { agreeUntil, atTerminal, clusterOf, openSelftestWorld, started } from './selftest-world.ts';

const planOf = async (world: World, wanted = {}) =>
  selftestPlanLines(await world.bot.selftests.survey({ id: 'abcd1234', cluster: 'off', at: 0, ...wanted })).join('\n');

/** Neither is linked to GitHub. */
const people = {
  alice: { slack: 'U000ALICE', roles: ['admin'] },
  oscar: { slack: 'U000OSCAR', roles: ['operator'] },
};

function forbidding(...actions: readonly string[]) {
  const directory = mkdtempSync(join(tmpdir(), 'bascule-policies-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const rules = actions.map(
    (action) =>
      `@id("site.${action}")\n@says("Not at this site.")\nforbid (principal, action == Action::"${action}", resource);`,
  );
  writeFileSync(join(directory, 'site.cedar'), rules.join('\n'));
  return { policy: { directory } };
}

test.each([
  ['lvmthin', 'snapshot'],
  ['dir', 'backup'],
] as const)('on %s a file comes back from the %s', async (type, source) => {
  const rich = demoWorld('9.2');
  const storages = [...rich.storages, { id: 'other', type, content: ['rootdir'] }];
  const nothing = { guests: [], replication: [], ha: [], haRules: [], backupJobs: [] };
  const world = await openSelftestWorld({
    simulator: { world: { ...rich, ...nothing, nodes: rich.nodes.slice(0, 1), storages } },
  });
  expect(await planOf(world, { storage: 'other' })).toContain(`Restore a file from the ${source}`);
  const terminal = await started(world, { storage: 'other' });
  await agreeUntil(world);
  const { report, verdict } = await terminal.ended;
  expect(report).toMatch(/restore a file +held/);
  expect(verdict, report).toBe('passed');
});

test('on one node without ZFS, SSH or a storage for backups, it creates and removes, and says why not more', async () => {
  const rich = demoWorld('8.4');
  const local = { ...rich.storages[0]!, content: ['vztmpl', 'rootdir'] };
  const nothing = { guests: [], replication: [], ha: [], haRules: [], backupJobs: [] };
  const world = await openSelftestWorld({
    pve: '8.4',
    ssh: false,
    watch: true,
    simulator: { world: { ...rich, ...nothing, nodes: rich.nodes.slice(0, 1), storages: [local] } },
  });
  const before = await clusterOf(world);
  expect(await planOf(world)).toMatch(
    /^No container can be made\.\n[^(]*local-zfs.*\nNext: choose with --node, --storage or --template$/s,
  );
  const onLocal = (backupStorage?: string) => planOf(world, { storage: 'local', backupStorage });
  expect(await onLocal()).toContain(
    'Expect up to 3 requests to confirm or approve in chat: 1 step, and 2 that remove.',
  );
  expect(await onLocal('local')).toContain('Skipped: back up: the storage that was named takes no backups (local)');
  expect(await onLocal('typo')).toContain('is missing or inactive on a node (typo on ovh1)');
  const terminal = await started(world, { storage: 'local' });
  await agreeUntil(world);

  const { report, verdict } = await terminal.ended;
  expect(verdict).toBe('passed');
  expect(report).toContain('1 step held, 8 skipped');
  expect(report).toMatch(/remove container: ct stop +held.*\nremove container: ct destroy +held/);
  for (const why of ['no SSH access', 'has no snapshots', 'only one node', 'no storage for backups'])
    expect(report).toContain(why);
  expect(await clusterOf(world)).toEqual(before);
});

test('what a policy forbids is skipped, and so is what it would not let be removed', async () => {
  const world = await openSelftestWorld({
    config: { ...forbidding('replication.add', 'backup.delete', 'ct.stop', 'snapshot.create'), people },
  });
  const before = await clusterOf(world);
  const terminal = await started(world);
  await agreeUntil(world);

  const { report, verdict } = await terminal.ended;
  expect(verdict, terminal.screen()).toBe('passed');
  expect(terminal.screen()).toMatch(/Skipped: back up: a policy forbids .*backup delete: Not at this site/);
  expect(report).toMatch(/give SSH access +skipped .* no linked GitHub account/);
  const asked = (await world.store.requests({})).map(({ command }) => command);
  expect(asked.toReversed()).toEqual(['ct create', 'ct migrate', 'ct shutdown', 'ct destroy']);
  expect(await clusterOf(world)).toEqual(before);
});

test.each([
  ['nobody may destroy', () => ({ config: forbidding('ct.destroy') }), 'a policy forbids it'],
  [
    'two others must approve a destroy and there is one',
    () => ({ config: { policy: { preset: 'strict' }, people } }),
    'too few people could approve',
  ],
  ['the token only reads', () => ({ token: 'bascule@pve!watch' }), 'the token may not create guests'],
  ['the bot is read-only', () => ({ config: { readonly: true } }), 'read-only mode'],
  [
    'the template would have to be downloaded',
    () => ({ cluster: { house: { ct: { template: 'alpine' } } } }),
    'template is not on the node',
  ],
])('where %s, nothing is made and nobody is asked', async (_, options, why) => {
  const world = await openSelftestWorld({ ssh: false, watch: true, ...options() });
  const { report, verdict } = await atTerminal(world).ended;
  expect([verdict, world.writes(), world.alice.sees()]).toEqual(['skipped', [], []]);
  expect(report).toContain(why);
});

test('it names a job that would take the container, and a right that the token lacks', async () => {
  const rich = demoWorld('9.2');
  const roles = rich.roles!.map((role) => ({ ...role, privs: role.privs.filter((one) => one !== 'VM.Migrate') }));
  const backupJobs = [{ id: 'everybody', storage: 'backups', schedule: '02:30', vmid: 'all' }];
  const world = await openSelftestWorld({ ssh: false, simulator: { world: { ...rich, roles, backupJobs } } });
  const plan = await planOf(world);
  expect(plan).toMatch(/Backup job everybody takes all guests, so this container too .* The job is not changed/);
  expect(plan).toMatch(/7. Skipped: move to another node: the token lacks a right \(VM.Migrate/);
});

test('a template on a storage that cannot be read is not called missing', async () => {
  const world = await openSelftestWorld({ ssh: false });
  world.simulator.onRequest(
    { path: /storage\/[^/]+\/content/, times: 100 },
    { kind: 'answer', status: 500, reason: 'I/O error' },
  );
  const site = await world.bot.selftests.survey({ id: 'abcd1234', cluster: 'off', at: 0 });
  expect(site.skips.create).toMatchObject({ cause: 'not-planned', detail: expect.stringContaining('I/O error') });
});
