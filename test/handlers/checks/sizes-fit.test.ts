import { test } from 'vitest';
import { sizesFitCheck } from '../../../handlers/checks/sizes-fit.ts';
import { answering, guest, node, vmHas, world } from '../../support/commands/scenario.ts';
import { expectFindings, NOTHING, type Row, refused, risk } from './findings.ts';
import { configure, memory, resize } from './sample-changes.ts';

const fullVm = guest(200, { status: 'running', memoryUsed: 8 * 2 ** 30 });
const TIGHT = [risk('memory-tight', 103)];
const SHORT = [risk('node-memory', 103, 'only 44 GiB')];

// biome-ignore format: this is a table
test.each<Row>([
  ['takes all cores of the node', resize(103, { cores: 16 }), NOTHING],
  ['refuses one more', resize(103, { cores: 17 }), refused('conflict', 'has 16 cores, not 17. Next: give it no more than that: {root}ct resize vmid:103 cores:16 ')],
  ['multiplies by the sockets', resize(200, { cores: 6 }), refused('conflict', 'not 18 (3 sockets with 6 each)', 'cores:5 '), vmHas({ sockets: '3' })],
  ['adds up the changes of one guest', [resize(200, { sockets: 2 }), resize(200, { cores: 9 }), resize(103, { cores: 1 })], refused('conflict', 'not 18')],
  ['counts the pending cores of a VM whose memory changes', resize(200, { memory: 4096 }), refused('conflict', 'not 17'), vmHas({ cores: { now: '2', next: '17' } })],
  ['does not mind those of a container', memory(4096), NOTHING, guest(103, { cores: 17 })],
  ['refuses nothing for a node of unknown size', resize(103, { cores: 99, memory: 999_999 }), NOTHING, node('ovh1', { cores: undefined, memoryTotal: undefined })],
  ['refuses just the memory that is in use', memory(1024), refused('conflict', 'could be killed', 'ct shutdown')],
  ['does not count the page cache of a VM for its next start', resize(200, { memory: 2048 }), NOTHING, fullVm],
  ['refuses to unplug memory that a VM uses', resize(200, { memory: 2048 }), refused('conflict', 'could be killed'), fullVm, vmHas({ hotplug: 'memory', memory: '8192' })],
  ['does not warn a full VM that gets more', resize(200, { memory: 9216 }), NOTHING, fullVm, vmHas({ hotplug: 'memory', memory: '8192' })],
  ['warns of a MiB more', memory(1025), TIGHT],
  ['warns just below a quarter more', memory(1279), TIGHT],
  ['takes a quarter more', memory(1280), NOTHING],
  ['takes any small size for a stopped guest', memory(512), NOTHING, guest(103, { status: 'stopped' })],
  ['takes all that is free beside its own', memory(45 * 1024), NOTHING],
  ['warns of a MiB more than that', memory(45 * 1024 + 1), SHORT],
  ['warns of all memory of the node', memory(64 * 1024), SHORT],
  ['refuses a MiB more than the node has', memory(64 * 1024 + 1), refused('conflict', '64 GiB memory in all')],
  ['goes by the node of the guest', resize(200, { cores: 5 }), refused('conflict', 'ovh3 has 4 cores'), node('ovh3', { cores: 4 })],
  ['says nothing where the node is not listed', configure({ values: { cores: '99' } }), NOTHING, answering({ nodes: async () => [] })],
  ['takes all memory of a node for free where its use is unknown', configure({ values: { memory: '65536' } }), NOTHING, node('ovh1', { memoryUsed: undefined })],
])('the check sizes-fit %s', (_name, ...row) => expectFindings(sizesFitCheck, ...row));

test('the check sizes-fit proposes at least one core', () =>
  expectFindings(
    sizesFitCheck,
    configure({ vmid: 200, values: { cores: '2' } }),
    refused('conflict', 'cores:1 '),
    world({ settings: { 200: { sockets: { now: '17' } } } }),
  ));
