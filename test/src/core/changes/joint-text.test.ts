import { expect, test } from 'vitest';
import { jointTitle } from '../../../../src/core/changes/joint-text.ts';

const planned = (verbs: string, index: number) => ({
  guest: { type: 'lxc', vmid: 100 + index, name: 'web' },
  plan: { title: `${verbs} CT ${100 + index} web on virt1` },
});

test.each<[string[], string]>([
  [['Shut down and set aside', 'Shut down and set aside'], 'Shut down and set aside 2 guests on virt1'],
  [['Shut down, back up and set aside', 'Shut down, back up and keep off'], 'Shut down 2 guests on virt1'],
  [['Shut down and set aside', 'Set aside'], 'Shut down or set aside 2 guests on virt1'],
  [['Start', 'Restore'], 'Start or restore 2 guests on virt1'],
])('the titles %j become “%s”', (verbs, title) => {
  expect(jointTitle(verbs.map(planned) as never)).toBe(title);
});
