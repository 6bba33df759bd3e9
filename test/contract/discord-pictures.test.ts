import { expect, test } from 'vitest';
import { drawAndAttachPicture } from '../../adapters/discord/pictures.ts';
import { renderEmbedMessage } from '../../adapters/discord/render.ts';
import { cards } from '../support/fakes/sample-cards.ts';

test('where a picture cannot be drawn, the card has its words and nothing is attached', async () => {
  const said: string[] = [];
  const broken = () => Promise.reject(new Error('out of memory'));
  const sent = await drawAndAttachPicture(renderEmbedMessage(cards.calendar), broken, ({ says, reason }) =>
    said.push(`${says}: ${reason}`),
  );
  expect(sent.embeds[0]?.description).toContain('103 robotoff: FAILED 22 Dec to 23 Dec');
  expect([sent.embeds[0]?.image, sent.files, sent.attachments]).toEqual([undefined, undefined, undefined]);
  expect(said).toEqual(['a picture was not drawn, its words are shown: Error: out of memory']);
});
