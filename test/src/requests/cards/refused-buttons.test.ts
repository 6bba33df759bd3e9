import { expect, test } from 'vitest';
import { buttonsRefusedToAll } from '../../../../src/requests/cards/refused-buttons.ts';
import { openTestWorld } from '../../../support/fakes/test-world.ts';
import { PLACE, sample } from '../samples.ts';

/** Buttons that would refuse whoever presses them are not on the card. */

test('no emergency override where nobody would hear of it', async () => {
  const world = await openTestWorld();
  await world.oscar.says('ct stop 120');
  expect(await world.oscar.reads('Approval needed')).toContain('[Approve] [Deny] [Cancel request]');
  expect(world.oscar.sees().join()).not.toContain('Emergency override');
});

test('an emergency override where alerts are read and an admin may use it', async () => {
  const world = await openTestWorld({ watch: true });
  await world.oscar.says('ct stop 120');
  expect(await world.oscar.reads('Approval needed', 'stop CT 120')).toContain('[Emergency override…]');
});

// Alice has asked, and the request expires at 500. Policies allow what matches `VERB PERSON TIME`, with a second factor.
test.each<[number, RegExp, string[]]>([
  [100, /nobody/, ['approve', 'deny', 'break-glass']],
  [100, /ben/, []],
  [100, /alice/, ['approve']],
  [100, /deny/, ['approve', 'break-glass']],
  [100, / 100$/, []],
  [100, / 400$/, []],
  [100, / (?![1-4]00$)[^a-z]+$/, ['approve', 'deny', 'break-glass']],
  [900, / (?!900$)[^a-z]+$/, ['approve', 'deny', 'break-glass']],
])('at %i, if policies allow %s, everybody is refused %j', (now, allowed, refused) => {
  const mayDecide = (
    verb: string,
    _request: unknown,
    { id }: { id: string },
    _place: unknown,
    factor: boolean,
    at: number,
  ) => ({
    answer: factor && allowed.test(`${verb} ${id} ${at}`) ? 'needs' : 'denied',
  });
  const people = { possibleClickers: [{ id: 'alice' }, { id: 'ben' }] };
  const parts = { people, planning: { mayDecide }, override: { refusalWithoutAlertChannel() {} } };
  expect([...buttonsRefusedToAll(sample({ expiresAt: 500 }), PLACE, now, parts as never)]).toEqual(refused);
});
