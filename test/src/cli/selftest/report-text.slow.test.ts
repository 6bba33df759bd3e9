import { expect, test } from 'vitest';
import { demoWorld } from '../../../../adapters/simulator/index.ts';
import { agreeUntil, clusterOf, openSelftestWorld, started } from '../../selftest/selftest-world.ts';

test('the report of a selftest has no names, addresses or secrets, even if an error of Proxmox does', async () => {
  const names = { ovh: 'zanzibar', 'local-zfs': 'quokka', backups: 'narwhal' };
  const renamed = Object.entries(names).reduce(
    (text, [usual, own]) => text.replaceAll(usual, own),
    JSON.stringify(demoWorld()),
  );
  const world = await openSelftestWorld({
    ssh: false,
    watch: true,
    simulator: { world: JSON.parse(renamed) },
    cluster: { house: { ct: { storage: 'quokka', tags: ['axolotl'], pool: 'web' } } },
  });
  const before = await clusterOf(world);
  world.simulator.onTask(
    { type: 'vzsnapshot' },
    { fail: 'quokka on zanzibar1 (10.9.8.7) refuses alice: SHA256:c2VjcmV0' },
  );
  const terminal = await started(world);
  await agreeUntil(world);

  const { report, verdict } = await terminal.ended;
  expect(verdict).toBe('failed');
  expect(terminal.screen()).toMatch(/FAILED: take a snapshot.*quokka on zanzibar1/);
  expect(report).toMatch(/take a snapshot +failed .* its run failed \(snapshot-exists\)/);
  expect(report).not.toMatch(
    /zanzibar|quokka|narwhal|axolotl|alice|oscar|\boff\b|\bweb\b|selftest-|SHA256|@|\d+\.\d+\.\d+\.\d+|\b100\b/i,
  );
  expect(await clusterOf(world)).toEqual(before);
});
