import { test } from 'vitest';
import { canRunThereCheck } from '../../../../handlers/checks/can-run-there.ts';
import { stopStep } from '../../../../src/core/operations/guest/power.ts';
import { card } from '../../../support/commands/fake-cluster-reader.ts';
import { BACKUP_OF_110, giveBack, maintenance, move, ROOT_DISK, recover, restore } from '../sample-changes.ts';
import { expectFindings, NOTHING, type Row, refused, risk } from '../findings.ts';
import {
  answering,
  disks,
  drained,
  failure,
  type Given,
  guest,
  node,
  plan,
  ruled,
  ssh,
  unanswered,
  world,
} from '../../../support/commands/scenario.ts';

/** Which obstacles count depends on how a guest arrives on a node. */

const mayUseNetworks: Given = ({ world }) => world.permissions['/']!.push('SDN.Audit', 'SDN.Use');
const anyStep = stopStep({ node: 'ovh1', type: 'lxc', vmid: 103, name: '' });
const causing = (cause: object) => plan({ steps: [{ ...anyStep, causes: [cause as never] }] });
const byHa = (vmid: number) => causing({ kind: 'move', vmid, target: 'ovh2', running: true });
const moveVm = move({ vmid: 200 });
const snippet = (key: string, storage: string) => [{ key, volid: `${storage}:snippets/a`, storage }] as never;
const noTagsOnOvh2 = answering({
  nodeInterfaces: async (name) => [
    { name: 'vmbr0', type: 'bridge', vlanAware: name !== 'ovh2', ports: [], subnets: [] },
  ],
});
const prefersOvh4 = ruled(103, { ovh4: 2, ovh1: 1, ovh2: 1 });
const ovh4Away = node('ovh4', { hastate: 'maintenance' });

// biome-ignore format: this is a table
test.each<Row>([
  ['refuses one to a node without the hook script', move(), refused('conflict', 'ovh2 lacks nas:snippets/a'), byHa(103), guest(103, { snippets: snippet('hookscript', 'nas') })],
  ['refuses one to a node with too few cores', moveVm, refused('conflict', '9 cores'), byHa(200), guest(200, { cores: 9 }), node('ovh2', { cores: 8 })],
  ['refuses one to another processor', moveVm, refused('conflict', 'another processor'), byHa(200), guest(200, { cpuType: 'host' }), world({ processors: { ovh2: 'Xeon', ovh3: 'EPYC' } })],
  ['leaves a drained node to another check', move(), NOTHING, drained('ovh2')],
  ['lets a guest go elsewhere before the node that it prefers returns', [move(), giveBack({ node: 'ovh4' })], NOTHING, prefersOvh4, ovh4Away],
  ['lets it go before the maintenance of that node ends', [move(), maintenance({ node: 'ovh4', enable: false })], NOTHING, prefersOvh4, ovh4Away],
])('the check can-run-there %s', (_name, changes, finds, ...given) =>
  expectFindings(canRunThereCheck, changes, finds, mayUseNetworks, ...given),
);

test('the check can-run-there refuses a move by HA to a bridge that takes no VLAN tag', () =>
  expectFindings(
    canRunThereCheck,
    move(),
    refused('conflict', 'not VLAN aware'),
    mayUseNetworks,
    byHa(103),
    noTagsOnOvh2,
    guest(103, { networks: [{ ...card('10.1.0.103/24'), tag: 5 }] }),
  ));

test('the check can-run-there does not take a recovery on that node for a move by HA', () =>
  expectFindings(
    canRunThereCheck,
    move(),
    refused('conflict', 'mp0'),
    mayUseNetworks,
    disks(103, { rootfs: `${ROOT_DISK},size=8G`, mp0: '/tank,mp=/a' }),
    causing({ kind: 'recover', vmid: 103, from: 'ovh1', target: 'ovh2' }),
  ));

test('the check can-run-there does not call a node program old that has not told its release', () =>
  expectFindings(
    canRunThereCheck,
    recover(),
    NOTHING,
    mayUseNetworks,
    ssh({
      lostGuest: async () => ({ quorate: true, member: false, config: {} }),
      reportsNodeTies: async () => failure(),
    }),
  ));

test('the check can-run-there keeps the other warnings of a restored guest that no node can run', () =>
  expectFindings(
    canRunThereCheck,
    restore(),
    [risk('snippet', null), risk('may-not-start', null, 'no bridge')],
    mayUseNetworks,
    unanswered('contents'),
    world({
      bridges: { ovh1: ['vmbr9'], ovh2: ['vmbr9'], ovh3: ['vmbr9'], ovh4: ['vmbr9'] },
      archived: { [BACKUP_OF_110]: { setup: { snippets: snippet('cicustom', 'local') } } },
    }),
  ));
