import { expect, test } from 'vitest';
import { CAN_APPROVE_UNTIL } from '../../../../src/core/text/common-words.ts';
import { OPS } from '../../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../../support/fakes/test-world.ts';

test('a form knows who asks, but nobody is suggested to lose their own access', async () => {
  const world = await openTestWorld({ ssh: true });
  const { oscar } = world;
  const shown = async (text: string) => world.slack.visibleText(await oscar.opens(text));
  expect(await shown('ssh grant')).toContain('U000OSCAR');
  expect(await shown('file restore')).toContain('Which version\nlatest, yesterday');
  expect(await shown('person remove')).not.toMatch(/oscar/i);
});

test('below a card, a command is about the guest of that card', async () => {
  const world = await openTestWorld();
  const { oscar } = world;
  await oscar.says('ct stop 120');
  await oscar.seesRequest();
  const card = oscar.screen(CAN_APPROVE_UNTIL);
  world.slack.user('U000OSCAR').says('ct reboot', { channel: OPS, threadTs: card.ts });
  await oscar.reads('vmid is missing', '[Fill in…]');
  expect(await oscar.fills('Fill in…', {})).toEqual({});
  await oscar.seesRequest('reboot CT 120 staging');
});
