import { test } from 'vitest';
import { GUEST_IN_CLUSTER, vmid } from '../guest-in-cluster.ts';
import { type Call, eachTestHasNode, expectRefusal, type Given, inContainer, type Row } from '../scenario.ts';

eachTestHasNode(GUEST_IN_CLUSTER);
const PORTS: Call = ['ct.ports', { vmid, wanted: [80] }];
const RUNNING: Given = { state: 'RUNNING\n' };

// biome-ignore format: this is a table
test.each<Row>([
  ['a port on which nothing listens within a minute fails the check', { ...RUNNING, ...inContainer('grep', 'exit 1') }, PORTS, 'refused: listens on port 80'],
  ['a container without grep is not taken for one without ports', { ...RUNNING, ...inContainer('grep', 'exit 127') }, PORTS, 'unavailable: has no grep'],
  ['a grep that hangs is not taken for no ports', { ...RUNNING, ...inContainer('grep', 'exit 124') }, PORTS, 'unavailable: it took too long'],
])('%s', (_name, given, call, refusal) => expectRefusal(call, refusal, given));
