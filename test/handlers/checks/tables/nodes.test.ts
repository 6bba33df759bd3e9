import { test } from 'vitest';
import { nextBootCheck } from '../../../../handlers/checks/next-boot.ts';
import { nodeBusyCheck } from '../../../../handlers/checks/node-busy.ts';
import { nodeMissedCheck } from '../../../../handlers/checks/node-missed.ts';
import { nodeSpareCheck } from '../../../../handlers/checks/node-spare.ts';
import { startsAtBootCheck } from '../../../../handlers/checks/starts-at-boot.ts';
import { unplannedGuestsCheck } from '../../../../handlers/checks/unplanned-guests.ts';
import type { OfferedTemplate } from '../../../../src/core/cluster/cluster.ts';
import type { NextBoot } from '../../../../src/core/node-program/node-updates.ts';
import { downloadTemplateStep } from '../../../../src/core/operations/downloads.ts';
import { createCtStep } from '../../../../src/core/operations/guest/create-ct.ts';
import { migrateStep } from '../../../../src/core/operations/guest/migrate.ts';
import { startStep, stopStep } from '../../../../src/core/operations/guest/power.ts';
import { replaceStep } from '../../../../src/core/operations/guest/restore.ts';
import { nodePowerStep } from '../../../../src/core/operations/node/power.ts';
import type { CephSummary } from '../../../../src/core/systems/ceph.ts';
import { backUp, empty, maintenance, move, powerOff, reboot, stop, update } from '../sample-changes.ts';
import { expectFindings, guard, NOTHING, note, type Row, refused, risk } from '../findings.ts';
import {
  all,
  drained,
  failure,
  guest,
  hidden,
  itsJob,
  node,
  off,
  otherRun,
  plan,
  ruled,
  ssh,
  underHa,
  world,
} from '../../../support/commands/scenario.ts';

const ceph = (parts: Partial<CephSummary>) =>
  world({ ceph: { whole: true, agreeing: ['ovh1', 'ovh2', 'ovh3'], monitors: 3, disksOn: [], pools: [], ...parts } });
const SPARE = [guard('spare:ovh1')];

// biome-ignore format: this is a table
test.each<Row>([
  ['lets one of four nodes go', empty(), SPARE],
  ['does not while another is off', empty(), refused('conflict', 'ovh4 is unreachable', 'one node at a time', '"nodes":"any"'), off('ovh4')],
  ['lets the quorum go without HA', empty(), SPARE, world({ membership: { needed: 4 } })],
  ['does not where HA needs the quorum', empty(), refused('conflict', '3 of 4 needed', 'QDevice'), world({ membership: { needed: 4 } }), underHa(117)],
  ['lets it go where two of three monitors stay', empty(), SPARE, ceph({})],
  ['does not where two of four stay', empty(), refused('conflict', '2 of 4 monitors'), ceph({ monitors: 4 })],
  ['does not while another is emptied', empty(), refused('conflict', 'ovh2 was emptied', 'node return'), drained('ovh2')],
  ['lets the same node be emptied again', empty(), SPARE, drained('ovh1')],
])('the check node-spare %s', (_name, ...row) => expectFindings(nodeSpareCheck, ...row));

const inTurn = plan({ steps: [{ ...nodePowerStep('ovh1', 'reboot', {}), stage: 'ovh1' }] });

// biome-ignore format: this is a table
test.each<Row>([
  ['lets one of four nodes go off', reboot(), NOTHING, underHa(117), ceph({ health: 'HEALTH_WARN' })],
  ['warns that a second one takes the quorum along', reboot(), [risk('quorum', null, '2 of 3', 'until it is back')], off('ovh4')],
  ['says that a shutdown does so for good', powerOff(), [risk('quorum', null, 'switches it on again')], off('ovh4')],
  ['refuses that where HA would reset nodes', reboot(), refused('conflict', 'would reset', '"needs":"any"'), off('ovh4'), underHa(110, { requested: 'stopped' }), underHa(117)],
  ['only warns where HA runs no guest', reboot(), [risk('quorum', null)], off('ovh4'), underHa(110, { requested: 'stopped' })],
  ['says nothing of the quorum of a single node', reboot(), NOTHING, ({ world }) => world.nodes.splice(1)],
  ['warns of that of two nodes', reboot(), [risk('quorum', null, '1 of 2')], ({ world }) => world.nodes.splice(2)],
  ['refuses while Ceph lacks copies', reboot(), refused('conflict', 'is currently missing copies'), ceph({ whole: false })],
  ['warns of an error of Ceph', reboot(), [risk('ceph-error', null, '[OSD_FULL]')], ceph({ health: 'HEALTH_ERR', errors: ['OSD_FULL'] })],
  ['lets a person reboot beside an emptied node', reboot(), NOTHING, drained('ovh2')],
  ['does not let a run over all nodes do that', reboot(), refused('conflict', 'ovh2 was emptied'), inTurn, drained('ovh2')],
  ['does not let it go on while another node is off', reboot(), refused('conflict', 'ovh4 is unreachable', '"needs":["ovh4"]'), inTurn, off('ovh4')],
  ['lets it reboot the node that it has emptied', reboot(), NOTHING, inTurn, drained('ovh1')],
  ['does not take the node itself for another that is off', reboot(), NOTHING, inTurn, off('ovh1')],
])('the check node-missed %s', (_name, ...row) => expectFindings(nodeMissedCheck, ...row));

