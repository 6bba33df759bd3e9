import { expect, test } from 'vitest';
import { answer, TYPED } from './preset-answers.ts';

const CLICK = 'confirmation';
const SUDO = { riskCodes: ['sudo'] };

test.each<[string, object, string]>([
  ['ct.reboot', {}, CLICK],
  ['vm.reboot', {}, CLICK],
  ['ct.shutdown', {}, CLICK],
  ['vm.shutdown', {}, CLICK],
  ['ct.migrate', {}, CLICK],
  ['vm.migrate', {}, CLICK],
  ['guest.clone', {}, CLICK],
  ['ct.restore', {}, CLICK],
  ['vm.restore', {}, CLICK],
  ['ssh.grant', {}, CLICK],
  ['ssh.extend', {}, CLICK],
  ['vm.reboot', { severalGuests: true }, TYPED],
  ['ssh.grant', { severalGuests: true }, TYPED],
  ['vm.restore', { ownNumber: true }, TYPED],
  ['ssh.grant', SUDO, TYPED],
  ['ssh.extend', SUDO, TYPED],
  ['service.restart', {}, TYPED],
  ['ha.set', {}, TYPED],
])('with the preset lead, an admin who asks for %s with %j needs: %s', (action, given, expected) => {
  expect(answer('lead', 'ada', action, given)).toBe(expected);
});

test('with the preset lead, the click of an operator does not reboot a guest', () => {
  expect(answer('lead', 'olga', 'vm.reboot', { confirmed: true })).toBe('0 of 1 approval from admin');
});
