import { join } from 'node:path';
import { DEMO_VM_SETTINGS, demoWorld, withVmSources } from '../../../adapters/simulator/index.ts';
import { wantedAllowances } from '../../../src/config/wanted-allowances.ts';
import { ALL_RULES, openWorld, type World } from '../../support/fakes/bot-world.ts';
import { withConfusingNames } from '../../support/fakes/confusing-names.ts';
import { listMount, SERVERS } from './expected-changes.ts';

const DAY = 86_400;

const SCRIPT = { summary: 'Tidy the cache', file: join(import.meta.dirname, 'tidy.sh'), guests: SERVERS };
const HOUSE = {
  ct: { replicateTo: ['backup', 'pve'] },
  vm: DEMO_VM_SETTINGS,
  rules: ALL_RULES,
  ssh: { jump: { node: 'pve', host: 'gate.example.org' } },
  units: [{ guests: SERVERS, restart: ['nginx'] }],
  proxy: {
    vmid: 101,
    template: join(import.meta.dirname, '../../../adapters/simulator/demo-site.conf'),
    upstreams: ['10.1.0.0/24'],
    addresses: ['203.0.113.10'],
  },
};

/** Opens the world in which the stories play. */
export async function openFuzzWorld(): Promise<World> {
  const demo = withConfusingNames(withVmSources(demoWorld()));
  const world = await openWorld({
    ssh: true,
    automations: [],
    simulator: { speed: 1000, taskMs: 5, world: { ...demo, ha: [...demo.ha!, { sid: 'ct:117', state: 'started' }] } },
    cluster: { house: HOUSE },
    config: { policy: { directory: join(import.meta.dirname, 'site') }, scripts: { tidy: SCRIPT } },
  });
  prepareCluster(world);
  listMount(world.simulator);
  return world;
}

/** A job that keeps two, guests outside it with older backups, those of a destroyed guest 100, and a second pool. */
function prepareCluster({ config, simulator, tasks }: World): void {
  simulator.allowOnNodes(wantedAllowances(config, 'off'));
  const { state, volumes } = simulator.world;
  state.storages.set('tank', { ...state.storages.get('local-zfs')!, id: 'tank' });
  state.backupJobs.get('backup-nightly')!.pruneBackups = { 'keep-last': '2' };
  for (const vmid of [104, 117]) delete state.guests.get(vmid)!.config['protection'];
  for (const [n, vmid] of [100, 100, 502, 502, 502, 115, 120, 120, 120].entries()) {
    const ctime = Math.floor(tasks.now() / 1000) - (n + 1) * 9 * DAY;
    const time = new Date(ctime * 1000).toISOString().slice(0, 19).replaceAll(/[-:]/g, '_').replace('T', '-');
    const volid = `backups:backup/vzdump-lxc-${vmid}-${time}.tar.zst`;
    volumes.push({
      volid,
      storage: 'backups',
      vmid,
      content: 'backup',
      format: 'tar.zst',
      size: 1e8,
      used: 1e8,
      ctime,
    });
  }
}
