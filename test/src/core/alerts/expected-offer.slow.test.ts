import { expect, onTestFinished, test } from 'vitest';
import { EXPECTED_LABEL } from '../../../../src/core/alerts/expected-offer.ts';
import { RUN_IT } from '../../../../src/core/text/common-words.ts';
import { openPlatformWorld, PLATFORMS } from '../../../support/fakes/platform-world.ts';
import { full } from './sample-news.ts';

test.each(Object.keys(PLATFORMS))(
  'over %s, alert show leads to the form and to a silence with an end',
  async (name) => {
    const { bot, close, reads, store, wire } = await openPlatformWorld(name);
    onTestFinished(close);
    await bot.incidents.take('off', [full(92)]);
    const [alert] = await store.incidents({});
    await wire.driver.says('bob', `alert show id:${alert!.id}`);
    await reads('bob', 'space/storage/nas');
    await wire.driver.types('bob', EXPECTED_LABEL, { reason: 'archive', for: '14d' });
    await reads('bob', 'Not posted: this alert', 'Still posted');
    await wire.driver.clicks('bob', RUN_IT);
    await reads('alice', 'Silenced: “Storage 92 % full');
    expect(await bot.incidents.silences('off')).toMatchObject([{ reason: 'archive', until: expect.any(Number) }]);
  },
);
