import { test } from 'vitest';
import { quorumMarginCheck } from '../../../handlers/checks/quorum-margin.ts';
import { node, off } from '../../support/commands/scenario.ts';
import { expectFindings, NOTHING, type Row, risk } from './findings.ts';
import { create, move, stop } from './sample-changes.ts';

const TIGHT = [risk('quorum-margin-0', null)];
const UNSHOWN = [{ unshownRisk: 'quorum-margin-0' }];
const moveVm = move({ vmid: 200 });

test.each<Row>([
  ['says nothing while one more node may fail', stop(), NOTHING, node('ovh4', { online: true })],
  ['warns where none may', stop(), TIGHT],
  ['warns for a VM that stops', stop({ vmid: 200 }), TIGHT],
  ['warns for a container that moves', move(), TIGHT],
  ['does not for a VM, which goes on running', moveVm, NOTHING],
  ['warns where one of two guests is down', [moveVm, move()], TIGHT],
  ['says nothing of a single node', stop(), NOTHING, ({ world }) => world.nodes.splice(1)],
  ['tells only the policies of two nodes that are both up', stop(), UNSHOWN, ({ world }) => world.nodes.splice(2)],
])('the check quorum-margin %s', (_name, changes, finds, ...given) =>
  expectFindings(quorumMarginCheck, changes, finds, off('ovh4'), ...given),
);

test.each<Row>([
  ['says nothing of the move of a guest that is not listed', move({ vmid: 999 }), NOTHING],
  ['warns for a new guest', create(), [risk('quorum-margin-0', null)]],
])('the check quorum-margin %s', (_name, changes, finds, ...given) =>
  expectFindings(quorumMarginCheck, changes, finds, off('ovh4'), ...given),
);
