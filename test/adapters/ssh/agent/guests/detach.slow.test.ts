import { test } from 'vitest';
import { GUEST_IN_CLUSTER, marked, marker, NO_QUORUM, vmid } from '../guest-in-cluster.ts';
import { type Call, eachTestHasNode, expectRefusal, type Row } from '../scenario.ts';

eachTestHasNode(GUEST_IN_CLUSTER);
const DETACH: Call = ['ct.detach', { vmid, marker }];

// biome-ignore format: this is a table
test.each<Row>([
  ['a locked copy keeps its hook script', marked('hookscript: local:x\nlock: backup'), DETACH, 'conflict: it is locked (backup)'],
  ['a hook script that pct keeps is not reported as removed', { ...marked('hookscript: local:x'), 'tools/pct': NO_QUORUM }, DETACH, 'refused: pct said: no quorum'],
])('%s', (_name, given, call, refusal) => expectRefusal(call, refusal, given));
