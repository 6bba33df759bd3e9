import { test } from 'vitest';
import { eachTestHasNode, expectRefusal, type Row } from '../scenario.ts';
import { INSTALL, PENDING_UPGRADE } from './pending-upgrade.ts';

eachTestHasNode(PENDING_UPGRADE);

// biome-ignore format: this is a table
test.each<Row>([
  ['an upgrade needs 256 MiB on the root disk', { 'tools/stat': 'echo 255 1048576' }, INSTALL, 'conflict: / has 255 MiB free, and the upgrade needs 256 MiB'],
])('%s', (_name, given, call, refusal) => expectRefusal(call, refusal, given));
