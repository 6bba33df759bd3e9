import { test } from 'vitest';
import { GUEST_IN_CLUSTER } from '../guest-in-cluster.ts';
import { type Call, eachTestHasNode, expectRefusal, link, type Row } from '../scenario.ts';

eachTestHasNode(GUEST_IN_CLUSTER);
const MAINTENANCE: Call = ['node.maintenance', { on: true }];

// biome-ignore format: this is a table
test.each<Row>([
  ['a damaged status of HA is not taken for no maintenance', { manager_status: '{' }, MAINTENANCE, 'unavailable: the status of HA cannot be read'],
  ['a queue of HA that cannot be read is not taken for an empty one', { crm_commands: link('elsewhere') }, MAINTENANCE, 'unavailable: crm_commands cannot be read'],
])('%s', (_name, given, call, refusal) => expectRefusal(call, refusal, given));
