import { test } from 'vitest';
import { sizesForHaCheck } from '../../../handlers/checks/sizes-for-ha.ts';
import { GIB, job } from '../../support/commands/fake-cluster-reader.ts';
import { answering, node, ruled, underHa, vmHas, world } from '../../support/commands/scenario.ts';
import { expectFindings, NOTHING, type Row, refused, risk } from './findings.ts';
import { resize, vmMemory } from './sample-changes.ts';

const fiveCores = resize(200, { cores: 5 });
const unknownSize = (parts: object) => node('ovh4', parts);
const UNKNOWN = [risk('ha-node-size-unknown', 200, 'on ovh4,')];

// biome-ignore format: this is a table
test.each<Row>([
  ['takes just the size of the smallest node', resize(200, { cores: 4, memory: 4096 }), NOTHING],
  ['refuses a core more, and names the nodes that are large enough', fiveCores, refused('conflict', 'ovh2 has 4 cores', 'nodes:ovh3,ovh1,ovh4')],
  ['counts sockets', resize(200, { sockets: 3 }), refused('conflict', 'ovh2 has 4 cores')],
  ['refuses a MiB more', vmMemory(4097), refused('conflict', 'ovh2 has 4 GiB')],
  ['says nothing without HA', fiveCores, NOTHING, world({ services: [] })],
  ['says nothing of a container', resize(103, { cores: 5 }), NOTHING, underHa(103), world({ jobs: [] })],
  ['does not mind a node that was too small before', fiveCores, NOTHING, node('ovh2', { cores: 1 })],
  ['does not mind one that has no replica', fiveCores, NOTHING, world({ jobs: [job('200-0', 'ovh3', 'ovh4'), job('103-0', 'ovh1', 'ovh2')] })],
  ['refuses for one that has', fiveCores, refused('conflict', 'ovh2'), world({ jobs: [job('200-0', 'ovh3', 'ovh2')] })],
  ['refuses for one in its rule', fiveCores, refused('conflict', 'ovh2'), ruled(200, { ovh3: 2, ovh2: 1 })],
  ['only warns of one outside its rule', fiveCores, [risk('too-large-for-ha', 200, 'ovh2 has 4 cores')], ruled(200, { ovh3: 2, ovh4: 1 })],
  ['says nothing where that rule is strict', fiveCores, NOTHING, ruled(200, { ovh3: 2, ovh4: 1 }, true)],
  ['warns of more cores where those of a node are unknown', resize(200, { cores: 3 }), UNKNOWN, unknownSize({ cores: undefined })],
  ['warns of more memory where that of a node is unknown', vmMemory(2049), UNKNOWN, unknownSize({ memoryTotal: undefined })],
  ['does not where nothing grows', resize(200, { cores: 1, sockets: 2, memory: 2048 }), NOTHING, unknownSize({ cores: undefined })],
  ['goes by the rule of this guest', fiveCores, NOTHING, ruled(103, { ovh2: 1 }), ruled(200, { ovh4: 1 }, true)],
  ['takes more sockets for growth', resize(200, { sockets: 2 }), UNKNOWN, unknownSize({ cores: undefined })],
  ['takes fewer for none', resize(200, { sockets: 1 }), NOTHING, vmHas({ sockets: '2' }), unknownSize({ cores: undefined })],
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

// biome-ignore format: this is a table
test.each<Row>([
  ['looks at all nodes for a guest whose place is not listed', fiveCores, refused('conflict', 'ovh2 has 4 cores'), node('ovh2', { cores: 4 }), answering({ haPlacements: async () => [] })],
  ['names both nodes of unknown size', fiveCores, [risk('ha-node-size-unknown', 200, 'ovh2 or ovh4,')], node('ovh2', { cores: undefined }), node('ovh4', { cores: undefined })],
])('the check sizes-for-ha %s', (_name, changes, finds, ...given) =>
  expectFindings(sizesForHaCheck, changes, finds, underHa(200), ...given),
);
