import { expect, test } from 'vitest';
import { assessBonds } from '../../../../../src/monitoring/systems/network/bonds.ts';
import { cardsFile, deviceStory } from '../recorded-devices.ts';

test.each<[string, string[], boolean]>([
  ['ovh1/bond0', ['eno1'], true],
  ['ovh1/bond0', ['eno1', 'eno3'], false],
  ['ovh2/bond0', ['eno1'], true],
  ['ovh3/bond0', ['eno1'], false],
])('bond0 of ovh1 and ovh2 has eno1 and eno2 up: %s with %j', (name, about, isProven) => {
  const legs = ['eno1', 'eno2'].map((leg) => ({ name: leg, state: 'up' }));
  const bonds = ['ovh1', 'ovh2'].map((node) => ({ node, name: 'bond0', carries: true, legs }));
  expect(assessBonds(bonds as never, {}).proves?.(`network/${name}`, about)).toBe(isProven);
});

test('real bonds get true cards', async () => {
  const stories = [
    'backup-healthy backup-active-leg-down backup-healthy backup-card-gone backup-healthy',
    'lacp-healthy lacp-leg-down lacp-both-down lacp-switch-without-lacp lacp-one-port-not-in-group lacp-healthy',
    'lacp-two-switches-before lacp-two-switches-active-lost lacp-two-unstacked-switches',
  ];
  await expect(stories.map((one) => deviceStory('bonds', one)).join('\n\n')).toMatchFileSnapshot(cardsFile('bonds'));
});
