import { expect, test } from 'vitest';
import {
  type HaService,
  haGaveUp,
  haIsMoving,
  haIsStarting,
  haServiceFor,
  parseRankedNodes,
} from '../../../../src/core/ha/ha.ts';

test.each([
  ['', []],
  ['a:1, c;b:2', ['b:2', 'a:1', 'c:0']],
  ['pve10,pve9', ['pve9:0', 'pve10:0']],
])('the nodes "%s" are ranked by priority and then by name', (text, ranked) => {
  expect(parseRankedNodes(text).map(({ name, priority }) => `${name}:${priority}`)).toEqual(ranked);
});

test.each<[Partial<HaService>, string[]]>([
  [{ requested: 'started' }, ['starting']],
  [{ requested: 'stopped' }, []],
  [{ requested: 'started', state: 'error' }, ['abandoned']],
  [{ requested: 'ignored', state: 'error' }, []],
  [{ sid: 'vm:1', requested: 'started' }, []],
  [{ crmState: 'migrate' }, ['moving']],
  [{ state: 'relocate' }, ['moving']],
  [{ crmState: 'request_start_balance' }, ['moving']],
])('with the HA service %j, container 1 counts as %j', (row, expected) => {
  const service = haServiceFor({ type: 'lxc', vmid: 1 }, [{ sid: 'ct:1', node: 'a', ...row }]);
  const states = [
    haIsStarting(service) && 'starting',
    haGaveUp(service) && 'abandoned',
    haIsMoving(service) && 'moving',
  ];
  expect(states.filter(Boolean)).toEqual(expected);
});
