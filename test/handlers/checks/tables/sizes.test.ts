import { test } from 'vitest';
import { pendingSettingsCheck } from '../../../../handlers/checks/pending-settings.ts';
import { sizesFitCheck } from '../../../../handlers/checks/sizes-fit.ts';
import { sizesForHaCheck } from '../../../../handlers/checks/sizes-for-ha.ts';
import { vmLayoutCheck } from '../../../../handlers/checks/vm-layout.ts';
import type { GuestSetting } from '../../../../src/core/cluster/guest-settings.ts';
import { GIB, job } from '../../../support/commands/fake-cluster-reader.ts';
import { configure, destroy, ha, move, replace, rollback, start, stop } from '../sample-changes.ts';
import { expectFindings, NOTHING, note, type Row, refused, risk } from '../findings.ts';
import { guest, hidden, node, off, ruled, underHa, world } from '../../../support/commands/scenario.ts';

/** Each node has 16 cores and 64 GiB, of which ovh1 has 44 GiB free. CT 103 uses 1 GiB. VM 200 has 2 cores and 2 GiB. */
const set = (vmid: number, values: Record<string, number>) =>
  configure({ vmid, values: Object.fromEntries(Object.entries(values).map(([key, value]) => [key, String(value)])) });
const vmHas = (settings: Record<string, string | GuestSetting>) => {
  const entries = Object.entries(settings).map(([key, value]) => [
    key,
    typeof value === 'string' ? { now: value } : value,
  ]);
  return world({ settings: { 200: Object.fromEntries(entries) } });
};
const memory = (mib: number) => set(103, { memory: mib });
const fullVm = guest(200, { status: 'running', memoryUsed: 8 * 2 ** 30 });
const TIGHT = [risk('memory-tight', 103)];
const SHORT = [risk('node-memory', 103, 'only 44 GiB')];

// biome-ignore format: this is a table
test.each<Row>([
  ['takes all cores of the node', set(103, { cores: 16 }), NOTHING],
  ['refuses one more', set(103, { cores: 17 }), refused('conflict', 'has 16 cores, not 17. Next: choose cores:16 ')],
  ['multiplies by the sockets', set(200, { cores: 6 }), refused('conflict', 'not 18 (3 sockets with 6 each)', 'cores:5 '), vmHas({ sockets: '3' })],
  ['adds up the changes of one guest', [set(200, { sockets: 2 }), set(200, { cores: 9 }), set(103, { cores: 1 })], refused('conflict', 'not 18')],
  ['counts the pending cores of a VM whose memory changes', set(200, { memory: 4096 }), refused('conflict', 'not 17'), vmHas({ cores: { now: '2', next: '17' } })],
  ['does not mind those of a container', memory(4096), NOTHING, guest(103, { cores: 17 })],
  ['refuses nothing for a node of unknown size', set(103, { cores: 99, memory: 999_999 }), NOTHING, node('ovh1', { cores: undefined, memoryTotal: undefined })],
  ['refuses just the memory that is in use', memory(1024), refused('conflict', 'could be killed', 'ct shutdown')],
  ['does not count the page cache of a VM for its next start', set(200, { memory: 2048 }), NOTHING, fullVm],
  ['refuses to unplug memory that a VM uses', set(200, { memory: 2048 }), refused('conflict', 'could be killed'), fullVm, vmHas({ hotplug: 'memory', memory: '8192' })],
  ['does not warn a full VM that gets more', set(200, { memory: 9216 }), NOTHING, fullVm, vmHas({ hotplug: 'memory', memory: '8192' })],
  ['warns of a MiB more', memory(1025), TIGHT],
  ['warns just below a quarter more', memory(1279), TIGHT],
  ['takes a quarter more', memory(1280), NOTHING],
  ['takes any small size for a stopped guest', memory(512), NOTHING, guest(103, { status: 'stopped' })],
  ['takes all that is free beside its own', memory(45 * 1024), NOTHING],
  ['warns of a MiB more than that', memory(45 * 1024 + 1), SHORT],
  ['warns of all memory of the node', memory(64 * 1024), SHORT],
  ['refuses a MiB more than the node has', memory(64 * 1024 + 1), refused('conflict', '64 GiB memory in all')],
  ['goes by the node of the guest', set(200, { cores: 5 }), refused('conflict', 'ovh3 has 4 cores'), node('ovh3', { cores: 4 })],
])('the check sizes-fit %s', (_name, ...row) => expectFindings(sizesFitCheck, ...row));

const vmMemory = (mib: number) => set(200, { memory: mib });
const hotplug = { hotplug: 'disk,memory', numa: '1' };
const numaNodes = vmHas({ numa: '1', numa0: 'cpus=0,memory=1024', numa1: 'cpus=1-3,memory=1024', cores: '4' });
const hotplugEnds = vmHas({ ...hotplug, hotplug: { now: 'memory', next: 'disk' } });

