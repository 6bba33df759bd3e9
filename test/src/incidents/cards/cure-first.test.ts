import { expect, test } from 'vitest';
import type { CommandOffer } from '../../../../src/core/chat/card.ts';
import { withCureFirst } from '../../../../src/incidents/cards/cure-first.ts';

const offer = (command: string, more?: Partial<CommandOffer>) => ({ label: command, command, options: {}, ...more });
const ANSWERS = [offer('alert ack'), offer('alert snooze'), offer('alert silence')];
const isChange = (command: string) => ['ct unlock', 'backup run', 'alert silence'].includes(command);

// biome-ignore format: one case on each line
test.each([
  ['cures come first, in their order', [offer('system show'), offer('ct unlock'), offer('backup run')], 'ct unlock, backup run, system show, alert ack'],
  ['a look that is the next step keeps its place', [offer('storage space', { style: 'primary' }), offer('backup run')], 'storage space, backup run, alert ack'],
  ['without a cure, muting stays in sight', [offer('system show')], 'system show, alert ack, alert snooze, alert silence'],
  ['a folded cure folds nothing else', [offer('backup run', { isInDetails: true })], 'alert ack, alert snooze, alert silence'],
])('%s', (_, offers, inSight) => {
  const all = withCureFirst([...offers, ...ANSWERS], { isChange });
  expect(all.flatMap(({ isInDetails, label }) => (isInDetails ? [] : label)).join(', ')).toBe(inSight);
  expect(all).toHaveLength(offers.length + ANSWERS.length);
});
