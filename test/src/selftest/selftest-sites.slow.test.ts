import { expect, test } from 'vitest';
import { SITE_WORLDS, type SimulatedSiteName, type WorldSpec } from '../../../adapters/simulator/index.ts';
import { agreeUntil, clusterOf, openSelftestWorld, started } from './selftest-world.ts';

const AT_HOME = { bridge: 'vmbr0', address: 'dhcp', template: 'debian-12-standard' };
const ON_THIN = { ...AT_HOME, storage: 'local-lvm' };
const AT_WORK = {
  bridge: 'apps',
  address: '10.30.0.{vmid}/24',
  gateway: '10.30.0.1',
  template: 'debian-12-standard',
  storage: 'ceph-vm',
};

/** `house.ct` of each site, and the steps that the site has no means for. */
const SITES: Record<SimulatedSiteName, readonly [ct: object, skipped: string]> = {
  demo: [{}, ''],
  homelab: [ON_THIN, 'replicate migrate'],
  'one-host': [ON_THIN, 'replicate migrate'],
  'two-nodes': [AT_HOME, ''],
  company: [AT_WORK, 'replicate'],
  untidy: [{ storage: 'local-lvm' }, 'replicate'],
};

async function expectToPass(spec: WorldSpec, ct: object, skipped: string): Promise<void> {
  const world = await openSelftestWorld({ simulator: { world: spec }, cluster: { house: { ct } } });
  const before = await clusterOf(world);
  const terminal = await started(world);
  await agreeUntil(world);
  const { progress, report, verdict } = await terminal.ended;
  const hindered = Object.entries(progress.results).filter(([, { obstacle }]) => obstacle);
  expect([verdict, hindered.map(([step]) => step).join(' ')], `${report}${terminal.screen()}`).toEqual([
    'passed',
    skipped,
  ]);
  expect(await clusterOf(world)).toEqual(before);
}

test.each(Object.keys(SITE_WORLDS) as SimulatedSiteName[])('the selftest passes on the site %s', (name) =>
  expectToPass(SITE_WORLDS[name](), ...SITES[name]),
);

test('the selftest passes on two nodes as the installer leaves them, where a snapshot would block its move', () => {
  const { storages } = SITE_WORLDS.homelab();
  const spec = { ...SITE_WORLDS['two-nodes'](), storages, guests: [], replication: [], backupJobs: [] };
  return expectToPass(spec, ON_THIN, 'replicate');
});
