import { describe, expect, test } from 'vitest';
import { denialCard } from '../../../../src/requests/cards/denial-notice.ts';
import { OPS } from '../../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../../support/fakes/test-world.ts';
import { START } from '../../runs/scripted.ts';
import { PLACE, sample, vote } from '../samples.ts';

describe('who is told of a denial', () => {
  const denied = {
    state: 'denied',
    endedAt: START,
    votes: [vote('oscar'), vote('nina', 'deny', { reason: 'no' })],
  } as const;

  test.each([
    ['slack', ['alice']],
    ['discord', []],
  ] as const)('in %s mentions %j', (platform, mentions) => {
    const card = denialCard(sample(denied), (id) => id, { ...PLACE, platform });
    expect(card).toMatchObject({
      title: expect.stringContaining('nina'),
      tone: 'warning',
      lines: [[{ says: '"no"', isQuoted: true }]],
      mentions,
    });
  });
});

test('who asked is called below the card, and reads why', async () => {
  const world = await openTestWorld();
  const { oscar, nina } = world;
  await oscar.says('ct stop 120');
  await nina.denies('ask again after 15:00');
  const told = await world.slack.waitFor(() => {
    const [card] = world.slack.messages(OPS).filter((one) => one.text.includes('DENIED'));
    const below = card && world.slack.messages(OPS, { threadTs: card.ts });
    return below?.find((one) => one.ts !== card?.ts && world.slack.visibleText(one).includes('DENIED by nina'));
  });
  expect(world.slack.visibleText(told)).toContain('"ask again after 15:00"');
  expect(world.slack.liveMarkup(told).mentions).toEqual(['@U000OSCAR']);
});
