import { test } from 'vitest';
import { vmLayoutCheck } from '../../../handlers/checks/vm-layout.ts';
import { guest, vmHas, world } from '../../support/commands/scenario.ts';
import { expectFindings, NOTHING, note, type Row, refused } from './findings.ts';
import { configure, memory, resize, vmMemory } from './sample-changes.ts';

const hotplug = { hotplug: 'disk,memory', numa: '1' };
const numaNodes = vmHas({ numa: '1', numa0: 'cpus=0,memory=1024', numa1: 'cpus=1-3,memory=1024', cores: '4' });
const hotplugEnds = vmHas({ ...hotplug, hotplug: { now: 'memory', next: 'disk' } });

// biome-ignore format: this is a table
test.each<Row>([
  ['takes as many cores as vcpus', resize(200, { cores: 2 }), NOTHING, vmHas({ vcpus: '4', sockets: '2' })],
  ['refuses more cores that vcpus withholds', resize(200, { cores: 12 }), refused('conflict', 'only 4 of the 12'), vmHas({ vcpus: '4', cores: '8' })],
  ['refuses more sockets too', resize(200, { sockets: 2 }), refused('conflict', 'only 4 of the 8'), vmHas({ vcpus: '4', cores: '4' })],
  ['names vcpus with fewer cores', resize(200, { cores: 6 }), [note('only 4 of the 6')], vmHas({ vcpus: '4', cores: '8' })],
  ['does not mind vcpus for memory', vmMemory(4096), NOTHING, vmHas({ vcpus: '4', cores: '8' })],
  ['refuses one fewer', resize(200, { cores: 3 }), refused('conflict', 'vcpus is 4', 'VCPUs to 3'), vmHas({ vcpus: '4' })],
  ['takes four cores for the CPUs 0 to 3', resize(200, { cores: 4 }), NOTHING, numaNodes],
  ['refuses three', resize(200, { cores: 3 }), refused('conflict', 'numa1 names CPU 3'), numaNodes],
  ['ignores NUMA nodes while NUMA is off', resize(200, { cores: 1, memory: 1001 }), NOTHING, vmHas({ numa0: 'cpus=0-3,memory=1024' })],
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
  ['refuses an odd size for them', vmMemory(1001), refused('conflict', '2 NUMA nodes. Next: use {root}vm resize vmid:200 memory:1002'), vmHas({ numa: '1', sockets: '2' })],
  ['counts in huge pages', vmMemory(1002), refused('conflict', 'huge pages of 2 MiB', 'memory:1004'), vmHas({ numa: '1', sockets: '2', hugepages: '2' })],
  ['says nothing of a container', memory(512), NOTHING, world({ settings: { 103: { balloon: { now: '1024' } } } })],
  ['minds that hotplug only where the memory changes', resize(200, { cores: 2 }), NOTHING, vmHas({ ...hotplug, hotplug: { now: 'memory', next: 'disk' }, memory: '1600' })],
])('the check vm-layout %s', (_name, ...row) => expectFindings(vmLayoutCheck, ...row));

test('the check vm-layout minds the hotplug that a running VM gets with its next start', () =>
  expectFindings(
    vmLayoutCheck,
    configure({ vmid: 200, values: { memory: '1600' } }),
    refused('conflict', 'modules'),
    vmHas({ numa: { now: '1' }, hotplug: { now: 'disk', next: 'memory' } }),
  ));