// biome-ignore format: this is a table
test.each<Row>([
  ['takes as many cores as vcpus', set(200, { cores: 2 }), NOTHING, vmHas({ vcpus: '4', sockets: '2' })],
  ['refuses more cores that vcpus withholds', set(200, { cores: 12 }), refused('conflict', 'only 4 of the 12'), vmHas({ vcpus: '4', cores: '8' })],
  ['refuses more sockets too', set(200, { sockets: 2 }), refused('conflict', 'only 4 of the 8'), vmHas({ vcpus: '4', cores: '4' })],
  ['names vcpus with fewer cores', set(200, { cores: 6 }), [note('only 4 of the 6')], vmHas({ vcpus: '4', cores: '8' })],
  ['does not mind vcpus for memory', vmMemory(4096), NOTHING, vmHas({ vcpus: '4', cores: '8' })],
  ['refuses one fewer', set(200, { cores: 3 }), refused('conflict', 'vcpus is 4', 'VCPUs to 3'), vmHas({ vcpus: '4' })],
  ['takes four cores for the CPUs 0 to 3', set(200, { cores: 4 }), NOTHING, numaNodes],
  ['refuses three', set(200, { cores: 3 }), refused('conflict', 'numa1 names CPU 3'), numaNodes],
  ['ignores NUMA nodes while NUMA is off', set(200, { cores: 1, memory: 1001 }), NOTHING, vmHas({ numa0: 'cpus=0-3,memory=1024' })],
  ['refuses memory that is not the sum of the NUMA nodes', vmMemory(2049), refused('conflict', '(numa0, numa1) have 2048'), numaNodes],
  ['takes as much memory as the balloon', vmMemory(1024), NOTHING, vmHas({ balloon: '1024' })],
  ['refuses a MiB less', vmMemory(1023), refused('conflict', 'balloon'), vmHas({ balloon: '1024' })],
  ['goes by a pending balloon', vmMemory(1024), NOTHING, vmHas({ balloon: { now: '2048', next: '512' } })],
  ['goes by the present one while its end is pending', vmMemory(1024), refused('conflict', 'balloon'), vmHas({ balloon: { now: '2048', next: '0' } })],
  ['takes 1 GiB and one module with hotplug', vmMemory(1536), NOTHING, vmHas({ ...hotplug, sockets: '5' })],
  ['refuses a part of a module', vmMemory(1537), refused('conflict', 'whole memory modules', 'memory:2048'), vmHas(hotplug)],
  ['refuses less than 1 GiB', vmMemory(1023), refused('conflict', 'at least 1 GiB'), vmHas(hotplug)],
  ['refuses hotplug without NUMA', vmMemory(2048), refused('conflict', 'needs NUMA'), vmHas({ hotplug: 'memory' })],
  ['refuses hotplug with NUMA nodes', vmMemory(2048), refused('conflict', 'needs NUMA'), vmHas({ ...hotplug, numa0: 'cpus=0,memory=2048' })],
  // 34 address bits allow 2^(34 - 21) MiB.
  ['takes all that the CPU type can address', vmMemory(8192), NOTHING, vmHas({ ...hotplug, cpu: 'kvm64,phys-bits=34' })],
  ['refuses a module more', vmMemory(8704), refused('conflict', '8 GiB at most'), vmHas({ ...hotplug, cpu: 'kvm64,phys-bits=34' })],
  ['minds the hotplug that a running VM still has', vmMemory(1600), refused('conflict', 'modules'), hotplugEnds],
  ['does not for a stopped one', vmMemory(1600), NOTHING, hotplugEnds, guest(200, { status: 'stopped' })],
  ['takes memory that two sockets share evenly', vmMemory(1002), NOTHING, vmHas({ numa: '1', sockets: '2' })],
  ['refuses an odd size for them', vmMemory(1001), refused('conflict', '2 NUMA nodes. Next: give it memory:1002'), vmHas({ numa: '1', sockets: '2' })],
  ['counts in huge pages', vmMemory(1002), refused('conflict', 'huge pages of 2 MiB', 'memory:1004'), vmHas({ numa: '1', sockets: '2', hugepages: '2' })],
  ['says nothing of a container', memory(512), NOTHING, world({ settings: { 103: { balloon: { now: '1024' } } } })],
  ['minds that hotplug only where the memory changes', set(200, { cores: 2 }), NOTHING, vmHas({ ...hotplug, hotplug: { now: 'memory', next: 'disk' }, memory: '1600' })],
])('the check vm-layout %s', (_name, ...row) => expectFindings(vmLayoutCheck, ...row));

const fiveCores = set(200, { cores: 5 });
const unknownSize = (parts: object) => node('ovh4', parts);
const UNKNOWN = [risk('ha-node-size-unknown', 200, 'on ovh4,')];

