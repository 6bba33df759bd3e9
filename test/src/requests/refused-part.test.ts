import { expect, test } from 'vitest';
import type { ChangedGuest } from '../../../src/core/changes/change.ts';
import type { Plan } from '../../../src/core/plans/plan.ts';
import { describeRefusedPart } from '../../../src/requests/refused-part.ts';
import { guest, label, matching, PLAN } from './samples.ts';

const stops = { actions: [{ action: 'ct.start' }, { action: 'ct.stop' }] } as unknown as Partial<ChangedGuest>;
const ofNode = (action: string) => ({ action, resource: { type: 'Node', node: 'ovh1' } });
const ofGuest = (action: string, vmid: number) => ({
  action,
  guest: guest(vmid),
  resource: { type: 'Guest' },
  context: { risk: 'disruptive' },
});
const danger = (vmid: number, says: string, brief?: string) => ({
  code: `memory:${says}` as const,
  vmid,
  says,
  brief,
});
const dangers = (count: number) => Array.from({ length: count }, (_, n) => danger(1, `d${n}`));
const forSome = 'keep vmids:';

// biome-ignore format: this is a table
test.each<[string, object, boolean, Partial<Plan>, RegExp[] | undefined, number[]?]>([
  ['the node that was asked for', ofNode('ct.start'), false, { target: { kind: 'node', id: 'ovh1', name: 'ovh1' } }, undefined],
  ['another action on it', ofNode('node.reboot'), false, { target: { kind: 'node', id: 'ovh1', name: 'ovh1' } }, [/ovh1 .* node reboot/]],
  ['a node that was not asked for', ofNode('ct.start'), false, {}, [/ovh1/]],
  ['the guest that was asked for', ofGuest('ct.start', 103), false, {}, undefined],
  ['another guest', ofGuest('ct.start', 1), false, {}, [/also changes #1/]],
  ['another action', ofGuest('ct.stop', 1), false, { risks: dangers(1) }, [/#1 .* ct stop \(disruptive\)\.$/]],
  ['one with more risk', ofGuest('ct.stop', 1), true, { guests: [guest(1)], forSome }, [/^For #1 .*\)\.$/], []],
  ['its dangers, the brief ones first', ofGuest('ct.stop', 1), true, { guests: [guest(1), guest(2)], risks: [danger(1, 'a'), danger(2, 'b'), danger(1, 'c', 'C')] }, [/If it ran/, /^C$/, /^a$/]],
  ['four dangers', ofGuest('ct.stop', 1), true, { guests: [guest(1)], risks: dangers(4) }, [/If/, /d0/, /d1/, /d2/, /d3/]],
  ['five dangers', ofGuest('ct.stop', 1), true, { guests: [guest(1)], risks: dangers(5) }, [/If/, /d0/, /d1/, /d2/, /d3/, /1 more/]],
  ['several guests', ofGuest('ct.stop', 1), true, { guests: [guest(1), guest(2, stops), guest(3, { ...stops, isHidden: true }), guest(4), guest(5)], forSome }, [/^For 2 guests/], [4, 5]],
  ['a hidden guest and a visible one', ofGuest('ct.stop', 1), true, { guests: [guest(1, { isHidden: true }), guest(2, stops)] }, [/^For #2/]],
])('a refusal of %s', (...[, refused, isRaised, plan, lines, others]) => {
  const part = describeRefusedPart({ plan: { ...PLAN, ...plan }, action: 'ct.start', refused: refused as never, isRaised, label });
  expect(part).toEqual(lines && { lines: matching(lines), others: others?.map((vmid) => ({ command: PLAN.command, vmid })) });
});
