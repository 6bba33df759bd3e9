import { test } from 'vitest';
import { nodeOnlineCheck } from '../../../handlers/checks/node-online.ts';
import { off, unanswered } from '../../support/commands/scenario.ts';
import { expectFindings, guard, NOTHING, type Row, refused } from './findings.ts';
import { create, haRule, other, reboot, recover, start, stop } from './sample-changes.ts';

// biome-ignore format: this is a table
test.each<Row>([
  ['records that the node of the guest is up', stop(), [guard('node-online:ovh1')], off('ovh2')],
  ['refuses a guest whose node is off', stop(), refused('unavailable', 'Node ovh1 is offline'), off('ovh1')],
  ['refuses a node that is off', reboot(), refused('unavailable', 'ovh1 is offline', '"nodes":["ovh1"]'), off('ovh1')],
  ['refuses to put a new guest on one', create({ node: 'ovh2' }), refused('unavailable', 'ovh2 is offline'), off('ovh2')],
  ['lets a recovered guest start on its new node', [recover(), start({ node: 'ovh3' })], NOTHING, off('ovh1')],
  ['lets a change pass that opts out', other({ skips: { 'node-online': 'why' } }), NOTHING, off('ovh1')],
  ['reads nothing for a change without guest or node', haRule(), NOTHING, unanswered('nodes')],
])('the check node-online %s', (_name, ...row) => expectFindings(nodeOnlineCheck, ...row));