// biome-ignore format: this is a table
test.each<Row>([
  ['takes just the size of the smallest node', set(200, { cores: 4, memory: 4096 }), NOTHING],
  ['refuses a core more, and names the nodes that are large enough', fiveCores, refused('conflict', 'ovh2 has 4 cores', 'nodes:ovh3,ovh1,ovh4')],
  ['counts sockets', set(200, { sockets: 3 }), refused('conflict', 'ovh2 has 4 cores')],
  ['refuses a MiB more', vmMemory(4097), refused('conflict', 'ovh2 has 4 GiB')],
  ['says nothing without HA', fiveCores, NOTHING, world({ services: [] })],
  ['says nothing of a container', set(103, { cores: 5 }), NOTHING, underHa(103), world({ jobs: [] })],
  ['does not mind a node that was too small before', fiveCores, NOTHING, node('ovh2', { cores: 1 })],
  ['does not mind one that has no replica', fiveCores, NOTHING, world({ jobs: [job('200-0', 'ovh3', 'ovh4'), job('103-0', 'ovh1', 'ovh2')] })],
  ['refuses for one that has', fiveCores, refused('conflict', 'ovh2'), world({ jobs: [job('200-0', 'ovh3', 'ovh2')] })],
  ['refuses for one in its rule', fiveCores, refused('conflict', 'ovh2'), ruled(200, { ovh3: 2, ovh2: 1 })],
  ['only warns of one outside its rule', fiveCores, [risk('too-large-for-ha', 200, 'ovh2 has 4 cores')], ruled(200, { ovh3: 2, ovh4: 1 })],
  ['says nothing where that rule is strict', fiveCores, NOTHING, ruled(200, { ovh3: 2, ovh4: 1 }, true)],
  ['warns of more cores where those of a node are unknown', set(200, { cores: 3 }), UNKNOWN, unknownSize({ cores: undefined })],
  ['warns of more memory where that of a node is unknown', vmMemory(2049), UNKNOWN, unknownSize({ memoryTotal: undefined })],
  ['does not where nothing grows', set(200, { cores: 1, sockets: 2, memory: 2048 }), NOTHING, unknownSize({ cores: undefined })],
  ['goes by the rule of this guest', fiveCores, NOTHING, ruled(103, { ovh2: 1 }), ruled(200, { ovh4: 1 }, true)],
  ['takes more sockets for growth', set(200, { sockets: 2 }), UNKNOWN, unknownSize({ cores: undefined })],
  ['takes fewer for none', set(200, { sockets: 1 }), NOTHING, vmHas({ sockets: '2' }), unknownSize({ cores: undefined })],
])('the check sizes-for-ha %s', (_name, changes, finds, ...given) =>
  expectFindings(
    sizesForHaCheck,
    changes,
    finds,
    underHa(200),
    node('ovh2', { cores: 4, memoryTotal: 4 * GIB }),
    ...given,
  ),
);

const pending = { cores: { now: '2', next: '4' } };
const applies = (vmid: number) => [risk('pending-settings', vmid, '[cores 2 → 4]')];
const off110 = { vmid: 110 };

// biome-ignore format: this is a table
test.each<Row>([
  ['names them for a stop', stop(), applies(103)],
  ['names them for a start', start(off110), applies(110)],
  ['names them for the start after a stop', start(), applies(103)],
  ['names them for a container that moves', move(), applies(103)],
  ['names them where HA stops a running guest', ha({ state: 'disabled' }), applies(103)],
  ['does not where it is off already', ha({ ...off110, state: 'stopped' }), NOTHING],
  ['names them where HA starts a stopped guest', ha({ ...off110, how: 'add' }), applies(110)],
  ['does not where it runs already', ha({ state: 'started' }), NOTHING],
  ['does not where the settings are replaced', [stop(), rollback(), start(off110), replace()], NOTHING],
  ['does not for a guest that is destroyed, but for another', [stop(), destroy(), start(off110)], applies(110)],
  ['says nothing where none is pending', stop({ vmid: 117 }), NOTHING],
  ['shows none of a hidden guest', stop(), [risk('pending-settings', 103, /may not see\.$/)], hidden(103)],
  ['names the guests that cannot be read', [stop(), start(off110)], [note('CT 103 robotoff', 'CT 110 metabase have')], off('ovh1')],
  ['does not for a VM that moves alive', move(), NOTHING, guest(103, { type: 'qemu' })],
  ['does not for a VM that wakes from hibernation', start(off110), NOTHING, guest(110, { vmstate: 'a:state' })],
  ['names one that is removed', stop({ vmid: 200 }), [risk('pending-settings', 200, '[cores removed]')], vmHas({ cores: { now: '2', next: null } })],
  ['names the one guest that cannot be read', stop(), [note('CT 103 robotoff has')], off('ovh1')],
])('the check pending-settings %s', (_name, changes, finds, ...given) =>
  expectFindings(pendingSettingsCheck, changes, finds, world({ settings: { 103: pending, 110: pending } }), ...given),
);

test('the check pending-settings shows numbers only of sizes, in natural order', () =>
  expectFindings(
    pendingSettingsCheck,
    stop({ vmid: 200 }),
    [risk('pending-settings', 200, '[balloon default → 512 MiB,mp2 added,mp10 changed,vcpus changed]')],
    world({ settings: { 103: pending, 110: pending } }),
    vmHas({
      mp10: { now: '1', next: '2' },
      mp2: { next: '1' },
      balloon: { next: '512' },
      vcpus: { now: '1', next: '2x' },
    }),
  ));
