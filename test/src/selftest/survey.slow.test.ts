import { expect, test } from 'vitest';
import { demoWorld } from '../../../adapters/simulator/index.ts';
import { agreeUntil, clusterOf, openSelftestWorld, planOf, started } from './selftest-world.ts';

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
  for (const why of ['no node account', 'has no snapshots', 'only one node', 'no storage for backups'])
    expect(report).toContain(why);
  expect(await clusterOf(world)).toEqual(before);
});

test('it names a job that would take the container, and a right that the token lacks', async () => {
  const rich = demoWorld();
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