const wiki = { node: 'ovh2', type: 'lxc', vmid: 117, name: 'wiki' } as const;
const metabase = { ...wiki, node: 'ovh1', vmid: 110 };
const moveTo = (target: string) =>
  migrateStep(wiki, { target, running: true, managed: false, connections: false, seconds: 60 });
const AWAITS_GUEST = refused('conflict', 'Another run', '"passesWithin":900');

// biome-ignore format: this is a table
test.each<Row>([
  ['does not mind guests that only run', reboot(), NOTHING],
  ['waits for a move elsewhere, which may end here', reboot(), refused('conflict', 'moving 117 wiki, perhaps to this node', 'on ovh2: pct unlock 117'), guest(117, { lock: 'migrate' })],
  ['waits for such a move by HA', empty(), refused('conflict', 'moving 117', 'when HA is done'), underHa(117, { crmState: 'relocate' })],
  ['shows no number of a hidden guest', reboot(), refused('conflict', /^\D*"passesWithin"/), guest(117, { lock: 'migrate' }), hidden(117)],
  ['does not mind other work elsewhere', reboot(), NOTHING, guest(117, { lock: 'backup' })],
  ['waits six hours for a backup here', reboot(), refused('conflict', '103 robotoff', '"passesWithin":21600'), guest(103, { lock: 'backup' })],
  ['does not say that a guest which leaves may arrive', reboot(), refused('conflict', /^(?!.*perhaps)/, '103'), guest(103, { lock: 'migrate' })],
  ['does not take an unknown state for an idle one', reboot(), refused('unavailable', 'whether 110 metabase runs'), guest(110, { status: 'unknown' })],
  ['waits for a run that moves a guest here', reboot(), AWAITS_GUEST, otherRun(stopStep(wiki), moveTo('ovh1'))],
  ['waits for one that starts a guest here', reboot(), AWAITS_GUEST, otherRun(startStep(metabase))],
  ['waits for one that creates a guest here', reboot(), AWAITS_GUEST, otherRun(createCtStep('ovh1', 150, 'new', {}))],
  ['waits for one that restores a guest here', reboot(), AWAITS_GUEST, otherRun(replaceStep(metabase, 'a:b', 'mac', {}))],
  ['does not wait for work on other nodes', reboot(), NOTHING, otherRun(moveTo('ovh3'), startStep(wiki))],
  ['does not wait for the starts after a reboot', reboot(), NOTHING, otherRun(nodePowerStep('ovh1', 'reboot', {}), startStep(metabase))],
  ['does not wait for a download here', reboot(), NOTHING, otherRun(downloadTemplateStep('ovh1', 'local', { file: 'a', from: 'b', name: 'a' } as OfferedTemplate))],
])('the check node-busy %s', (_name, ...row) => expectFindings(nodeBusyCheck, ...row));

const goesDown = stop({ how: 'with-node' });
const inMaintenance = node('ovh1', { hastate: 'maintenance' });
const endMaintenance = maintenance({ enable: false });
const wantsHome = all(inMaintenance, ruled(117, { ovh1: 2, ovh2: 1 }));
const STAYS = refused('changed', '103 robotoff would still run on ovh1');

// biome-ignore format: this is a table
test.each<Row>([
  ['empties a node whose running guest is moved', [empty(), move()], NOTHING],
  ['empties one whose guest is stopped', [empty(), stop()], NOTHING],
  ['does not where the plan moves another guest', [empty(), move({ vmid: 110 })], STAYS],
  ['counts on HA once the maintenance has begun', empty(), NOTHING, underHa(103), inMaintenance],
  ['does not before that, or for that of another node', empty(), STAYS, underHa(103), node('ovh2', { hastate: 'maintenance' })],
  ['does not for a guest without HA', empty(), STAYS, inMaintenance],
  ['reboots with a guest that the plan names', [reboot(), goesDown], NOTHING],
  ['does not with one that it does not name', reboot(), refused('changed', '103 robotoff would go down with ovh1')],
  ['does not with one that HA has got since', [reboot(), goesDown], refused('changed', 'HA now runs 103'), underHa(103)],
  ['does not count guests that leave before the reboot', [empty(), move(), reboot()], NOTHING],
  ['ends a maintenance whose moves the plan names', [endMaintenance, move({ vmid: 117, target: 'ovh1' })], NOTHING, wantsHome],
  ['does not where HA would bring another guest', endMaintenance, refused('changed', 'HA would move 117 wiki to ovh1'), wantsHome],
  ['does not judge the return before the node is emptied', [empty(), move(), endMaintenance], NOTHING, wantsHome],
  ['does not take another change of the guest for its move', [empty(), backUp()], STAYS],
])('the check unplanned-guests %s', (_name, ...row) => expectFindings(unplannedGuestsCheck, ...row));

test('the check unplanned-guests does not let HA overwrite what only the node has', () =>
  expectFindings(
    unplannedGuestsCheck,
    [endMaintenance, move({ target: 'ovh1' })],
    refused('conflict', 'delete what only ovh1 has'),
    inMaintenance,
    guest(103, { node: 'ovh3' }),
    ruled(103, { ovh1: 2 }),
    itsJob({ source: 'ovh3', target: 'ovh1', disabled: true }),
  ));

// biome-ignore format: this is a table
test.each<Row>([
  ['names a stopped guest with Start at boot, and no running one', reboot(), [risk('starts-at-boot', null, 'boots: 110 metabase (', '[110]')]],
  ['says nothing without that setting', reboot(), NOTHING, guest(110, { onboot: false })],
  ['says nothing of a guest of HA, which the boot leaves alone', reboot(), NOTHING, underHa(110, { requested: 'stopped' })],
])('the check starts-at-boot %s', (_name, ...row) => expectFindings(startsAtBootCheck, ...row));

const boots = (parts: Partial<NextBoot>, onlyAfterUpgrade = false) =>
  ssh({
    nextBoot: async (_node, isToUpgrade) => ({
      ...{ kernel: '6.17', missingModules: [], warnings: [] },
      ...(isToUpgrade === onlyAfterUpgrade ? parts : {}),
    }),
  });
const zfs = { name: 'zfs', lacksHeaders: false };
const warnings = (...codes: string[]) => boots({ warnings: codes.map((code) => ({ code, says: code })) });

// biome-ignore format: this is a table
test.each<Row>([
  ['says nothing of a node that is ready', reboot(), NOTHING, boots({})],
  ['names a module that is not built', reboot(), [risk('missing-modules', null, 'without zfs', 'dkms autoinstall -k 6.17', '[ovh1:zfs]')], boots({ missingModules: [zfs] })],
  ['names no module without a kernel', reboot(), NOTHING, boots({ kernel: null, missingModules: [zfs] })],
  ['asks about the kernel that an upgrade brings', [update(), reboot()], [risk('missing-modules', null)], boots({ missingModules: [zfs] }, true)],
  ['asks nothing for an upgrade without a reboot', update(), NOTHING],
  ['quotes four warnings of the boot loader, and keeps all as items', reboot(), [risk('boot-loader', null, '"d" and 1 more', 'ovh1:e]')], warnings(...'abcde')],
  ['says that it cannot look without SSH', reboot(), [note('Not checked on ovh1', 'SSH')]],
  ['says that an old node program cannot tell', reboot(), [note('bascule node update ovh1')], ssh({ nextBoot: async () => null })],
  ['warns where the node does not answer', reboot(), [risk('boot-unknown', null, 'timeout')], ssh({ nextBoot: async () => failure() })],
])('the check next-boot %s', (_name, ...row) => expectFindings(nextBootCheck, ...row));

test('the check next-boot asks for the headers if one module lacks them', () =>
  expectFindings(
    nextBootCheck,
    reboot(),
    [risk('missing-modules', null, 'proxmox-headers-6.17', '[ovh1:zfs,ovh1:r8125]')],
    boots({ missingModules: [zfs, { name: 'r8125', lacksHeaders: true }] }),
  ));
